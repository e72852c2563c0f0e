#include "router/front/import/maps.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/front/import/context.hpp"
#include "router/front/import/steps.hpp"
#include "router/front/routes/table_file.hpp"

#include <algorithm>
#include <functional>

#include <fmt/format.h>

namespace troupe::router::front::nginx {

namespace {

void find_early_readers(
  const directive& block, const std::string& name, map_source& into) {
  for (const auto& x : block.children) {
    if (x.get() == into.block)
      continue;
    const auto is_early
      = block.name == "map" || is_among(x->name, "if set rewrite try_files map");
    if (is_early && reads_variable(*x, name))
      into.early_readers.insert(x.get());
    find_early_readers(*x, name, into);
  }
}

/// The expression for a key of a map with `hostnames`, and its rank: nginx tries the longest `*.a`
/// first, and then the longest `a.*`. The expression is empty for a plain name.
std::pair<std::pair<bool, std::size_t>, std::string> wildcard_of(const std::string& key) {
  const auto rank = std::string::npos - key.size();
  if (key.starts_with("*."))
    return {{false, rank}, "(?i)" + literally(key.substr(1)) + "\\z"};
  if (key.starts_with('.'))
    return {{false, rank - 1}, "(?i)(?:^|\\.)" + literally(key.substr(1)) + "\\z"};
  return {
    {true, rank},
    key.ends_with(".*") ? "(?i)^" + literally(key.substr(0, key.size() - 1)) : ""};
}

map_draft read_entries(
  import_context& context, const directive& map,
  const std::function<std::string(const std::string&)>& variable) {
  const auto has_hosts = !map.own("hostnames").empty();
  auto result = map_draft{};
  auto wildcards
    = std::multimap<std::pair<bool, std::size_t>, std::pair<std::string, std::string>>{};
  for (const auto& x : map.children) {
    if (
      x->is_valid && x->arguments.size() != 1 && !is_among(x->name, "hostnames volatile"))
      context.verdicts.refuse(map, "write a key and one value at " + x->place());
    if (!x->is_valid || x->arguments.size() != 1)
      continue;
    context.spend(map, steps_of_directive / 100);
    const auto any_case = x->name.starts_with("~*");
    const auto* test
      = x->name.starts_with('~')
          ? context.compile(map, x->name.substr(any_case ? 2 : 1), any_case)
          : nullptr;
    const auto value = context.expand(map, x->arguments[0], [&](const std::string& name) {
      auto number = number_of(name);
      if (test != nullptr && test->names.contains(lower_case(name)))
        number = test->names.at(lower_case(name));
      if (!number)
        return variable(name);
      if (
        test == nullptr
        || *number > std::min<std::size_t>(test->compiled.group_count(), 9))
        context.verdicts.refuse(
          map, "a value can only use nine groups of its own key; see " + x->place());
      return placeholder(std::to_string(*number));
    });
    const auto key = x->name.substr(x->name.starts_with('\\') ? 1 : 0);
    if (x->name == "default")
      result.otherwise = value;
    else if (test != nullptr)
      result.patterns.emplace_back(test->text, value);
    else if (const auto [rank, regex] = wildcard_of(key); has_hosts && !regex.empty())
      wildcards.insert({rank, {regex, value}});
    else
      result.exact.try_emplace(lower_case(key), value);
  }
  auto place = result.patterns.begin();
  for (const auto& x : wildcards)
    place = result.patterns.insert(place, x.second) + 1;
  return result;
}

/// Whether it is a URL that reads nothing of its map, and that no new path can change.
bool is_lasting_url(const std::string& value) {
  return value.empty()
         || (is_url(value) && is_constant(replace_all(value, placeholder("target"), "")));
}

/// nginx does not decode keys.
std::string encoded_key(const std::string& subject, const std::string& key) {
  const auto size = path_bytes_in_key(template_of(subject), key);
  return replace_all(replace_all(key.substr(0, size), "%", "%25"), "?", "%3F")
         + key.substr(size);
}

} // namespace

const map_source* map_list::find(import_context& context, const std::string& name) {
  const auto [found, is_new] = sources_.try_emplace(name);
  auto& map = found->second;
  if (is_new)
    for (const auto* x : context.http.own("map")) // The last one for a variable counts.
      if (lower_case(x->arguments[1]) == "$" + name)
        map.block = x;
  if (is_new && map.block != nullptr) {
    context.verdicts.keep(*map.block);
    context.steps_left += steps_of_directive * map.block->children.size();
    read_entries(context, *map.block, [&](const std::string& x) {
      return *map.variables.insert(x).first;
    });
    if (map.block->own("volatile").empty())
      find_early_readers(context.http, name, map);
  }
  return map.block != nullptr ? &map : nullptr;
}

std::string map_list::use(
  import_context& context, const map_source& map,
  const std::map<std::string, std::string>& inputs) {
  const auto& block = *map.block;
  auto& result = uses_[{&block, inputs}];
  if (!result.empty())
    return result;
  auto draft
    = read_entries(context, block, [&](const std::string& x) { return inputs.at(x); });
  draft.of = inputs.at("");
  draft.is_volatile = map.early_readers.empty();
  if (
    !block.own("hostnames").empty()
    && block.arguments[0] != "$host") // A last dot is ignored.
    draft.of = add(
      block, "part",
      {.of = draft.of, .patterns = {{R"((?s)^(.*?)\.?\z)", placeholder("1")}}});
  return result = add(block, lower_case(block.arguments[1].substr(1)), draft);
}

std::string
map_list::add(const directive& origin, const std::string& name, const map_draft& x) {
  auto values = std::set<std::string>{};
  const auto written = [&](const std::string& value) {
    const auto inner = values_of(value);
    values.insert(inner.begin(), inner.end());
    if (inner.empty())
      values.insert(value);
    return toml_text(template_of(value));
  };
  // The reader of routes takes a constant subject for a mistake.
  const auto subject = is_constant(x.of) && !x.of.empty()
                         ? add(origin, "constant", {.otherwise = x.of})
                         : x.of;
  auto lines = toml_line("of", toml_text(template_of(subject)))
               + toml_line("default", written(x.otherwise))
               + (x.is_volatile ? toml_line("volatile", "true") : "");
  auto patterns = std::string{};
  for (const auto& [regex, value] : x.patterns)
    patterns += fmt::format("  [{}, {}],\n", toml_text(marked(regex)), written(value));
  lines += patterns.empty() ? "" : toml_line("patterns", "[\n" + patterns + "]");
  for (const auto& [key, value] : x.exact)
    lines += toml_line("exact." + toml_text(encoded_key(x.of, key)), written(value));
  auto& namesakes = added_[name];
  auto& result = namesakes[lines];
  if (!result.empty())
    return result;
  const auto own
    = namesakes.size() == 1 ? name : fmt::format("{}-{}", name, namesakes.size());
  result = placeholder("map." + own);
  tables_.emplace_back(
    &origin, fmt::format("\n[maps.{}] # {}\n{}", own, origin.place(), lines));
  if (std::ranges::all_of(values, is_constant))
    values_[result].assign(values.begin(), values.end());
  else if (std::ranges::all_of(values, is_lasting_url))
    of_urls_[result] = x;
  return result;
}

std::vector<std::string> map_list::values_of(const std::string& pattern) const {
  return find_or(values_, pattern);
}

std::string map_list::number_urls(
  const directive& origin, const std::string& pattern, std::vector<std::string>& urls) {
  if (!of_urls_.contains(pattern))
    return {};
  auto draft = of_urls_.at(pattern);
  const auto number = [&](std::string& value) {
    if (!has_element(urls, value))
      urls.push_back(value);
    value = std::to_string(std::ranges::find(urls, value) - urls.begin());
  };
  for (auto& x : draft.exact)
    number(x.second);
  for (auto& x : draft.patterns)
    number(x.second);
  number(draft.otherwise);
  return add(origin, "choice", draft);
}

void map_list::write(routes_text& into) const {
  for (const auto& [origin, lines] : tables_)
    into.append(origin, lines);
}

} // namespace troupe::router::front::nginx

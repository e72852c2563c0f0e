#include "router/front/import/context.hpp"

#include "actors/base/text.hpp"
#include "router/front/import/values.hpp"

namespace troupe::router::front::nginx {

const expression*
import_context::compile(const directive& by, const std::string& pcre, bool any_case) {
  const auto key = (any_case ? "(?i)" : "") + pcre;
  auto found = expressions.find(key);
  if (found == expressions.end())
    found = expressions.emplace(key, expression::of_pcre(key)).first;
  if (found->second)
    return &*found->second;
  verdicts.refuse(by, sentence_of(found->second.error()));
  return nullptr;
}

std::string import_context::expand(
  const directive& by, std::string_view text,
  const std::function<std::string(const std::string&)>& value_of) const {
  constexpr auto bytes_of_step = std::size_t{8};
  // Together, these two need no condition.
  const auto joined = replace_all(
    replace_all(std::string{text}, "$is_args$query_string", "$is_args$args"),
    "$is_args$args", "$is_args_and_args");
  text = joined;
  auto result = std::string{};
  for (auto at = text.find('$'); at != text.npos; at = text.find('$')) {
    result += text.substr(0, at);
    text.remove_prefix(at + 1);
    const auto has_braces = text.starts_with('{');
    text.remove_prefix(has_braces ? 1 : 0);
    const auto is_group = !text.empty() && text[0] >= '1' && text[0] <= '9';
    auto size = std::size_t{0};
    while (size < text.size() && consists_of(text.substr(size, 1), "_"))
      if (++size == 1 && is_group && !has_braces)
        break;
    if (size == 0 || (has_braces && !text.substr(size).starts_with('}'))) {
      verdicts.refuse(by, "the name of a variable must follow $");
      return result;
    }
    const auto value = value_of(std::string{text.substr(0, size)});
    if (result.ends_with('{') && !value.empty() && constant_start(value).empty())
      verdicts.refuse(by, "a template cannot have { before a variable; add a blank");
    result += value;
    text.remove_prefix(size + (has_braces ? 1 : 0));
    if (result.size() > value_bytes_max) {
      verdicts.refuse(by, "its value is too long for a routes file");
      return {};
    }
  }
  spend(by, (result.size() + text.size()) / bytes_of_step);
  return result.append(text);
}

void import_context::spend(const directive& by, std::size_t steps) const {
  if (steps > steps_left)
    throw known_failure{fail(
      ec::invalid_config,
      by.place()
        + ": the conditions and variables of all locations together give too many cases; "
          "simplify those that many locations share, or import fewer servers at once")};
  steps_left -= steps;
}

const std::string& import_context::field_name(const std::string& name) {
  return spellings.try_emplace(lower_case(name), name).first->second;
}

const directive* import_context::use(const directive& block, std::string_view name) {
  const auto all = block.inherited(name);
  if (all.empty())
    return nullptr;
  verdicts.keep(*all[0]);
  if (all.size() > 1)
    verdicts.refuse(
      *all[1], "the block has it already at " + all[0]->place() + "; remove one");
  return all[0];
}

bool import_context::is_on(
  const directive& block, std::string_view name, bool otherwise) {
  const auto* x = use(block, name);
  if (x == nullptr)
    return otherwise;
  const auto value = lower_case(x->arguments[0]);
  if (!is_among(value, "on off"))
    verdicts.refuse(*x, "write on or off");
  return value == "on";
}

std::uint64_t import_context::milliseconds(
  const directive& block, std::string_view name, std::uint64_t otherwise) {
  const auto* x = use(block, name);
  const auto value = x != nullptr ? milliseconds_of(x->arguments[0]) : otherwise;
  if (!value)
    verdicts.refuse(*x, "write a time, such as 30s");
  return value.value_or(otherwise);
}

std::uint64_t import_context::amount(
  const directive& block, std::string_view name, std::uint64_t otherwise) {
  const auto* x = use(block, name);
  const auto value = x != nullptr ? bytes_of(x->arguments[0]) : otherwise;
  if (!value)
    verdicts.refuse(*x, "write a number, or a size such as 10m");
  return value.value_or(otherwise);
}

void server_info::need_address(verdict_table& verdicts, const directive& by) const {
  if (!has_right_address)
    verdicts.refuse(
      by,
      "it needs the client's address, which a node finds in one way for all sites; move "
      "set_real_ip_from, real_ip_header and real_ip_recursive to the block http");
}

} // namespace troupe::router::front::nginx

#include "router/front/import/limits.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/front/import/request.hpp"
#include "router/front/import/steps.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::router::front::nginx {

namespace {

/// The value after `name` in one of the arguments.
std::string parameter_of(const directive& x, std::string_view name) {
  for (const auto& word : x.arguments)
    if (word.starts_with(name))
      return word.substr(name.size());
  return {};
}

std::string name_of_zone(const directive& x) {
  const auto text = x.name == "limit_conn" ? x.arguments[0] : parameter_of(x, "zone=");
  return text.substr(0, text.find(':'));
}

const directive* zone_of(import_context& context, const directive& x) {
  if (const auto* zone = find_zone(context.http, x);
      zone != nullptr && !context.verdicts.is_closed(*zone))
    return zone;
  context.verdicts.refuse(
    x, "the zone " + name_of_zone(x) + " is not defined; import the whole nginx.conf");
  return nullptr;
}

/// False if the texts at either end of two different patterns exclude it.
bool may_be_same_key(const std::string& x, const std::string& y) {
  const auto is_fixed = [](const std::string& z) {
    return is_constant(replace_all(z, placeholder("client"), ""));
  };
  const auto ends_fit = constant_end(x).ends_with(constant_end(y))
                        || constant_end(y).ends_with(constant_end(x));
  const auto starts_fit
    = x.starts_with(constant_start(y)) || y.starts_with(constant_start(x));
  return !(is_fixed(x) && is_fixed(y)) && starts_fit && ends_fit;
}

bool has_error_page(const directive& http, std::uint64_t status) {
  return std::ranges::any_of(everywhere(http, "error_page"), [&](const directive* x) {
    return std::ranges::count(x->arguments, std::to_string(status)) > 0;
  });
}

} // namespace

const directive* find_zone(const directive& http, const directive& x) {
  for (const auto* zone : http.own(x.name + "_zone"))
    if (name_of_zone(*zone) == name_of_zone(x))
      return zone;
  return nullptr;
}

std::vector<std::string>
limit_list::add(symbolic_request& request, const directive& block) {
  auto& context = request.context;
  auto result = std::vector<std::string>{};
  for (const std::string kind : {"limit_req", "limit_conn"})
    for (const auto* x : block.inherited(kind)) {
      const auto* zone = zone_of(context, *x);
      if (zone == nullptr || context.is_on(block, kind + "_dry_run", false))
        continue;
      context.verdicts.keep(*x);
      const auto number = [&](const std::string& text) {
        if (!text.empty() && !number_of(text))
          context.verdicts.refuse(*x, "write a number instead of " + text);
        return number_of(text).value_or(0);
      };
      const auto at_once = kind == "limit_req" ? number(parameter_of(*x, "burst=")) + 1
                                               : number(x->arguments[1]);
      const auto delays = kind == "limit_req" && !has_element(x->arguments, "nodelay");
      const auto wanted = bounds{
        at_once, delays ? number(parameter_of(*x, "delay=")) + 1 : at_once,
        context.amount(block, kind + "_status", 503)};
      const auto key = request.limit_key(*x, zone->arguments[0]);
      check_use(context, *x, key, wanted);
      if (!key.empty() && !context.verdicts.is_closed(block))
        result.push_back(add_use(*zone, key, wanted));
    }
  return result;
}

void limit_list::check_use(
  import_context& context, const directive& use, const std::string& key,
  bounds wanted) const {
  const auto* zone = find_zone(context.http, use);
  for (const auto& x : limits_) {
    if (x.zone != zone || key.empty())
      continue;
    if (x.key != key && may_be_same_key(x.key, key))
      context.verdicts.refuse(
        use,
        "the key of its zone is formed in several ways, which would count apart; use one `map`");
    else if (
      x.key == key && x.strictest.status != wanted.status
      && has_error_page(context.http, std::min(x.strictest.status, wanted.status)))
      context.verdicts.refuse(
        use,
        "a limit has one status, which chooses the error page; use the same for the whole zone");
  }
}

std::string
limit_list::add_use(const directive& zone, const std::string& key, bounds wanted) {
  for (auto& x : limits_)
    if (x.zone == &zone && x.key == key) {
      x.is_uneven = x.is_uneven || x.strictest != wanted;
      x.strictest = {
        std::min(x.strictest.at_once, wanted.at_once),
        std::min(x.strictest.undelayed, wanted.undelayed),
        std::min(x.strictest.status, wanted.status)};
      return x.name;
    }
  const auto stem = consists_of(name_of_zone(zone), "_-") ? name_of_zone(zone) : "zone";
  auto name = stem;
  for (auto n = 2; std::ranges::count(limits_, name, &limit::name) > 0; ++n)
    name = fmt::format("{}-{}", stem, n);
  limits_.push_back({name, &zone, key, wanted});
  return name;
}

void limit_list::write(routes_text& into, verdict_table& verdicts) const {
  for (const auto& [name, zone, key, most, is_uneven] : limits_) {
    verdicts.keep(*zone);
    if (is_uneven)
      verdicts.differ(
        *zone, "its uses differ in their numbers, so the smallest apply to all");
    auto lines = fmt::format("\n[limits.{}] # {}\n", name, zone->place());
    if (is_constant(key))
      lines += "key = \"all\"\n";
    else if (key != placeholder("client"))
      lines += toml_line("key", toml_text(template_of(key))) + "count_empty = false\n";
    if (zone->name == "limit_conn_zone") {
      verdicts.differ(
        *zone,
        "nodes without a moving address divide the number, but each admits at least 1");
      lines += fmt::format("active_max = {}\nscope = \"cluster\"\n", most.at_once);
    } else {
      const auto rate = replace_all(
        replace_all(parameter_of(*zone, "rate="), "r/m", "/min"), "r/s", "/s");
      lines += fmt::format(
        "rate = {}\nburst = {}\n", toml_text(number_of(rate) ? rate + "/s" : rate),
        most.at_once);
    }
    if (most.undelayed < most.at_once)
      lines += fmt::format("delay_after = {}\n", most.undelayed);
    // nginx needs at least 64 bytes for a key.
    const auto size = parameter_of(*zone, "zone=");
    if (const auto keys = bytes_of(size.substr(size.find(':') + 1)).value_or(0) / 64;
        keys > 100'000)
      lines += fmt::format("keys_max = {}\n", std::min<std::uint64_t>(keys, 10'000'000));
    into.append(
      zone, lines + fmt::format("status = {}\ncount_denied = true\n", most.status));
  }
}

} // namespace troupe::router::front::nginx

#include "apps/setup/setup_options.hpp"

#include "actors/base/text.hpp"
#include "apps/setup/config_plan.hpp"

#include <algorithm>
#include <cctype>
#include <string_view>

namespace troupe::apps {

namespace {

error read_host(std::string_view text, std::string& result) {
  text = trimmed(text);
  if (text.starts_with('[') && text.ends_with(']'))
    text = text.substr(1, text.size() - 2);
  const auto is_usable
    = [](char x) { return is_alnum(x) || x == '.' || x == '-' || x == '_' || x == ':'; };
  if (
    text.empty() || !std::ranges::all_of(text, is_usable)
    || std::ranges::count(text, ':') == 1)
    return fail(
      ec::invalid_argument,
      "'" + std::string{text}
        + "' is no IP address or host name; for another port, add --set link.listen=0.0.0.0:PORT");
  result = text;
  return {};
}

error read_assignment(std::string_view text, config_settings& result) {
  const auto sign = text.find('=');
  if (sign == text.npos)
    return fail(
      ec::invalid_argument, "write SECTION.NAME=VALUE, such as node.zone=rack-7");
  const auto name = std::string{trimmed(text.substr(0, sign))};
  const auto* key = find_key(name);
  if (key == nullptr)
    return fail(ec::invalid_argument, name + " is no setting" + hint_for_key(name));
  result.put(*key, std::string{trimmed(text.substr(sign + 1))}, "flag --set");
  return {};
}

} // namespace

std::vector<app_flag> setup_flags(setup_options& x) {
  const auto name = [&x](const std::string& text) {
    put_setting(x.settings, "node.name", text, "flag --name");
    return error{};
  };
  const auto address
    = [&x](const std::string& text) { return read_host(text, x.address); };
  const auto set
    = [&x](const std::string& text) { return read_assignment(text, x.settings); };
  const auto deadline = [&x](const std::string& text) {
    using namespace std::chrono_literals;
    const auto why = read_value(text, x.deadline);
    return why ? why : check_range("the time", x.deadline, 1ms, 24h);
  };
  return {
    {"--name", "NAME", "name of the node [the host name]", flag_target{name}},
    {"--address", "HOST", "how other machines reach this one [found by its routes]",
     flag_target{address}},
    {"--set", "KEY=VALUE", "a setting for the config file; can be repeated",
     flag_target{set, false, true}},
    {"--dir", "DIR", "put all files there, and use no unit of systemd", &x.dir},
    {"--timeout", "TIME", "time to wait for each step [2 min]", flag_target{deadline}}};
}

} // namespace troupe::apps

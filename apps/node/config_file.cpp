#include "apps/node/config_file.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/encoding.hpp"
#include "actors/base/nearest.hpp"
#include "actors/base/saved_text.hpp"
#include "actors/base/text.hpp"
#include "actors/os/read_text.hpp"
#include "actors/toml/reader.hpp"
#include "apps/node/config_keys.hpp"
#include "router/grpc/providers/spec_wire.hpp"

#include <sstream>
#include <vector>

namespace troupe::apps {

namespace {

std::string unknown_section(const std::string& name) {
  auto names = std::vector<std::string>{};
  for (const auto& x : config_keys())
    names.emplace_back(x.section);
  const auto guess = nearest(name, names);
  const auto hint = guess.empty() ? std::string{"'node --help-keys' lists all keys"}
                                  : "did you mean [" + guess + "]?";
  return "unknown section [" + name + "]; " + hint;
}

void take_section(const toml_entry& section, config_settings& result) {
  for (const auto& x : section.entries()) {
    const auto full = section.key() + "." + x.key();
    const auto* key = find_key(full);
    if (key == nullptr)
      x.reject_key("unknown key " + full + hint_for_key(full));
    result.put(*key, x.setting(key->kind, full), x.origin());
  }
}

std::string app_setting(const toml_entry& x, const std::string& section) {
  for (const auto kind :
       {key_kind::text, key_kind::truth, key_kind::ratio, key_kind::list})
    if (auto result = x.as_setting(kind))
      return std::move(*result);
  x.reject_key(
    section + "." + x.key()
    + " must be a string, a number, true, false or a list of them");
}

// [app.NAME]
void take_apps(const toml_entry& apps, config_settings& result) {
  for (const auto& app : apps.entries()) {
    const auto full = "app." + app.key();
    if (!app.is_table())
      app.reject_key(
        "the settings of an app belong to a section [app.NAME]; " + full + " is none");
    for (const auto& x : app.entries())
      result.put_app(app.key(), x.key(), app_setting(x, full));
  }
}

void take_sections(const toml_entry& root, config_settings& result) {
  for (const auto& x : root.entries()) {
    const auto section = x.key();
    if (section == "providers") {
      if (
        result.find("provider.servers") != nullptr
        && !result.find("provider.servers")->value.empty())
        x.reject_key("write either [[providers]] or provider.servers");
      result.put(
        *find_key("provider.servers"), router::grpc::servers_setting_of(root),
        x.origin());
      continue;
    }
    if (!x.is_table())
      x.reject_key("key " + section + " is in no section" + hint_for_key("." + section));
    if (section == "app")
      take_apps(x, result);
    else if (is_section(section))
      take_section(x, result);
    else
      x.reject_key(unknown_section(section));
  }
}

std::string toml_text(std::string_view text) {
  auto result = std::string{"\""};
  for (const auto x : text) {
    const auto code = static_cast<unsigned char>(x);
    if (x == '"' || x == '\\')
      (result += '\\') += x;
    else if (code < 0x20 || code == 0x7f)
      result += "\\u00" + to_hex({&x, 1});
    else
      result += x;
  }
  return result + "\"";
}

} // namespace

std::string toml_value(const std::string& value, key_kind kind) {
  if (kind == key_kind::number || kind == key_kind::ratio || kind == key_kind::truth)
    return lower_case(without_spaces(value)); // A flag may say TRUE; TOML may not.
  if (kind != key_kind::list)
    return toml_text(value);
  auto result = std::vector<std::string>{};
  auto items = std::istringstream{value};
  for (auto item = std::string{}; std::getline(items, item, ',');)
    result.push_back(toml_text(item));
  return "[" + join(result, ", ") + "]";
}

expected<config_settings> read_config_file(const std::string& path) {
  const auto text = actors::read_text("the config file", path);
  return text ? parse_config(*text, path) : text.error();
}

expected<config_settings> parse_config(std::string_view text, const std::string& path) {
  auto result = config_settings{};
  const auto read = [&](const toml_entry& root) { take_sections(root, result); };
  if (auto failure = read_toml(text, {.path = path}, read))
    return failure;
  return result;
}

std::string print_config(const config_settings& settings) {
  auto result = std::string{};
  auto section = std::string_view{};
  for (const auto& [full, x] : settings.all()) {
    const auto* key = find_key(full);
    TROUPE_ASSERT(key != nullptr);
    if (key->section != section)
      result += (result.empty() ? "[" : "\n[") + std::string{key->section} + "]\n";
    section = key->section;
    result += std::string{key->name} + " = " + toml_value(x.value, key->kind) + "\n";
  }
  for (const auto& [app, values] : settings.apps().apps) {
    result += (result.empty() ? "[app." : "\n[app.") + toml_text(app) + "]\n";
    for (const auto& [name, value] : values)
      result += toml_text(name) + " = " + toml_text(value) + "\n";
  }
  return result;
}

} // namespace troupe::apps

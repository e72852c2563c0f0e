#include "apps/node/config_settings.hpp"

#include "actors/base/config_key.hpp"

#include <fmt/format.h>

namespace troupe::apps {

void config_settings::put(const config_key& key, std::string value, std::string origin) {
  const auto name = key.main_name();
  const auto by_alias = !key.alias_of.empty();
  const auto* earlier = find(name);
  if (earlier != nullptr && earlier->by_alias != by_alias && !conflict_)
    conflict_ = fail(
      ec::invalid_config,
      fmt::format(
        "{}: {} is another name of {}, which is set too ({}); keep only {}",
        by_alias ? origin : earlier->origin,
        by_alias ? key.full() : std::string{key.alias}, name,
        by_alias ? earlier->origin : origin, name));
  settings_.insert_or_assign(
    name, setting{std::move(value), std::move(origin), by_alias});
}

void config_settings::override_with(const config_settings& others) {
  if (!conflict_)
    conflict_ = others.conflict_;
  for (const auto& [full, x] : others.settings_)
    settings_.insert_or_assign(full, x);
  for (const auto& [app, values] : others.apps_.apps)
    for (const auto& [name, value] : values)
      put_app(app, name, value);
}

const setting* config_settings::find(std::string_view full) const {
  return find_or_null(settings_, full);
}

error config_settings::apply_to(config_set& config) const {
  if (conflict_)
    return conflict_;
  for (const auto& key : keys_and_aliases()) // Aliases are stored under their main names.
    if (const auto* x = find(key.full()))
      if (const auto failure = read_setting(key, config, x->value))
        return fail(
          ec::invalid_config,
          x->origin + ": " + key.full() + ": " + sentence_of(failure));
  config.of<app_settings>() = apps_;
  return {};
}

error config_settings::locate(const error& failure) const {
  const auto key = subject_of(failure);
  if (const auto* x = find(key))
    return fail(code_of(failure), x->origin + ": " + sentence_of(failure));
  if (key.empty())
    return failure;
  return fail(
    code_of(failure),
    sentence_of(failure)
      + " (this is its default, which contradicts other settings: set it as well)");
}

} // namespace troupe::apps

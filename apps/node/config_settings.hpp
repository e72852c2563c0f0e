/// A node's settings as texts from a file, the environment or flags. Collect them with `put`, merge
/// sources with `override_with`, then parse them into a typed `config_set` with `apply_to`.
#pragma once

#include "actors/base/config_set.hpp"
#include "actors/base/containers.hpp"
#include "apps/node/config_keys.hpp"

#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::apps {

/// The settings of apps (users' programs): the sections `[app.NAME]` of troupe.toml. Apps do not
/// declare their settings in advance, so the node accepts any name and any value.
struct app_settings {
  using values = std::map<std::string, std::string>;

  /// By the name of the app. Values are written as those of other settings.
  std::map<std::string, values> apps{};

  [[nodiscard]] values of(const std::string& app) const { return find_or(apps, app); }
};

struct setting {
  std::string value;     ///< In the form that `read_value` parses.
  std::string origin;    ///< Where it was set: "troupe.toml:12", "flag --link.listen".
  bool by_alias = false; ///< Set under the key's alternative name.
};

class config_settings {
public:
  /// Sets `key`, which may be an alias. Replaces an earlier value. If that was set by the
  /// key's other name, `apply_to` will fail: nobody can tell which one was meant.
  void put(const config_key& key, std::string value, std::string origin);

  /// Sets a setting of an app. Replaces an earlier value.
  void put_app(const std::string& app, const std::string& name, std::string value) {
    apps_.apps[app][name] = std::move(value);
  }
  [[nodiscard]] const app_settings& apps() const { return apps_; }

  /// Copies all settings of `others`. They replace settings with the same key, by whichever name.
  void override_with(const config_settings& others);

  /// Returns the setting whose key is `full` (section.name, not an alias), or null.
  [[nodiscard]] const setting* find(std::string_view full) const;

  /// All settings, ordered by section.name.
  [[nodiscard]] const std::map<std::string, setting, std::less<>>& all() const {
    return settings_;
  }

  /// Stores the settings in `config`, in the order of `config_keys()`. Fails with
  /// ec::invalid_config, naming origin, key and value.
  [[nodiscard]] error apply_to(config_set& config) const;

  /// Adds to a validation error the place where the invalid key was set.
  [[nodiscard]] error locate(const error& failure) const;

private:
  std::map<std::string, setting, std::less<>> settings_;
  app_settings apps_;
  error conflict_; // The first setting that one source has set by both names.
};

} // namespace troupe::apps

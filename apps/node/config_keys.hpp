/// The table of all settings of a node. A `config_key` describes one setting, named section.name.
#pragma once

#include "actors/base/config_key.hpp"
#include "actors/base/config_set.hpp"
#include "monitor/inventory/setting_rules.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::apps {

[[nodiscard]] const std::vector<config_key>& config_keys();

/// `config_keys()`, followed by a key for each alias and by the retired keys: all names that
/// a user may write.
[[nodiscard]] const std::vector<config_key>& keys_and_aliases();

/// Returns the one of `keys_and_aliases()` whose section.name is `full`, or null.
[[nodiscard]] const config_key* find_key(std::string_view full);

/// Whether operators commonly set `key`. `node --help` and troupe.toml.example show only these.
[[nodiscard]] bool is_common(const config_key& key);

/// Whether `section` has any keys or aliases.
[[nodiscard]] bool is_section(std::string_view section);

/// A hint for an unknown key: "; did you mean link.listen?" when a known key is similar
/// to `full` or has the same name in another section, otherwise how to list all keys.
[[nodiscard]] std::string hint_for_key(std::string_view full);

/// Checks every setting, alone and in combination with others. Returns none, or
/// ec::invalid_config with the key as its subject.
/// @pre `complete` (node_config.hpp) has filled in the settings that derive from others.
[[nodiscard]] error validate(const config_set& config);

// The *retired* keys that were set: settings of release 0.1 (7d9aa6a) that no longer have an
// effect. A node accepts them, and says so in its log.
struct retired_settings {
  std::vector<std::string> keys; ///< section.name
};

/// All retired keys. Their parsers accept a number, and note the key in `retired_settings`.
[[nodiscard]] const std::vector<config_key>& retired_keys();

[[nodiscard]] bool is_retired(const config_key& key);

/// Lists the values of all settings of the node and its apps. Secrets are not redacted.
[[nodiscard]] std::vector<monitor::node_setting>
listed_settings(const config_set& config);

} // namespace troupe::apps

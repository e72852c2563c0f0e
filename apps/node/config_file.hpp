/// Parses and formats troupe.toml, the configuration file of a node.
#pragma once

#include "apps/node/config_settings.hpp"

#include <string>
#include <string_view>

namespace troupe::apps {

/// Reads the file `path`. Fails with ec::not_found or ec::system when the file cannot be
/// read, otherwise as `parse_config`.
[[nodiscard]] expected<config_settings> read_config_file(const std::string& path);

/// Parses TOML. Fails with ec::invalid_config on a syntax error, an unknown key or section, or a
/// value of the wrong type. The message names `path`, the line, the key and the remedy.
[[nodiscard]] expected<config_settings>
parse_config(std::string_view text, const std::string& path);

/// Formats the value of a setting as TOML. For a list, `value` has commas between the items.
[[nodiscard]] std::string toml_value(const std::string& value, key_kind kind);

/// Formats `settings` as a config file. `parse_config` returns the same values from it.
[[nodiscard]] std::string print_config(const config_settings& settings);

} // namespace troupe::apps

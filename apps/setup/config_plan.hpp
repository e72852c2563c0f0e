/// Derives the settings of a new node for `init` and `join`. Touches no file.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/config_set.hpp"
#include "apps/node/config_settings.hpp"
#include "apps/setup/setup_files.hpp"

#include <string>
#include <string_view>

namespace troupe::apps {

/// @pre `key` is a setting.
void put_setting(
  config_settings& to, std::string_view key, std::string value,
  std::string origin = "the setup");

/// Returns a valid name for a node.
[[nodiscard]] std::string name_for_host(std::string_view host_name);

/// Fails with ec::invalid_config if `given` has a setting that these commands must choose.
[[nodiscard]] error check_given(const config_settings& given);

/// Returns the host that `given` advertises for links, or nothing.
[[nodiscard]] std::string host_in(const config_settings& given);

/// Adds to `given` what a node at `host` needs.
[[nodiscard]] config_settings plan_settings(
  const config_settings& given, const node_places& places, const std::string& host,
  std::string_view host_name);

/// Fails with ec::invalid_config.
[[nodiscard]] expected<config_set> config_of(const config_settings& x);

/// Where programs on the node's machine reach its link port.
[[nodiscard]] actors::address local_link_of(const config_set& x);

/// Returns the text of a config file in which the node's ports have `host` in place of
/// `host_in(given)`. Comments stay.
/// @param given the settings of `text`
[[nodiscard]] std::string
with_host(std::string text, const config_settings& given, const std::string& host);

} // namespace troupe::apps

/// Derives the settings of a new node for `troupe init` and `troupe join`. Touches no file. `given`
/// holds the settings that the user has chosen. The *link* port is the node-to-node port.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/config_set.hpp"
#include "apps/node/config_settings.hpp"
#include "apps/setup/setup_files.hpp"

#include <string>
#include <string_view>

namespace troupe::apps {

/// Sets `key` in `to`; `origin` names the source in errors. @pre `key` is a known setting.
void put_setting(
  config_settings& to, std::string_view key, std::string value,
  std::string origin = "the setup");

/// Returns a valid node name: `host_name` up to its first dot, or else "node".
[[nodiscard]] std::string name_for_host(std::string_view host_name);

/// Fails with ec::invalid_config if `given` has a setting that these commands must choose:
/// cluster.founders, cluster.join, cluster.key_file or join.seeds_dir.
[[nodiscard]] error check_given(const config_settings& given);

/// Returns the host that `given` advertises for links, or nothing.
[[nodiscard]] std::string host_in(const config_settings& given);

/// Where others reach a node.
struct node_host {
  std::string name;                 ///< A host name or IP address.
  std::string wildcard = "0.0.0.0"; ///< The host to listen at: this or "::".
};

/// Returns `given` plus defaults: paths from `places`, ports at `host`, a name from `host_name`.
[[nodiscard]] config_settings plan_settings(
  const config_settings& given, const node_places& places, const node_host& host,
  std::string_view host_name);

/// Parses and validates `x`, and adds the defaults. Fails with ec::invalid_config.
[[nodiscard]] expected<config_set> config_of(const config_settings& x);

/// Where programs on the node's machine reach its link port.
[[nodiscard]] actors::address local_link_of(const config_set& x);

/// Returns the text of a config file in which the node's ports have `host` in place of
/// `host_in(given)`, and listen for IPv6 if `host` needs that. Comments stay.
/// @param given the settings of `text`
[[nodiscard]] std::string
with_host(std::string text, const config_settings& given, const node_host& host);

} // namespace troupe::apps

/// Loads a node's config from all sources: defaults, file, environment, flags. Later
/// sources override earlier ones.
#pragma once

#include "actors/base/config_set.hpp"
#include "apps/node/config_settings.hpp"

#include <string>
#include <vector>

namespace troupe::apps {

/// The variable with which `troupe up` sets `resp.standalone_port`. Earlier releases, which `up`
/// also starts, ignore it, but would refuse an unknown setting. The setting's own variable wins.
inline constexpr auto standalone_port_variable = "TROUPE_UP_STANDALONE_PORT";

/// Returns the settings in `environment`, a list of `NAME=value`: TROUPE_LINK_LISTEN sets
/// link.listen.
///
/// Fails with ec::invalid_config for a variable that was probably meant to be a setting:
/// its name begins with TROUPE_ and a section, or is similar to a setting's. Other
/// variables that begin with TROUPE_ are ignored, because other programs may use them. So
/// are those that Kubernetes and Docker set for a Service or a linked container.
[[nodiscard]] expected<config_settings>
read_environment(const std::vector<std::string>& environment);

/// The environment of this process.
[[nodiscard]] std::vector<std::string> process_environment();

struct config_sources {
  std::string file;                     ///< Path; empty: no file.
  std::vector<std::string> environment; ///< NAME=value
  config_settings flags;
  std::string host_name; ///< Default for node.name.
};

/// Returns the complete, valid config. Fails with ec::invalid_config, naming the place
/// where the invalid value was set, or as `read_config_file`.
[[nodiscard]] expected<config_set> load_config(const config_sources& sources);

/// The name of this machine. Empty when it cannot be determined; the check of node.name
/// then reports the error.
[[nodiscard]] std::string host_name();

} // namespace troupe::apps

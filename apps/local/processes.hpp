/// Starts and finds the processes of a cluster on this machine (`troupe up`), and checks that
/// their ports are free.
#pragma once

#include "actors/base/address.hpp"
#include "actors/os/process.hpp"
#include "apps/local/layout.hpp"
#include "apps/local/wait_ready.hpp"
#include "apps/node/config_settings.hpp"

#include <cstddef>
#include <string>
#include <vector>

#include <sys/types.h>

namespace troupe::apps {

/// Runs `program` as `node` in its own session. `settings` is the content of the node's
/// troupe.toml, which the caller must have written. `wrapper` is the absolute path and the
/// arguments of a program that executes the command behind them in its own process, as nice(1)
/// does. Fails as `start_detached`.
[[nodiscard]] expected<started_node> start_node(
  const local_node& node, const config_settings& settings, const std::string& program,
  const std::vector<std::string>& wrapper = {});

/// The process id of each node, or 0 when the node is not running. A node is running when
/// its data directory is locked, or when a process was started for it that has not taken
/// the lock yet. Waits for processes that were just killed.
[[nodiscard]] std::vector<pid_t> runners_of(const std::vector<local_node>& nodes);

struct node_process {
  std::size_t node; ///< Index in the list that was passed.
  actors::process what;
};

/// All processes of all nodes: those that hold the lock of a data directory, and those
/// that were started with a node's config file. A node may have several, because the
/// children of a script have the same arguments as the script. Each process was checked
/// after it was opened, so a reused process id is not mistaken for a node.
[[nodiscard]] std::vector<node_process>
processes_of(const std::vector<local_node>& nodes);

/// Checks whether a listener can be opened at `x`. Fails with ec::in_use, or with
/// ec::system when the operating system forbids it.
/// @pre `x.host` is an IPv4 address.
[[nodiscard]] error check_port_free(const actors::address& x);

/// Returns an error for the first port of `node` that cannot be opened, or none.
[[nodiscard]] error check_ports_free(const local_node& node);

} // namespace troupe::apps

/// The operations with which `troupe chaos` causes faults in nodes: kill, pause, damage, inject.
/// Real processes implement this interface, and so do the fakes of tests.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/random.hpp"
#include "apps/inject/injected_fault.hpp"
#include "apps/local/layout.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace troupe::lab {

/// Used by one thread. Each `node` parameter is an index into `nodes()`.
class chaos_world : public noncopyable {
public:
  virtual ~chaos_world() = default;

  /// All nodes, whether they run or not. The list never changes.
  [[nodiscard]] virtual const std::vector<apps::local_node>& nodes() const = 0;

  /// Starts the node unless it runs. Does not wait until it is ready.
  [[nodiscard]] virtual error start(std::size_t node) = 0;

  [[nodiscard]] virtual bool runs(std::size_t node) const = 0;

  /// How the process has ended ("exited with code 2") when `kill` was not the reason.
  /// Each end is reported once.
  [[nodiscard]] virtual std::optional<std::string> ended_by_itself(std::size_t node) = 0;

  /// Sends SIGKILL, and returns when the process has ended.
  [[nodiscard]] virtual error kill(std::size_t node) = 0;

  /// Stops the process until `resume`.
  [[nodiscard]] virtual error pause(std::size_t node) = 0;
  [[nodiscard]] virtual error resume(std::size_t node) = 0;

  /// Stops the process for `stopped` of each `apps::starve_period`, until `feed`.
  virtual void starve(std::size_t node, duration stopped) = 0;
  virtual void feed(std::size_t node) = 0;

  /// Truncates the node's write-ahead log. @pre the node does not run.
  [[nodiscard]] virtual error cut_log(std::size_t node, random_source& random) = 0;

  /// Copies the node's data directory for `roll_back`. The node is paused meanwhile.
  [[nodiscard]] virtual error copy_data(std::size_t node) = 0;

  /// Kills the node, and replaces its data directory by the copy. Returns when the other
  /// nodes have had time to elect masters. Uses the copy up, and does not start the node.
  [[nodiscard]] virtual error roll_back(std::size_t node) = 0;

  /// Makes the node fake a network, disk or clock fault. Like `heal`, waits for a starting node.
  [[nodiscard]] virtual error inject(std::size_t node, const apps::injected_fault& x) = 0;

  /// Ends all injected faults of the node.
  [[nodiscard]] virtual error heal(std::size_t node) = 0;
};

} // namespace troupe::lab

/// A convergence check of `troupe sim`: asks the nodes of an idle cluster which members, services,
/// masters and settings they see, and compares that with the true state of the simulated machines.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/world/machine.hpp"
#include "apps/lab/world/replica_watch.hpp"
#include "registry/view.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::lab {

/// Writes and deletes random entries of the catalog (the shard with the cluster's metadata). When
/// the cluster is idle, each node's registry (its local copy) must have the same entries.
class catalog_probe {
public:
  catalog_probe(probe_environment in, random_source random)
      : in_{std::move(in)}, random_{random} {}

  void start() { act_later(); }

  /// Stops writing, and reads the entries from now on. `idle` is true after the first read.
  void stop() { stopped_ = true; }
  [[nodiscard]] bool idle() const { return read_.has_value(); }

  /// Returns the difference between these entries of a registry and the last read of the
  /// catalog, in words; empty if there is none. A write without an answer may still be
  /// executed, so compare again after a while.
  /// @pre `idle()`.
  [[nodiscard]] std::string
  difference_to(const std::vector<registry::view_entry>& seen) const;

private:
  using entries = std::map<std::string, std::string>;

  void act_later();
  void act();

  probe_environment in_;
  random_source random_;
  std::optional<entries> read_; // By key. None before `stop`.
  bool stopped_ = false;
};

class agreement_check {
public:
  struct environment : probe_environment {
    const group_checks* groups = nullptr; ///< Knows the true master of each shard.
    const catalog_probe* catalog = nullptr;
  };

  explicit agreement_check(environment in) : in_{std::move(in)} {}

  /// A comparison ends within this time, even if a node does not answer.
  static constexpr auto length_max = duration{std::chrono::seconds{10}};

  /// Starts asking all nodes, each of which has `service_count` services. Then poll `compared`.
  void compare(std::size_t service_count);
  [[nodiscard]] bool compared() const { return answers_missing_ == 0; }

  /// What the last comparison found, in words.
  [[nodiscard]] const std::vector<std::string>& disagreements() const {
    return disagreements_;
  }

private:
  void compare_members(machine& of, const std::vector<cluster::member>& seen);
  void compare_providers(machine& of, const std::vector<registry::view_entry>& seen);
  void compare_masters(machine& of, const std::vector<registry::view_entry>& seen);
  void compare_catalog(machine& of, const std::vector<registry::view_entry>& seen);

  environment in_;
  std::size_t service_count_ = 0; // Each node has its own.
  std::vector<std::string> disagreements_;
  std::size_t answers_missing_ = 0;
};

} // namespace troupe::lab

/// Translates a cluster-wide fault of the test `troupe chaos`, such as a network partition, into
/// the faults to inject into single nodes. Does no I/O.
#pragma once

#include "actors/base/random.hpp"
#include "apps/inject/injected_fault.hpp"
#include "apps/lab/plan/words.hpp"

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace troupe::lab {

/// The kinds that `make_requests` supports.
[[nodiscard]] std::span<const fault_kind> injected_faults();

/// The fault to inject into one node. The caller sets how long it lasts.
struct fault_request {
  std::size_t node = 0;
  apps::injected_fault what;
};

struct fault_requests {
  std::vector<std::size_t> targets;    ///< The nodes that a report names.
  std::vector<fault_request> requests; ///< Empty: too few nodes for this fault.
};

/// Returns the requests that cause the fault `kind` at the node `target`. All node numbers are
/// indexes into `names`. `random` chooses further nodes and the fault's strength,
/// unless `value` gives that: see `planned_fault`. A `power_loss` only gets its cut links here.
/// @pre `kind` is one of `injected_faults()`.
[[nodiscard]] fault_requests make_requests(
  fault_kind kind, std::size_t target, const std::vector<std::string>& names,
  random_source& random, std::optional<duration> value = {});

} // namespace troupe::lab

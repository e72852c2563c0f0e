/// Load balancing: picks one of several targets (providers of a service, or upstream servers).
/// A balancer is a function (built-in ones: `algorithms.hpp`). All respect weights, *ejections*
/// (unhealthy targets are suspended) and the slow start of new or recovered targets. Measurements
/// are in each `target_load`, which all callers share; report results with `active_request`.
#pragma once

#include "actors/base/random.hpp"
#include "actors/base/time.hpp"
#include "router/balance/target_set.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace troupe::router {

/// What a caller remembers about one set of targets. Pass the same object to each pick.
struct balance_memory {
  std::uint64_t turn = 0;  ///< The round-robin position; 0: begin anywhere.
  time_point next_trial{}; ///< Do not look for ejected targets before this.
};

/// The request for which a balancer picks.
struct pick_request {
  time_point now;
  random_source& random;
  balance_memory& memory;
  std::uint64_t key = 0;   ///< The hash of the key, for `consistent_hash`.
  std::string_view near{}; ///< The node that has the data, for `rendezvous`.
  /// Targets that have not succeeded with this request. Others are preferred.
  std::span<const std::shared_ptr<target_load>> tried{};

  bool pinned = false;      ///< Use ejected targets like others.
  bool allow_tried = false; ///< Targets in `tried` may be picked.
  bool allow_ejected = false;
  bool ramping = true; ///< Give targets that have just started less than their weight.

  [[nodiscard]] bool was_tried(const target& x) const;

  /// Whether `x` may get this request.
  [[nodiscard]] bool allows(const target& x) const;

  /// Like `allows`, but admits a target in its slow start only as often as its share says.
  [[nodiscard]] bool draws(const target& x) const;
};

/// Returns the index of the picked target, or none when the request allows no target.
/// @pre The set is not empty.
using balancer = std::optional<std::size_t> (*)(const target_set& from, pick_request& x);

/// Returns the built-in or app-defined balancer with this name or alias (`name_in_routes`). Fails
/// with ec::invalid_config for an unknown name.
[[nodiscard]] expected<balancer> find_balancer(std::string_view name);

/// Returns the alias that HTTP routes use ("two_choices" for "p2c"), or `name` if there is none.
[[nodiscard]] std::string_view name_in_routes(std::string_view name);

/// Splits targets into ordinary ones and backups, which serve when no ordinary one can.
struct target_list {
  explicit target_list(const std::vector<target>& all, const balance_config& config);

  target_set ordinary;
  target_set backups;
};

struct picked_target {
  const target* which = nullptr;
  bool trial = false; ///< It is ejected. This request finds out whether it has recovered.
};

/// Picks a target in any case, if there is one. It prefers targets that were not tried to those
/// that were, and uses ejected ones last. Among equally good ones, it prefers `from` to
/// `otherwise`, and ordinary targets to backups. But a backup that was tried comes after an
/// ejected target. It changes the fields of `x` from `allow_tried` on. `how` chooses within each of
/// these groups. Pass the result's `which->load` and `trial` to an `active_request`.
[[nodiscard]] std::optional<picked_target> pick_target(
  balancer how, const target_list& from, pick_request& x, const target_list& otherwise);

/// Picks in the same way, but without a fallback list, and on a copy of `x`.
[[nodiscard]] std::optional<picked_target>
pick_target(balancer how, const target_list& from, const pick_request& x);

} // namespace troupe::router

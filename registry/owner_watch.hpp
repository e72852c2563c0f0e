/// Decides which nodes' entries the service registry *serves* (shows to readers). An *owner* is a
/// node that writes entries; its *incarnation* counts its starts. A provider is a service instance.
///
/// Entries are served while membership (the failure detector) reports their owner as alive. If more
/// than `vanished_ratio_max` of all providers, or a service's last one, vanish within
/// `detection_window`, this node may be the one that is cut off. The owners lost in that window
/// then become unconfirmed: still served, and probed directly. Only evidence ends this state (a
/// probe, membership, a deregistration), never time.
///
/// Does no I/O. Not thread-safe. Cost: O(log owners); O(providers) for a death.
/// Source: Eureka's self-preservation.
#pragma once

#include "actors/base/ids.hpp"
#include "actors/base/time.hpp"
#include "registry/registry_config.hpp"

#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

namespace troupe::registry {

enum class owner_state : std::uint8_t {
  unknown,     ///< Known from its entries only. Hidden.
  up,          ///< Alive. Served.
  unconfirmed, ///< Reported dead, not verified yet. Served, marked, and probed.
  vouched,     ///< Reported dead, but it has answered a probe. Served, and probed again.
  down,        ///< Dead. Hidden.
  left,        ///< This incarnation has left. Its entries are removed.
};

[[nodiscard]] std::string_view to_string(owner_state state);

/// The services that each owner provides; one element for each provider entry.
using provider_census = std::map<node_id, std::vector<std::string_view>>;

class owner_watch {
public:
  /// The latest known incarnation of an owner.
  struct owner {
    troupe::incarnation incarnation;
    owner_state state = owner_state::unknown;
    time_point since; ///< When it entered this state.
    /// When the owner was reported dead, until that is verified.
    std::optional<time_point> vanished;
    time_point probe_due;

    [[nodiscard]] bool served() const {
      return state == owner_state::up || state == owner_state::unconfirmed
             || state == owner_state::vouched;
    }
    [[nodiscard]] bool disputed() const {
      return state == owner_state::unconfirmed || state == owner_state::vouched;
    }
  };

  struct probe { ///< Asks the caller to contact the node, and to call `probed`.
    node_id node;
    troupe::incarnation incarnation;
    friend bool operator==(const probe&, const probe&) = default;
  };

  explicit owner_watch(const registry_config& config) : config_{config} {}

  // `up`, `down` and `left` take membership's reports. They and `probed` return the nodes whose
  // state has changed. Reports about an older incarnation are ignored.

  /// Entries of the node have arrived. Its state is `unknown` until membership reports it.
  void heard_of(const node_id& node, troupe::incarnation incarnation, time_point now);
  [[nodiscard]] std::vector<node_id>
  up(const node_id& node, troupe::incarnation incarnation, time_point now);
  /// @param census contains the providers of all owners, including those of `node`.
  [[nodiscard]] std::vector<node_id> down(
    const node_id& node, troupe::incarnation incarnation, const provider_census& census,
    time_point now);
  [[nodiscard]] std::vector<node_id>
  left(const node_id& node, troupe::incarnation incarnation, time_point now);
  /// The result of a probe. Ignored unless the incarnation is disputed. It becomes `vouched` if it
  /// has `answered`, and otherwise `down`.
  [[nodiscard]] std::vector<node_id> probed(
    const node_id& node, troupe::incarnation incarnation, bool answered, time_point now);

  /// The disputed incarnations to probe now; each one is returned once per `probe_interval`.
  [[nodiscard]] std::vector<probe> due_probes(time_point now);
  /// When to call `due_probes`. None if no owner is disputed.
  [[nodiscard]] std::optional<time_point> next_probe() const;

  [[nodiscard]] const std::map<node_id, owner>& owners() const { return owners_; }
  [[nodiscard]] const owner* find(const node_id& node) const;
  void forget(const node_id& node) { owners_.erase(node); }

  void check_invariants() const;

private:
  void doubt(
    const node_id& lost, const provider_census& census, time_point now,
    std::vector<node_id>& changed);
  [[nodiscard]] std::set<node_id>
  lost_lately(const provider_census& census, time_point now) const;
  [[nodiscard]] bool
  too_many(const std::set<node_id>& lost, const provider_census& census) const;
  [[nodiscard]] bool
  served_by_anyone(std::string_view service, const provider_census& census) const;

  registry_config config_;
  std::map<node_id, owner> owners_;
};

} // namespace troupe::registry

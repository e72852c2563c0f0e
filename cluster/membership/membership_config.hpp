/// The settings of cluster membership (SWIM failure detection and gossip). The defaults are those
/// of hashicorp/memberlist for a LAN (config.go), unless noted. N counts the *present* (alive or
/// suspect) members. A *claim* is a gossiped member state, and a *seed* an address for joining.
#pragma once

#include "actors/base/config_key.hpp"
#include "actors/base/error.hpp"
#include "actors/base/time.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace troupe::cluster {

/// Selects the defaults of all other settings.
enum class membership_preset : std::uint8_t { lan, wan, test };

[[nodiscard]] std::string_view to_string(membership_preset x);

struct membership_config {
  membership_preset preset = membership_preset::lan;
  std::chrono::milliseconds probe_interval{1'000}; ///< Between two pings of members.

  /// The wait for a ping's answer. Then other nodes (helpers) ping for the rest of the interval.
  std::chrono::milliseconds probe_timeout{500};

  std::size_t indirect_probe_count = 3; ///< The number of helpers.

  /// The minimum time from suspicion to death, in units of `probe_interval` * max(1, log10 N). It
  /// applies when `suspicion_mult - 2` other nodes have confirmed the suspicion.
  unsigned suspicion_mult = 4;
  unsigned suspicion_max_mult = 6; ///< The maximum time, as a multiple of that minimum.

  /// A node that is slow itself stretches its probe interval and time-out by up to this factor + 1.
  /// Source: Lifeguard section IV-A, S = 8.
  unsigned health_score_max = 8;

  /// A timer this late means that the node was paused, so deadlines move. Not in memberlist.
  std::chrono::milliseconds late_wake{250};

  std::chrono::milliseconds gossip_interval{200};
  std::size_t gossip_node_count = 3; ///< Receivers per round of gossip.
  /// Members declared dead still get gossip for this long, so that they can refute a false report.
  std::chrono::milliseconds gossip_to_dead_for{30'000};
  unsigned retransmit_mult = 4; ///< A claim is sent this * ceil(log10(N + 1)) times.

  /// Bytes of claims per message; a single claim may be larger. memberlist has 1,400 because of
  /// UDP. TCP has no such limit, and larger messages spread news faster when many nodes join at
  /// once.
  std::size_t gossip_bytes_max = 4'096;

  /// Time between full exchanges of the member list. Longer above 32 members (`push_pull_period`).
  std::chrono::milliseconds push_pull_interval{30'000};

  /// Time between attempts to reach seeds and lost members. memberlist makes none; serf uses 30 s.
  std::chrono::milliseconds reconnect_interval{10'000};

  std::size_t reconnect_count = 3; ///< Random lost members to dial per attempt.

  /// How long members that died or left stay listed and are dialled (memberlist: 30 s, serf: 24 h).
  /// A longer partition heals only through seeds, which are dialled without a time limit.
  std::chrono::milliseconds reclaim_after{std::chrono::hours{24}};

  std::chrono::milliseconds join_interval{1'000}; ///< Between seed dials while alone.
  std::chrono::milliseconds leave_timeout{5'000}; ///< Time to gossip this node's leave.

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// Returns ec::invalid_config for the first invalid value, or none.
  [[nodiscard]] error validate() const;
};

/// All values of a preset.
[[nodiscard]] membership_config membership_of(membership_preset x);

/// For one data centre: the defaults.
[[nodiscard]] membership_config lan_membership();

/// For several data centres: memberlist's WAN configuration.
[[nodiscard]] membership_config wan_membership();

/// For tests on one machine: about five times as fast as the LAN configuration.
[[nodiscard]] membership_config test_membership();

// Values that depend on the number of present members, `count`.

/// The time from suspicion to death if enough other nodes confirm the suspicion.
[[nodiscard]] duration suspicion_min(const membership_config& config, std::size_t count);

/// The time from suspicion to death if no other node confirms the suspicion.
[[nodiscard]] duration suspicion_max(const membership_config& config, std::size_t count);

/// How often a node sends each claim.
[[nodiscard]] unsigned
retransmit_limit(const membership_config& config, std::size_t count);

/// The time between two full exchanges. It is `push_pull_interval` for up to 32 members,
/// twice that for up to 64, three times for up to 128, and so on.
[[nodiscard]] duration
push_pull_period(const membership_config& config, std::size_t count);

} // namespace troupe::cluster

/// The configuration of `membership`: settings, presets and derived values.
///
/// `keys()` describes the settings; comments here add details of the implementation. The
/// defaults are those of memberlist's LAN configuration (hashicorp/memberlist,
/// config.go), unless a comment says otherwise. N is the number of present members.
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

/// Which set of values the others are based on.
enum class membership_preset : std::uint8_t { lan, wan, test };

[[nodiscard]] std::string_view to_string(membership_preset x);

struct membership_config {
  membership_preset preset = membership_preset::lan;
  std::chrono::milliseconds probe_interval{1'000};

  /// The helpers have the rest of the interval to answer.
  std::chrono::milliseconds probe_timeout{500};

  std::size_t indirect_probe_count = 3;

  /// The minimum time from suspicion to death (`suspicion_min`) applies when
  /// `suspicion_mult - 2` other nodes have confirmed the suspicion.
  unsigned suspicion_mult = 4;
  unsigned suspicion_max_mult = 6;

  /// The maximum score of `local_health`. The score also extends the probe time-out.
  /// Source: Lifeguard section IV-A, S = 8.
  unsigned health_score_max = 8;

  /// Not in memberlist.
  std::chrono::milliseconds late_wake{250};

  std::chrono::milliseconds gossip_interval{200};
  std::size_t gossip_node_count = 3;
  std::chrono::milliseconds gossip_to_dead_for{30'000};
  unsigned retransmit_mult = 4;

  /// A single claim may be larger. memberlist has 1,400 bytes to fit into a UDP datagram.
  /// Links have no such limit, and larger messages spread news faster when many nodes
  /// join at once.
  std::size_t gossip_bytes_max = 4'096;

  /// For clusters of up to 32 members. The interval is longer in larger clusters
  /// (`push_pull_period`).
  std::chrono::milliseconds push_pull_interval{30'000};

  /// memberlist has no such attempts; serf makes one every 30 s.
  std::chrono::milliseconds reconnect_interval{10'000};

  /// The members are chosen at random for each attempt.
  std::size_t reconnect_count = 3;

  /// After a longer partition, its parts find each other only through seeds, which are
  /// dialled without a time limit. memberlist removes members after 30 s, serf after
  /// 24 h.
  std::chrono::milliseconds reclaim_after{std::chrono::hours{24}};

  std::chrono::milliseconds join_interval{1'000};
  std::chrono::milliseconds leave_timeout{5'000};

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

#include "cluster/membership/membership_config.hpp"

#include "actors/base/config.hpp"

#include <algorithm>
#include <cmath>

using namespace std::chrono_literals;

namespace troupe::cluster {

std::string_view to_string(membership_preset x) {
  switch (x) {
    case membership_preset::lan:
      return "lan";
    case membership_preset::wan:
      return "wan";
    case membership_preset::test:
      return "test";
  }
  return "unknown";
}

membership_config membership_of(membership_preset x) {
  auto result = membership_config{};
  if (x == membership_preset::wan)
    result = wan_membership();
  else if (x == membership_preset::test)
    result = test_membership();
  result.preset = x;
  return result;
}

namespace {

/// A preset sets all other keys of the section, so it comes first in the table.
config_key preset_key() {
  using preset = membership_preset;
  auto result = config_section<membership_config>{"membership"}.choice(
    "preset", &membership_config::preset, {preset::lan, preset::wan, preset::test},
    "Sets all other membership settings for an environment: lan (one data centre), wan "
    "(between data centres: slower and more tolerant) or test (processes of one machine: "
    "about five times as fast). Keys that are set explicitly override the preset. The "
    "defaults shown here are those of lan. Set the same value on all nodes.");
  result.read = [read = result.read](config_set& all, std::string_view text) {
    auto failure = read(all, text);
    if (!failure)
      all.of<membership_config>() = membership_of(all.of<membership_config>().preset);
    return failure;
  };
  return result.with_flag("--preset");
}

std::vector<config_key> detection_keys() {
  using c = membership_config;
  constexpr auto key = config_section<c>{"membership"};
  return {
    preset_key(),
    key(
      "probe_interval", &c::probe_interval, {10ms, 1min},
      "Interval between two probes of other nodes. Shorter detects failures sooner, and "
      "costs each node 2 messages per interval, regardless of the size of the cluster."),
    key(
      "probe_timeout", &c::probe_timeout, {1ms, 1min},
      "Time to wait for the answer to a direct probe before other nodes are asked to "
      "probe as well. Set it above the 99th percentile of a round trip, and below "
      "membership.probe_interval."),
    key(
      "indirect_probe_count", &c::indirect_probe_count, {0, 16},
      "Number of nodes that are asked to probe a node that does not answer. More tolerate "
      "more packet loss."),
    key(
      "suspicion_mult", &c::suspicion_mult, {2, 32},
      "Shortest time between suspicion and declared death, as a multiple of "
      "membership.probe_interval * max(1, log10(nodes)). If the link with a node has "
      "broken, half of this time suffices, counted from its last message. Larger tolerates "
      "longer pauses and detects deaths later."),
    key(
      "suspicion_max_mult", &c::suspicion_max_mult, {1, 32},
      "Longest time between suspicion and declared death, as a multiple of the shortest. "
      "It applies while only one node suspects another. Larger limits the damage that one "
      "confused node can do."),
    key(
      "health_score_max", &c::health_score_max, {0, 32},
      "A node that misses its own deadlines multiplies its probe interval by up to this "
      "number plus 1, so that a slow node accuses healthy ones less often. 0 disables "
      "this."),
    key(
      "late_wake", &c::late_wake, {1ms, 1min},
      "A timer that fires later than this shows that the node itself was paused. The node "
      "then extends the deadlines of others by the lost time. Set it above the usual "
      "scheduling delays of the machine.")};
}

std::vector<config_key> gossip_keys() {
  using c = membership_config;
  constexpr auto key = config_section<c>{"membership"};
  return {
    key(
      "gossip_interval", &c::gossip_interval, {1ms, 1min},
      "Interval between gossip messages while there is news. Shorter spreads news sooner "
      "and costs more messages."),
    key(
      "gossip_node_count", &c::gossip_node_count, {1, 32},
      "Number of nodes that each gossip round addresses. The cost grows linearly."),
    key(
      "gossip_to_dead_for", &c::gossip_to_dead_for, {0ms, 1h},
      "A node that was declared dead still receives gossip for this long, so that it can "
      "correct a false report."),
    key(
      "retransmit_mult", &c::retransmit_mult, {1, 32},
      "Each news item is passed on retransmit_mult * ceil(log10(nodes + 1)) times. Larger "
      "tolerates more packet loss; the cost grows linearly."),
    key.bytes(
      "gossip_bytes_max", &c::gossip_bytes_max, {byte_size{256}, mib(1)},
      "Largest amount of news in one message. Larger settles a mass join sooner; smaller "
      "keeps probes small."),
    key(
      "push_pull_interval", &c::push_pull_interval, {10ms, 1h},
      "Interval between full exchanges of the member list with a random node. Shorter "
      "repairs lost gossip sooner, and costs a full list each time."),
    key(
      "reconnect_interval", &c::reconnect_interval, {10ms, 1h},
      "Interval between attempts to reach seeds and members that died or left, so that the "
      "halves of a partitioned cluster find each other again, and a node that is started "
      "again is found."),
    key(
      "reconnect_count", &c::reconnect_count, {1, 32},
      "Number of members that died or left that each such attempt tries."),
    key(
      "reclaim_after", &c::reclaim_after, {10s, 24h * 365},
      "A node that died or left stays on the member list for this long, and is retried "
      "until then. Longer heals longer partitions without a seed; shorter bounds the "
      "memory that short-lived nodes cost."),
    key(
      "join_interval", &c::join_interval, {10ms, 1h},
      "Interval between attempts to reach the seeds while this node knows no member."),
    key(
      "leave_timeout", &c::leave_timeout, {1ms, 1min},
      "Longest time that a leaving node waits until the others have been told.")};
}

} // namespace

const std::vector<config_key>& membership_config::keys() {
  static const auto result = [] {
    auto all = detection_keys();
    for (auto& x : gossip_keys())
      all.push_back(std::move(x));
    return all;
  }();
  return result;
}

error membership_config::validate() const {
  return first_error({
    check_ranges(keys(), *this),
    check_range("membership.probe_timeout", probe_timeout, 1ms, probe_interval - 1ms),
  });
}

membership_config lan_membership() { return {}; }

membership_config wan_membership() {
  auto result = membership_config{};
  result.probe_interval = 5s;
  result.probe_timeout = 3s;
  result.suspicion_mult = 6;
  result.late_wake = 1s;
  result.gossip_interval = 500ms;
  result.gossip_node_count = 4;
  result.gossip_to_dead_for = 60s;
  result.push_pull_interval = 60s;
  result.reconnect_interval = 30s;
  result.join_interval = 5s;
  result.leave_timeout = 20s;
  return result;
}

membership_config test_membership() {
  auto result = membership_config{};
  result.probe_interval = 200ms;
  result.probe_timeout = 100ms;
  result.late_wake = 100ms;
  result.gossip_interval = 20ms;
  result.gossip_to_dead_for = 5s;
  result.push_pull_interval = 2s;
  result.reconnect_interval = 1s;
  result.join_interval = 200ms;
  result.leave_timeout = 2s;
  return result;
}

duration suspicion_min(const membership_config& config, std::size_t count) {
  auto scale = std::max(1.0, std::log10(std::max(1.0, static_cast<double>(count))));
  auto millis = static_cast<double>(config.suspicion_mult) * scale
                * static_cast<double>(config.probe_interval.count());
  return std::chrono::milliseconds{std::llround(millis)};
}

duration suspicion_max(const membership_config& config, std::size_t count) {
  return config.suspicion_max_mult * suspicion_min(config, count);
}

unsigned retransmit_limit(const membership_config& config, std::size_t count) {
  auto scale = std::ceil(std::log10(static_cast<double>(count) + 1.0));
  return config.retransmit_mult * std::max(1U, static_cast<unsigned>(scale));
}

duration push_pull_period(const membership_config& config, std::size_t count) {
  constexpr auto scale_from = 32.0;
  auto n = static_cast<double>(count);
  if (n <= scale_from)
    return config.push_pull_interval;
  auto stretch = std::ceil(std::log2(n) - std::log2(scale_from)) + 1.0;
  return config.push_pull_interval * static_cast<int>(stretch);
}

} // namespace troupe::cluster

#include "registry/registry_config.hpp"

#include "registry/sync.hpp"

namespace troupe::registry {

using namespace std::chrono_literals;

namespace {

error check_bytes(const registry_config& config) {
  if (config.owner_bytes_max + owner_delta_bytes > config.delta_bytes_max)
    return invalid_setting(
      "registry.owner_bytes_max",
      "is " + to_text(byte_size{config.owner_bytes_max})
        + "; it must be smaller than registry.delta_bytes_max by at least "
        + to_text(byte_size{owner_delta_bytes}));
  auto largest = wire_bytes({}, config.key_bytes_max + config.value_bytes_max);
  if (largest > config.owner_bytes_max)
    return invalid_setting(
      "registry.value_bytes_max", "is " + to_text(byte_size{config.value_bytes_max})
                                    + "; an entry of " + to_text(byte_size{largest})
                                    + " must fit into registry.owner_bytes_max");
  return {};
}

std::vector<config_key> exchange_keys() {
  using c = registry_config;
  constexpr auto key = config_section<c>{"registry"};
  constexpr auto any = std::size_t{1'000'000'000};
  return {
    key(
      "gossip_interval", &c::gossip_interval, {1ms, 1h},
      "Interval between two exchanges of registry entries. A change that is not pushed "
      "directly reaches all nodes in about log2(nodes) exchanges. Each exchange costs "
      "gossip_fanout digests of about 40 bytes per node."),
    key(
      "push_fanout_max", &c::push_fanout_max, {1, any},
      "Largest number of nodes to which a change is sent directly; the others receive it "
      "by gossip. Each costs the writer one message per change."),
    key(
      "gossip_fanout", &c::gossip_fanout, {1, 1'000},
      "Number of nodes that each exchange addresses. The cost grows linearly."),
    key(
      "retention", &c::retention, {1ms, 24h * 365},
      "Deleted entries, and those of dead nodes, are remembered for this long. Set it "
      "longer than the longest partition to survive; a node that was away for longer "
      "receives everything anew."),
    key(
      "collect_interval", &c::collect_interval, {1ms, 24h},
      "Interval between two searches for entries whose retention has ended."),
    key.bytes(
      "delta_bytes_max", &c::delta_bytes_max, {kib(1), gib(1)},
      "Largest amount of changes in one message; the rest follows in the next. Larger "
      "needs fewer messages after a partition, and delays other messages for longer."),
    key.bytes(
      "owner_bytes_max", &c::owner_bytes_max, {kib(1), gib(1)},
      "Largest total size of one node's entries. It must be a little smaller than "
      "registry.delta_bytes_max, so that all entries of a node fit into one message."),
    key(
      "owner_entries_max", &c::owner_entries_max, {1, any},
      "Largest number of entries of one node."),
    key(
      "owner_tombstones_max", &c::owner_tombstones_max, {0, any},
      "Largest number of deleted entries that are remembered for one node."),
    key.bytes(
      "value_bytes_max", &c::value_bytes_max, {byte_size{1}, gib(1)},
      "Largest value of an entry."),
    key.bytes(
      "key_bytes_max", &c::key_bytes_max, {byte_size{1}, mib(1)},
      "Longest name of an entry."),
    key(
      "owners_max", &c::owners_max, {1, any},
      "Largest number of known nodes, including dead ones within registry.retention. It "
      "bounds the memory of the registry to about owners_max * owner_bytes_max * 2.")};
}

std::vector<config_key> subscriber_and_probe_keys() {
  using c = registry_config;
  constexpr auto key = config_section<c>{"registry"};
  constexpr auto any = std::size_t{1'000'000'000};
  return {
    key(
      "subscribers_max", &c::subscribers_max, {1, any},
      "Largest number of subscribers on this node."),
    key(
      "unacked_max", &c::unacked_max, {1, any},
      "Number of changes that may wait for a slow subscriber. Beyond that it receives one "
      "snapshot once it has caught up. Larger tolerates longer bursts and needs more "
      "memory."),
    key(
      "detection_window", &c::detection_window, {1ms, 24h},
      "Nodes that are lost within this time count as one event. Set it to about the time "
      "that membership needs to detect all victims of one partition."),
    key(
      "vanished_ratio_max", &c::vanished_ratio_max, {0.000'001, 1.0},
      "Share of all providers that may be declared dead in one event. If more vanish at "
      "once, this looks like a partition: they stay listed, and each is probed. Smaller "
      "keeps more dead providers listed until their probe; larger trusts membership "
      "more."),
    key(
      "vanished_owners_min", &c::vanished_owners_min, {1, any},
      "Number of nodes that must vanish in one event before registry.vanished_ratio_max "
      "applies, so that the crash of a single node does not look like a partition."),
    key(
      "probe_interval", &c::probe_interval, {1ms, 24h},
      "Interval between probes of a node that stays listed although membership reports "
      "it dead.")};
}

} // namespace

const std::vector<config_key>& registry_config::keys() {
  static const auto result = [] {
    auto all = exchange_keys();
    for (auto& x : subscriber_and_probe_keys())
      all.push_back(std::move(x));
    return all;
  }();
  return result;
}

error registry_config::validate() const {
  return first_error({check_ranges(keys(), *this), check_bytes(*this)});
}

} // namespace troupe::registry

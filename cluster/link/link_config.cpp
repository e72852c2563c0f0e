#include "cluster/link/link_config.hpp"

#include "actors/base/config.hpp"

namespace troupe::cluster {

using namespace std::chrono_literals;

namespace {

std::vector<config_key> connection_keys() {
  using c = link_config;
  constexpr auto key = config_section<c>{"link"};
  return {
    key(
      "listen", &c::listen,
      "Address and port on which other nodes and shells connect. The default accepts "
      "connections from this machine only. Others need a key (cluster.key_file). For a "
      "cluster of several machines, use the "
      "machine's own address, or 0.0.0.0 together with link.advertise.")
      .with_flag("--listen"),
    key(
      "advertise", &c::advertise,
      "The address that other nodes dial. Set it when it differs from link.listen: behind "
      "NAT, or when link.listen is 0.0.0.0. Empty means the same as link.listen.")
      .with_flag("--advertise"),
    key(
      "heartbeat_interval", &c::heartbeat_interval, {1ms, 1min},
      "Interval between heartbeats on an idle connection. A link has two connections, "
      "each with its own heartbeats. Shorter detects a silent peer sooner, and costs 2 / "
      "heartbeat_interval frames per second and open link."),
    key(
      "silence_max", &c::silence_max, {4ms, 10min},
      "A link breaks when one of its connections has received nothing for this long. "
      "Longer tolerates longer pauses; shorter fails calls to a dead peer sooner. At "
      "least 4 * link.heartbeat_interval."),
    key(
      "frame_deadline", &c::frame_deadline, {4ms, 10min},
      "Longest time that one message may take to arrive. Longer lets large messages "
      "through slow networks (link.frame_bytes_max / link.frame_deadline is the slowest "
      "usable rate); shorter detects a damaged connection sooner. At least "
      "link.silence_max."),
    key(
      "dial_deadline", &c::dial_deadline, {10ms, 5min},
      "Time limit for establishing a connection. Longer suits slow networks; shorter "
      "reports an unreachable address sooner."),
    key(
      "handshake_deadline", &c::handshake_deadline, {10ms, 5min},
      "Time limit for the handshake on a new connection. It also limits how long an "
      "unidentified peer can hold a connection."),
    key(
      "down_after", &c::down_after, {0ms, 10min},
      "Delay between a broken link and the report that the peer's actors are down. Longer "
      "hides short network interruptions from monitoring actors; shorter reports a dead "
      "node sooner."),
    key(
      "idle_after", &c::idle_after, {100ms, 24h},
      "An unused link closes after this time. Longer saves handshakes; shorter saves open "
      "connections."),
    key(
      "redial_min", &c::redial_min, {1ms, 10min},
      "Pause after the first failed attempt to connect. The pause doubles with each "
      "further failure, up to link.redial_max."),
    key(
      "redial_max", &c::redial_max, {1ms, 10min},
      "Longest pause between two attempts to connect. Shorter finds a returning peer "
      "sooner; longer spares a struggling one."),
    key(
      "call_age_max", &c::call_age_max, {1s, 24h},
      "A link forgets a request that has had no answer for this long. It must be longer "
      "than every deadline of your calls; shorter bounds memory."),
    key(
      "renewal_max", &c::renewal_max, {0ms, 1h},
      "When the cluster key was replaced, a link connects again with the new one, and "
      "no call notices. If the other node does not agree to this for so long, the "
      "connection is cut, and calls in progress are interrupted.")};
}

std::vector<config_key> capacity_keys() {
  using c = link_config;
  constexpr auto key = config_section<c>{"link"};
  return {
    key.bytes(
      "window_control_bytes", &c::window_control_bytes, {kib(64), gib(1)},
      "Flow control window of the control connection, which carries small and urgent "
      "messages. It limits what a peer may send before this node has processed it."),
    key.bytes(
      "window_bulk_bytes", &c::window_bulk_bytes, {kib(64), gib(1)},
      "Flow control window of the bulk connection, which carries everything else. Larger "
      "fills fast networks with a high latency; smaller bounds memory."),
    key.bytes(
      "queue_bytes_max", &c::queue_bytes_max, {kib(64), gib(1)},
      "Largest send queue of a connection. When it is full, requests fail with 'busy'. "
      "Answers of shards have a second queue of the same size and wait for room in it. "
      "Larger tolerates longer stalls; smaller bounds memory."),
    key.bytes(
      "frame_bytes_max", &c::frame_bytes_max, {kib(64), gib(1)},
      "Largest message between nodes. Set the same value on all nodes. A large message "
      "delays the messages behind it."),
    key(
      "greeting_count_max", &c::greeting_count_max, {1, 65'536},
      "Largest number of connections that have not completed their handshake. A "
      "further one closes the oldest. Larger copes with many nodes reconnecting at once; "
      "smaller bounds what unidentified peers can cost.")};
}

} // namespace

const std::vector<config_key>& link_config::keys() {
  static const auto result = [] {
    auto all = connection_keys();
    for (auto& x : capacity_keys())
      all.push_back(std::move(x));
    return all;
  }();
  return result;
}

error link_config::validate() const {
  return first_error({
    check_ranges(keys(), *this),
    check_range("link.silence_max", silence_max, 4 * heartbeat_interval, 10min),
    check_range("link.frame_deadline", frame_deadline, silence_max, 10min),
    check_range("link.redial_min", redial_min, 1ms, redial_max),
  });
}

} // namespace troupe::cluster

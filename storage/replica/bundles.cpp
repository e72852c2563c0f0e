#include "storage/replica/bundles.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace troupe::storage {

namespace {

/// So many bytes of records delay an acknowledgement by less than a message of its own costs.
constexpr auto bytes_before_acks_max = std::size_t{32} << 10;

std::size_t shipped_bytes(const message& x) {
  auto result = std::size_t{0};
  if (const auto* body = std::get_if<ship>(&x.body))
    for (const auto& each : body->records)
      result += bytes_of(*each);
  return result;
}

/// On the bulk lane, the acknowledgement that ends the pause could overtake this one. The
/// stream would then stay paused until the master asks again.
bool pauses_stream(const message& x) {
  return std::get<ship_ack>(x.body).credit_bytes == 0;
}

} // namespace

bool is_beat(const message& x) {
  return std::holds_alternative<beat>(x.body) || std::holds_alternative<beat_ack>(x.body);
}

bool may_be_bundled(const message& x) {
  if (const auto* sent = std::get_if<beat>(&x.body))
    return !sent->for_read;
  const auto* answer = std::get_if<beat_ack>(&x.body);
  return answer != nullptr && !answer->for_read;
}

beat_bundles::advice beat_bundles::add(const node_id& to, message& x, time_point now) {
  auto& peer = peers_[to];
  if (peer.understands) {
    waiting_[to].messages.push_back(std::move(x));
    return {.bundled = true};
  }
  if (now < peer.greet_at)
    return {};
  peer.greet_at = now + greet_again_after;
  return {.greets = true};
}

bool beat_bundles::heard(const node_id& peer, incarnation speaking) {
  is_up(peer, speaking);
  auto& state = peers_[peer];
  if (speaking < state.incarnation)
    return false; // A late bundle of an earlier incarnation.
  return !std::exchange(state.understands, true);
}

void beat_bundles::is_up(const node_id& peer, incarnation speaking) {
  auto& state = peers_[peer];
  if (speaking > state.incarnation)
    state = {speaking, false, {}};
}

std::map<node_id, beat_bundle> beat_bundles::take() {
  return std::exchange(waiting_, {});
}

bool is_of_stream(const message& x) {
  return std::holds_alternative<ship>(x.body) || std::holds_alternative<ship_ack>(x.body);
}

stream_bundles bundle_streams(std::vector<message> messages) {
  auto result = stream_bundles{};
  auto last_bytes = std::size_t{0};
  for (auto& x : messages) {
    if (std::holds_alternative<ship_ack>(x.body)) {
      result.acks.messages.push_back(std::move(x));
      continue;
    }
    const auto bytes = shipped_bytes(x);
    if (result.ships.empty() || last_bytes + bytes > ship_bundle_bytes_max) {
      result.ships.emplace_back();
      last_bytes = 0;
    }
    last_bytes += bytes;
    result.ships.back().messages.push_back(std::move(x));
  }
  if (
    result.ships.size() == 1 && last_bytes <= bytes_before_acks_max
    && std::ranges::none_of(result.acks.messages, pauses_stream))
    for (auto& x : std::exchange(result.acks.messages, {}))
      result.ships.back().messages.push_back(std::move(x));
  return result;
}

} // namespace troupe::storage

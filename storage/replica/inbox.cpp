#include "storage/replica/inbox.hpp"

#include "actors/base/marks.hpp"
#include "storage/replica/beats.hpp"
#include "storage/replica/election.hpp"
#include "storage/replica/following.hpp"
#include "storage/replica/resync.hpp"
#include "storage/replica/shipping.hpp"

namespace troupe::storage {

namespace {

void on(turn&, replica_id, const stale&) {} // `receive` has already handled its epoch.

bool is_for_us(const turn& t, const message& m) {
  const auto& self = t.s.self;
  return !t.s.quarantined && m.cluster == self.who.cluster && m.shard == self.who.shard
         && m.to == self.who.replica && m.from != self.who.replica;
}

/// Notes the sender's incarnation. Returns false when a later one was heard before.
bool is_alive(turn& t, const message& m) {
  auto& latest = t.s.incarnations[m.from];
  if (m.from_incarnation < latest)
    return false;
  const auto has_restarted = latest != incarnation{0} && latest < m.from_incarnation;
  latest = m.from_incarnation;
  peer_is_heard(t, m.from, has_restarted);
  return true;
}

} // namespace

void receive(turn& t, const message& m) {
  if (!is_for_us(t, m) || !is_alive(t, m))
    return;
  if (m.to_incarnation != incarnation{0} && m.to_incarnation != t.s.self.incarnation) {
    if (!std::holds_alternative<stale>(m.body))
      send(t, m.from, stale{});
    return;
  }
  const auto* asked_to_vote = std::get_if<vote>(&m.body);
  if (asked_to_vote != nullptr && sticky(t) && !asked_to_vote->transfer)
    return; // To adopt its epoch would end a healthy mastership.
  auto asks = std::holds_alternative<pre_vote>(m.body);
  auto answers_asking = std::holds_alternative<pre_vote_reply>(m.body);
  if (m.at < t.s.at && !asks && !answers_asking) {
    mark<"storage: a message has a stale epoch">();
    if (!std::holds_alternative<stale>(m.body))
      send(t, m.from, stale{});
    return;
  }
  if (m.at > t.s.at && !asks)
    adopt(t, m.at);
  std::visit([&](const auto& body) { on(t, m.from, body); }, m.body);
}

} // namespace troupe::storage

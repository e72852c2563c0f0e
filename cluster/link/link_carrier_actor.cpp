#include "cluster/link/link_carrier_actor.hpp"

#include "actors/engine/messages.hpp"

#include <utility>

#include <caf/make_message.hpp>
#include <caf/send.hpp>

namespace troupe::cluster {

namespace {

// The maximum overhead of a frame, which callers of `claim_room` do not include.
constexpr auto envelope_bytes_max = std::size_t{1} << 10;

} // namespace

link_carrier::link_carrier(
  link_actor link, std::shared_ptr<send_room> room, std::size_t frame_bytes_max)
    : link_{std::move(link)}, room_{std::move(room)}, frame_bytes_max_{frame_bytes_max} {}

// The actor is woken under the lock. Otherwise another sender could find messages waiting,
// return, and let the link end before the wake-up has reached it.
void link_carrier::carry(actors::outgoing message) {
  const auto lock = std::scoped_lock{mutex_};
  if (is_closed_)
    return;
  waiting_.push_back(std::move(message));
  if (waiting_.size() == 1)
    caf::anon_send(link_, link_carry{});
}

void link_carrier::take(std::vector<actors::outgoing>& result) {
  const auto lock = std::scoped_lock{mutex_};
  waiting_.swap(result);
}

// A message may hold the last reference to its sender, so it is destroyed outside of the lock.
void link_carrier::close() {
  auto dropped = std::vector<actors::outgoing>{};
  const auto lock = std::scoped_lock{mutex_};
  is_closed_ = true;
  waiting_.swap(dropped);
}

void link_carrier::watch(
  const actors::remote_target& target, caf::strong_actor_ptr reference) {
  caf::anon_send(link_, link_watch{target, std::move(reference)});
}

actors::claim
link_carrier::claim_room(std::size_t bytes, const caf::strong_actor_ptr& waiter) {
  if (bytes + envelope_bytes_max > frame_bytes_max_)
    return actors::claim::never;
  if (room_->take(bytes))
    return actors::claim::granted;
  caf::anon_send(link_, link_room_wanted{bytes, waiter});
  return actors::claim::refused;
}

bool may_be_sent(actors::outgoing& x) {
  if (!x.has_ended || !*x.has_ended)
    return true;
  actors::answer_with_error(
    x.from, x.mid, fail(ec::link_lost, "the remote actor has ended or its node is gone"));
  x = {std::string{}, nullptr, caf::make_message_id(), {}, x.claimed_bytes, {}};
  return x.claimed_bytes > 0;
}

void tell_room_came(const caf::strong_actor_ptr& who) {
  who->enqueue(
    nullptr, caf::make_message_id(), caf::make_message(actors::room_came{}), nullptr);
}

} // namespace troupe::cluster

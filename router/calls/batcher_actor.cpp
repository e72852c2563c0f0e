#include "router/calls/batcher_actor.hpp"

#include "actors/remote/remote.hpp"
#include "router/calls/batch_bytes.hpp"
#include "router/calls/messages.hpp"

#include <algorithm>
#include <utility>

#include <caf/mailbox_element.hpp>
#include <caf/make_message.hpp>

namespace troupe::router {

template <class Message>
void batcher::deliver(const caf::strong_actor_ptr& to, Message x) {
  to->enqueue(
    caf::make_mailbox_element(
      caf::strong_actor_ptr{owner_}, caf::make_message_id(), {}, std::move(x)),
    nullptr);
}

bool batcher::may_go_at_once() {
  if (may_hold_ || at_once_ == 0)
    return false;
  --at_once_;
  return true;
}

void batcher::send(const caf::strong_actor_ptr& to, invocation&& x, time_point now) {
  x.takes_batches = true;
  if (!may_go_at_once()) {
    const auto lock = std::scoped_lock{mutex_};
    make_room(to, true, batched_bytes(x)).calls.push_back(std::move(x));
  } else if (actors::link_version_of(to) == actors::local_link_version) {
    x.arrived.at = now; // The provider need not read the clock again.
    deliver(to, std::move(x));
  } else {
    auto alone = pending_batch{to};
    alone.calls.push_back(std::move(x));
    deliver(alone);
  }
}

void batcher::send(const caf::strong_actor_ptr& to, invocation_result&& x) {
  if (!may_go_at_once()) {
    const auto lock = std::scoped_lock{mutex_};
    make_room(to, false, batched_bytes(x)).results.push_back(std::move(x));
  } else if (actors::link_version_of(to) == actors::local_link_version) {
    deliver(to, std::move(x));
  } else {
    auto alone = pending_batch{to};
    alone.results.push_back(std::move(x));
    deliver(alone);
  }
}

// The limits of one batch apply to all batches together, which also bounds the search.
batcher::pending_batch&
batcher::make_room(const caf::strong_actor_ptr& to, bool for_call, std::size_t bytes) {
  may_hold_ = true;
  if (!std::exchange(turn_end_asked_, true))
    deliver(caf::strong_actor_ptr{owner_}, send_held{});
  if (clock_ != nullptr && !std::exchange(timer_is_set_, true))
    clock_->schedule(
      caf::strong_actor_ptr{owner_}, hold_max, caf::make_message(held_too_long{}));
  if (count_ == batch_count_max || bytes_ + bytes > batch_bytes_max)
    send_all();
  ++count_;
  bytes_ += bytes;
  const auto last
    = std::find_if(batches_.rbegin(), batches_.rend(), [&to](const pending_batch& x) {
        return x.to == to;
      });
  if (last != batches_.rend() && last->calls.empty() != for_call)
    return *last;
  batches_.push_back({to});
  if (for_call)
    batches_.back().calls.reserve(usual_size_);
  else
    batches_.back().results.reserve(usual_size_);
  return batches_.back();
}

void batcher::flush() {
  if (!std::exchange(may_hold_, false))
    return;
  const auto lock = std::scoped_lock{mutex_};
  send_all();
}

void batcher::end_turn() {
  turn_end_asked_ = false;
  flush();
}

void batcher::flush_overdue() {
  const auto lock = std::scoped_lock{mutex_};
  timer_is_set_ = false;
  send_all();
}

void batcher::send_all() {
  if (batches_.empty())
    return;
  usual_size_ = count_ / batches_.size();
  for (auto& x : batches_)
    deliver(x);
  batches_.clear();
  count_ = bytes_ = 0;
}

// Between nodes even a batch of one is cheaper than the Protobuf form of a single call.
void batcher::deliver(pending_batch& x) {
  const auto version = actors::link_version_of(x.to);
  const auto is_alone = x.calls.size() + x.results.size() == 1;
  if (
    version < actors::batch_link_version
    || (version == actors::local_link_version && is_alone)) {
    for (auto& call : x.calls)
      deliver(x.to, std::move(call));
    for (auto& result : x.results)
      deliver(x.to, std::move(result));
  } else if (x.calls.empty()) {
    deliver(x.to, result_batch{std::move(x.results)});
  } else {
    deliver(x.to, call_batch{std::move(x.calls)});
  }
}

} // namespace troupe::router

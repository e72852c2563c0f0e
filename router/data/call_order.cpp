#include "router/data/call_order.hpp"

#include "actors/base/marks.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router {

namespace {

// To send a larger reply to all replicas costs more than to wait for it.
constexpr auto logged_reply_max = kib(256);

constexpr auto endings_after_large_reply = std::uint8_t{8};
constexpr auto kept_chain_count_max = std::size_t{128};

} // namespace

call_order::call_order(const environment& in)
    : in_{in}, logged_bytes_max_{static_cast<std::uint32_t>(
                 std::min(logged_reply_max.bytes, in.record_max.bytes))} {}

void call_order::add(data_call&& x, order_terms terms, time_point now) {
  const auto needs_fence = !in_doubt_.empty() && !terms.may_overtake
                           && std::holds_alternative<storage::data_write>(x.what);
  if (!needs_fence && held_.empty())
    return start(std::move(x), terms, now);
  held_.push_back({std::move(x), terms, now});
  advance_held(now);
}

storage::request_id call_order::next_request() {
  if (!session_)
    session_.emplace(in_.sessions->open());
  return session_->begin();
}

void call_order::start(data_call&& x, order_terms terms, time_point now) {
  auto& in_slot = chains_[x.in.value()];
  if (auto* write = std::get_if<storage::data_write>(&x.what)) {
    write->request = next_request();
    write->answered_below = session_->answered_below();
    write->after = 0;
  } else if (auto& order = std::get<storage::data_read>(x.what).order;
             terms.precedes_write && unlogged_count_ == 0) {
    const auto request = next_request();
    order = {request, session_->answered_below(), 0, logged_bytes_max_};
  } else if (session_ && !session_->idle()) {
    order = storage::read_order{{session_->client(), 0}};
  }
  ++in_slot.count;
  x.after = in_slot.last;
  if (const auto id = in_.calls->call(std::move(x), now, *in_.out);
      in_.calls->is_under_way(id))
    in_slot.last = id;
}

void call_order::ended(const data_calls::ending& x, time_point now) {
  if (const auto found = chains_.find(x.in.value()); --found.value().count == 0)
    chains_.erase(found);
  if (chains_.empty() && chains_.bucket_count() > kept_chain_count_max)
    chains_.rehash(0);
  if (x.request_number != 0)
    session_->ended(x.request_number);
  if (x.outcome.reply.size() > logged_bytes_max_)
    unlogged_count_ = endings_after_large_reply;
  else if (unlogged_count_ > 0)
    --unlogged_count_;
  if (x.outcome.status == data_status::unknown)
    in_doubt_.insert(x.in);
  if (std::exchange(awaits_fence_, false)) {
    if (x.outcome.status != data_status::done)
      return fail_held(x);
    in_doubt_.erase(x.in);
  }
  if (!held_.empty())
    advance_held(now);
}

// The calls under way end first, because they may add doubts.
void call_order::advance_held(time_point now) {
  if (!chains_.empty())
    return;
  if (in_doubt_.empty()) {
    for (auto& x : std::exchange(held_, {})) {
      x.what.deadline += now - x.since;
      start(std::move(x.what), x.terms, now);
    }
    return;
  }
  const auto& first = held_.front();
  mark<"data: a write waits for a fence">();
  awaits_fence_ = true;
  start(
    {.shard = std::nullopt,
     .in = *in_doubt_.begin(),
     .what = storage::
       data_write{{}, 0, storage::conditional_write{}, storage::ack_mode::quorum},
     .deadline = first.what.deadline + (now - first.since),
     .tag = first.what.tag,
     .is_paced = true},
    {}, now);
}

void call_order::fail_held(const data_calls::ending& fence) {
  mark<"data: a fence fails">();
  auto outcome = fence.outcome.status == data_status::unknown
                   ? outcome_of(data_refusal::no_answer, fence.outcome.shard, fence.in)
                   : fence.outcome;
  outcome.why += ", and an earlier write of this connection may still be executed there";
  for (const auto& x : std::exchange(held_, {})) {
    ++chains_[x.what.in.value()].count;
    in_.out->endings.push_back({{}, outcome, x.what.tag, x.what.in});
  }
}

} // namespace troupe::router

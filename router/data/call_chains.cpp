// The calls that must keep their order. Part of `data_calls`, whose header has the rules.
#include "actors/base/containers.hpp"
#include "actors/base/marks.hpp"
#include "router/data/calls.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router {

namespace {

// A refusal wastes all that was sent behind it. So a chain that has met one goes on in steps.
constexpr auto resent_bytes_max = std::size_t{2} << 20;
// The master may fail to log any of these reads, and then refuses the rest again.
constexpr auto resent_logged_reads_max = 16;

} // namespace

bool data_calls::checks_order(const node_id& node) {
  if (checking_node_ == node)
    return true;
  const auto* found = find_or_null(map_->nodes(), node);
  if (found == nullptr || !found->checks_order)
    return false;
  checking_node_ = node;
  return true;
}

/// Returns false if `x` must wait for the end of `previous` instead.
bool data_calls::send_behind(
  pending& x, const pending& previous, time_point now, output& out) {
  const auto has_left
    = previous.stage == stage::in_flight || previous.stage == stage::answered;
  if (!has_left || x.shard != previous.shard || x.deadline - now <= config_.retry_min)
    return false;
  // A read that comes too early can be repeated. For a write, the master must be able to check.
  const auto number = previous.link.request_number;
  if (x.link.request_number != 0 && (number == 0 || !checks_order(previous.node)))
    return false;
  x.link.after = number != 0 ? number : previous.link.after;
  send(x, previous.node, now, out);
  return true;
}

void data_calls::name_predecessor(const pending& x, storage::data_request& sent) {
  if (auto* write = std::get_if<storage::data_write>(&sent.what)) {
    if (write->after)
      write->after = checks_order(x.node) ? std::optional{x.link.after} : std::nullopt;
    return;
  }
  auto* read = std::get_if<storage::data_read>(&sent.what);
  if (read == nullptr || !read->order)
    return;
  if (checks_order(x.node)) {
    read->order->after = x.link.after;
    return;
  }
  const auto order = *std::exchange(read->order, std::nullopt);
  // A former master may have logged the reply, which one of release 0.4 looks up only for a write.
  if (order.request.number != 0 && x.may_be_done)
    sent.what = storage::data_write{
      order.request, order.answered_below, std::get<storage::command>(read->what),
      storage::ack_mode::quorum};
}

/// The call needs no timer, because the first of its chain has one.
void data_calls::queue(pending& x) {
  x.stage = stage::queued;
  x.due = time_point::max();
}

void data_calls::read_anew(pending& x) {
  mark<"data: a read in a chain must be repeated">();
  queue(x);
  x.link.stale_attempts = x.attempt;
  x.link.outcome.reset();
}

/// Makes the call behind `x` the first one.
void data_calls::leave_chain(const pending& x, bool is_done) {
  auto& next = *calls_.find(x.link.next);
  next.link.previous = 0;
  next.link.follows_success = is_done;
  next.link.earlier_sent = std::max(x.link.earlier_sent, x.link.sent);
  if (!next.is_write() && next.link.sent < next.link.earlier_sent)
    read_anew(next);
  const auto was_refused
    = !x.unresolved && x.refusal == storage::answer_status::disk_full;
  if (!is_done || was_refused) {
    mark<"data: a call in a chain fails">();
    next.refusal = x.refusal; // If its time is over too, it fails for the same reason.
  }
  if (next.stage != stage::in_flight)
    new_heads_.push_back(next.number);
}

// This comes after all answers of a message, so that nothing is sent again that has one there.
void data_calls::advance_chains(time_point now, output& out) {
  while (!new_heads_.empty()) {
    auto* x = calls_.find(new_heads_.back());
    new_heads_.pop_back();
    if (x == nullptr)
      continue;
    if (x->stage == stage::answered)
      end(*x, std::move(*x->link.outcome), out);
    else if (x->link.follows_success)
      resend_chain(*x, now, out);
    else // It goes alone, because it is likely to fail as well.
      is_due(*x, now, out);
  }
}

void data_calls::resend_chain(pending& first, time_point now, output& out) {
  mark<"data: a chain of calls is sent again">();
  const auto prepare = [&](pending& x) {
    // It has only waited its turn, as it would have in the client's socket.
    x.deadline = now + x.link.time_limit;
    place(x);
  };
  prepare(first);
  route(first, now, out);
  if (first.refusal == storage::answer_status::disk_full)
    return; // It is likely to fail like its predecessor.
  auto bytes = first.bytes;
  auto logged_count = 0;
  for (auto* previous = &first; previous->link.next != 0 && bytes < resent_bytes_max;) {
    auto& x = *calls_.find(previous->link.next);
    if (!x.is_write()) {
      read_anew(x);
      logged_count += x.link.request_number != 0 ? 1 : 0;
    }
    if (x.stage != stage::queued || logged_count > resent_logged_reads_max)
      return;
    prepare(x);
    if (!send_behind(x, *previous, now, out))
      return;
    bytes += x.bytes;
    previous = &x;
  }
}

} // namespace troupe::router

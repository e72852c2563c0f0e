#include "router/redis/port/reply_queue.hpp"

#include "router/redis/port/joined_writes.hpp"
#include "router/redis/protocol/reply.hpp"

namespace troupe::router::redis {

namespace {

/// Memory that the buffer for replies keeps while it is empty.
constexpr std::size_t kept_reply_bytes_max = std::size_t{64} << 10;

/// Reads that may be under way before the size of any reply is known.
constexpr std::size_t first_read_count = 8;

/// Bounds the stored replies also if short ones are followed by long ones.
constexpr std::size_t taking_count_max = 64;

std::size_t bytes_of_request(const pipeline_request& x) {
  auto result = x.what.bytes.size();
  for (const auto& key : x.keys)
    result += key.size();
  return result;
}

} // namespace

// Half of the room for stored replies is a reserve for replies that are larger than expected.
reply_queue::reply_queue(const resp_pipeline_config& config)
    : read_replies_{config.output_max.bytes / first_read_count}, taken_replies_{0},
      stored_bytes_max_{config.stored_replies_max.bytes / 2} {}

void reply_queue::send(
  pipeline_request&& x, order_class what, reply_route to, pipeline_output& out) {
  x.ticket = first_ticket_ + waiting_.size();
  x.takes = what == order_class::take;
  auto& added = waiting_.emplace_back();
  added.what = what;
  added.to = actual(to);
  added.in = x.in;
  added.bytes = bytes_of_request(x);
  if (x.for_slaves) {
    added.repeat = std::make_unique<pipeline_request>(x);
    ++slave_read_count_;
  }
  (x.writes ? write_replies_ : read_replies_).asked();
  write_count_ += x.writes ? 1 : 0;
  order_.began(what, x.in);
  request_bytes_ += added.bytes;
  out.requests.push_back(std::move(x));
}

void reply_queue::join(
  pipeline_output& out, std::size_t first, const resp_limits& limits) {
  if (!joins_writes_)
    return;
  join_writes(out, first, limits);
  for (auto i = first; i < out.requests.size(); ++i)
    waiting_[out.requests[i].ticket - first_ticket_].command_count
      = out.requests[i].command_count;
}

std::uint64_t reply_queue::add_other(reply_route to, std::size_t bytes) {
  auto& added = waiting_.emplace_back();
  added.to = actual(to);
  added.bytes = bytes;
  request_bytes_ += bytes;
  return first_ticket_ + waiting_.size() - 1;
}

void reply_queue::answer_now(std::string_view reply, reply_route to) {
  if (actual(to) == reply_route::nobody)
    return;
  if (to == reply_route::inner) {
    inner_.push_back({data_status::done, std::string{reply}});
  } else if (waiting_.empty()) {
    ready_ += reply;
  } else {
    waiting_.back().after += reply;
    held_reply_bytes_ += reply.size();
  }
}

std::string_view reply_queue::read_near(
  const parsed_command& x, bool by_slave, near_rows& rows, reply_route to) {
  const auto is_inner = to == reply_route::inner;
  if (is_muted() || (!waiting_.empty() && (is_inner || !may_overtake(x.in, by_slave))))
    return {};
  auto& buffer = is_inner           ? inner_.emplace_back().bytes
                 : waiting_.empty() ? ready_
                                    : waiting_.back().after;
  const auto size_before = buffer.size();
  const auto shows = rows.read(x, by_slave ? &seen_ : nullptr, buffer);
  if (!shows) {
    if (is_inner)
      inner_.pop_back();
    return {};
  }
  const auto result = std::string_view{buffer}.substr(size_before);
  if (!waiting_.empty())
    held_reply_bytes_ += result.size();
  read_replies_.saw(result.size()); // The next reads may have to ask the shard.
  seen_.saw(*shows);
  return result;
}

/// Whether a read of this slot may be answered before the commands that are under way. A
/// reply of a slave must not be older than theirs.
bool reply_queue::may_overtake(slot in, bool by_slave) const {
  return !by_slave && !has_writes()
         && std::ranges::none_of(
           waiting_, [in](const slot_of_reply& x) { return x.what && x.in == in; });
}

// A master stores each reply until a later write confirms it, in case the request is repeated.
// The first one goes alone, because its size is unknown.
bool reply_queue::must_wait(order_class what, slot in, overlap_mode mode) const {
  if (waiting_.empty())
    return false;
  if (slave_read_count_ > 0 && what != order_class::read)
    return true; // The slave could apply the write before it answers.
  if (const auto count = order_.count_of(what); what == order_class::take && count > 0) {
    const auto each = taken_replies_.each();
    if (each == 0 || count >= taking_count_max || (count + 1) * each > stored_bytes_max_)
      return true;
  }
  return order_.must_wait(what, in, mode);
}

void reply_queue::ended(
  std::uint64_t ticket, data_outcome&& outcome, pipeline_output& out) {
  if (ticket < first_ticket_ || ticket - first_ticket_ >= waiting_.size())
    return;
  auto& x = waiting_[ticket - first_ticket_];
  if (x.reply)
    return;
  x.status = outcome.status;
  if (outcome.status == data_status::done && outcome.shard) {
    x.shows = seen_record{*outcome.shard, outcome.shows()};
    if (x.writes())
      note_written({*outcome.shard, outcome.at});
  } else if (outcome.status == data_status::record_lost && outcome.shard) {
    seen_.forget(*outcome.shard); // The client is told once.
  } else if (outcome.status == data_status::disk_full) {
    joins_writes_ = false; // Alone, a write that adds nothing still succeeds.
  }
  auto reply = reply_of(std::move(outcome));
  if (x.command_count == 1)
    take_reply(x, std::move(reply));
  else
    for_each_joined_reply(reply, x.command_count, [&](std::string_view each) {
      take_reply(waiting_[ticket++ - first_ticket_], std::string{each});
    });
  pass_on_answered(out);
}

void reply_queue::note_written(const seen_record& x) {
  const auto found = std::ranges::lower_bound(
    written_, x.shard, {}, &std::pair<shard_id, storage::position>::first);
  if (found == written_.end() || found->first != x.shard)
    written_.emplace(found, x.shard, x.at);
  else
    found->second = std::max(found->second, x.at);
}

/// Whether an earlier reply has shown a newer state of the shard.
bool reply_queue::is_too_old(const slot_of_reply& x) const {
  return x.repeat && x.shows && x.shows->at < seen_.of(x.shows->shard);
}

void reply_queue::read_again(slot_of_reply& x, pipeline_output& out) {
  held_reply_bytes_ -= x.reply->size();
  x.reply.reset();
  read_replies_.asked();
  auto request = *x.repeat;
  request.ticket = first_ticket_;
  request.seen = seen_record{x.shows->shard, seen_.of(x.shows->shard)};
  x.shows.reset();
  out.requests.push_back(std::move(request));
}

void reply_queue::take_reply(slot_of_reply& to, std::string&& reply) {
  held_reply_bytes_ += reply.size();
  if (to.what)
    (to.writes() ? write_replies_ : read_replies_).answered(reply.size());
  if (to.what == order_class::take)
    taken_replies_.saw(reply.size());
  to.reply = std::move(reply);
}

void reply_queue::pass_on_answered(pipeline_output& out) {
  while (!waiting_.empty() && waiting_.front().reply) {
    auto& x = waiting_.front();
    if (is_too_old(x)) {
      read_again(x, out);
      return;
    }
    if (x.shows)
      seen_.saw(*x.shows);
    if (x.what)
      order_.ended(*x.what);
    write_count_ -= x.writes() ? 1 : 0;
    slave_read_count_ -= x.repeat ? 1 : 0;
    request_bytes_ -= x.bytes;
    held_reply_bytes_ -= x.reply->size() + x.after.size();
    if (x.to == reply_route::inner)
      inner_.push_back({x.status, *std::move(x.reply)});
    else if (x.to == reply_route::client && ready_.empty())
      ready_ = *std::move(x.reply);
    else if (x.to == reply_route::client)
      ready_ += *x.reply;
    ready_ += x.after;
    waiting_.pop_front();
    ++first_ticket_;
  }
}

void reply_queue::drop_ready() {
  ready_.clear();
  if (ready_.capacity() > kept_reply_bytes_max)
    ready_.shrink_to_fit();
}

void reply_queue::abandon() {
  first_ticket_ += waiting_.size();
  waiting_.clear();
  request_bytes_ = held_reply_bytes_ = write_count_ = slave_read_count_ = 0;
  order_ = {};
  std::string{}.swap(ready_);
  inner_.clear();
}

// -- turning the outcome of a request to a shard into a reply

std::string reply_of(data_outcome&& x) {
  switch (x.status) {
    case data_status::done:
      return std::move(x.reply);
    case data_status::no_quorum:
      return error_reply("CLUSTERDOWN NOQUORUM " + x.why);
    case data_status::busy:
      return error_reply("TRYAGAIN " + x.why);
    case data_status::unknown:
      return error_reply("UNKNOWN " + x.why);
    case data_status::too_large:
      return error_reply("ERR " + x.why);
    case data_status::record_lost:
      return error_reply("LOST " + x.why);
    case data_status::disk_full:
      return error_reply("DISKFULL " + x.why);
  }
  return error_reply("UNKNOWN the shard's answer was not understood");
}

storage::data_write
inquiry_about(const storage::request_id& write, std::uint64_t answered_below) {
  return {write, answered_below, storage::conditional_write{}, storage::ack_mode::quorum};
}

data_outcome outcome_after_inquiry(data_outcome&& x, slot in) {
  if (x.status == data_status::done && x.reply.empty()) // No command has an empty reply.
    return outcome_of(data_refusal::no_answer, x.shard, in);
  if (x.status == data_status::done || x.status == data_status::unknown)
    return std::move(x);
  return outcome_of(data_refusal::unknown, x.shard, in);
}

} // namespace troupe::router::redis

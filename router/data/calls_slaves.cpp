// Reads that slaves may answer. Part of `data_calls`.
#include "actors/base/containers.hpp"
#include "router/data/calls.hpp"

#include <algorithm>

namespace troupe::router {

using storage::answer_status;
using storage::read_level;

/// Sends the read to a slave; if none can answer it, to the master; and if there is none, to
/// whatever replica there is, if the caller accepts that. Then it begins again.
/// @pre the map knows the shard.
void data_calls::route_read(pending& x, time_point now, output& out) {
  auto& terms = *x.by_slaves;
  auto& read = std::get<storage::data_read>(x.request.what);
  read.level = terms.level;
  read.seen = map_->needed_of(
    *x.shard,
    terms.seen && terms.seen->shard == *x.shard ? terms.seen->at : storage::position{});
  // The slot has moved. Only the master of its new shard surely has what the client saw.
  const auto has_moved = terms.seen && terms.seen->shard != *x.shard
                         && terms.seen->at != storage::position{};
  if (has_moved)
    read.level = read_level::lease;
  terms.is_last_try = false;
  if (!has_moved && !terms.wants_master)
    if (const auto to = choice_.choose(*x.shard, *map_, terms.tried, now)) {
      send(x, *to, now, out);
      return;
    }
  if (const auto master = open_master(x)) {
    send(x, *master, now, out);
    return;
  }
  if (!has_moved && terms.older_without_master)
    if (const auto to = choice_.choose_any(*x.shard, *map_)) {
      read.level = read_level::session;
      terms.is_last_try = true;
      send(x, *to, now, out);
      return;
    }
  back_off(x, now);
}

/// Returns the master if it can be asked now.
std::optional<node_id> data_calls::open_master(const pending& x) const {
  const auto state = shards_.find(*x.shard);
  const auto is_closed = state != shards_.end() && state->second.opens_at;
  const auto result = target_of(x);
  const auto& tried = x.by_slaves->tried;
  if (!result || is_closed || has_element(tried, *result))
    return std::nullopt;
  return result;
}

void data_calls::back_off(pending& x, time_point now) {
  x.by_slaves->tried.clear();
  x.by_slaves->wants_master = false;
  x.stage = stage::backing_off;
  set_due(x, std::min(x.deadline, now + wait_after(++x.refusal_count)));
}

void data_calls::refused_read(
  pending& x, const storage::data_answer& answer, time_point now, output& out) {
  auto& terms = *x.by_slaves;
  const auto by_master = target_of(x) == x.node;
  if (answer.status == answer_status::record_lost) {
    finish(x, data_refusal::record_lost, out);
    return;
  }
  // A master that is overloaded, or no longer owns the slot, is no missing master.
  const auto is_there = answer.status == answer_status::busy
                        || answer.status == answer_status::moved
                        || answer.status == answer_status::restoring;
  if (terms.is_last_try || (by_master && is_there)) {
    back_off(x, now);
    return;
  }
  if (!by_master && answer.status == answer_status::not_master && answer.master) {
    terms.wants_master = true;
    terms.tried.push_back(x.node);
  } else if (by_master && follow(shards_[*x.shard], x, answer.master)) {
    terms.tried.clear(); // The new master is one of them.
  } else {
    has_failed(x, now);
    if (by_master && answer.status != answer_status::behind)
      close(shards_[*x.shard], now);
  }
  route(x, now, out);
}

/// Remembers how fast a replica has answered.
void data_calls::note_speed(
  const pending& x, const storage::data_answer& answer, time_point now) {
  if (x.by_slaves && static_cast<std::uint16_t>(answer.id) == x.attempt)
    choice_.answered(*x.shard, x.node, now - x.sent_at);
}

/// The node has not answered, or cannot.
void data_calls::has_failed(pending& x, time_point now) {
  if (!x.by_slaves)
    return;
  x.by_slaves->tried.push_back(x.node);
  choice_.failed(*x.shard, x.node, now);
}

} // namespace troupe::router

#include "storage/replica/reply_rows.hpp"

#include "actors/base/marks.hpp"
#include "storage/model/evaluator.hpp"
#include "storage/replica/full_disk.hpp"
#include "storage/replica/slot_locks.hpp"
#include "storage/replica/slot_moves.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

#include <fmt/format.h>

namespace troupe::storage {

namespace {

constexpr auto counted_replies_max = std::size_t{16'384};
constexpr auto reply_deletions_min = std::size_t{1'024};

/// Only the Redis port understands the mark. The replies to conditional writes, and those of the
/// catalog in shard 0, have no removed data.
bool may_become_row(const replica_state& s, const write_request& request) {
  return std::holds_alternative<command>(request.what) && s.self.who.shard != shard_id{0};
}

bool shard_has_reply_room(replica_state& s, std::size_t bytes) {
  auto& x = s.master->replies;
  for (; !x.unapplied.empty() && x.unapplied.front().first <= s.applying;
       x.unapplied.pop_front())
    x.unapplied_bytes -= x.unapplied.front().second;
  // Idle clients never confirm their last reply. Their large ones must not send all others to disk.
  const auto& most = s.self.dedup.replies;
  const auto is_small = bytes <= most.client_bytes_max / 1'024;
  return s.dedup.reply_bytes() + x.unapplied_bytes + bytes
         <= (is_small ? 2 : 1) * most.bytes_max;
}

/// This limit only keeps the client's row cheap to copy, so the count need not be exact.
bool claim_client_room(
  replica_state& s, const write_request& request, std::size_t bytes) {
  const auto bytes_max = s.self.dedup.replies.client_bytes_max;
  if (bytes <= bytes_max / s.self.dedup.reply_count_max)
    return true;
  auto& sizes = s.master->replies.sizes;
  if (sizes.size() >= counted_replies_max) // Most are of connections that have closed.
    sizes.clear();
  const auto& client = request.request.client;
  auto i = sizes.erase(
    sizes.lower_bound({client, 0}), sizes.lower_bound({client, request.answered_below}));
  auto total = bytes;
  for (; i != sizes.end() && i->first.client == client; ++i)
    total += i->second;
  if (total > bytes_max)
    return false;
  sizes.emplace(request.request, bytes);
  return true;
}

void make_reply_row(turn& t, const write_request& request, evaluation& done) {
  auto& effects = done.effects;
  // A slave with a full disk must still take the record for a removal.
  const auto removes = only_deletes(effects);
  std::erase(effects, removal_mark());
  effects.push_back(
    {reply_row_key(request.request),
     row{
       0, 0, request.wall_ms + reply_row_lifetime.count(),
       std::exchange(done.reply, reply_row_mark)},
     space::app});
  if (removes)
    effects.push_back(removal_mark());
  t.s.master->replies.rows[request.request] = {request.in, t.now + reply_row_lifetime};
}

bool may_be_repeated(const replica_state& s, const request_id& request) {
  const auto found = s.dedup.look_up(request, s.self.dedup).what;
  return found != dedup_table::verdict::answered
         && found != dedup_table::verdict::expired;
}

} // namespace

std::string reply_row_key(const request_id& of) {
  return fmt::format(
    "reply/{}/{}/{}/{}", to_string(of.client.node.value()), of.client.incarnation.value(),
    of.client.connection, of.number);
}

reply_limits limits_for_log(const reply_limits& configured) {
  return {.client_bytes_max = 0, .bytes_max = 4 * configured.bytes_max};
}

void place_reply(turn& t, const write_request& request, evaluation& done) {
  if (!may_become_row(t.s, request))
    return;
  const auto bytes = done.reply.size();
  if (buggify<"storage: a reply needs a row of its own">())
    return make_reply_row(t, request, done);
  if (!shard_has_reply_room(t.s, bytes) || !claim_client_room(t.s, request, bytes))
    return make_reply_row(t, request, done);
  auto& x = t.s.master->replies;
  x.unapplied.emplace_back(t.s.log.end().seq.next(), bytes);
  x.unapplied_bytes += bytes;
}

std::string_view reply_in(const write_view& x) {
  if (x.reply != reply_row_mark)
    return x.reply;
  const auto key = reply_row_key(x.request);
  for (const auto& e : x.effects)
    if (e.space == space::app && e.key == key)
      return e.bytes;
  return x.reply;
}

std::vector<write_record> take_reply_deletions(turn& t) {
  auto& x = t.s.master->replies;
  if (x.rows.empty() || t.now < x.sweep_at)
    return {};
  // The share lets the deletions keep up with a high rate of new rows.
  auto left
    = std::clamp(x.rows.size() / 16, reply_deletions_min, 16 * reply_deletions_min);
  auto by_slot = std::map<slot, std::vector<effect>>{};
  for (auto i = x.rows.begin(); i != x.rows.end() && left > 0;) {
    const auto in = i->second.in;
    const auto deletes
      = owns(t.s, in) && !is_locked(*t.s.master, in) && !may_be_repeated(t.s, i->first);
    if (deletes) {
      by_slot[in].push_back({reply_row_key(i->first), std::nullopt, space::app});
      --left;
    }
    i = deletes || t.now >= i->second.expires_at ? x.rows.erase(i) : std::next(i);
  }
  x.sweep_at = t.now + std::chrono::milliseconds{left == 0 ? 10 : 1'000};
  auto result = std::vector<write_record>{};
  result.reserve(by_slot.size());
  for (auto& [in, effects] : by_slot)
    result.push_back({{}, 0, in, std::move(effects), {}});
  return result;
}

} // namespace troupe::storage

#include "apps/lab/check/executed_requests.hpp"

#include "apps/lab/check/replication_checker.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/log/lost_records.hpp"
#include "storage/replica/reply_rows.hpp"

#include <iterator>
#include <set>
#include <string_view>

#include <fmt/format.h>

namespace troupe::lab {

namespace {

// A node may correct its time of day by those of the others, which differ by seconds.
constexpr auto reply_row_margin_ms = std::uint64_t{60'000};

property_violated
complaint_about(const storage::request_id& x, std::string_view what_happens) {
  return property_violated{fmt::format(
    "dedup: request {} of connection {} {}", x.number, x.client.connection,
    what_happens)};
}

} // namespace

void executed_requests_checker::applied(
  shard_id shard, const storage::apply_batch& batch, const storage::dedup_table& table) {
  auto& known = shards_[shard];
  if (shard == storage::catalog_shard || batch.last().seq <= known.applied)
    return;
  auto written = std::set<slot>{};
  auto concerns_all = false;
  for (const auto& x : batch.records) {
    if (x->at.seq <= known.applied)
      continue;
    known.applied = x->at.seq;
    if (const auto write = storage::write_in(*x)) {
      written.insert(write->in);
      note_deleted_replies(*write);
      // Masters never repeat their own requests, and those of two shards may have one id.
      if (!storage::is_masters_own(write->request))
        note(*write);
    } else {
      known.slots.apply(*x);
      const auto* move = x->get_if<storage::slot_move_record>();
      concerns_all
        = concerns_all || move == nullptr || move->step != storage::move_step::receive;
    }
  }
  for (const auto& [in, all] : executed_)
    if ((concerns_all || written.contains(in)) && known.slots.serves(in))
      check(all, table);
}

void executed_requests_checker::note(const storage::write_view& x) {
  auto& all = executed_[x.in];
  const auto [added, is_new]
    = all.try_emplace(x.request, execution{std::string{x.reply}});
  if (!is_new)
    throw complaint_about(x.request, "is executed twice");
  if (x.reply == storage::reply_row_mark) {
    const auto key = storage::reply_row_key(x.request);
    reply_rows_.emplace(key, x.request);
    for (const auto& e : x.effects)
      if (e.key == key)
        added->second.row_expires_ms = e.expire_at_ms;
  }
  auto& below = answered_below_[x.request.client];
  below = std::max(below, x.answered_below);
  const auto first = all.lower_bound({x.request.client, 0});
  if (const auto open = all.lower_bound({x.request.client, below}); open != first)
    all.erase(first, std::prev(open));
}

void executed_requests_checker::note_deleted_replies(const storage::write_view& x) {
  for (const auto& e : x.effects) {
    const auto row = e.has_value ? reply_rows_.end() : reply_rows_.find(e.key);
    if (row == reply_rows_.end())
      continue;
    auto& all = executed_[x.in];
    if (const auto of = all.find(row->second); of != all.end())
      of->second.has_lost_row
        = latest_ms_ + reply_row_margin_ms < of->second.row_expires_ms;
    reply_rows_.erase(row);
  }
}

void executed_requests_checker::check(
  const executions& all, const storage::dedup_table& table) const {
  using enum storage::dedup_table::verdict;
  for (const auto& [request, x] : all) {
    const auto found = table.look_up(request, {});
    if (found.what == fresh || found.what == full)
      throw complaint_about(request, "is forgotten, and could be executed again");
    if (found.what == answered && request.number >= answered_below_.at(request.client))
      throw complaint_about(request, "counts as answered, but its client still waits");
    if (found.what == stored && found.reply != x.reply)
      throw complaint_about(request, "would get another reply than the first time");
    if (found.what == stored && x.has_lost_row)
      throw complaint_about(request, "has lost the row with its reply");
  }
}

} // namespace troupe::lab

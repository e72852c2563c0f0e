// The command `shard lost`. The part `lost-records` of the router answers its questions.
#include "actors/base/iso_time.hpp"
#include "actors/parts/view.hpp"
#include "storage/model/shard_actions.hpp"
#include "storage/shards/admin.pb.h"

#include <chrono>
#include <utility>

namespace troupe::storage {

namespace {

using parts::tone;

/// "2026-12-23 06:00:01", in UTC.
std::string time_text(const v1::LostRange& x) {
  if (!x.has_cut_ms())
    return "?";
  const auto text = iso_time(wall_point{std::chrono::milliseconds{x.cut_ms()}});
  return text.substr(0, 10) + " " + text.substr(11, 8);
}

parts::text_table view_lost(const v1::LostRangesQuery::Reply& x) {
  auto text = parts::empty_table("no lost records");
  for (const auto& range : x.ranges())
    text.add(
      {{"SHARD", range.shard()},
       {"NODE", range.node()},
       {"REMOVED", time_text(range)},
       {"EPOCH", range.epoch()},
       {"FROM", range.first()},
       {"TO", range.last()},
       {"RECORDS", range.last() - range.first() + 1,
        range.dismissed() ? tone::faint : tone::warning}});
  return text;
}

parts::text_table view_lost_rows(const v1::LostQuery::Reply& x) {
  auto text = parts::empty_table("no lost records");
  for (const auto& range : x.ranges())
    for (const auto& row : range.rows())
      text.add(
        {{"NODE", range.node()},
         {"RECORD", row.lsn()},
         {"SPACE", row.space()},
         {"KEY", row.key()},
         {"VALUE", row.has_value() ? parts::table_cell{row.value()}
                                   : parts::table_cell{"deleted", tone::faint}}});
  return text;
}

parts::text_table view_replay(const v1::ReplayLost::Reply& x) {
  auto text = parts::one_line("wrote " + std::to_string(x.written()) + " records again");
  if (x.changed() > 0)
    text.rows.push_back(
      {{std::to_string(x.changed())
          + " were not written, because somebody has changed their rows since",
        tone::warning}});
  return text;
}

parts::text_table view_dismissal(const v1::DismissLost::Reply& x) {
  return parts::one_line(
    "dismissed " + std::to_string(x.records()) + " records; they stay in lost+found");
}

template <class Query>
void ask_and_show(
  const parts::rpc_context& in, const Query& query,
  parts::text_table (*view)(const typename Query::Reply&),
  parts::receiver<parts::shown> done) {
  in.ask(query, [view, done = std::move(done)](const expected<typename Query::Reply>& x) {
    if (!x)
      return done(x.error());
    auto text = view(*x);
    for (const auto& node : x->silent_nodes())
      text.notes.push_back({node + " does not answer", tone::warning});
    done(parts::shown{parts::to_json(*x), std::move(text)});
  });
}

error run_lost(
  const parts::rpc_context& in, const parts::invocation& call,
  parts::receiver<parts::shown> done) {
  const auto& words = call.arguments; // They begin with "lost".
  const auto action = words.size() < 2 ? std::string{"list"} : words[1];
  if (action != "list" && action != "show" && action != "replay" && action != "dismiss")
    return fail(
      ec::invalid_argument,
      "say 'shard lost list', 'shard lost show SHARD' or 'shard lost replay SHARD'; "
      "'shard lost dismiss' ends their alert");
  auto query = v1::LostRangesQuery{};
  if (words.size() > 2) {
    const auto shard = shard_number(words[2]);
    if (!shard)
      return shard.error();
    query.set_shard(*shard);
  } else if (action != "list" && action != "dismiss") {
    return fail(ec::invalid_argument, "say which shard: 'shard lost " + action + " 1'");
  }
  if (action == "replay") {
    auto order = v1::ReplayLost{};
    order.set_shard(query.shard());
    order.set_author(call.user);
    ask_and_show(in, order, view_replay, std::move(done));
  } else if (action == "dismiss") {
    auto order = v1::DismissLost{};
    if (query.has_shard())
      order.set_shard(query.shard());
    order.set_author(call.user);
    ask_and_show(in, order, view_dismissal, std::move(done));
  } else if (action == "show") {
    auto rows = v1::LostQuery{};
    rows.set_shard(query.shard());
    rows.set_with_rows(true);
    ask_and_show(in, rows, view_lost_rows, std::move(done));
  } else {
    ask_and_show(in, query, view_lost, std::move(done));
  }
  return {};
}

} // namespace

shard_action lost_action() {
  return {"lost", "shard lost [list | show | replay | dismiss] [SHARD]", run_lost};
}

} // namespace troupe::storage

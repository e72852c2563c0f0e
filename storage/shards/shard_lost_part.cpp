// The command `shard lost`. The part `lost-records` of the router answers its questions.
#include "actors/parts/view.hpp"
#include "storage/model/shard_actions.hpp"
#include "storage/shards/admin.pb.h"

#include <chrono>
#include <utility>

namespace troupe::storage {

namespace {

using parts::tone;

template <class Names>
void add_silent_nodes(const Names& nodes, parts::text_table& out) {
  for (const auto& node : nodes)
    out.notes.push_back({node + " does not answer", tone::warning});
}

/// "2026-12-23 06:00:01", in UTC.
std::string time_text(const v1::LostRange& x) {
  if (!x.has_cut_ms())
    return "?";
  using namespace std::chrono;
  const auto at = sys_time<milliseconds>{milliseconds{x.cut_ms()}};
  const auto midnight = floor<days>(at);
  const auto date = year_month_day{midnight};
  const auto since = hh_mm_ss{floor<seconds>(at - midnight)};
  const auto two = [](auto n) { return (n < 10 ? "0" : "") + std::to_string(n); };
  return std::to_string(static_cast<int>(date.year())) + "-"
         + two(static_cast<unsigned>(date.month())) + "-"
         + two(static_cast<unsigned>(date.day())) + " " + two(since.hours().count()) + ":"
         + two(since.minutes().count()) + ":" + two(since.seconds().count());
}

parts::shown view_lost(const v1::LostRangesQuery::Reply& x) {
  auto text = parts::text_table{
    {{"SHARD", true},
     {"NODE"},
     {"REMOVED"},
     {"EPOCH", true},
     {"FROM", true},
     {"TO", true},
     {"RECORDS", true}},
    {},
    "no lost records"};
  for (const auto& range : x.ranges())
    text.rows.push_back(
      {{std::to_string(range.shard())},
       {range.node()},
       {time_text(range)},
       {std::to_string(range.epoch())},
       {std::to_string(range.first())},
       {std::to_string(range.last())},
       {std::to_string(range.last() - range.first() + 1),
        range.dismissed() ? tone::faint : tone::warning}});
  add_silent_nodes(x.silent_nodes(), text);
  return {parts::to_json(x), std::move(text)};
}

parts::shown view_lost_rows(const v1::LostQuery::Reply& x) {
  auto text = parts::text_table{
    {{"NODE"}, {"RECORD", true}, {"SPACE"}, {"KEY"}, {"VALUE"}}, {}, "no lost records"};
  for (const auto& range : x.ranges())
    for (const auto& row : range.rows())
      text.rows.push_back(
        {{range.node()},
         {std::to_string(row.lsn())},
         {row.space()},
         {row.key()},
         row.has_value() ? parts::table_cell{row.value()}
                         : parts::table_cell{"deleted", tone::faint}});
  add_silent_nodes(x.silent_nodes(), text);
  return {parts::to_json(x), std::move(text)};
}

parts::shown view_replay(const v1::ReplayLost::Reply& x) {
  auto text = parts::text_table{{{}}, {}, {}};
  text.rows.push_back({{"wrote " + std::to_string(x.written()) + " records again"}});
  if (x.changed() > 0)
    text.rows.push_back(
      {{std::to_string(x.changed())
          + " were not written, because somebody has changed their rows since",
        tone::warning}});
  add_silent_nodes(x.silent_nodes(), text);
  return {parts::to_json(x), std::move(text)};
}

parts::shown view_dismissal(const v1::DismissLost::Reply& x) {
  auto text = parts::text_table{{{}}, {}, {}};
  text.rows.push_back(
    {{"dismissed " + std::to_string(x.records()) + " records; they stay in lost+found"}});
  add_silent_nodes(x.silent_nodes(), text);
  return {parts::to_json(x), std::move(text)};
}

template <class Query>
void ask_and_show(
  const parts::rpc_context& in, const Query& query,
  parts::shown (*view)(const typename Query::Reply&),
  parts::receiver<parts::shown> done) {
  in.ask(query, [view, done = std::move(done)](const expected<typename Query::Reply>& x) {
    if (x)
      done(view(*x));
    else
      done(x.error());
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

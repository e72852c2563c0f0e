// The actions of the shell command `shard` that check and repair replicas, and their rpcs.
#include "actors/base/config_value.hpp"
#include "actors/base/iso_time.hpp"
#include "actors/base/text.hpp"
#include "cluster/membership/ask_peer_actor.hpp"
#include "storage/model/disk_room.hpp"
#include "storage/shards/admin.pb.h"
#include "storage/shards/parts.hpp"
#include "storage/shards/shards_actor.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <caf/actor_cast.hpp>
#include <fmt/format.h>

namespace troupe::storage {

namespace {

using parts::tone;

replica_actor replica_on_node(const parts::rpc_context& in, std::uint32_t shard) {
  return caf::actor_cast<replica_actor>(
    in.node->names->find(shard_name(shard_id{shard})));
}

// -- `shard digest`: compares the rows of the replicas of a shard.
//
// Two stores can only be compared if both have applied the same records. So each replica first
// pauses applying and reports its last LSN. Then each applies up to the highest of these LSNs,
// takes a snapshot and resumes.

constexpr auto hold_deadline = duration{std::chrono::seconds{1}};

void own_digest(
  const parts::rpc_context& in, const v1::OwnDigestQuery& x,
  const parts::answer<v1::OwnDigestQuery>& to) {
  const auto replica = replica_on_node(in, x.shard());
  if (!replica)
    return to({});
  if (!x.has_at()) {
    in.self->request(replica, hold_deadline, hold_rows{})
      .then(
        [to](const held_rows& held) {
          auto reply = v1::OwnDigestQuery::Reply{};
          reply.set_last(held.last.value());
          to(std::move(reply));
        },
        to.failed());
    return;
  }
  in.self->request(replica, in.deadline, digest_rows{lsn{x.at()}})
    .then(
      [to](const rows_digest& found) {
        auto reply = v1::OwnDigestQuery::Reply{};
        reply.set_digest(found.digest);
        to(std::move(reply));
      },
      to.failed());
}

/// The comparison of several shards, one after the other.
struct comparison {
  parts::rpc_context in;
  parts::answer<v1::DigestQuery> to;
  std::vector<v1::ShardRow> left; ///< Shards still to compare, in reverse order.
  v1::DigestQuery::Reply reply;
};

void compare_next(const std::shared_ptr<comparison>& all);

/// What the nodes have answered about one shard.
struct digests_of_nodes {
  std::uint64_t lsn = 0;
  std::map<std::string, v1::ReplicaDigest> by_node;
};

void finish(const std::shared_ptr<comparison>& all, digests_of_nodes& found) {
  auto row = std::move(all->left.back());
  all->left.pop_back();
  auto& result = *all->reply.add_shards();
  result.set_shard(row.shard());
  result.set_lsn(found.lsn);
  // A node without a replica may have failed to answer.
  std::erase_if(found.by_node, [&](const auto& x) {
    return x.second.digest().empty()
           && std::ranges::find(row.replicas(), x.first, &v1::ReplicaRow::node)
                == row.replicas().end();
  });
  for (const auto& replica : row.replicas())
    if (auto& answer = found.by_node[replica.node()]; answer.node().empty()) {
      answer.set_node(replica.node());
      answer.set_why("the node does not answer");
    }
  const auto first = found.by_node.empty() ? "" : found.by_node.begin()->second.digest();
  result.set_equal(
    !first.empty() && std::ranges::all_of(found.by_node, [&](const auto& x) {
      return x.second.digest() == first;
    }));
  for (auto& [node, answer] : found.by_node)
    *result.add_replicas() = std::move(answer);
  compare_next(all);
}

void take_digests(const std::shared_ptr<comparison>& all, std::uint64_t at) {
  auto query = v1::OwnDigestQuery{};
  query.set_shard(all->left.back().shard());
  query.set_at(at);
  const auto found = std::make_shared<digests_of_nodes>();
  found->lsn = at;
  cluster::ask_all<v1::OwnDigestQuery>(
    all->in, query, all->in.deadline * 3 / 4,
    [found](const std::string& node, const expected<v1::OwnDigestQuery::Reply>& x) {
      if (x && !x->has_digest())
        return; // It has no replica.
      auto& answer = found->by_node[node];
      answer.set_node(node);
      if (x)
        answer.set_digest(fmt::format("{:016x}", x->digest()));
      else
        answer.set_why(sentence_of(x.error()));
    },
    [all, found](const error& why) {
      if (why)
        all->to.fail(why);
      else
        finish(all, *found);
    });
}

void compare_next(const std::shared_ptr<comparison>& all) {
  if (all->left.empty())
    return all->to(std::move(all->reply));
  auto query = v1::OwnDigestQuery{};
  query.set_shard(all->left.back().shard());
  const auto last = std::make_shared<std::uint64_t>(0);
  cluster::ask_all<v1::OwnDigestQuery>(
    all->in, query, hold_deadline,
    [last](const std::string&, const expected<v1::OwnDigestQuery::Reply>& x) {
      if (x)
        *last = std::max(*last, x->last());
    },
    [all, last](const error& why) {
      if (why)
        all->to.fail(why);
      else
        take_digests(all, *last);
    });
}

void compare(
  const parts::rpc_context& in, const v1::DigestQuery& x,
  const parts::answer<v1::DigestQuery>& to) {
  in.ask(to, v1::ShardsQuery{}, [in, x, to](v1::ShardsQuery::Reply found) {
    auto all = std::make_shared<comparison>(comparison{in, to, {}, {}});
    for (auto& row : *found.mutable_shards())
      if (!x.has_shard() || x.shard() == row.shard())
        all->left.push_back(std::move(row));
    std::ranges::reverse(all->left);
    if (all->left.empty() && x.has_shard())
      to.fail(fail(ec::not_found, "no shard " + std::to_string(x.shard())));
    else
      compare_next(all);
  });
}

/// Reads the optional argument SHARD.
template <class Query>
expected<Query> ask_about_shard(const parts::invocation& call) {
  auto result = Query{};
  if (call.arguments.size() > 1) {
    const auto shard = shard_number(call.arguments[1]);
    if (!shard)
      return shard.error();
    result.set_shard(*shard);
  }
  return result;
}

parts::shown view_digests(const v1::DigestQuery::Reply& x, const parts::invocation&) {
  auto text = parts::empty_table("no shards");
  for (const auto& shard : x.shards()) {
    auto first = std::vector<parts::table_cell>{
      {std::to_string(shard.shard())},
      {std::to_string(shard.lsn())},
      shard.equal() ? parts::table_cell{"equal", tone::good}
                    : parts::table_cell{"not equal", tone::bad}};
    for (const auto& replica : shard.replicas()) {
      const auto head = std::exchange(first, std::vector<parts::table_cell>(3));
      const auto digest = replica.digest().empty()
                            ? parts::table_cell{replica.why(), tone::warning}
                            : parts::table_cell{replica.digest()};
      text.add(
        {{">SHARD", head[0]},
         {">RECORD", head[1]},
         {"REPLICAS", head[2]},
         {"NODE", replica.node()},
         {"DIGEST", digest}});
    }
  }
  return {parts::to_json_array(x.shards()), std::move(text)};
}

// -- `shard rejoin`: an operator lets a former master give up the records that only it has

constexpr auto rejoin_usage = "shard rejoin SHARD NODE";

void answer_rejoin(
  const parts::rpc_context& in, const v1::RejoinShard& x,
  const parts::answer<v1::RejoinShard>& to) {
  if (!x.node().empty()) {
    auto own = x;
    own.clear_node();
    cluster::ask_member(in, x.node(), own, to);
    return;
  }
  const auto replica = replica_on_node(in, x.shard());
  if (!replica)
    return to.fail(fail(
      ec::not_found, "the node has no replica of shard " + std::to_string(x.shard())));
  in.self->request(replica, in.deadline, atom::rejoin_v)
    .then([to](caf::ok_atom) { to({}); }, to.failed());
}

expected<v1::RejoinShard> ask_rejoin(const parts::invocation& call) {
  const auto usage = std::string{"write '"} + rejoin_usage + "'";
  if (call.arguments.size() != 3)
    return fail(ec::invalid_argument, usage);
  const auto shard = read_number(call.arguments[1], shard_count_max);
  if (!shard)
    return fail(
      ec::invalid_argument, "'" + call.arguments[1] + "' is not a shard; " + usage);
  auto result = v1::RejoinShard{};
  result.set_shard(static_cast<std::uint32_t>(*shard));
  result.set_node(call.arguments[2]);
  return result;
}

parts::shown view_rejoin(const v1::RejoinShard::Reply&, const parts::invocation& call) {
  const auto text = call.arguments[2] + " gives up what only it has of shard "
                    + call.arguments[1]
                    + ", and rejoins; 'shard lost list' shows these records";
  return {parts::json_text(text), parts::one_line(text)};
}

// -- the command `shard compact`: orders all nodes to free the space of deleted and overwritten rows

constexpr auto compact_usage = "shard compact [SHARD]";

void compact_own(
  const parts::rpc_context& in, const v1::CompactOwnShards& x,
  const parts::answer<v1::CompactOwnShards>& to) {
  auto reply = v1::CompactOwnShards::Reply{};
  if (auto* room = in.get<disk_room*>())
    for (const auto shard : room->order_compaction(
           x.has_shard() ? std::optional{shard_id{x.shard()}} : std::nullopt))
      reply.add_shards(shard.value());
  to(std::move(reply));
}

void compact_all(
  const parts::rpc_context& in, const v1::CompactShards& x,
  const parts::answer<v1::CompactShards>& to) {
  auto own = v1::CompactOwnShards{};
  if (x.has_shard())
    own.set_shard(x.shard());
  const auto nodes = std::make_shared<std::map<std::string, v1::CompactShards::Node>>();
  const auto take
    = [nodes](const std::string& node, const expected<v1::CompactOwnShards::Reply>& y) {
        if (y && y->shards().empty())
          return;
        auto& row = (*nodes)[node];
        row.set_node(node);
        if (y)
          *row.mutable_shards() = y->shards();
        else
          row.set_why(sentence_of(y.error()));
      };
  const auto answer = [nodes, x, to](const error& why) {
    if (why)
      return to.fail(why);
    if (nodes->empty() && x.has_shard())
      return to.fail(fail(ec::not_found, fmt::format("no shard {}", x.shard())));
    auto reply = v1::CompactShards::Reply{};
    for (auto& [name, row] : *nodes)
      *reply.add_nodes() = std::move(row);
    to(std::move(reply));
  };
  cluster::ask_all<v1::CompactOwnShards>(in, own, in.deadline / 2, take, answer);
}

expected<v1::CompactShards> ask_compaction(const parts::invocation& call) {
  if (call.arguments.size() > 2)
    return fail(ec::invalid_argument, fmt::format("write '{}'", compact_usage));
  return ask_about_shard<v1::CompactShards>(call);
}

parts::shown
view_compaction(const v1::CompactShards::Reply& x, const parts::invocation&) {
  auto text = parts::text_table{{{"NODE"}, {"COMPACTS SHARDS"}}, {}, "no shards"};
  for (const auto& row : x.nodes())
    text.rows.push_back(
      {{row.node()},
       row.why().empty()
         ? parts::table_cell{fmt::format("{}", fmt::join(row.shards(), ", "))}
         : parts::table_cell{row.why(), parts::tone::warning}});
  return {parts::to_json_array(x.nodes()), std::move(text)};
}

// -- the command `shard lost`. The part `lost-records` of the router answers its rpcs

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
        range.dismissed() ? tone::faint : tone::warning},
       {"DISMISSED", range.dismissed() ? "yes" : "no"}});
  return text;
}

void add_lost_range(const v1::LostRange& range, parts::text_table& to) {
  struct shown_record {
    std::string why; // A node of release 0.4 gives none.
    std::vector<v1::LostRow> rows;
  };
  auto records = std::map<std::uint64_t, shown_record>{};
  for (const auto& x : range.records())
    records[x.lsn()].why = x.why();
  for (const auto& x : range.rows())
    records[x.lsn()].rows.push_back(x);
  for (auto& [seq, x] : records) {
    if (x.rows.empty())
      x.rows.emplace_back().set_value("");
    for (const auto& row : x.rows)
      to.add(
        {{"NODE", range.node()},
         {"RECORD", seq},
         {"SPACE", row.space()},
         {"KEY", row.key()},
         {"VALUE", row.has_value() ? parts::table_cell{row.value()}
                                   : parts::table_cell{"deleted", tone::faint}},
         {"REPLAY", std::exchange(x.why, {})}});
  }
  if (const auto more = range.last() - range.first() + 1 - records.size(); more > 0)
    to.notes.push_back({fmt::format(
      "{} has {} more; 'shard lost export {}' writes all to a file", range.node(), more,
      range.shard())});
  if (const auto count
      = std::ranges::count(range.records(), "replayable", &v1::LostRecord::verdict);
      count > 0)
    to.notes.push_back({fmt::format(
      "'shard lost replay {}' can write {} of these records of {} again", range.shard(),
      count, range.node())});
}

parts::text_table view_lost_rows(const v1::LostQuery::Reply& x) {
  auto text = parts::empty_table(x.ranges().empty() ? "no lost records" : "no lost rows");
  for (const auto& range : x.ranges())
    add_lost_range(range, text);
  return text;
}

parts::text_table view_replay(const v1::ReplayLost::Reply& x) {
  auto text = parts::one_line("wrote " + std::to_string(x.written()) + " records again");
  if (x.needless() > 0)
    text.rows.push_back({{std::to_string(x.needless()) + " need no replay"}});
  if (x.changed() > 0)
    text.rows.push_back(
      {{std::to_string(x.changed()) + " were kept back; 'shard lost show' says why",
        tone::warning}});
  return text;
}

parts::text_table view_lost_files(const v1::ExportLost::Reply& x) {
  auto text = parts::empty_table("no lost records");
  for (const auto& file : x.files())
    text.add({{"NODE", file.node()}, {"FILE IN ITS DATA DIRECTORY", file.path()}});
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
    for (const auto& each : x->failures())
      text.notes.push_back({each.node() + ": " + each.why(), tone::bad});
    done(parts::shown{parts::to_json(*x), std::move(text)});
  });
}

error run_lost(
  const parts::rpc_context& in, const parts::invocation& call,
  parts::receiver<parts::shown> done) {
  const auto& words = call.arguments; // They begin with "lost".
  const auto action = words.size() < 2 ? std::string{"list"} : words[1];
  if (
    action != "list" && action != "show" && action != "replay" && action != "export"
    && action != "dismiss")
    return fail(
      ec::invalid_argument,
      "say 'shard lost list', 'shard lost show SHARD' or 'shard lost replay SHARD'; "
      "'shard lost export SHARD' writes them to files, and 'shard lost dismiss' ends their alert");
  if (words.size() > 3 && (action == "replay" || action == "export"))
    return fail(
      ec::invalid_argument,
      "'shard lost " + action + "' takes only a shard, and acts on all nodes");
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
  } else if (action == "export") {
    auto order = v1::ExportLost{};
    order.set_shard(query.shard());
    ask_and_show(in, order, view_lost_files, std::move(done));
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

std::vector<parts::rpc> maintenance_rpcs() {
  return {
    parts::read_only(compare),
    // Only nodes may ask this, because the replica stops applying records meanwhile.
    parts::among_nodes(parts::answering(own_digest)), parts::answering(compact_all),
    parts::among_nodes(parts::answering(compact_own)), parts::answering(answer_rejoin)};
}

expected<std::uint32_t> shard_number(const std::string& text) {
  if (const auto result = parse_number<std::uint32_t>(text))
    return *result;
  return fail(ec::invalid_argument, "'" + text + "' is not the number of a shard");
}

std::vector<shard_action> maintenance_actions() {
  return {
    {"rejoin", rejoin_usage, parts::showing(ask_rejoin, view_rejoin)},
    {"digest", "shard digest [SHARD]",
     parts::showing(ask_about_shard<v1::DigestQuery>, view_digests)},
    {"compact", compact_usage, parts::showing(ask_compaction, view_compaction)},
    {"lost", "shard lost [list | show | export | replay | dismiss] [SHARD]", run_lost}};
}

} // namespace troupe::storage

// The command `shard digest`: compares the rows of the replicas of a shard.
//
// Two stores can only be compared if both have applied the same records. So each replica first
// pauses applying and reports its last LSN. Then each applies up to the highest of these LSNs,
// takes a snapshot and resumes.
#include "actors/base/text.hpp"
#include "actors/parts/view.hpp"
#include "cluster/membership/ask_peer_actor.hpp"
#include "storage/model/shard_actions.hpp"
#include "storage/shards/admin.pb.h"
#include "storage/shards/messages.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <utility>

#include <caf/actor_cast.hpp>
#include <fmt/format.h>

namespace troupe::storage {

namespace {

using parts::tone;

constexpr auto hold_deadline = duration{std::chrono::seconds{1}};

void own_digest(
  const parts::rpc_context& in, const v1::OwnDigestQuery& x,
  const parts::answer<v1::OwnDigestQuery>& to) {
  const auto replica = caf::actor_cast<replica_actor>(
    in.node->names->find(shard_name(shard_id{x.shard()})));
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

// -- the command

expected<v1::DigestQuery> ask_digests(const parts::invocation& call) {
  auto result = v1::DigestQuery{};
  if (call.arguments.size() > 1) {
    const auto shard = shard_number(call.arguments[1]);
    if (!shard)
      return shard.error();
    result.set_shard(*shard);
  }
  return result;
}

parts::shown view_digests(const v1::DigestQuery::Reply& x, const parts::invocation&) {
  auto text = parts::text_table{
    {{"SHARD", true}, {"RECORD", true}, {"REPLICAS"}, {"NODE"}, {"DIGEST"}},
    {},
    "no shards"};
  for (const auto& shard : x.shards()) {
    auto first = std::vector<parts::table_cell>{
      {std::to_string(shard.shard())},
      {std::to_string(shard.lsn())},
      shard.equal() ? parts::table_cell{"equal", tone::good}
                    : parts::table_cell{"not equal", tone::bad}};
    for (const auto& replica : shard.replicas()) {
      auto row = std::exchange(first, std::vector<parts::table_cell>(3));
      row.push_back({replica.node()});
      row.push_back(
        replica.digest().empty() ? parts::table_cell{replica.why(), tone::warning}
                                 : parts::table_cell{replica.digest()});
      text.rows.push_back(std::move(row));
    }
  }
  return {parts::to_json_array(x.shards()), std::move(text)};
}

} // namespace

std::vector<parts::rpc> digest_rpcs() {
  return {
    parts::for_viewers(parts::answering(compare)),
    // Only nodes may ask this, because the replica stops applying records meanwhile.
    parts::among_nodes(parts::answering(own_digest))};
}

expected<std::uint32_t> shard_number(const std::string& text) {
  if (const auto result = parse_number<std::uint32_t>(text))
    return *result;
  return fail(ec::invalid_argument, "'" + text + "' is not the number of a shard");
}

shard_action digest_action() {
  return {"digest", "shard digest [SHARD]", parts::showing(ask_digests, view_digests)};
}

} // namespace troupe::storage

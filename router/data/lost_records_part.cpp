#include "actors/base/encoding.hpp"
#include "actors/parts/journal_note.hpp"
#include "actors/parts/part.hpp"
#include "cluster/founding/identity_store.hpp"
#include "cluster/membership/ask_peer_actor.hpp"
#include "router/data/lost_records_actor.hpp"
#include "router/data/parts.hpp"
#include "storage/model/evaluator.hpp"
#include "storage/shards/admin.pb.h"
#include "storage/shards/messages.hpp"

#include <memory>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace troupe::router {

namespace {

namespace wire = storage::v1;

constexpr auto rows_max = std::size_t{1'000};
constexpr auto shown_value_bytes = std::size_t{100};

std::vector<actors::child_spec> lost_records_children(parts::environment& in) {
  return {in.child("lost-records", [&in] {
    return in.spawn_blocking(
      make_lost_records, &in.context, in.get<disk*>(),
      std::string{storage::shards_directory}, in.get<data_client_actor>(),
      in.get<std::shared_ptr<storage::damage_alarm>>());
  })};
}

// -- what they contain

/// Writes bytes that are not printable as \xNN.
std::string printable(std::string_view x) {
  auto result = std::string{};
  for (const auto c : x) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte >= 0x20 && byte < 0x7f)
      result += c;
    else
      result += "\\x" + to_hex({&c, 1});
  }
  return result;
}

std::string_view name_of(storage::space x) {
  switch (x) {
    case storage::space::keys:
      return "keys";
    case storage::space::app:
      return "app";
    case storage::space::outbox:
      return "outbox";
    case storage::space::fields:
      return "fields";
  }
  return "?";
}

void add_lost_rows(const storage::record& x, wire::LostRange& out) {
  const auto* write = x.get_if<storage::write_record>();
  if (write == nullptr)
    return;
  for (const auto& e : write->effects) {
    if (e == storage::removal_mark())
      continue;
    auto& row = *out.add_rows();
    row.set_lsn(x.at.seq.value());
    row.set_space(std::string{name_of(e.space)});
    row.set_key(printable(e.key));
    if (!e.value)
      continue;
    auto value = printable(std::string_view{e.value->bytes}.substr(0, shown_value_bytes));
    if (e.patch)
      value = fmt::format(
        "({} bytes stay){}({} bytes stay)", e.patch->front, value, e.patch->back);
    row.set_value(std::move(value));
  }
}

void fill_lost(const lost_records& x, const std::string& node, wire::LostRange& out) {
  out.set_node(node);
  out.set_shard(x.range.of.shard.value());
  out.set_replica(x.range.of.replica.value());
  out.set_epoch(x.range.first.at.value());
  out.set_first(x.range.first.seq.value());
  out.set_last(x.range.last.seq.value());
  out.set_dismissed(x.range.dismissed);
  if (x.range.cut_ms != 0)
    out.set_cut_ms(x.range.cut_ms);
  for (const auto& record : x.records)
    add_lost_rows(*record, out);
}

// -- rpcs

template <class Query, class Message, class Done>
void ask_lost_records(
  const parts::rpc_context& in, const parts::answer<Query>& to, Message x, Done done) {
  in.request<lost_records_actor>(to, std::move(x), std::move(done));
}

/// Sends `query` to all nodes, and combines their replies with `add`. The result also names the
/// nodes that are silent. `note` gets it before it is sent.
template <class Query, class OwnQuery, class Add, class Note>
void combine_nodes(
  const parts::rpc_context& in, const parts::answer<Query>& to, const OwnQuery& query,
  Add add, Note note) {
  const auto all = std::make_shared<typename Query::Reply>();
  cluster::ask_all<OwnQuery>(
    in, query, in.deadline * 3 / 4,
    [all, add](const std::string& node, const expected<typename OwnQuery::Reply>& y) {
      if (y)
        add(*all, *y);
      else
        all->add_silent_nodes(node);
    },
    [all, to, note](const error& why) {
      if (why)
        return to.fail(why);
      note(*all);
      to(std::move(*all));
    });
}

template <class Query>
void find_own_lost(
  const parts::rpc_context& in, const Query& x, bool with_rows,
  const parts::answer<Query>& to) {
  auto wanted = list_lost{};
  if (x.has_shard())
    wanted.shard = shard_id{x.shard()};
  wanted.read_max = with_rows ? rows_max : 0;
  const auto node = in.get<cluster::stored_identity>().name.value();
  ask_lost_records(in, to, wanted, [to, node](const lost_found& found) {
    auto reply = typename Query::Reply{};
    for (const auto& each : found.ranges)
      fill_lost(each, node, *reply.add_ranges());
    to(std::move(reply));
  });
}

void list_own_lost(
  const parts::rpc_context& in, const wire::OwnLostQuery& x,
  const parts::answer<wire::OwnLostQuery>& to) {
  find_own_lost(in, x, x.with_rows(), to);
}

void list_own_lost_ranges(
  const parts::rpc_context& in, const wire::OwnLostRangesQuery& x,
  const parts::answer<wire::OwnLostRangesQuery>& to) {
  find_own_lost(in, x, false, to);
}

/// Sends `query` to all nodes, for the shard that `x` names.
template <class Query, class OwnQuery>
void collect_lost(
  const parts::rpc_context& in, const Query& x, OwnQuery query,
  const parts::answer<Query>& to) {
  if (x.has_shard())
    query.set_shard(x.shard());
  const auto add
    = [](auto& all, const auto& y) { all.mutable_ranges()->MergeFrom(y.ranges()); };
  combine_nodes(in, to, query, add, [](const auto&) {});
}

void list_all_lost(
  const parts::rpc_context& in, const wire::LostQuery& x,
  const parts::answer<wire::LostQuery>& to) {
  auto query = wire::OwnLostQuery{};
  query.set_with_rows(x.with_rows());
  collect_lost(in, x, query, to);
}

void list_all_lost_ranges(
  const parts::rpc_context& in, const wire::LostRangesQuery& x,
  const parts::answer<wire::LostRangesQuery>& to) {
  collect_lost(in, x, wire::OwnLostRangesQuery{}, to);
}

void replay_own(
  const parts::rpc_context& in, const wire::ReplayOwnLost& x,
  const parts::answer<wire::ReplayOwnLost>& to) {
  ask_lost_records(
    in, to, replay_lost{shard_id{x.shard()}}, [to](const lost_replayed& done) {
      auto reply = wire::ReplayOwnLost::Reply{};
      reply.set_written(done.written);
      reply.set_changed(done.changed);
      to(std::move(reply));
    });
}

void replay_all(
  const parts::rpc_context& in, const wire::ReplayLost& x,
  const parts::answer<wire::ReplayLost>& to) {
  if (shard_id{x.shard()} == storage::catalog_shard)
    return to.fail(fail(
      ec::invalid_argument,
      "shard 0 is the catalog; the cluster itself has written its records, and has done so "
      "again where needed"));
  auto query = wire::ReplayOwnLost{};
  query.set_shard(x.shard());
  const auto add = [](auto& all, const auto& y) {
    all.set_written(all.written() + y.written());
    all.set_changed(all.changed() + y.changed());
  };
  combine_nodes(in, to, query, add, [in, x](const wire::ReplayLost::Reply& all) {
    const auto text
      = fmt::format("wrote {} lost records of shard {} again", all.written(), x.shard());
    if (all.written() > 0)
      parts::note(in, {"placement", text, parts::author_of(in, x.author())});
  });
}

void dismiss_own(
  const parts::rpc_context& in, const wire::DismissOwnLost& x,
  const parts::answer<wire::DismissOwnLost>& to) {
  auto order = dismiss_lost{};
  if (x.has_shard())
    order.shard = shard_id{x.shard()};
  ask_lost_records(in, to, order, [to](std::uint64_t count) {
    auto reply = wire::DismissOwnLost::Reply{};
    reply.set_records(count);
    to(reply);
  });
}

void dismiss_all(
  const parts::rpc_context& in, const wire::DismissLost& x,
  const parts::answer<wire::DismissLost>& to) {
  auto query = wire::DismissOwnLost{};
  if (x.has_shard())
    query.set_shard(x.shard());
  const auto add
    = [](auto& all, const auto& y) { all.set_records(all.records() + y.records()); };
  combine_nodes(in, to, query, add, [in, x](const wire::DismissLost::Reply& all) {
    const auto text = fmt::format("dismissed {} lost records", all.records());
    if (all.records() > 0)
      parts::note(in, {"placement", text, parts::author_of(in, x.author())});
  });
}

} // namespace

parts::part lost_records_part() {
  return {
    .name = "lost-records",
    .stage = parts::part_stage::member,
    .needs = {"shards", "data"},
    .children = lost_records_children,
    .rpcs = {
      parts::answering(list_own_lost), parts::answering(list_all_lost),
      parts::read_only(list_own_lost_ranges), parts::read_only(list_all_lost_ranges),
      parts::answering(replay_own), parts::answering(replay_all),
      parts::answering(dismiss_own), parts::answering(dismiss_all)}};
}

} // namespace troupe::router

#include "actors/base/encoding.hpp"
#include "actors/base/marks.hpp"
#include "actors/parts/ask_admin_actor.hpp"
#include "actors/parts/journal_note.hpp"
#include "actors/parts/part.hpp"
#include "cluster/founding/identity_store.hpp"
#include "cluster/membership/ask_peer_actor.hpp"
#include "router/data/lost_export.hpp"
#include "router/data/lost_records_actor.hpp"
#include "router/data/parts.hpp"
#include "router/data/snapshot_cell.hpp"
#include "storage/model/evaluator.hpp"
#include "storage/shards/admin.pb.h"
#include "storage/shards/messages.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace troupe::router {

namespace {

namespace wire = storage::v1;

constexpr auto rows_max = std::size_t{1'000};
constexpr auto shown_value_bytes = std::size_t{100};
constexpr auto witness_deadline = duration{std::chrono::seconds{2}};

loss_witness witness_from(const wire::LossWitness& x) {
  auto result = loss_witness{replica_id{x.replica()}, std::nullopt, lsn{x.config_at()}};
  result.last_lost = {epoch{x.last_lost_epoch()}, lsn{x.last_lost_lsn()}};
  if (x.has_running_since())
    result.running_since = epoch{x.running_since()};
  for (const auto& each : x.weak()) {
    auto& added = result.weak.emplace_back();
    if (each.has_slot())
      added.home = slot{static_cast<std::uint16_t>(each.slot())};
    added.ack = each.is_semi() ? storage::ack_mode::semi : storage::ack_mode::async;
  }
  return result;
}

void ask_loss_witnesses(
  const actors::directory* names, lost_records_actor::pointer self, shard_id shard,
  const witnesses_heard& done) {
  auto query = wire::LossWitnessQuery{};
  query.set_shard(shard.value());
  parts::ask_admin(
    self, *names, query, witness_deadline,
    [done](const expected<wire::LossWitnessQuery::Reply>& reply) {
      auto result = std::vector<loss_witness>{};
      if (reply)
        for (const auto& x : reply->witnesses())
          if (!buggify<"replay: a witness does not answer">())
            result.push_back(witness_from(x));
      done(result);
    });
}

std::vector<actors::child_spec> lost_records_children(parts::environment& in) {
  return {in.child("lost-records", [&in] {
    return in.spawn_blocking(
      make_lost_records,
      lost_records_environment{
        &in.context, in.names, in.get<disk*>(), in.get<data_client_actor>(),
        in.get<std::shared_ptr<storage::damage_alarm>>(),
        std::bind_front(ask_loss_witnesses, in.names)});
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

void add_lost_rows(const storage::record& x, wire::LostRange& out) {
  const auto* write = x.get_if<storage::write_record>();
  if (write == nullptr)
    return;
  for (const auto& e : write->effects) {
    if (e == storage::removal_mark())
      continue;
    auto& row = *out.add_rows();
    row.set_lsn(x.at.seq.value());
    row.set_space(std::string{name_of_space(e.space)});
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
  for (const auto& [record, verdict] : x.records) {
    add_lost_rows(*record, out);
    auto& added = *out.add_records();
    added.set_lsn(record->at.seq.value());
    added.set_verdict(std::string{to_string(verdict)});
    added.set_why(std::string{explanation_of(verdict)});
  }
}

// -- rpcs

template <class Query, class Message, class Done>
void ask_lost_records(
  const parts::rpc_context& in, const parts::answer<Query>& to, Message x, Done done) {
  const auto actor = in.need<lost_records_actor>(to);
  if (!actor)
    return;
  // This deadline ends before that of the asking node, which would take this one for silent.
  in.self->request(actor, in.deadline * 9 / 10, std::move(x))
    .then(std::move(done), [to](const error& why) {
      to.fail(
        actors::ours(why) == ec::deadline_exceeded
          ? fail(ec::busy, "it is still at work; repeat the command later for the result")
          : why);
    });
}

void fill_lost_failure(
  const std::string& node, const error& why, wire::LostFailure& out) {
  out.set_node(node);
  out.set_why(sentence_of(why));
}

bool means_silence(const error& why) {
  const auto own = actors::ours(why);
  return own == ec::deadline_exceeded || own == ec::unreachable || own == ec::link_lost;
}

/// False for the catalog, and while this node has no map of the slots.
bool is_unknown_shard(const parts::rpc_context& in, std::uint32_t number) {
  const auto* snapshots = in.get<const snapshot_cell*>();
  if (number == 0 || snapshots == nullptr)
    return false;
  const auto map = snapshots->read()->map;
  return !map->ranges().empty() && !map->shards().contains(shard_id{number});
}

/// Sends `query` to all nodes, and combines their replies with `add`. The result also names the
/// nodes that are silent or fail. `note` gets it before it is sent.
template <class Query, class OwnQuery, class Add, class Note>
void combine_nodes(
  const parts::rpc_context& in, const parts::answer<Query>& to, const OwnQuery& query,
  Add add, Note note) {
  if (is_unknown_shard(in, query.shard())) // A typo must not look like an all-clear.
    return to.fail(fail(ec::not_found, "no shard " + std::to_string(query.shard())));
  const auto all = std::make_shared<typename Query::Reply>();
  cluster::ask_all<OwnQuery>(
    in, query, in.deadline * 3 / 4,
    [all, add](const std::string& node, const expected<typename OwnQuery::Reply>& y) {
      if (y)
        add(*all, *y);
      else if (means_silence(y.error()))
        all->add_silent_nodes(node);
      else
        fill_lost_failure(node, y.error(), *all->add_failures());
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
    in, to, replay_lost{shard_id{x.shard()}}, [in, to](const lost_replayed& done) {
      auto reply = wire::ReplayOwnLost::Reply{};
      reply.set_written(done.written);
      reply.set_changed(done.kept_back);
      reply.set_needless(done.needless);
      if (done.why)
        fill_lost_failure(
          in.get<cluster::stored_identity>().name.value(), done.why,
          *reply.add_failures());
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
    all.set_needless(all.needless() + y.needless());
    all.mutable_failures()->MergeFrom(y.failures());
  };
  combine_nodes(in, to, query, add, [in, x](const wire::ReplayLost::Reply& all) {
    const auto text
      = fmt::format("wrote {} lost records of shard {} again", all.written(), x.shard());
    if (all.written() > 0)
      parts::note(in, {"placement", text, parts::author_of(in, x.author())});
  });
}

void export_own_lost(
  const parts::rpc_context& in, const wire::ExportOwnLost& x,
  const parts::answer<wire::ExportOwnLost>& to) {
  ask_lost_records(
    in, to, export_lost{shard_id{x.shard()}}, [in, to](const lost_exported& done) {
      auto reply = wire::ExportOwnLost::Reply{};
      for (const auto& path : done.paths) {
        auto& file = *reply.add_files();
        file.set_node(in.get<cluster::stored_identity>().name.value());
        file.set_path(path);
      }
      to(std::move(reply));
    });
}

void export_all_lost(
  const parts::rpc_context& in, const wire::ExportLost& x,
  const parts::answer<wire::ExportLost>& to) {
  auto query = wire::ExportOwnLost{};
  query.set_shard(x.shard());
  const auto add
    = [](auto& all, const auto& y) { all.mutable_files()->MergeFrom(y.files()); };
  combine_nodes(in, to, query, add, [](const auto&) {});
}

void answer_as_witness(
  const parts::rpc_context& in, const wire::OwnLossWitnessQuery& x,
  const storage::position& last_lost,
  const parts::answer<wire::OwnLossWitnessQuery>& to) {
  const auto weak = in.need<weak_databases_source>(to);
  if (!weak)
    return;
  auto reply = wire::OwnLossWitnessQuery::Reply{};
  reply.mutable_witness()->set_last_lost_epoch(last_lost.at.value());
  reply.mutable_witness()->set_last_lost_lsn(last_lost.seq.value());
  for (const auto& each : weak()) {
    auto& added = *reply.mutable_witness()->add_weak();
    if (each.home)
      added.set_slot(each.home->value());
    added.set_is_semi(each.ack == storage::ack_mode::semi);
  }
  const auto own = caf::actor_cast<storage::replica_actor>(
    in.node->names->find(storage::shard_name(shard_id{x.shard()})));
  if (!own)
    return to(std::move(reply));
  in.self->request(own, in.deadline, storage::atom::status_v)
    .then(
      [to, reply](const storage::replica_status& status) mutable {
        auto& witness = *reply.mutable_witness();
        witness.set_replica(status.replica.value());
        witness.set_config_at(status.config_at.value());
        if (status.running_since && !status.quarantined)
          witness.set_running_since(status.running_since->value());
        to(std::move(reply));
      },
      to.failed());
}

void bear_witness(
  const parts::rpc_context& in, const wire::OwnLossWitnessQuery& x,
  const parts::answer<wire::OwnLossWitnessQuery>& to) {
  ask_lost_records(in, to, list_lost{shard_id{x.shard()}}, [=](const lost_found& found) {
    auto last = storage::position{};
    for (const auto& each : found.ranges)
      last = std::max(last, each.range.last);
    answer_as_witness(in, x, last, to);
  });
}

void collect_witnesses(
  const parts::rpc_context& in, const wire::LossWitnessQuery& x,
  const parts::answer<wire::LossWitnessQuery>& to) {
  auto query = wire::OwnLossWitnessQuery{};
  query.set_shard(x.shard());
  const auto add = [](auto& all, const auto& y) { *all.add_witnesses() = y.witness(); };
  combine_nodes(in, to, query, add, [](const auto&) {});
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
      parts::answering(export_own_lost), parts::answering(export_all_lost),
      parts::among_nodes(parts::answering(bear_witness)),
      parts::among_nodes(parts::answering(collect_witnesses)),
      parts::answering(dismiss_own), parts::answering(dismiss_all)}};
}

} // namespace troupe::router

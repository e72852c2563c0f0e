// Answers the questions of `troupe backup`.
//
// A cut has two rounds. First the masters of all shards pause their requests. When all have
// confirmed that, each marks the end of its log, goes on, and copies its store as of the mark. A
// node runs the rounds, so that they do not depend on the program or its network.
#include "actors/base/assert.hpp"
#include "actors/base/marks.hpp"
#include "actors/parts/journal_note.hpp"
#include "actors/parts/readable.hpp"
#include "cluster/keys/tls_channel.hpp"
#include "cluster/membership/ask_peer_actor.hpp"
#include "router/backups/backups.pb.h"
#include "router/backups/entries.hpp"
#include "router/backups/late_step.hpp"
#include "router/backups/rpcs.hpp"
#include "router/data/ask_data.hpp"
#include "router/data/catalog_access.hpp"
#include "router/data/catalog_request.hpp"
#include "router/data/snapshot_cell.hpp"
#include "storage/checkpoint/copy_source_actor.hpp"
#include "storage/checkpoint/copy_wire.hpp"
#include "storage/repository/sealer.hpp"
#include "storage/shards/known_damage.hpp"
#include "storage/shards/scrubber_actor.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>
#include <variant>

#include <fmt/format.h>

namespace troupe::router {

namespace {

using storage::cut_step;

/// Whatever a program asks for.
constexpr auto pause_limit_ms = std::uint64_t{5'000};

/// In addition to the pause. The first question to a node may have to open a link.
constexpr auto pause_timeout = duration{std::chrono::seconds{1}};

constexpr auto note_deadline = duration{std::chrono::seconds{10}};

duration pause_of(std::uint64_t milliseconds) {
  return std::chrono::milliseconds{std::min(milliseconds, pause_limit_ms)};
}

void copy_store(
  const parts::rpc_context& in, const storage::v1::CopyQuery& x,
  const parts::answer<storage::v1::CopyQuery>& to) {
  const auto source = caf::actor_cast<storage::copy_source_actor>(
    in.node->names->find(storage::copy_source_name));
  auto question = storage::copy_query{};
  auto asked = x.question();
  if (!source)
    return to.fail(parts::not_joined());
  if (!from_wire(asked, question))
    return to.fail(fail(ec::malformed, "the question for a copy is malformed"));
  if (std::holds_alternative<storage::copy_wanted>(question.what))
    in.node->context.log.info(
      "a copy is made for a backup", "who", in.who, "shard", question.shard);
  in.self->request(source, in.deadline, question)
    .then(
      [to](const storage::copy_answer& answer) {
        auto reply = storage::v1::CopyQuery::Reply{};
        to_wire(answer, *reply.mutable_answer());
        to(std::move(reply));
      },
      to.failed());
}

void mark_refusal(cut_step step, const error& why) {
  if (step == cut_step::pause && why == ec::busy)
    mark<"backups: a busy master refuses to pause">();
  else if (step == cut_step::pause && why == ec::unreachable)
    mark<"backups: a former or new master refuses to pause">();
  else if (step == cut_step::copy && why == ec::deadline_exceeded)
    mark<"backups: a pause has ended before the copy">();
  else if (step == cut_step::copy)
    mark<"backups: a master fails to commit or copy its cut">();
}

void take_cut_step(
  const parts::rpc_context& in, const v1::MakeOwnCut& x,
  const parts::answer<v1::MakeOwnCut>& to) {
  const auto shard = shard_id{x.shard()};
  const auto replica = caf::actor_cast<storage::replica_actor>(
    in.node->names->find(storage::shard_name(shard)));
  if (x.step() == 0 || x.step() > static_cast<std::uint32_t>(cut_step::cancel))
    return to.fail(fail(ec::malformed, "the step of a cut is unknown"));
  if (!replica)
    return to.fail(
      fail(ec::unreachable, fmt::format("shard {} has changed its master", x.shard())));
  const auto request = storage::cut_request{
    x.cut(), static_cast<cut_step>(x.step()), pause_of(x.pause_max_ms())};
  in.self->request(replica, in.deadline, request)
    .then(
      [to, shard, request](const storage::cut_reply& made) {
        if (request.step == cut_step::pause)
          mark<"backups: a master pauses">();
        auto reply = v1::MakeOwnCut::Reply{};
        if (request.step == cut_step::copy)
          to_wire(
            storage::copy_answer{shard, request.cut, made.copy}, *reply.mutable_list());
        to(std::move(reply));
      },
      [to, request](const error& why) {
        mark_refusal(request.step, why);
        to.fail(why);
      });
}

void make_own_cut(
  const parts::rpc_context& in, const v1::MakeOwnCut& x,
  const parts::answer<v1::MakeOwnCut>& to) {
  const auto longest = pause_of(x.pause_max_ms()) * 3 / 2;
  const auto delay
    = x.step() == static_cast<std::uint32_t>(cut_step::copy)
        ? buggify_delay<"backups: the order to copy arrives late">(longest)
        : buggify_delay<"backups: the order to pause or cancel arrives late">(longest);
  run_late(in, delay, [in, x, to] { take_cut_step(in, x, to); });
}

/// One cut, at the node that runs it.
struct running_cut {
  parts::rpc_context in;
  v1::MakeCut order;
  std::map<shard_id, node_id> masters{};
};

struct cut_round {
  error why; ///< The first failure.
  v1::MakeCut::Reply reply;
};

void ask_masters(
  const running_cut& cut, cut_step step, duration deadline,
  std::function<void(cut_round&)> done) {
  const auto all = parts::gathering<cut_round>::make(cut.masters.size(), std::move(done));
  auto query = v1::MakeOwnCut{};
  query.set_cut(cut.order.cut());
  query.set_step(static_cast<std::uint32_t>(step));
  query.set_pause_max_ms(cut.order.pause_max_ms());
  for (const auto& master : cut.masters) {
    query.set_shard(master.first.value());
    cluster::ask_peer<v1::MakeOwnCut>(
      cut.in, master.second, query, deadline,
      [all, node = master.second,
       number = query.cut()](expected<v1::MakeOwnCut::Reply> x) {
        if (x && buggify<"backups: the answer of a master is lost">())
          x = number % 2 == 0
                ? fail(ec::link_lost, "the link to a master has ended")
                : fail(ec::deadline_exceeded, "a master has not answered in time");
        if (x) {
          auto& copy = *all->state.reply.add_copies();
          copy.set_node(to_string(node));
          *copy.mutable_list() = std::move(*x->mutable_list());
        } else if (!all->state.why) {
          all->state.why = actors::ours(x.error());
        }
        all->one_less();
      });
  }
}

/// Copies that nobody fetches would take the place of those of other backups.
void remove_copies(const running_cut& cut) {
  for (const auto& master : cut.masters) {
    auto query = storage::v1::CopyQuery{};
    to_wire(
      storage::copy_query{master.first, cut.order.cut(), storage::copy_done{}},
      *query.mutable_question());
    cluster::ask_peer<storage::v1::CopyQuery>(
      cut.in, master.second, query, pause_timeout,
      [](const expected<storage::v1::CopyQuery::Reply>&) {});
  }
}

void copy_paused(
  const running_cut& cut, const cut_round& paused, const parts::answer<v1::MakeCut>& to) {
  // Otherwise a master could pause after another one has resumed.
  const auto all_masters_have_paused
    = std::cmp_equal(paused.reply.copies_size(), cut.masters.size());
  TROUPE_ASSERT(all_masters_have_paused);
  const auto time_ms = storage::to_wall_ms(cut.in.node->context.clock->wall_time());
  ask_masters(cut, cut_step::copy, cut.in.deadline * 3 / 4, [=](cut_round& x) {
    if (x.why) {
      mark<"backups: a cut fails in its second round">();
      remove_copies(cut);
      return to.fail(x.why);
    }
    x.reply.set_time_ms(time_ms);
    to(std::move(x.reply));
  });
}

/// The caller repeats a cut after `ec::unreachable`. But nobody repairs the replica of a lone node.
void refuse_without_master(
  const parts::rpc_context& in, std::uint32_t shard, bool is_alone,
  const parts::answer<v1::MakeCut>& to) {
  mark<"backups: a shard has no master for a cut">();
  const auto plain = fmt::format("shard {} has no master", shard);
  storage::add_known_damage(in, plain, [=](const std::string& text) {
    to.fail(fail(is_alone && text != plain ? ec::corrupt : ec::unreachable, text));
  });
}

void make_cut(
  const parts::rpc_context& in, const v1::MakeCut& x,
  const parts::answer<v1::MakeCut>& asker) {
  const auto to = parts::answer<v1::MakeCut>{
    storage::naming_damage<v1::MakeCut::Reply>(in, or_fail(asker, asker))};
  const auto* locator = in.get<const snapshot_cell*>();
  if (locator == nullptr)
    return to.fail(parts::not_joined());
  if (x.shards().empty() || x.pause_max_ms() == 0)
    return to.fail(fail(ec::invalid_argument, "a cut needs shards and a pause"));
  const auto map = locator->read()->map;
  auto cut = running_cut{in, x};
  for (const auto shard : x.shards()) {
    const auto master = map->master_of(shard_id{shard});
    if (!master)
      return refuse_without_master(in, shard, map->nodes().size() == 1, asker);
    cut.masters.emplace(shard_id{shard}, *master);
  }
  const auto deadline = pause_of(x.pause_max_ms()) + pause_timeout;
  ask_masters(cut, cut_step::pause, deadline, [cut, to, deadline](cut_round& paused) {
    if (!paused.why)
      return copy_paused(cut, paused, to);
    mark<"backups: a cut is cancelled in its first round">();
    // A pause also ends by itself, so the answers do not matter.
    ask_masters(cut, cut_step::cancel, deadline, [](cut_round&) {});
    to.fail(paused.why);
  });
}

void note_backup(
  const parts::rpc_context& in, const v1::NoteBackup& x,
  const parts::answer<v1::NoteBackup>& to) {
  const auto client = in.get<restore_client>().actor;
  if (!client)
    return to.fail(parts::not_joined());
  auto entry = v1::BackupEntry{};
  entry.set_time_ms(x.time_ms());
  entry.set_bytes(x.bytes());
  entry.set_uploaded_bytes(x.has_uploaded_bytes() ? x.uploaded_bytes() : x.bytes());
  entry.set_duration_ms(x.duration_ms());
  const auto put = storage::catalog_put{
    backup_entry_key, parts::serialize(entry), storage::is_anything{}};
  ask_data(
    in.self, client, write_catalog(backup_entry_key, put, note_deadline),
    [in, x, to](const expected<data_reply>& written) {
      if (const auto reply = catalog_reply_of(written); !reply)
        return to.fail(reply.error());
      parts::note(
        in, {.kind = "backup",
             .text = fmt::format(
               "A backup of {} was written to {}{}.",
               parts::readable_bytes(static_cast<double>(x.bytes())),
               parts::printable(x.to()), x.one_cut() ? "" : ", without one cut"),
             .author = parts::author_of(in, x.author())});
      to({});
    });
}

void tell_key_ids(
  const parts::rpc_context& in, const v1::KeyIdsQuery&,
  const parts::answer<v1::KeyIdsQuery>& to) {
  auto seals = storage::sealer{};
  if (const auto* keys = in.get<cluster::tls_keys*>())
    seals.use(keys->keys()->authority());
  auto reply = v1::KeyIdsQuery::Reply{};
  reply.set_cluster_key(cluster_key_id(*in.node));
  reply.set_sealing_key(seals.key_id());
  to(std::move(reply));
}

void scrub_own_replica(
  const parts::rpc_context& in, const v1::ScrubReplica& x,
  const parts::answer<v1::ScrubReplica>& to) {
  scrub_soon(*in.node, shard_id{x.shard()});
  to({});
}

/// The log names who copies a shard once, not for each piece.
parts::rpc copying() {
  auto result = parts::answering(copy_store);
  result.print = {};
  return result;
}

} // namespace

std::string cluster_key_id(const parts::environment& node) {
  const auto* keys = node.locator->get<cluster::tls_keys*>();
  return keys != nullptr ? keys->keys()->cluster_keys().at(0) : std::string{};
}

void scrub_soon(const parts::environment& node, shard_id shard) {
  node.context.log.warn("a backup has met a damaged copy", "shard", shard);
  if (const auto scrubber = node.names->find(storage::scrubber_name))
    caf::anon_send(
      caf::actor_cast<storage::scrubber_actor>(scrubber), storage::scrub_next{shard});
}

std::vector<parts::rpc> cut_rpcs() {
  return {
    copying(),
    parts::answering(make_cut),
    parts::among_nodes(parts::answering(make_own_cut)),
    parts::answering(note_backup),
    parts::read_only(tell_key_ids),
    parts::answering(scrub_own_replica)};
}

} // namespace troupe::router

// Answers the questions of `troupe restore`.
//
// The shards decide who may write to them (storage/shards/restore_gate.hpp). The entry of the
// catalog numbers the restores, and tells people and the next attempt how far the last one is.
#include "actors/parts/journal_note.hpp"
#include "actors/parts/readable.hpp"
#include "cluster/membership/ask_peer_actor.hpp"
#include "router/backups/backups.pb.h"
#include "router/backups/entries.hpp"
#include "router/backups/questions.hpp"
#include "router/data/ask_data.hpp"
#include "router/data/board.hpp"
#include "router/data/catalog_request.hpp"
#include "router/entities/outbox_config.hpp"
#include "storage/model/record_wire.hpp"
#include "storage/shards/restore_gate.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::router {

namespace {

using v1::RestoreEntry;

// Long enough for an election.
constexpr auto restore_deadline = duration{std::chrono::seconds{10}};

// A node that takes longer is not asked for its version. Its shards get other masters.
constexpr auto version_deadline = duration{std::chrono::seconds{2}};

using error_receiver = std::function<void(const error&)>;

/// Goes on with `next`, unless there is an error: that is the answer.
template <class Query>
error_receiver unless_failed(const parts::answer<Query>& to, std::function<void()> next) {
  return [to, next = std::move(next)](const error& why) {
    if (why)
      to.fail(why);
    else
      next();
  };
}

template <class Request>
void ask_shard(const parts::asked& in, Request x, const rows_answered& done) {
  if (const auto client = in.node->board->get<restore_client>().actor)
    ask_data(in.self, client, std::move(x), done);
  else
    done(not_ready_for_backups());
}

void write_all(
  const parts::asked& in, std::vector<data_write_request> writes,
  const error_receiver& done) {
  const auto all
    = parts::gathering<error>::make(writes.size() + 1, [done](error& why) { done(why); });
  for (auto& x : writes) {
    const auto is_setting = x.shard == storage::catalog_shard;
    x.mode = storage::ack_mode::quorum;
    x.time_left = restore_deadline;
    ask_shard(in, std::move(x), [all, is_setting](const expected<data_reply>& reply) {
      if (!reply)
        all->state = reply.error();
      else if (is_setting)
        if (const auto put = catalog_reply_of(reply); !put)
          all->state = put.error();
      all->one_less();
    });
  }
  all->one_less();
}

// -- the entry of the catalog

struct found_restore {
  RestoreEntry entry;
  std::uint64_t version = 0; ///< 0: there is none.
};

void read_restore(const parts::asked& in, const parts::receiver<found_restore>& done) {
  ask_shard(
    in, read_catalog(storage::catalog_get{restore_entry_key}, restore_deadline),
    [done](const expected<data_reply>& x) {
      const auto reply = catalog_reply_of(x);
      if (!reply)
        return done(reply.error());
      auto result = found_restore{};
      for (const auto& each : reply->entries) {
        if (!parts::parse(each.value, result.entry))
          return done(fail(ec::malformed, "the catalog's entry 'restore' is malformed"));
        result.version = each.version;
      }
      done(std::move(result));
    });
}

/// `done` gets the entry as `change` has left it.
void change_restore(
  const parts::asked& in, const std::function<error(RestoreEntry&)>& change,
  const parts::receiver<RestoreEntry>& done) {
  read_restore(in, [in, change, done](expected<found_restore> x) {
    if (auto why = x ? change(x->entry) : x.error())
      return done(why);
    auto put = storage::catalog_put{
      restore_entry_key, parts::serialize(x->entry), storage::is_absent{}};
    if (x->version != 0)
      put.expected = storage::has_version{x->version};
    write_all(
      in, {write_catalog(put, restore_deadline)},
      [done, entry = x->entry](const error& why) {
        if (why)
          done(why);
        else
          done(entry);
      });
  });
}

error check_latest(const RestoreEntry& x, std::uint64_t number) {
  if (x.number() == number)
    return {};
  return fail(
    ec::cancelled,
    fmt::format("{} has begun or abandoned a restore meanwhile", x.author()));
}

// -- gates

/// Writes `what` to each shard with slots. `done` gets these shards.
void write_marks(
  const parts::asked& in, const storage::conditional_write& what,
  const parts::receiver<std::vector<shard_id>>& done) {
  const auto map = in.node->board->get<const data_board*>()->read()->map;
  auto shards = std::vector<shard_id>{};
  auto writes = std::vector<data_write_request>{};
  for (const auto& range : map->ranges())
    if (std::ranges::find(shards, range.shard) == shards.end()) {
      shards.push_back(range.shard);
      writes.push_back({range.shard, range.slots.first, what, {}, {}});
    }
  if (shards.empty())
    return done(fail(ec::wrong_state, "the shards of the cluster are not placed yet"));
  write_all(in, std::move(writes), [done, shards](const error& why) {
    if (why)
      done(why);
    else
      done(shards);
  });
}

void note_restore(const parts::asked& in, const RestoreEntry& x, std::string_view what) {
  parts::note(
    in, {.kind = "backup",
         .text = fmt::format("The restore of {} {}.", parts::printable(x.from()), what),
         .author = x.author()});
}

// -- questions

std::uint64_t own_delivery_max_ms(const parts::asked& in) {
  return static_cast<std::uint64_t>(in.node->config_of<outbox_config>().deadline.count());
}

void own_backups(
  const parts::asked& in, const v1::OwnBackupsQuery&,
  const parts::answer<v1::OwnBackupsQuery>& to) {
  auto reply = v1::OwnBackupsQuery::Reply{};
  reply.set_delivery_max_ms(own_delivery_max_ms(in));
  to(std::move(reply));
}

void about_backups(
  const parts::asked& in, const v1::BackupsQuery&,
  const parts::answer<v1::BackupsQuery>& to) {
  read_restore(in, [in, to](const expected<found_restore>& found) {
    if (!found)
      return to.fail(found.error());
    const auto reply = std::make_shared<v1::BackupsQuery::Reply>();
    *reply->mutable_restore() = found->entry;
    cluster::ask_all<v1::OwnBackupsQuery>(
      in, {}, version_deadline,
      [reply](const std::string& node, const expected<v1::OwnBackupsQuery::Reply>& x) {
        if (!x && x.error() == ec::not_found)
          reply->add_old_nodes(node);
      },
      unless_failed(to, [to, reply] { to(*reply); }));
  });
}

/// A node that does not answer is taken to have the settings of this one.
void answer_beginning(
  const parts::asked& in, std::uint64_t number, const std::vector<shard_id>& closed,
  const parts::answer<v1::RestoreBeginning>& to) {
  const auto reply = std::make_shared<v1::RestoreBeginning::Reply>();
  reply->set_number(number);
  for (const auto shard : closed)
    reply->add_shards(shard.value());
  reply->set_delivery_max_ms(own_delivery_max_ms(in));
  cluster::ask_all<v1::OwnBackupsQuery>(
    in, {}, version_deadline,
    [reply](const std::string&, const expected<v1::OwnBackupsQuery::Reply>& x) {
      if (x)
        reply->set_delivery_max_ms(
          std::max(reply->delivery_max_ms(), x->delivery_max_ms()));
    },
    unless_failed(to, [to, reply] { to(*reply); }));
}

void begin_restore(
  const parts::asked& in, const v1::RestoreBeginning& x,
  const parts::answer<v1::RestoreBeginning>& to) {
  const auto begin = [x, author = parts::author_of(in, x.author())](RestoreEntry& entry) {
    entry.set_number(entry.number() + 1);
    entry.set_stage(RestoreEntry::WRITING);
    entry.set_backup(x.backup());
    entry.set_from(x.from());
    entry.set_author(author);
    return error{};
  };
  change_restore(in, begin, [in, to](const expected<RestoreEntry>& entry) {
    if (!entry)
      return to.fail(entry.error());
    note_restore(in, *entry, "has begun");
    write_marks(
      in, storage::closing_write(entry->number()),
      [in, to, number = entry->number()](const expected<std::vector<shard_id>>& closed) {
        if (!closed)
          return to.fail(closed.error());
        answer_beginning(in, number, *closed, to);
      });
  });
}

/// Returns the writes that restore the rows. Without a `number`, they are those of any client.
expected<std::vector<data_write_request>>
writes_of(storage::v1::RestoreRows x, std::optional<std::uint64_t> number) {
  const auto malformed = fail(ec::malformed, "the rows to be restored are malformed");
  auto result = std::vector<data_write_request>{};
  for (auto& each : *x.mutable_slots()) {
    if (each.slot() >= storage::slot_count)
      return malformed;
    auto write = storage::conditional_write{};
    for (auto& effect : *each.mutable_effects())
      if (!storage::get(std::move(effect), write.effects.emplace_back()))
        return malformed;
    auto& request = result.emplace_back();
    request.in = slot{static_cast<std::uint16_t>(each.slot())};
    request.what = number ? storage::restoring_write(*number, std::move(write.effects))
                          : std::move(write);
  }
  for (auto& each : *x.mutable_settings())
    if (!is_of_old_cluster(each.key())) // Earlier programs do not know all of these.
      result.push_back(write_catalog(
        storage::catalog_put{
          std::move(*each.mutable_key()), std::move(*each.mutable_value()),
          storage::is_anything{}},
        restore_deadline));
  return result;
}

template <class Query>
void write_rows(
  const parts::asked& in, const storage::v1::RestoreRows& rows,
  std::optional<std::uint64_t> number, const parts::answer<Query>& to) {
  if (auto writes = writes_of(rows, number))
    write_all(in, std::move(*writes), unless_failed(to, [to] { to({}); }));
  else
    to.fail(writes.error());
}

void continue_restore(
  const parts::asked& in, const v1::RestorePart& x,
  const parts::answer<v1::RestorePart>& to) {
  if (!x.pulse())
    return write_rows(in, x.rows(), x.number(), to);
  change_restore(
    in,
    [number = x.number()](RestoreEntry& entry) { return check_latest(entry, number); },
    [in, x, to](const expected<RestoreEntry>& entry) {
      if (entry)
        write_rows(in, x.rows(), x.number(), to);
      else
        to.fail(entry.error());
    });
}

void open_shards(
  const parts::asked& in, std::uint64_t number, std::string_view outcome,
  const parts::answer<v1::RestoreEnd>& to) {
  const auto end = [number](RestoreEntry& entry) {
    entry.set_stage(RestoreEntry::NONE);
    return check_latest(entry, number);
  };
  write_marks(
    in, storage::opening_write(number),
    [in, end, outcome, to](const expected<std::vector<shard_id>>& opened) {
      if (!opened)
        return to.fail(opened.error());
      change_restore(in, end, [in, outcome, to](const expected<RestoreEntry>& entry) {
        if (!entry)
          return to.fail(entry.error());
        note_restore(in, *entry, outcome);
        to({});
      });
    });
}

// The stage OPENING comes first: clients write to a shard as soon as it is open, so a repeated
// restore must not write the backup again.
void end_restore(
  const parts::asked& in, const v1::RestoreEnd& x,
  const parts::answer<v1::RestoreEnd>& to) {
  const auto is_abandoned = x.number() == 0;
  const auto end = [=, author = parts::author_of(in, x.author())](RestoreEntry& entry) {
    if (is_abandoned) {
      entry.set_number(entry.number() + 1);
      entry.clear_backup();
    } else if (auto why = check_latest(entry, x.number())) {
      return why;
    }
    entry.set_stage(RestoreEntry::OPENING);
    entry.set_author(author);
    return error{};
  };
  change_restore(in, end, [in, is_abandoned, to](const expected<RestoreEntry>& entry) {
    if (entry)
      open_shards(in, entry->number(), is_abandoned ? "was abandoned" : "has ended", to);
    else
      to.fail(entry.error());
  });
}

/// For programs of earlier versions, which do not close the shards.
void restore_rows(
  const parts::asked& in, const storage::v1::RestoreRows& x,
  const parts::answer<storage::v1::RestoreRows>& to) {
  write_rows(in, x, std::nullopt, to);
}

/// Keeps the rows from the log.
parts::question without_rows(parts::question x) {
  x.print = [](const std::string&) { return std::string{}; };
  return x;
}

} // namespace

std::vector<parts::question> restore_questions() {
  return {
    parts::seeing(parts::answering(about_backups)),
    parts::among_nodes(parts::answering(own_backups)),
    parts::answering(begin_restore),
    without_rows(parts::answering(continue_restore)),
    parts::answering(end_restore),
    without_rows(parts::answering(restore_rows))};
}

} // namespace troupe::router

// Answers the rpcs of `troupe restore`.
//
// The shards decide who may write to them (storage/shards/restore_gate.hpp). The entry of the
// catalog numbers the restores, and tells people and the next attempt how far the last one is.
#include "actors/base/containers.hpp"
#include "actors/base/marks.hpp"
#include "actors/parts/journal_note.hpp"
#include "actors/parts/readable.hpp"
#include "cluster/membership/ask_peer_actor.hpp"
#include "router/actors/outbox/outbox_config.hpp"
#include "router/backups/backups.pb.h"
#include "router/backups/entries.hpp"
#include "router/backups/entry_restore.hpp"
#include "router/backups/late_step.hpp"
#include "router/backups/rpcs.hpp"
#include "router/data/catalog_access.hpp"
#include "router/data/snapshot_cell.hpp"
#include "router/documents/documents_actor.hpp"
#include "storage/model/record_wire.hpp"
#include "storage/model/row_fetch.hpp"
#include "storage/shards/restore_gate.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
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

constexpr auto late_part_delay_max = duration{std::chrono::seconds{1}};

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

void write_all(
  const parts::rpc_context& in, std::vector<data_write_request> writes,
  const error_receiver& done) {
  const auto client = in.get<restore_client>().actor;
  if (!client && !writes.empty())
    return done(parts::not_joined());
  const auto all = parts::gathering<error>::make(writes.size() + 1, [done](error& why) {
    if (!why && buggify<"backups: the answer to a write of a restore is lost">())
      why = fail(ec::deadline_exceeded, "a shard has not answered");
    done(why);
  });
  for (auto& x : writes) {
    const auto is_setting = x.shard == storage::catalog_shard;
    x.mode = storage::ack_mode::quorum;
    x.time_left = restore_deadline;
    ask_data(
      in.self, client, std::move(x),
      [all, is_setting](const expected<data_reply>& reply) {
        if (!reply) {
          mark<"backups: a write of a restore fails">();
          all->state = reply.error();
        } else if (is_setting) {
          if (const auto put = catalog_reply_of(reply); !put)
            all->state = put.error();
        }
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

void read_restore(
  const parts::rpc_context& in, const parts::receiver<found_restore>& done) {
  catalog_for_backups(in, restore_deadline)
    .get(restore_entry_key, [done](const expected<storage::catalog_entry>& x) {
      if (!x)
        return done(x.error());
      auto result = found_restore{RestoreEntry{}, x->version};
      if (!parts::parse(x->value, result.entry))
        return done(fail(ec::malformed, "the catalog's entry 'restore' is malformed"));
      done(std::move(result));
    });
}

/// `done` gets the entry as `change` has left it.
void change_restore(
  const parts::rpc_context& in, const std::function<error(RestoreEntry&)>& change,
  const parts::receiver<RestoreEntry>& done) {
  read_restore(in, [in, change, done](expected<found_restore> x) {
    if (auto why = x ? change(x->entry) : x.error())
      return done(why);
    const auto put
      = put_at_version(restore_entry_key, parts::serialize(x->entry), x->version);
    catalog_for_backups(in, restore_deadline)
      .write(restore_entry_key, put, [done, entry = x->entry](const catalog_written& y) {
        if (!y.why)
          return done(entry);
        mark<"backups: the entry of a restore is not written">();
        done(y.why);
      });
  });
}

error check_latest(const RestoreEntry& x, std::uint64_t number) {
  if (x.number() == number)
    return {};
  mark<"backups: a superseded restore is cancelled">();
  return fail(
    ec::cancelled,
    fmt::format("{} has begun or abandoned a restore meanwhile", x.author()));
}

// -- the other entries

using sent_settings
  = google::protobuf::RepeatedPtrField<storage::v1::RestoreRows::Setting>;
using notes_receiver = parts::receiver<std::vector<std::string>>;

void list_entries(
  const parts::rpc_context& in, const parts::receiver<storage::catalog_reply>& done) {
  catalog_for_backups(in, restore_deadline).read(storage::catalog_list{}, done);
}

void perform_plan(
  const parts::rpc_context& in, entry_plan plan, const std::string& author,
  const notes_receiver& done) {
  if (plan.steps.empty()) {
    auto texts = std::vector<std::string>{};
    for (const auto& x : plan.notes) {
      parts::note(in, {x.journal_kind, "restore: " + x.text, author});
      texts.push_back(x.text);
    }
    return done(std::move(texts));
  }
  auto writes = std::vector<data_write_request>{};
  for (const auto& x : plan.steps.front())
    writes.push_back(write_catalog(declared_entry::of_other_part(), x, restore_deadline));
  plan.steps.erase(plan.steps.begin());
  write_all(in, std::move(writes), [=](const error& why) {
    if (why)
      done(why);
    else
      perform_plan(in, plan, author, done);
  });
}

void restore_entries(
  const parts::rpc_context& in, const sent_settings& settings, const std::string& author,
  const notes_receiver& done) {
  if (settings.empty())
    return done(std::vector<std::string>{});
  auto backup = backup_entries{};
  for (const auto& x : settings)
    backup[std::string{key_to_restore(x.key())}] = x.value();
  if (auto why = check_kinds(backup))
    return done(why);
  list_entries(in, [=](const expected<storage::catalog_reply>& present) {
    if (present)
      perform_plan(in, plan_restore(backup, present->entries), author, done);
    else
      done(present.error());
  });
}

// -- gates

using shard_fences = std::map<shard_id, lsn>;

/// Asks each shard with slots how far it has committed. A closed one answers a read of no rows.
void read_fences(
  const parts::rpc_context& in, const parts::receiver<shard_fences>& done) {
  const auto client = in.get<restore_client>().actor;
  if (!client)
    return done(parts::not_joined());
  const auto map = in.get<const snapshot_cell*>()->read()->map;
  const auto fences = std::make_shared<shard_fences>();
  const auto all = parts::gathering<error>::make(1, [done, fences](error& why) {
    if (why)
      done(why);
    else
      done(*fences);
  });
  for (const auto& range : map->ranges()) {
    if (!fences->emplace(range.shard, lsn{0}).second)
      continue;
    ++all->missing;
    ask_data(
      in.self, client,
      data_read_request{
        range.shard,
        range.slots.first,
        {},
        storage::row_fetch{},
        storage::read_level::master,
        restore_deadline},
      [all, fences, shard = range.shard](const expected<data_reply>& reply) {
        if (reply)
          fences->at(shard) = reply->at.seq;
        else
          all->state = reply.error();
        all->one_less();
      });
  }
  all->one_less();
}

/// Writes its mark to each shard with slots. `done` gets these shards.
void write_marks(
  const parts::rpc_context& in,
  const std::function<storage::conditional_write(shard_id)>& mark_for,
  const parts::receiver<std::vector<shard_id>>& done) {
  const auto map = in.get<const snapshot_cell*>()->read()->map;
  auto shards = std::vector<shard_id>{};
  auto writes = std::vector<data_write_request>{};
  for (const auto& range : map->ranges())
    if (!has_element(shards, range.shard)) {
      shards.push_back(range.shard);
      writes.push_back({range.shard, range.slots.first, mark_for(range.shard), {}, {}});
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

void note_restore(
  const parts::rpc_context& in, const RestoreEntry& x, std::string_view what) {
  parts::note(
    in, {.kind = "backup",
         .text = fmt::format("The restore of {} {}.", parts::printable(x.from()), what),
         .author = x.author()});
}

// -- rpcs

std::uint64_t own_delivery_max_ms(const parts::rpc_context& in) {
  return static_cast<std::uint64_t>(in.node->config_of<outbox_config>().deadline.count());
}

void own_backups(
  const parts::rpc_context& in, const v1::OwnBackupsQuery&,
  const parts::answer<v1::OwnBackupsQuery>& to) {
  auto reply = v1::OwnBackupsQuery::Reply{};
  reply.set_delivery_max_ms(own_delivery_max_ms(in));
  reply.set_knows_kinds(true);
  const auto documents = in.get<documents_actor>();
  if (!documents)
    return to(std::move(reply));
  in.self->request(documents, in.deadline, caf::get_atom_v, std::string{drill_entry_key})
    .then(
      [to, reply](std::uint64_t used) mutable {
        reply.set_holds_jobs(used != 0);
        to(std::move(reply));
      },
      to.failed());
}

void about_backups(
  const parts::rpc_context& in, const v1::BackupsQuery&,
  const parts::answer<v1::BackupsQuery>& to) {
  read_restore(in, [in, to](const expected<found_restore>& found) {
    if (!found)
      return to.fail(found.error());
    const auto reply = std::make_shared<v1::BackupsQuery::Reply>();
    *reply->mutable_restore() = found->entry;
    reply->set_knows_kinds(true);
    cluster::ask_all<v1::OwnBackupsQuery>(
      in, {}, version_deadline,
      [reply](const std::string& node, const expected<v1::OwnBackupsQuery::Reply>& x) {
        if (!x && x.error() == ec::not_found)
          reply->add_old_nodes(node);
        if (x && !x->knows_kinds())
          reply->set_knows_kinds(false);
        if (x && x->holds_jobs())
          reply->add_holding_nodes(node);
        else
          reply->add_other_nodes(node);
      },
      unless_failed(to, [to, reply] { to(*reply); }));
  });
}

/// A node that does not answer is taken to have the settings of this one.
void answer_beginning(
  const parts::rpc_context& in, std::uint64_t number, const std::vector<shard_id>& closed,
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

/// @param fences must be read before the catalog is asked (`restore_gate.hpp`).
void close_shards(
  const parts::rpc_context& in, const v1::RestoreBeginning& x, const shard_fences& fences,
  const parts::answer<v1::RestoreBeginning>& to) {
  const auto begin = [x, author = parts::author_of(in, x.author())](RestoreEntry& entry) {
    if (x.request_id() != 0 && x.request_id() == entry.request_id()) {
      mark<"backups: the beginning of a restore is repeated">();
      return entry.stage() == RestoreEntry::WRITING
               ? error{}
               : fail(ec::cancelled, "the restore has ended, or was abandoned");
    }
    entry.set_request_id(x.request_id());
    entry.set_number(entry.number() + 1);
    entry.set_stage(RestoreEntry::WRITING);
    entry.set_backup(x.backup());
    entry.set_from(x.from());
    entry.set_author(author);
    return error{};
  };
  change_restore(in, begin, [in, to, fences](const expected<RestoreEntry>& entry) {
    if (!entry)
      return to.fail(entry.error());
    note_restore(in, *entry, "has begun");
    const auto answer = [in, to, number = entry->number()](const auto& closed) {
      answer_beginning(in, number, closed, to);
    };
    const auto closing = [&](shard_id of) {
      return storage::closing_write(entry->number(), find_or(fences, of, lsn{0}));
    };
    write_marks(in, closing, or_fail(to, answer));
  });
}

void begin_restore(
  const parts::rpc_context& in, const v1::RestoreBeginning& x,
  const parts::answer<v1::RestoreBeginning>& to) {
  auto holds = std::vector<data_write_request>{};
  if (x.drill())
    holds = {
      write_catalog(
        drill_entry_key, storage::catalog_put{drill_entry_key, {}, {}}, restore_deadline),
      write_catalog(
        acme_drill_entry_key, storage::catalog_put{acme_drill_entry_key, {}, {}},
        restore_deadline)};
  const auto close = [=](const shard_fences& fences) { close_shards(in, x, fences, to); };
  write_all(in, std::move(holds), unless_failed(to, [=] {
              read_fences(in, or_fail(to, close));
            }));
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
  return result;
}

template <class Query>
void write_rows(
  const parts::rpc_context& in, const storage::v1::RestoreRows& rows,
  std::optional<std::uint64_t> number, const parts::answer<Query>& to) {
  // Programs of earlier versions send the settings with the rows.
  const auto write_settings = [in, to, settings = rows.settings()] {
    restore_entries(in, settings, in.who, or_fail(to, [to](const auto&) { to({}); }));
  };
  if (auto writes = writes_of(rows, number))
    write_all(in, std::move(*writes), unless_failed(to, write_settings));
  else
    to.fail(writes.error());
}

void continue_restore(
  const parts::rpc_context& in, const v1::RestorePart& x,
  const parts::answer<v1::RestorePart>& to) {
  if (!x.pulse()) {
    const auto delay
      = buggify_delay<"backups: a part of a restore arrives late">(late_part_delay_max);
    if (delay > duration{}) // Only this case copies the rows.
      return run_late(in, delay, [=] { write_rows(in, x.rows(), x.number(), to); });
    return write_rows(in, x.rows(), x.number(), to);
  }
  change_restore(
    in,
    [number = x.number()](RestoreEntry& entry) { return check_latest(entry, number); },
    or_fail(to, [=](const RestoreEntry&) { write_rows(in, x.rows(), x.number(), to); }));
}

void open_shards(
  const parts::rpc_context& in, std::uint64_t number, std::string_view outcome,
  const parts::answer<v1::RestoreEnd>& to) {
  const auto end = [number](RestoreEntry& entry) {
    entry.set_stage(RestoreEntry::NONE);
    return check_latest(entry, number);
  };
  const auto ended = [=](const RestoreEntry& entry) {
    note_restore(in, entry, outcome);
    to({});
  };
  const auto opened = [=](const auto&) { change_restore(in, end, or_fail(to, ended)); };
  const auto opening = [number](shard_id) { return storage::opening_write(number); };
  write_marks(in, opening, or_fail(to, opened));
}

// The stage OPENING comes first: clients write to a shard as soon as it is open, so a repeated
// restore must not write the backup again.
void begin_opening(
  const parts::rpc_context& in, const v1::RestoreEnd& x,
  const parts::answer<v1::RestoreEnd>& to) {
  const auto is_abandoned = x.number() == 0;
  const auto end = [=, author = parts::author_of(in, x.author())](RestoreEntry& entry) {
    if (is_abandoned) {
      mark<"backups: a restore is abandoned">();
      entry.set_number(entry.number() + 1);
      entry.clear_backup();
    } else if (auto why = check_latest(entry, x.number())) {
      return why;
    }
    entry.set_stage(RestoreEntry::OPENING);
    entry.set_author(author);
    return error{};
  };
  const auto open = [=](const RestoreEntry& entry) {
    open_shards(in, entry.number(), is_abandoned ? "was abandoned" : "has ended", to);
  };
  change_restore(in, end, or_fail(to, open));
}

void end_restore(
  const parts::rpc_context& in, const v1::RestoreEnd& x,
  const parts::answer<v1::RestoreEnd>& to) {
  const auto open = [=](const std::vector<std::string>& notes) {
    const auto with_notes = [to, notes](v1::RestoreEnd::Reply reply) {
      reply.mutable_notes()->Add(notes.begin(), notes.end());
      to(std::move(reply));
    };
    begin_opening(in, x, parts::answer<v1::RestoreEnd>{or_fail(to, with_notes)});
  };
  read_restore(in, [=](const expected<found_restore>& found) {
    if (!found)
      return to.fail(found.error());
    if (
      found->entry.number() == x.number()
      && found->entry.stage() == RestoreEntry::WRITING)
      return restore_entries(
        in, x.settings(), parts::author_of(in, x.author()), or_fail(to, open));
    if (found->entry.number() == x.number())
      mark<"backups: the end of a restore is repeated">();
    begin_opening(in, x, to);
  });
}

void release_drill(
  const parts::rpc_context& in, const v1::ReleaseDrill& x,
  const parts::answer<v1::ReleaseDrill>& to) {
  const auto author = parts::author_of(in, x.author());
  list_entries(in, [=](const expected<storage::catalog_reply>& present) {
    if (!present)
      return to.fail(present.error());
    auto is_held = false;
    for (const auto& each : present->entries) {
      if (each.key == restore_entry_key && restore_under_way(each.value))
        return to.fail(
          fail(ec::in_use, "a restore has not ended; retry it, or use --abandon"));
      is_held
        = is_held || each.key == drill_entry_key || each.key == acme_drill_entry_key;
    }
    if (!is_held)
      return to({});
    perform_plan(in, plan_release(present->entries), author, [=](const auto& notes) {
      if (!notes)
        return to.fail(notes.error());
      parts::note(in, {"backup", "The drill is released.", author});
      auto reply = v1::ReleaseDrill::Reply{};
      reply.set_was_held(true);
      reply.mutable_notes()->Add(notes->begin(), notes->end());
      to(std::move(reply));
    });
  });
}

/// For programs of earlier versions, which do not close the shards.
void restore_rows(
  const parts::rpc_context& in, const storage::v1::RestoreRows& x,
  const parts::answer<storage::v1::RestoreRows>& to) {
  write_rows(in, x, std::nullopt, to);
}

/// Keeps the rows from the log.
parts::rpc without_rows(parts::rpc x) {
  x.print = [](const std::string&) { return std::string{}; };
  return x;
}

} // namespace

std::vector<parts::rpc> restore_rpcs() {
  return {
    parts::read_only(about_backups),
    parts::among_nodes(parts::answering(own_backups)),
    parts::answering(begin_restore),
    without_rows(parts::answering(continue_restore)),
    without_rows(parts::answering(end_restore)),
    parts::answering(release_drill),
    without_rows(parts::answering(restore_rows))};
}

} // namespace troupe::router

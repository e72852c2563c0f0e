#include "router/sql/port/id_assigner_io.hpp"

#include "actors/base/text.hpp"
#include "router/sql/port/dispatcher_io.hpp"
#include "router/sql/protocol/failures.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// Limits for one look-up, which has each id for each slot.
constexpr auto id_look_ups_max = std::size_t{128'000};
constexpr auto given_ids_max = std::size_t{10'000};

sql_error no_ids(const std::string& failure) {
  return {
    1105, "08S01",
    fmt::format(
      "The counter for the ids of this table does not answer ({}), so nothing was written. "
      "Retry the statement",
      failure)};
}

bool fits_column(std::uint64_t id, const table_column& x) {
  const auto bits = x.is_unsigned ? x.size : x.size - 1;
  return bits >= 64 || id >> bits == 0;
}

} // namespace

bool id_assigner::has_values(const plan& x, const step& again) {
  if (x.what == kind::needs_insert_id) {
    find_insert_id(0, [this, again](std::uint64_t id) {
      current_.insert_id = id;
      again();
    });
    return false;
  }
  if (x.what != kind::needs_ids && x.given_ids.empty())
    return true;
  const auto* layout = groups_.map().find(x.name, x.tables.front());
  const auto* column = layout != nullptr ? layout->id_column() : nullptr;
  auto wanted = id_request{x.name, x.tables.front()};
  // The counter never goes back. So an id counts only if a server can accept it of this client.
  if (!x.given_ids.empty() && column != nullptr && fits_column(x.highest_id, *column)) {
    if (!may_insert(x.name, x.tables.front(), column->name, again))
      return false;
    wanted.above = x.highest_id;
    wanted.has_table_locks = branches_.has_table_locks();
    for (const auto& each : x.given_ids)
      if (const auto found = current_.admitted_ids.find(each.first);
          found == current_.admitted_ids.end() || *found != each)
        wanted.given.insert(wanted.given.end(), each);
  }
  if (wanted.given.empty() && x.what != kind::needs_ids)
    return true;
  wanted.count = wanted.given.empty() ? x.id_count : 0;
  // An earlier row of a bulk has it.
  if (current_.claim && current_.claim->contests(wanted.given))
    fail(sql_refusal(
      "This could write an id to two slots", "Give each row an id of its own"));
  else
    ask_for_ids(std::move(wanted), again);
  return false;
}

/// Returns false if a server is asked first. Then `again` is called, or the statement fails.
bool id_assigner::may_insert(
  const std::string& database, const std::string& table, std::string_view column,
  const step& again) {
  auto text = fmt::format(
    "INSERT INTO {}.{} ({}) VALUES (1)", quoted_name(database), quoted_name(table),
    quoted_name(column));
  if (allowed_inserts_.contains(text))
    return true;
  auto* at = branches_.branch_of(groups_.map().group_of(database));
  const auto prepared = [this, again, text](const std::optional<sql_error>& why) {
    if (why)
      return router_.end_reading(why, {});
    allowed_inserts_.insert(text);
    again();
  };
  auto role = batch{};
  at = at != nullptr ? at : branches_.leader();
  if (at->role != branches_.role)
    role.queries.push_back({at, branches_.role});
  branches_.run(std::move(role), [this, at, text, prepared](const auto&) {
    branches_.ask_to_prepare(*at, text, prepared);
  });
  return false;
}

void id_assigner::ask_for_ids(id_request wanted, const step& again) {
  auto admitted = again;
  const auto* database = groups_.map().find(wanted.database);
  const auto most
    = std::min(given_ids_max, id_look_ups_max / (database ? database->slots : 1));
  if (wanted.given.size() > most) {
    auto given = std::exchange(wanted.given, {});
    const auto rest = std::make_shared<id_request>(wanted);
    while (wanted.given.size() < most)
      wanted.given.insert(given.extract(given.begin()));
    rest->given = std::move(given);
    admitted = [this, rest, again] { ask_for_ids(std::move(*rest), again); };
  }
  const auto take = [this, wanted, admitted](const keeper_reply& reply) {
    if (!reply.unanswered.empty() || reply.failure)
      return fail(reply.failure.value_or(no_ids(reply.unanswered)));
    if (reply.is_contested) {
      // Two rivals both withdraw. Chance lets one of them return first.
      for (const auto& each : wanted.given)
        current_.claim->given.erase(each.first);
      const auto retry = owner_.guarded([this] {
        router_.wait(
          {1205, "HY000",
           "Another statement is about to write the same id. Retry this one"});
      });
      return groups_.draw_ticket() % 2 == 0 ? retry() : groups_.later(retry);
    }
    if (wanted.count == 0)
      return look_for_ids(wanted, reply.locked_index, admitted);
    current_.first_id = reply.number;
    admitted();
  };
  groups_.take_ids(wanted, current_.claim, owner_.guarded(take));
}

/// Searches the other slots in the client's session, which passes its own locks and waits for
/// those of others.
/// @param index empty if the keeper has searched them.
void id_assigner::look_for_ids(
  const id_request& x, const std::string& index, const step& then) {
  const auto admit = [this, given = x.given, then] {
    targets_.clear();
    for (const auto& [id, slot] : given)
      current_.admitted_ids[id] = slot;
    then();
  };
  const auto* database = groups_.map().find(x.database);
  if (index.empty() || database == nullptr)
    return admit();
  for (auto i = std::uint32_t{0}; i < database->slots; ++i)
    if (!router_.add_target(slot_schema(x.database, i, database->slots)))
      return;
  if (!router_.admits_targets())
    return;
  if (in_transaction() || !is_autocommit())
    coordinator_.keep_touched(); // It keeps its locks.
  auto reads = batch{
    .is_of_client = true, .take = [index](std::size_t, const query_result& found) {
      return found.rows.empty() ? found.failure
                                : duplicate_id(found.rows[0][0].value_or(""), index);
    }};
  for (auto& [group, text] : id_look_ups(
         groups_.map(), x.database, x.table, x.given, index, "LOCK IN SHARE MODE"))
    reads.queries.push_back({branches_.branch_of(group), std::move(text)});
  coordinator_.join_or_fail(router_.branches_of_targets(), false, [this, reads, admit] {
    branches_.run(
      reads, [this, admit](const auto& why) { router_.end_reading(why, admit); });
  });
}

// -- LAST_INSERT_ID()

/// Finds the value of LAST_INSERT_ID(): the newest one that troupe or a server has generated.
void id_assigner::find_insert_id(
  std::size_t from, std::function<void(std::uint64_t)> done) {
  while (from < branches_.all().size()
         && branches_.all()[from]->ids.newest() <= insert_id_stamp_)
    ++from;
  if (from == branches_.all().size())
    return done(insert_id_);
  auto* at = branches_.all()[from].get();
  branches_.ask(
    *at, "SELECT LAST_INSERT_ID() LIMIT 1",
    [this, at, from, done = std::move(done)](const query_result& x) {
      if (x.failure)
        return fail(*x.failure);
      const auto text = x.rows.empty() ? std::string{} : x.rows[0][0].value_or("");
      const auto value = parse_number<std::uint64_t>(text).value_or(0);
      const auto stamp = at->ids.stamp_of(value);
      at->ids.add(value, stamp); // So a later CALL is not taken for its cause.
      if (stamp > insert_id_stamp_) {
        insert_id_ = value;
        insert_id_stamp_ = stamp;
      }
      find_insert_id(from + 1, done);
    });
}

void id_assigner::give_insert_id(branch& to, const step& then) {
  find_insert_id(0, [this, &to, then](std::uint64_t id) {
    branches_.ask(
      to, "DO LAST_INSERT_ID(" + std::to_string(id) + ")",
      [this, &to, then, id](const query_result& x) {
        to.ids.add(id, insert_id_stamp_);
        if (x.failure)
          return fail(*x.failure);
        to.insert_id_at = stamp_;
        then();
      });
  });
}

void id_assigner::prepare_insert(branch& to, const step& then) {
  if (!plan_.writes || plan_.id_count > 0 || plan_.highest_id > 0)
    return then();
  if (to.ids.newest() == 0) // It has no value yet.
    to.insert_id_at = stamp_;
  auto newest = generated_stamp_;
  for (const auto& x : branches_.all()) {
    if (x.get() == &to)
      continue;
    // The insert must not wait for another group.
    if (x->ids.newest() > insert_id_stamp_ && !x->servers().group().roles().master)
      return then();
    newest = std::max(newest, x->ids.newest());
  }
  const auto first = lexer{own_text(), session().syntax()}.next();
  if (newest <= to.insert_id_at || first.is("update") || first.is("delete"))
    return then();
  give_insert_id(to, then);
}

void id_assigner::note_ids(const command_ending& x) {
  // The assigned value may be 0, and an id counts as generated only for a new row.
  if (plan_.assigns_insert_id && (x.insert_id == 0 || branches_.last.row_count != 1))
    return branches_.leader()->ids.add(x.insert_id, stamp_);
  // If the statement has changed a row that was there, a server tells the id of that one.
  const auto has_rows
    = plan_.what == kind::one && branches_.last.row_count < 0; // RETURNING
  if (
    plan_.id_count > 0 && x.error == 0
    && (has_rows || x.insert_id - *current_.first_id < plan_.id_count)) {
    insert_id_ = *current_.first_id;
    insert_id_stamp_ = generated_stamp_ = stamp_;
  } else if (x.insert_id != 0 && plan_.what == kind::one) {
    // Where troupe manages the ids, a server generates none, whatever its stale value equals.
    if (plan_.assigns_insert_id || (plan_.id_count == 0 && plan_.highest_id == 0))
      branches_.leader()->ids.add(x.insert_id, stamp_);
  } else if (has_rows && plan_.writes) { // A table apart has the server's own ids.
    branches_.leader()->ids.add_unknown(stamp_);
  }
}

void id_assigner::note_plain() {
  if (current_.ending.insert_id != 0)
    branches_.leader()->ids.add(current_.ending.insert_id, stamp_);
  else if (plan_.asks_insert_id || current_.ending.may_have_written)
    branches_.leader()->ids.add_unknown(stamp_);
  has_set_insert_id_
    = has_set_insert_id_ || (plan_.sets_insert_id && current_.ending.error == 0);
}

} // namespace troupe::sql

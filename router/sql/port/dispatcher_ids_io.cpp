// Gets the ids that a plan needs, and has those checked that its client gives. Part of
// `dispatcher`.
#include "router/sql/port/dispatcher_io.hpp"
#include "router/sql/protocol/failures.hpp"

#include <algorithm>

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
      "Repeat the statement",
      failure)};
}

bool fits_column(std::uint64_t id, const table_column& x) {
  const auto bits = x.is_unsigned ? x.size : x.size - 1;
  return bits >= 64 || id >> bits == 0;
}

} // namespace

/// Returns false if `again` is called when the values are there, or the statement fails.
bool dispatcher::has_values(const plan& x, const step& again) {
  if (x.what == kind::needs_insert_id) {
    find_insert_id(0, [this, again](std::uint64_t id) {
      now_.insert_id = id;
      again();
    });
    return false;
  }
  if (x.what != kind::needs_ids && x.given_ids.empty())
    return true;
  const auto* layout = groups_.map().find(x.name, x.tables.front());
  const auto* column = layout != nullptr ? layout->id_column() : nullptr;
  auto wish = id_wish{x.name, x.tables.front()};
  // The counter never goes back. So an id counts only if a server can accept it of this client.
  if (!x.given_ids.empty() && column != nullptr && fits_column(x.highest_id, *column)) {
    if (!may_insert(x.name, x.tables.front(), column->name, again))
      return false;
    wish.above = x.highest_id;
    wish.has_table_locks = has_table_locks();
    for (const auto& each : x.given_ids)
      if (const auto found = now_.admitted_ids.find(each.first);
          found == now_.admitted_ids.end() || *found != each)
        wish.given.insert(wish.given.end(), each);
  }
  if (wish.given.empty() && x.what != kind::needs_ids)
    return true;
  wish.count = wish.given.empty() ? x.id_count : 0;
  if (now_.claim && now_.claim->contests(wish.given)) // An earlier row of a bulk has it.
    fail(sql_refusal(
      "This could write an id to two slots", "Give each row an id of its own"));
  else
    ask_for_ids(std::move(wish), again);
  return false;
}

/// Returns false if a server is asked first. Then `again` is called, or the statement fails.
bool dispatcher::may_insert(
  const std::string& database, const std::string& table, std::string_view column,
  const step& again) {
  auto text = fmt::format(
    "INSERT INTO {}.{} ({}) VALUES (1)", quoted_name(database), quoted_name(table),
    quoted_name(column));
  if (allowed_inserts_.contains(text))
    return true;
  auto* at = branch_of(groups_.map().group_of(database));
  const auto prepared = [this, again, text](const std::optional<sql_error>& why) {
    if (why)
      return end_reading(why, {});
    allowed_inserts_.insert(text);
    again();
  };
  auto role = batch{};
  at = at != nullptr ? at : leader_;
  if (at->role != role_)
    role.orders.push_back({at, role_});
  run(std::move(role), [this, at, text, prepared](const auto&) {
    ask_to_prepare(*at, text, prepared);
  });
  return false;
}

void dispatcher::ask_for_ids(id_wish wish, const step& again) {
  auto admitted = again;
  const auto* database = groups_.map().find(wish.database);
  const auto most
    = std::min(given_ids_max, id_look_ups_max / (database ? database->slots : 1));
  if (wish.given.size() > most) {
    auto given = std::exchange(wish.given, {});
    const auto rest = std::make_shared<id_wish>(wish);
    while (wish.given.size() < most)
      wish.given.insert(given.extract(given.begin()));
    rest->given = std::move(given);
    admitted = [this, rest, again] { ask_for_ids(std::move(*rest), again); };
  }
  const auto take = [this, wish, admitted](const keeper_reply& reply) {
    if (!reply.unanswered.empty() || reply.failure)
      return fail(reply.failure.value_or(no_ids(reply.unanswered)));
    if (reply.is_contested) {
      // Two rivals both withdraw. Chance lets one of them return first.
      for (const auto& each : wish.given)
        now_.claim->given.erase(each.first);
      const auto retry = guarded([this] {
        wait(
          {1205, "HY000",
           "Another statement is about to write the same id. Repeat this one"});
      });
      return groups_.draw_ticket() % 2 == 0 ? retry() : groups_.later(retry);
    }
    if (wish.count == 0)
      return look_for_ids(wish, reply.locked_index, admitted);
    now_.first_id = reply.number;
    admitted();
  };
  groups_.take_ids(wish, now_.claim, guarded(take));
}

/// Searches the other slots in the client's session, which passes its own locks and waits for
/// those of others.
/// @param index empty if the keeper has searched them.
void dispatcher::look_for_ids(
  const id_wish& x, const std::string& index, const step& then) {
  const auto admit = [this, given = x.given, then] {
    targets_.clear();
    for (const auto& [id, slot] : given)
      now_.admitted_ids[id] = slot;
    then();
  };
  const auto* database = groups_.map().find(x.database);
  if (index.empty() || database == nullptr)
    return admit();
  for (auto i = std::uint32_t{0}; i < database->slots; ++i)
    if (!add_target(slot_schema(x.database, i, database->slots)))
      return;
  if (!admits_targets())
    return;
  if (in_transaction() || !is_autocommit())
    now_.touched_before = touched_.size(); // It keeps its locks.
  auto reads = batch{
    .is_of_client = true, .take = [index](std::size_t, const query_result& found) {
      return found.rows.empty() ? found.failure
                                : duplicate_id(found.rows[0][0].value_or(""), index);
    }};
  for (auto& [group, text] : id_look_ups(
         groups_.map(), x.database, x.table, x.given, index, "LOCK IN SHARE MODE"))
    reads.orders.push_back({branch_of(group), std::move(text)});
  join(
    branches_of_targets(), false,
    [this, reads, admit](const std::optional<sql_error>& refusal) {
      if (refusal)
        return fail(*refusal);
      run(reads, [this, admit](const auto& why) { end_reading(why, admit); });
    });
}

} // namespace troupe::sql

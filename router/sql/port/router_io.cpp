#include "router/sql/port/router_io.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/sql/port/dispatcher_io.hpp"
#include "router/sql/port/errors.hpp"
#include "router/sql/protocol/failures.hpp"
#include "router/sql/protocol/vocabulary.hpp"

#include <chrono>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// A server also counts the statements within stored functions.
constexpr auto write_counts_query
  = "SHOW SESSION STATUS WHERE Variable_name IN ('Com_insert', 'Com_insert_select', "
    "'Com_replace', 'Com_replace_select', 'Com_update', 'Com_update_multi', "
    "'Com_delete', 'Com_delete_multi')";

// A mover may have died while it held a schema. After this, only its fence stops a statement.
constexpr auto hold_wait_max = duration{std::chrono::milliseconds{2'500}};

sql_error moved_too_slowly(std::string_view schema) {
  return {
    1205, "HY000",
    fmt::format(
      "'{}' is being moved to another group, which takes too long; see 'sql moves' in the "
      "troupe shell. Retry the statement",
      schema)};
}

sql_error group_is_silent(std::string_view group) {
  return {
    1105, "08S01",
    fmt::format(
      "The group '{}' has not answered yet, and may have the database; 'sql status' in the "
      "troupe shell says why",
      group)};
}

/// Whether an error of it means that it has had no effect.
bool fails_as_a_whole(std::string_view text, const sql::syntax& syntax) {
  const auto x = read_sql_statement(text, syntax);
  return !x.has(trait_many)
         && (x.verb == sql::verb::select || x.verb == sql::verb::write || x.verb == sql::verb::show || x.has(trait_locks_tables));
}

} // namespace

bool statement_router::add_target(std::string_view schema) {
  if (auto doubt = groups_.places().doubt(schema)) {
    groups_.list_schemas(owner_.guarded([this, why = std::move(*doubt)] { wait(why); }));
    return false;
  }
  const auto place = groups_.places().find(schema);
  if (place.why && !current_.has_listed) { // One of the two may have been dropped.
    current_.has_listed = true;
    groups_.list_schemas(owner_.guarded([this] { route(); }));
    return false;
  }
  if (place.why) {
    fail(*place.why);
    return false;
  }
  auto* branch = place.group ? branches_.branch_of(*place.group) : nullptr;
  if (!place.group && !std::exchange(current_.has_listed, true)) {
    groups_.list_schemas(owner_.guarded([this] { route(); }));
    return false;
  }
  const auto silent = branch != nullptr ? std::string_view{}
                      : place.group     ? *place.group
                                        : groups_.places().silent_group();
  if (!silent.empty()) {
    wait(group_is_silent(silent));
    return false;
  }
  targets_.push_back({std::string{schema}, branch});
  return true;
}

bool statement_router::admits_targets() {
  const auto& map = groups_.map();
  // A move waits for those who use its schemas already. Its fence would not stop CREATE TABLE.
  const auto may_wait
    = !map.held.empty() && !coordinator_.uses_held()
      && (groups_.now() - current_.since < hold_wait_max || !can_be_repeated());
  for (const auto& x : targets_) {
    if (may_wait && map.held.contains(x.schema)) {
      wait(moved_too_slowly(x.schema));
      return false;
    }
    if (coordinator_.state().is_newer_than_snapshot(x.schema, x.branch->group())) {
      coordinator_.roll_back_all(
        [this, why = moved_in_transaction(x.schema)] { fail(why); });
      return false;
    }
    if (const auto why = check_session(x)) {
      fail(*why);
      return false;
    }
  }
  coordinator_.touch_targets();
  return true;
}

/// An error if the session has something in another group that would apply on a single server.
std::optional<sql_error> statement_router::check_session(const target& x) const {
  for (const auto& other : branches_.all()) {
    const auto& setting = other->session().local_setting();
    if (other.get() != x.branch && !setting.empty())
      return sql_refusal(
        fmt::format(
          "The session has set '{}', which applies only in the group '{}'", setting,
          other->group()),
        "Do not set it, or use another connection");
  }
  if (!branches_.has_table_locks() || x.branch->session().has_table_locks())
    return std::nullopt;
  const auto read = read_sql_statement(own_text(), session().syntax()).tables;
  if (!plan_.writes && !plan_.commits && (!has_listed_locks_ || read.empty()))
    return std::nullopt;
  const auto name = !plan_.tables.empty() ? plan_.tables.front()
                    : !read.empty()       ? read.front().name
                                          : x.schema + ".*";
  return sql_error{
    1100, "HY000", fmt::format("Table '{}' was not locked with LOCK TABLES", name)};
}

void statement_router::wait(const sql_error& otherwise) {
  coordinator_.untouch();
  if (groups_.now() - current_.since >= groups_.config().wait_max)
    return fail(otherwise);
  groups_.later(owner_.guarded([this] { route(); }));
}

bool statement_router::can_be_repeated() const {
  return command_.kind == command::prepare || !plan_.pieces.empty()
         || plan_.what == kind::use || fails_as_a_whole(own_text(), session().syntax());
}

/// A move fences its source before the map changes. So the statement may have met the fence.
void statement_router::repeat_or_fail(const sql_error& why) {
  if (
    !is_missing_schema(why.code) || current_.has_sent || !can_be_repeated()
    || coordinator_.is_lost())
    return fail(why);
  groups_.list_schemas(owner_.guarded([this, why] {
    for (const auto& x : targets_) {
      const auto group = groups_.places().find(x.schema).group;
      if (groups_.map().held.contains(x.schema) || (group && *group != x.branch->group()))
        return wait(moved_too_slowly(x.schema));
    }
    fail(why);
  }));
}

void statement_router::end_reading(const std::optional<sql_error>& why, step otherwise) {
  coordinator_.review(
    why.has_value(), nullptr, [this, why, otherwise = std::move(otherwise)](const auto&) {
      if (why)
        repeat_or_fail(*why);
      else
        otherwise();
    });
}

std::vector<branch*> statement_router::branches_of_targets() const {
  auto result = std::vector<branch*>{};
  for (const auto& x : targets_)
    if (!has_element(result, x.branch))
      result.push_back(x.branch);
  return result;
}

// -- plain statements

/// Null: the statement waits, or is refused.
branch* statement_router::choose_for_plain() {
  const auto is_use = plan_.what == kind::use;
  if (is_use && !groups_.map().database_of(plan_.name).empty()) {
    fail(slot_is_hidden());
    return nullptr;
  }
  if (is_use && !is_sql_server_database(plan_.name) && !add_target(plan_.name))
    return nullptr;
  for (const auto& x : plan_.databases)
    if (!is_use && !add_target(x))
      return nullptr;
  if (targets_.empty())
    for (const auto& x : plan_.mentioned)
      if (groups_.all().size() > 1 && groups_.places().find(x).group && !add_target(x))
        return nullptr;
  const target* first = nullptr;
  for (const auto& x : targets_) {
    if (first != nullptr && x.branch != nullptr && x.branch != first->branch) {
      fail(sql_refusal(
        fmt::format(
          "'{}' is in the group '{}', and '{}' in '{}'", first->schema,
          first->branch->group(), x.schema, x.branch->group()),
        "Use a statement for each, or bring both into one group with 'sql move'"));
      return nullptr;
    }
    first = first == nullptr && x.branch != nullptr ? &x : first;
  }
  if (first != nullptr)
    return first->branch;
  // Only its server has the long text.
  if (command_.prepared != nullptr && current_.text.empty())
    return branches_.branch_of(command_.prepared->group);
  if (plan_.uses_variables && variables_at_ != nullptr)
    return variables_at_;
  if (command_.kind == command::ping)
    return branches_.leader();
  return plan_.asks_last && branches_.last_at != nullptr ? branches_.last_at
                                                         : &branches_.home();
}

/// Reads global tables in a slot while their home has no master. False: no slot has one either.
bool statement_router::reads_a_copy() {
  const auto& map = groups_.map();
  const auto* sharded = targets_.empty() ? nullptr : map.find(targets_.front().schema);
  if (sharded == nullptr || command_.prepared != nullptr)
    return false;
  for (std::uint32_t i = 0; i < sharded->slots; ++i) {
    const auto schema = slot_schema(targets_.front().schema, i, sharded->slots);
    auto* group = groups_.find(map.group_of(schema));
    if (group == nullptr || !group->group().roles().master)
      continue;
    plan_.what = kind::one;
    plan_.name = targets_.front().schema;
    plan_.pieces = {{schema, plan_.in_any_slot->in(schema)}};
    targets_.clear();
    owner_.pieces().execute_pieces();
    return true;
  }
  return false;
}

void statement_router::execute_plain() {
  auto* to = choose_for_plain();
  if (to == nullptr)
    return;
  if (plan_.in_any_slot && !to->servers().group().roles().master && reads_a_copy())
    return;
  for (auto& x : targets_)
    x.branch = to;
  if (plan_.uses_variables && variables_at_ != nullptr && variables_at_ != to)
    return fail(sql_refusal(
      fmt::format(
        "The variables of this session are in the group '{}', and the statement needs '{}'",
        variables_at_->group(), to->group()),
      "Put their values into the statement, or use another connection"));
  if (coordinator_.state().is_beyond(to->group())) {
    if (plan_.may_end)
      return fail(may_end_unseen());
    if (plan_.enables_autocommit && !is_autocommit())
      return coordinator_.commit_first([this] { route(); });
    if (plan_.commits)
      return coordinator_.commit_implicitly(*to, [this] { route(); });
  }
  if (
    plan_.commits
    && read_sql_statement(own_text(), session().syntax()).has(trait_locks_tables)) {
    if (branches_.has_table_locks() && branches_.all().size() > 1)
      return coordinator_.commit_implicitly(
        *to, [this] { coordinator_.unlock_all([this] { route(); }); });
    has_listed_locks_ = lexer{own_text(), session().syntax()}.next().is("lock");
  }
  if (!admits_targets())
    return;
  // What commits first is no part of the transaction.
  auto access = sql_access{
    plan_.writes && !plan_.commits ? sql_access::kind::write
    : plan_.locks                  ? sql_access::kind::lock
                                   : sql_access::kind::read,
    targets_.empty() ? branches_.database : targets_.front().schema, to->group()};
  if ((plan_.writes || !targets_.empty()) && !coordinator_.admits_accesses({&access, 1}))
    return;
  if (needs_watch(*to) && watches_functions(*to))
    return;
  if (plan_.uses_variables && command_.kind != command::prepare)
    variables_at_ = to;
  if (
    !plan_.asks_insert_id
    || (branches_.all().size() == 1 && !owner_.ids().has_insert_id()))
    return owner_.ids().prepare_insert(*to, [this, to] { pass_plain(*to); });
  owner_.ids().give_insert_id(*to, [this, to] { pass_plain(*to); });
}

void statement_router::pass_plain(branch& to) {
  coordinator_.join_or_fail({&to}, false, [this, &to] {
    if (
      command_.prepared != nullptr && current_.is_payload
      && !owner_.prepared().share_prepared(to))
      return fail(
        {1105, "HY000",
         "The database has moved while the long parameters were sent. Retry the statement"});
    if (branches_.former_home() == &to)
      to.session().use(branches_.database);
    const auto part = owner_.relay_part();
    const auto has_status
      = command_.kind == command::query || command_.kind == command::ping
        || command_.kind == command::use_database || command_.kind == command::execute;
    current_.uses_relay
      = !current_.is_payload
        || (part.status_mask != 0 && has_status && command_.size < sql_payload_max);
    if (current_.uses_relay)
      owner_.relay().begin_part(part);
    current_.holds_answer
      = current_.holds_answer || coordinator_.state().is_beyond(to.group());
    const auto had_database = to.session().database() == branches_.database;
    const auto then = [this, had_database] {
      const auto has_failed = current_.ending.error != 0;
      if (had_database || (plan_.what == kind::use && !has_failed))
        branches_.database = session().database();
      if (plan_.what == kind::use)
        static_cast<void>(branches_.home());
      if (plan_.what == kind::set_role && !has_failed)
        branches_.role = branches_.leader()->role = own_text();
      owner_.ids().note_plain();
      if (current_.ending.may_have_written && !plan_.writes)
        coordinator_.state().note(
          {sql_access::kind::call, {}, branches_.leader()->group()});

      if (current_.write_counts && !has_failed)
        return branches_.settle([this] { judge_function(); });
      owner_.passed();
    };
    if (current_.is_payload)
      owner_.pass(to, command_.payload, then);
    else
      owner_.pass(to, query_payload(own_text()), then);
  });
}

// -- stored functions that may write

/// Whether a write of a stored function would limit where the transaction may write.
bool statement_router::needs_watch(const branch& at) const {
  return command_.kind != command::prepare && !plan_.commits && !plan_.may_end
         && !current_.write_counts && !targets_.empty()
         && (in_transaction() || !is_autocommit()) && groups_.all().size() > 1
         && !coordinator_.allows_several() && !coordinator_.state().is_read_only()
         && !coordinator_.state().has_written(at.group());
}

/// Returns false if neither the statement nor one of its views can call a stored function.
/// Otherwise, or if a table has to be looked up first, the statement begins again.
bool statement_router::watches_functions(branch& at) {
  auto& group = at.servers();
  auto tables = known_tables::verdict{.is_safe = !plan_.calls_function};
  if (tables.is_safe) {
    const auto read = read_sql_statement(own_text(), session().syntax());
    if (read.verb == sql::verb::show)
      return false;
    tables = group.known_tables().judge(
      group.config().user, owner_.context().database, read.tables);
  }
  if (tables.missing && group.look_up(*tables.missing, owner_.guarded([this] {
        route();
      })))
    return true;
  if (!tables.missing && tables.is_safe)
    return false;
  watch_function(at);
  return true;
}

/// Prepares `judge_function`, and begins the statement again.
void statement_router::watch_function(branch& at) {
  auto marks = batch{
    {{&at, "SAVEPOINT " + std::string{own_savepoint}}, {&at, write_counts_query}}};
  marks.take = [this](std::size_t, query_result x) {
    current_.write_counts = std::move(x.rows);
    return x.failure;
  };
  coordinator_.join_or_fail({&at}, true, [this, marks] {
    branches_.run(
      marks, [this](const auto& why) { end_reading(why, [this] { route(); }); });
  });
}

/// Ends a statement that has called a stored function. Undoes it if that has written in a second group.
void statement_router::judge_function() {
  const auto judge = [this](const query_result& x) {
    constexpr auto counters = std::size_t{8}; // `sql_select_limit` can hide some.
    if (x.rows == current_.write_counts && x.rows.size() == counters)
      return owner_.passed();
    const auto write = sql_access{
      sql_access::kind::write, targets_.front().schema, branches_.leader()->group()};
    if (const auto why = coordinator_.state().check({&write, 1}))
      return current_.has_sent ? owner_.end(nullptr) : owner_.pieces().undo_pieces(*why);
    coordinator_.state().note(write);
    owner_.passed();
  };
  // The query would replace what the client can still ask about its statement.
  branches_.gather_warnings(*branches_.leader(), [this, judge] {
    branches_.last.warnings = current_.saved_warnings();
    if (branches_.last.found_rows)
      return branches_.ask(*branches_.leader(), write_counts_query, judge);
    branches_.ask(
      *branches_.leader(), "SELECT FOUND_ROWS() LIMIT 1",
      [this, judge](const query_result& x) {
        if (!x.rows.empty())
          branches_.last.found_rows
            = parse_number<std::uint64_t>(x.rows[0][0].value_or(""));
        branches_.ask(*branches_.leader(), write_counts_query, judge);
      });
  });
}

} // namespace troupe::sql

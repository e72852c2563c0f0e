// Finds the groups of a statement, and passes one on that needs no change. Part of
// `dispatcher`.
#include "actors/base/containers.hpp"
#include "router/sql/port/dispatcher_io.hpp"
#include "router/sql/port/errors.hpp"
#include "router/sql/protocol/failures.hpp"
#include "router/sql/protocol/vocabulary.hpp"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// A mover may have died while it held a schema. After this, only its fence stops a statement.
constexpr auto hold_wait_max = duration{std::chrono::milliseconds{2'500}};

sql_error moved_too_slowly(std::string_view schema) {
  return {
    1205, "HY000",
    fmt::format(
      "'{}' is being moved to another group, which takes too long; see 'sql moves' in the "
      "troupe shell. Repeat the statement",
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
  return !x.has(sql_many)
         && (x.verb == sql::verb::select || x.verb == sql::verb::write || x.verb == sql::verb::show || x.has(sql_locks_tables));
}

} // namespace

// -- groups

/// Null if the supervisor has not told of the group yet.
sql::branch* dispatcher::branch_of(std::string_view group) {
  for (const auto& x : branches_)
    if (x->group() == group)
      return x.get();
  auto* found = groups_.find(group);
  if (found == nullptr)
    return nullptr;
  branches_.push_back(
    std::make_unique<sql::branch>(*this, *client_, *found, std::string{group}, login_));
  return branches_.back().get();
}

/// For statements without tables.
sql::branch& dispatcher::home() {
  const auto group
    = database_.empty() ? std::nullopt : groups_.places().find(database_).group;
  auto* found = group ? branch_of(*group) : home_;
  home_ = found != nullptr ? found : branches_.front().get();
  return *home_;
}

bool dispatcher::uses_held() const {
  const auto& held = groups_.map().held;
  return !held.empty() && std::ranges::any_of(touched_, [&held](const auto& x) {
    return held.contains(x);
  });
}

void dispatcher::map_changed() {
  const auto* former = is_direct_ ? leader_ : home_;
  const auto group = groups_.map().group_of(database());
  if (former == nullptr || group.empty() || group == former->group())
    return;
  if (!former->session().keeps_state())
    return static_cast<void>(home());
  const auto self = shared_from_this();
  const auto why = sql_lost_session("the database has moved to another group");
  end(&why);
}

/// Returns false if the statement waits, or is refused.
bool dispatcher::add_target(std::string_view schema) {
  if (auto doubt = groups_.places().doubt(schema)) {
    groups_.list_schemas(guarded([this, why = std::move(*doubt)] { wait(why); }));
    return false;
  }
  const auto place = groups_.places().find(schema);
  if (place.why && !now_.has_listed) { // One of the two may have been dropped.
    now_.has_listed = true;
    groups_.list_schemas(guarded([this] { route(); }));
    return false;
  }
  if (place.why) {
    fail(*place.why);
    return false;
  }
  auto* branch = place.group ? branch_of(*place.group) : nullptr;
  if (!place.group && !std::exchange(now_.has_listed, true)) {
    groups_.list_schemas(guarded([this] { route(); }));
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

/// Returns false if the statement waits for a move, or is refused.
/// @pre each target has a branch.
bool dispatcher::admits_targets() {
  const auto& map = groups_.map();
  // A move waits for those who use its schemas already. Its fence would not stop CREATE TABLE.
  const auto may_wait
    = !map.held.empty() && !uses_held()
      && (groups_.now() - now_.since < hold_wait_max || !can_be_repeated());
  for (const auto& x : targets_) {
    if (may_wait && map.held.contains(x.schema)) {
      wait(moved_too_slowly(x.schema));
      return false;
    }
    if (transaction_.is_newer_than_snapshot(x.schema, x.branch->group())) {
      roll_back_all([this, why = moved_in_transaction(x.schema)] { fail(why); });
      return false;
    }
    if (const auto why = check_session(x)) {
      fail(*why);
      return false;
    }
  }
  for (const auto& x : targets_)
    if (!has_element(touched_, x.schema))
      touched_.push_back(x.schema);
  return true;
}

/// An error if the session has something in another group that would apply on a single server.
std::optional<sql_error> dispatcher::check_session(const target& x) const {
  for (const auto& other : branches_) {
    const auto& setting = other->session().local_setting();
    if (other.get() != x.branch && !setting.empty())
      return sql_refusal(
        fmt::format(
          "The session has set '{}', which applies only in the group '{}'", setting,
          other->group()),
        "Do not set it, or use another connection");
  }
  if (!has_table_locks() || x.branch->session().has_table_locks())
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

/// Begins the statement again when something may have changed.
void dispatcher::wait(const sql_error& otherwise) {
  touched_.resize(std::min(touched_.size(), now_.touched_before));
  if (groups_.now() - now_.since >= groups_.config().wait_max)
    return fail(otherwise);
  groups_.later(guarded([this] { route(); }));
}

bool dispatcher::can_be_repeated() const {
  return command_ == command::prepare || !plan_.pieces.empty() || plan_.what == kind::use
         || fails_as_a_whole(own_text(), session().syntax());
}

/// A move fences its source before the map changes. So the statement may have met the fence.
void dispatcher::repeat_or_fail(const sql_error& why) {
  if (!is_sql_missing_schema(why.code) || now_.has_sent || !can_be_repeated() || pending_)
    return fail(why);
  groups_.list_schemas(guarded([this, why] {
    for (const auto& x : targets_) {
      const auto group = groups_.places().find(x.schema).group;
      if (groups_.map().held.contains(x.schema) || (group && *group != x.branch->group()))
        return wait(moved_too_slowly(x.schema));
    }
    fail(why);
  }));
}

// -- statements that stay as they are

/// Null: the statement waits, or is refused.
sql::branch* dispatcher::choose_for_plain() {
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
  if (prepared_ != nullptr && now_.text.empty()) // Only its server has the long text.
    return branch_of(prepared_->group);
  if (plan_.uses_variables && variables_at_ != nullptr)
    return variables_at_;
  if (command_ == command::ping)
    return leader_;
  return plan_.asks_last && last_at_ != nullptr ? last_at_ : &home();
}

/// Reads global tables in a slot while their home has no master. False: no slot has one either.
bool dispatcher::reads_a_copy() {
  const auto& map = groups_.map();
  const auto* sharded = targets_.empty() ? nullptr : map.find(targets_.front().schema);
  if (sharded == nullptr || prepared_ != nullptr)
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
    execute_pieces();
    return true;
  }
  return false;
}

void dispatcher::execute_plain() {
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
  if (transaction_.is_beyond(to->group())) {
    if (plan_.may_end)
      return fail(may_end_unseen());
    if (plan_.enables_autocommit && !is_autocommit())
      return commit_first([this] { route(); });
    if (plan_.commits)
      return commit_implicitly(*to, [this] { route(); });
  }
  if (
    plan_.commits
    && read_sql_statement(own_text(), session().syntax()).has(sql_locks_tables)) {
    if (has_table_locks() && branches_.size() > 1)
      return commit_implicitly(*to, [this] { unlock_all([this] { route(); }); });
    has_listed_locks_ = lexer{own_text(), session().syntax()}.next().is("lock");
  }
  if (!admits_targets())
    return;
  // What commits first is no part of the transaction.
  auto access = sql_access{
    plan_.writes && !plan_.commits ? sql_access::kind::write
    : plan_.locks                  ? sql_access::kind::lock
                                   : sql_access::kind::read,
    targets_.empty() ? database_ : targets_.front().schema, to->group()};
  if ((plan_.writes || !targets_.empty()) && !admits_accesses({&access, 1}))
    return;
  if (needs_watch(*to))
    return watch_function(*to);
  if (plan_.uses_variables && command_ != command::prepare)
    variables_at_ = to;
  if (!plan_.asks_insert_id || (branches_.size() == 1 && insert_id_stamp_ == 0))
    return pass_plain(*to);
  give_insert_id(*to, [this, to] { pass_plain(*to); });
}

void dispatcher::pass_plain(sql::branch& to) {
  join({&to}, false, [this, &to](const std::optional<sql_error>& why) {
    if (why)
      return fail(*why);
    if (prepared_ != nullptr && now_.is_payload && !share_prepared(to))
      return fail(
        {1105, "HY000",
         "The database has moved while the long parameters were sent. Repeat the statement"});
    if (home_ == &to)
      to.session().use(database_);
    const auto part = relay_part();
    const auto has_status = command_ == command::query || command_ == command::ping
                            || command_ == command::use_database
                            || command_ == command::execute;
    now_.uses_relay = !now_.is_payload
                      || (part.status_mask != 0 && has_status && size_ < sql_payload_max);
    if (now_.uses_relay)
      relay_.begin_part(part);
    now_.holds_answer = now_.holds_answer || transaction_.is_beyond(to.group());
    const auto had_database = to.session().database() == database_;
    const auto then = [this, had_database] {
      const auto has_failed = now_.ending.error != 0;
      if (had_database || (plan_.what == kind::use && !has_failed))
        database_ = session().database();
      if (plan_.what == kind::use)
        static_cast<void>(home());
      if (plan_.what == kind::set_role && !has_failed)
        role_ = leader_->role = own_text();
      if (now_.ending.insert_id != 0)
        leader_->ids.add(now_.ending.insert_id, stamp_);
      else if (plan_.asks_insert_id || now_.ending.may_have_written)
        leader_->ids.add_unknown(stamp_);
      if (now_.ending.may_have_written && !plan_.writes)
        transaction_.note({sql_access::kind::call, {}, leader_->group()});
      has_set_insert_id_ = has_set_insert_id_ || (plan_.sets_insert_id && !has_failed);
      if (now_.write_counts && !has_failed)
        return settle([this] { judge_function(); });
      passed();
    };
    if (now_.is_payload)
      pass(to, payload_, then);
    else
      pass(to, query_payload(own_text()), then);
  });
}

/// @pre `to` is the leader.
void dispatcher::pass(sql::branch& to, std::string_view payload, step then) {
  if (last_at_ != &to)
    to.session().take_over(last_);
  active_ = last_at_ = &to;
  after_pass_ = std::move(then);
  to.pass(payload, payload.data() == payload_.data() ? size_ : payload.size(), [this] {
    uploaded_ = size_ - payload_.size();
    now_.ending = active_->executor().ending();
    if (now_.uses_relay && relay_.failure()) // The relay may have refused the answer.
      now_.ending.error = relay_.failure()->code;
    last_ = std::exchange(active_, nullptr)->session().last_answer();
    std::exchange(after_pass_, {})();
  });
}

/// Ends a statement whose answer a server has given.
void dispatcher::passed() {
  review(now_.ending.error != 0, leader_, [this](const std::optional<sql_error>& why) {
    if (why)
      return now_.has_sent ? end(nullptr) : fail(*why);
    if (now_.swallowed)
      return repeat_or_fail(*now_.swallowed);
    const auto number = session().next_prepared() - 1;
    if (command_ == command::prepare && now_.ending.error == 0)
      if (const auto* there = session().prepared(number))
        statements_.add(
          number, {leader_->group(),
                   database_,
                   {there->parameter_count},
                   read_sql_prepared_columns(held_)});
    deliver(std::exchange(held_, {}));
    conclude(now_.ending.error != 0);
  });
}

} // namespace troupe::sql

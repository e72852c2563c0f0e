// Keeps the branches of a transaction together. Part of `dispatcher`.
#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/sql/port/dispatcher_io.hpp"
#include "router/sql/port/errors.hpp"
#include "router/sql/protocol/failures.hpp"

#include <algorithm>

namespace troupe::sql {

namespace {

// Whatever `completion_type` says.
constexpr auto rollback_text = "ROLLBACK AND NO CHAIN NO RELEASE";

// A server also counts the statements within stored functions.
constexpr auto write_counts_query
  = "SHOW SESSION STATUS WHERE Variable_name IN ('Com_insert', 'Com_insert_select', "
    "'Com_replace', 'Com_replace_select', 'Com_update', 'Com_update_multi', "
    "'Com_delete', 'Com_delete_multi')";

sql_error lost_in(branch& x) {
  return x.executor().take_pending().value_or(
    sql_lost_transaction("in the group '" + x.group() + "'"));
}

} // namespace

std::vector<sql::branch*> dispatcher::joined() const {
  auto result = std::vector<sql::branch*>{};
  for (const auto& x : branches_)
    if (transaction_.has_joined(x->group()))
      result.push_back(x.get());
  return result;
}

bool dispatcher::has_table_locks() const {
  return std::ranges::any_of(
    branches_, [](const auto& x) { return x->session().has_table_locks(); });
}

/// Returns false if the statement is refused.
bool dispatcher::admits_accesses(std::span<sql_access> all) {
  if (
    (in_transaction() || !is_autocommit())
    && transaction_.locks_reads(session().settings()))
    for (auto& x : all)
      if (x.what == sql_access::kind::read && command_ != command::prepare)
        x.what = sql_access::kind::lock;
  if (const auto why = transaction_.check(all, allows_several())) {
    fail(*why);
    return false;
  }
  for (const auto& x : all)
    transaction_.note(x);
  return true;
}

/// Whether a write of a stored function would limit where the transaction may write.
bool dispatcher::needs_watch(const sql::branch& at) const {
  return plan_.calls_function && !plan_.commits && !plan_.may_end && !now_.write_counts
         && !targets_.empty() && (in_transaction() || !is_autocommit())
         && groups_.all().size() > 1 && !allows_several() && !transaction_.is_read_only()
         && !transaction_.has_written(at.group());
}

/// Prepares `judge_function`, and begins the statement again.
void dispatcher::watch_function(sql::branch& at) {
  auto marks = batch{
    {{&at, "SAVEPOINT " + std::string{own_savepoint}}, {&at, write_counts_query}}};
  marks.take = [this](std::size_t, query_result x) {
    now_.write_counts = std::move(x.rows);
    return x.failure;
  };
  join({&at}, true, [this, marks](const std::optional<sql_error>& refusal) {
    if (refusal)
      return fail(*refusal);
    run(marks, [this](const auto& why) { end_reading(why, [this] { route(); }); });
  });
}

/// Ends a statement that has called a stored function. Undoes it if that has written in a second group.
void dispatcher::judge_function() {
  const auto judge = [this](const query_result& x) {
    constexpr auto counters = std::size_t{8}; // `sql_select_limit` can hide some.
    if (x.rows == now_.write_counts && x.rows.size() == counters)
      return passed();
    const auto write
      = sql_access{sql_access::kind::write, targets_.front().schema, leader_->group()};
    if (const auto why = transaction_.check({&write, 1}))
      return now_.has_sent ? end(nullptr) : undo_pieces(*why);
    transaction_.note(write);
    passed();
  };
  // The query would replace what the client can still ask about its statement.
  gather_warnings(*leader_, [this, judge] {
    last_.warnings
      = now_.warnings.rows.empty() ? std::string{} : print_sql_result(now_.warnings);
    if (last_.found_rows)
      return ask(*leader_, write_counts_query, judge);
    ask(*leader_, "SELECT FOUND_ROWS() LIMIT 1", [this, judge](const query_result& x) {
      if (!x.rows.empty())
        last_.found_rows = parse_number<std::uint64_t>(x.rows[0][0].value_or(""));
      ask(*leader_, write_counts_query, judge);
    });
  });
}

void dispatcher::note_joined(sql::branch& x) {
  if (x.transaction() != 0)
    transaction_.join(
      x.group(), x.transaction(), groups_.places().map(), x.session().settings());
}

/// Enters each, and lets it join the transaction if there is one. The first is then the leader.
void dispatcher::join(
  std::vector<sql::branch*> all, bool needs_begin, outcome_step done) {
  if (all.empty())
    return done(std::nullopt);
  auto* x = all.back();
  all.pop_back();
  auto orders = std::vector<order>{};
  if (x->role != role_)
    orders.push_back({x, role_});
  const auto is_needed = needs_begin || transaction_.has_begun() || !targets_.empty();
  if (is_needed && !transaction_.has_joined(x->group()) && command_ != command::prepare) {
    // Without a BEGIN, the session would not keep the connection that has its savepoints.
    const auto begins = needs_begin || transaction_.has_savepoints()
                        || (in_transaction() && is_autocommit());
    for (auto& text : transaction_.joining(begins && !x->session().has_table_locks()))
      orders.push_back({x, std::move(text)});
  }
  if (orders.empty() && all.empty() && x == leader_ && session().database() == database_)
    return done(std::nullopt);
  enter(
    *x, [this, x, all = std::move(all), orders = std::move(orders), needs_begin,
         done = std::move(done)] {
      run(
        {orders}, [this, x, all, needs_begin, done](const std::optional<sql_error>& why) {
          if (why)
            return review(true, x, [done, why](const auto&) { done(why); });
          x->role = role_;
          join(all, needs_begin, done);
        });
    });
}

/// Looks whether the transaction has begun or ended in a group. If it has ended, the other groups
/// roll back, because a server does not tell a commit from a rollback. `done` gets an error if
/// the answer to the statement would hide that.
/// @param executed_at the branch whose statement may have ended it on purpose. Null: none.
void dispatcher::review(
  bool has_failed, const sql::branch* executed_at, outcome_step done) {
  const auto has_chores = std::ranges::any_of(
    branches_, [](const auto& x) { return x->executor().has_chores(); });
  if (has_chores)
    return settle([this, has_failed, executed_at, done = std::move(done)] {
      review(has_failed, executed_at, done);
    });
  sql::branch* ended = nullptr;
  for (const auto& x : branches_) {
    if (!transaction_.has_ended_in(x->group(), x->transaction()))
      continue;
    ended = x.get();
    if (auto lost = x->executor().take_pending())
      pending_ = std::move(lost);
    else if (ended != executed_at && !has_failed)
      pending_ = lost_in(*x);
  }
  if (ended != nullptr && (has_failed || pending_))
    return roll_back_all([done = std::move(done)] { done(std::nullopt); });
  if (ended != nullptr && transaction_.is_beyond(ended->group()))
    return roll_back_all([ended, done = std::move(done)] {
      done(sql_error{
        1105, "08007",
        "The statement has ended the transaction in the group '" + ended->group()
          + "'. The other groups have rolled it back"});
    });
  if (ended != nullptr)
    transaction_.end(plan_.chains);
  for (const auto& x : branches_)
    note_joined(*x);
  done(std::nullopt);
}

void dispatcher::commit_all(outcome_step done) {
  for (const auto& x : branches_)
    if (transaction_.has_ended_in(x->group(), x->transaction()))
      return roll_back_all([why = lost_in(*x), done = std::move(done)] { done(why); });
  const auto commit = std::make_shared<sql_commit>(transaction_.commit());
  auto steps = batch{.take = [commit](std::size_t i, const query_result& x) {
    return commit->take(i, x.failure);
  }};
  for (const auto& x : commit->steps())
    steps.orders.push_back({branch_of(x.group), std::string{x.text}});
  if (steps.orders.size() > 1)
    committing_ = shared_from_this();
  run(
    std::move(steps),
    [this, commit, done = std::move(done)](std::optional<sql_error> why) {
      if (auto partial = commit->partial_failure()) {
        repair_copies();
        why = std::move(partial);
      }
      const auto self = std::exchange(committing_, nullptr);
      if (client_ == nullptr)
        return leave();
      roll_back_all([why, done] { done(why); }); // Those that have not committed.
    });
}

void dispatcher::roll_back_all(step then) {
  auto rollbacks
    = batch{.take = [](std::size_t, const query_result&) { return std::nullopt; }};
  for (const auto& x : branches_) {
    static_cast<void>(x->executor().take_pending());
    if (x->session().in_transaction())
      rollbacks.orders.push_back({x.get(), rollback_text});
  }
  run(std::move(rollbacks), [this, then = std::move(then)](const auto&) {
    for (const auto& x : branches_) {
      if (x->session().in_transaction()) { // Only the end of its connection is left.
        const auto why = sql_lost_session("a rollback has failed");
        return end(&why);
      }
    }
    transaction_.end();
    if (!has_table_locks()) {
      touched_.clear();
      now_.touched_before = 0;
    }
    then();
  });
}

/// For a statement that troupe has read completely, and before which a server commits.
void dispatcher::commit_first(step then) {
  if (!in_transaction())
    return then();
  commit_all([this, then = std::move(then)](const std::optional<sql_error>& why) {
    if (why)
      return fail(*why);
    then();
  });
}

/// The same for DDL and the like, before which a server commits only if it can parse them.
void dispatcher::commit_implicitly(sql::branch& parser, step then) {
  if (!in_transaction() || prepared_ != nullptr)
    return commit_first(std::move(then));
  if (plan_.may_end)
    return fail(may_end_unseen());
  ask_to_prepare(
    parser, own_text(),
    [this, then = std::move(then)](const std::optional<sql_error>& failure) {
      auto why = failure ? failure_before_commit(*failure) : std::nullopt;
      if (!why)
        return commit_first(then);
      // More statements may follow the body of a routine, and no server prepares several.
      const auto text = own_text();
      if (why->code == 1064 && text.find(';') < text.find_last_not_of("; \t\r\n"))
        why = may_end_unseen(" (" + why->text + ")");
      last_at_ = leader_;
      end_reading(why, {});
    });
}

void dispatcher::unlock_all(step then) {
  if (!has_table_locks())
    return then();
  commit_first([this, then = std::move(then)] {
    auto unlocks = batch{};
    for (const auto& x : branches_)
      if (x->session().has_table_locks())
        unlocks.orders.push_back({x.get(), "UNLOCK TABLES"});
    run(std::move(unlocks), [this, then](const std::optional<sql_error>& why) {
      if (why)
        return fail(*why);
      touched_.clear();
      now_.touched_before = 0;
      then();
    });
  });
}

// -- the client's statements

// In a sharded database, only the first statement tells which group is needed.
void dispatcher::begin_transaction() {
  if (in_transaction())
    return commit_first([this] { begin_transaction(); });
  if (has_table_locks())
    return unlock_all([this] { begin_transaction(); });
  const auto& map = groups_.map();
  const auto is_sharded = map.find(database_) != nullptr;
  transaction_.begin(
    std::string{own_text()}, plan_.is_read_only || session().is_read_only());
  auto all = std::vector<sql::branch*>{};
  if (!is_sharded || plan_.takes_snapshot)
    all.push_back(&home());
  if (plan_.takes_snapshot)
    for (const auto& schema : map.schemas_of(database_))
      if (auto* x = branch_of(map.group_of(schema)); x && !has_element(all, x))
        all.push_back(x);
  join(all, false, [this](const std::optional<sql_error>& why) {
    if (why)
      return roll_back_all([this, why] { fail(*why); });
    if (!joined().empty())
      transaction_.begin(
        std::string{own_text()}, (session().status() & sql_in_read_only) != 0);
    answer({});
  });
}

void dispatcher::end_transaction() {
  pending_.reset();
  const auto all = joined();
  if (all.size() == 1)
    return pass_plain(*all.front());
  if (all.empty() && !transaction_.has_begun()) {
    transaction_.end();
    return pass_plain(*leader_);
  }
  const auto then = [this, former = transaction_](const std::optional<sql_error>& why) {
    if (why)
      return fail(*why);
    if (plan_.chains) {
      transaction_ = former;
      transaction_.end(true);
    }
    answer({});
  };
  if (plan_.what == kind::commit)
    commit_all(then);
  else
    roll_back_all([then] { then(std::nullopt); });
}

void dispatcher::pass_savepoint() {
  if (!in_transaction() && is_autocommit())
    return pass_plain(home());
  auto all = joined();
  if (all.empty())
    all.push_back(&home());
  join(all, true, [this, all](const std::optional<sql_error>& refusal) {
    if (refusal)
      return fail(*refusal);
    auto each = batch{};
    for (auto* x : all)
      each.orders.push_back({x, std::string{own_text()}});
    run(std::move(each), [this, first = all.front()](std::optional<sql_error> why) {
      if (why && leader_ != first) // Only some groups have executed it.
        return roll_back_all([this, why] { fail(sql_lost_transaction(why->text)); });
      if (!why && plan_.what == kind::savepoint)
        why = transaction_.save(plan_.name);
      else if (!why && plan_.what == kind::release_savepoint)
        transaction_.release(plan_.name);
      else if (!why)
        transaction_.roll_back_to(plan_.name);
      end_reading(why, [this] { answer({}); });
    });
  });
}

} // namespace troupe::sql

// Keeps the branches of a transaction together. Part of `sql_dispatcher`.
#include "router/sql/port/dispatcher_io.hpp"
#include "router/sql/protocol/failures.hpp"

#include <algorithm>

namespace troupe::router {

namespace {

// Whatever `completion_type` says.
constexpr auto commit_text = "COMMIT AND NO CHAIN NO RELEASE";
constexpr auto rollback_text = "ROLLBACK AND NO CHAIN NO RELEASE";

struct commit_outcomes {
  std::vector<std::string> committed;
  std::vector<std::string> failed;
  std::optional<sql_error> why;
};

sql_error lost_in(sql_branch& x) {
  return x.executor().take_pending().value_or(
    sql_lost_transaction("in the group '" + x.group() + "'"));
}

} // namespace

std::vector<sql_branch*> sql_dispatcher::joined() const {
  auto result = std::vector<sql_branch*>{};
  for (const auto& x : branches_)
    if (x->has_joined())
      result.push_back(x.get());
  return result;
}

bool sql_dispatcher::has_table_locks() const {
  return std::ranges::any_of(
    branches_, [](const auto& x) { return x->session().has_table_locks(); });
}

/// What a branch lacks of the session and its transaction.
std::vector<sql_dispatcher::order>
sql_dispatcher::joining(sql_branch& x, bool needs_begin) const {
  auto result = std::vector<order>{};
  if (x.role != role_)
    result.push_back({&x, role_});
  const auto is_needed = needs_begin || transaction_.has_begun() || !targets_.empty();
  if (x.has_joined() || !is_needed || command_ == sql_command::prepare)
    return result;
  // Without a BEGIN, the session would not keep the connection that has its savepoints.
  const auto begins = (needs_begin || transaction_.has_savepoints()
                       || (in_transaction() && is_autocommit()))
                      && !x.session().has_table_locks();
  for (auto& text : transaction_.joining(begins))
    result.push_back({&x, std::move(text)});
  return result;
}

/// Enters each, and lets it join the transaction if there is one. The first is then the leader.
void sql_dispatcher::join(
  std::vector<sql_branch*> all, bool needs_begin, outcome_step done) {
  if (all.empty())
    return done(std::nullopt);
  auto* x = all.back();
  all.pop_back();
  auto orders = joining(*x, needs_begin);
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

/// Looks whether the transaction has begun or ended in a group, and if it has ended, ends it
/// in all. `done` gets the error of a commit.
/// @param executed_at the branch whose statement may have ended it on purpose. Null: none.
void sql_dispatcher::review(
  bool has_failed, const sql_branch* executed_at, outcome_step done) {
  const auto has_chores = std::ranges::any_of(
    branches_, [](const auto& x) { return x->executor().has_chores(); });
  if (has_chores)
    return settle([this, has_failed, executed_at, done = std::move(done)] {
      review(has_failed, executed_at, done);
    });
  auto has_ended = false;
  auto committed = std::vector<std::string>{};
  for (const auto& x : branches_) {
    if (!x->has_dropped_out())
      continue;
    has_ended = true;
    if (auto lost = x->executor().take_pending())
      pending_ = std::move(lost);
    else if (x.get() != executed_at && !has_failed)
      pending_ = lost_in(*x);
    else if (x->has_written())
      committed.push_back(x->group());
    x->leave_transaction();
  }
  const auto note = [this] {
    for (const auto& x : branches_)
      if (!x->has_joined() && x->session().in_transaction())
        x->join(groups_.places().map());
  };
  if (!has_ended) {
    note();
    return done(std::nullopt);
  }
  if (has_failed || pending_)
    return roll_back_all([done = std::move(done)] { done(std::nullopt); });
  auto others = std::vector<std::string>{};
  for (const auto* x : joined())
    others.push_back(x->group());
  commit_all([note, committed, others, done = std::move(done)](const auto& why) {
    note(); // After COMMIT AND CHAIN.
    done(why && !committed.empty() ? sql_partly_committed(committed, others, *why) : why);
  });
}

// Groups that have only read commit first: if one of them fails, nothing is committed yet. The home
// of global tables comes last, because its locks keep their writers in order.
void sql_dispatcher::commit_all(outcome_step done) {
  auto all = joined();
  for (auto* x : all)
    if (x->has_dropped_out())
      return roll_back_all([why = lost_in(*x), done = std::move(done)] { done(why); });
  std::ranges::stable_sort(all, {}, [this](const sql_branch* x) {
    const auto is_home = std::ranges::any_of(with_copies_, [this, x](const auto& name) {
      return groups_.map().group_of(name) == x->group();
    });
    return !x->has_written() ? 0 : is_home ? 2 : 1;
  });
  const auto writers = std::ranges::count_if(all, &sql_branch::has_written);
  const auto readers = all.size() - static_cast<std::size_t>(writers);
  const auto state = std::make_shared<commit_outcomes>();
  auto commits = batch{};
  for (auto* x : all)
    commits.orders.push_back({x, commit_text});
  commits.take = [all, state, readers, writers](
                   std::size_t i, const sql_result& x) -> std::optional<sql_error> {
    all[i]->leave_transaction();
    const auto is_unknown = x.failure && x.failure->state == "08007";
    if (x.failure && i < readers)
      return is_unknown ? lost_in(*all[i]) : *x.failure;
    if (x.failure && i == readers && (!is_unknown || writers == 1))
      return x.failure;
    if (i >= readers)
      (x.failure ? state->failed : state->committed).push_back(all[i]->group());
    state->why = state->why ? state->why : x.failure;
    return std::nullopt;
  };
  if (writers > 1)
    committing_ = shared_from_this();
  run(
    std::move(commits),
    [this, state, done = std::move(done)](std::optional<sql_error> why) {
      if (state->why) {
        repair_copies();
        why = sql_partly_committed(state->committed, state->failed, *state->why);
      }
      const auto self = std::exchange(committing_, nullptr);
      if (client_ == nullptr)
        return leave();
      if (why)
        return roll_back_all([why, done] { done(why); });
      transaction_.end();
      with_copies_.clear();
      done(std::nullopt);
    });
}

void sql_dispatcher::roll_back_all(step then) {
  auto rollbacks
    = batch{.take = [](std::size_t, const sql_result&) { return std::nullopt; }};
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
      x->leave_transaction();
    }
    transaction_.end();
    with_copies_.clear();
    if (!has_table_locks()) {
      touched_.clear();
      now_.touched_before = 0;
    }
    then();
  });
}

/// For a statement before which a server commits.
void sql_dispatcher::commit_first(step then) {
  if (!in_transaction())
    return then();
  commit_all([this, then = std::move(then)](const std::optional<sql_error>& why) {
    if (why)
      return fail(*why);
    if (!has_table_locks()) {
      touched_.clear();
      now_.touched_before = 0;
    }
    then();
  });
}

void sql_dispatcher::unlock_all(step then) {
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
void sql_dispatcher::begin_transaction() {
  if (in_transaction())
    return commit_first([this] { begin_transaction(); });
  if (has_table_locks())
    return unlock_all([this] { begin_transaction(); });
  const auto& map = groups_.map();
  const auto is_sharded = map.find(database_) != nullptr;
  transaction_.begin(
    std::string{own_text()}, plan_.is_read_only || session().is_read_only());
  auto all = std::vector<sql_branch*>{};
  if (!is_sharded || plan_.takes_snapshot)
    all.push_back(&home());
  if (plan_.takes_snapshot)
    for (const auto& schema : map.schemas_of(database_))
      if (auto* x = branch_of(map.group_of(schema)); x && std::ranges::count(all, x) == 0)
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

void sql_dispatcher::end_transaction() {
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
    if (!has_table_locks())
      touched_.clear();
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

void sql_dispatcher::set_next_transaction() {
  if (in_transaction()) // A server has the error.
    return pass_plain(joined().empty() ? home() : *joined().front());
  if (const auto why = transaction_.set_next(std::string{own_text()}))
    return fail(*why);
  answer({});
}

void sql_dispatcher::pass_savepoint() {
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
    run(std::move(each), [this](std::optional<sql_error> why) {
      if (!why && plan_.what == kind::savepoint)
        why = transaction_.save(plan_.name, "SAVEPOINT " + sql_quoted_name(plan_.name));
      else if (!why && plan_.what == kind::release_savepoint)
        transaction_.release(plan_.name);
      else if (!why)
        transaction_.roll_back_to(plan_.name);
      end_reading(why, [this] { answer({}); });
    });
  });
}

void sql_dispatcher::unlock_tables() {
  if (has_table_locks())
    unlock_all([this] { answer({}); });
  else
    pass_plain(home()); // It also ends FLUSH TABLES WITH READ LOCK.
}

} // namespace troupe::router

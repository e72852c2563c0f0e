#include "router/sql/port/coordinator_io.hpp"

#include "actors/base/containers.hpp"
#include "router/sql/port/dispatcher_io.hpp"
#include "router/sql/port/errors.hpp"
#include "router/sql/protocol/failures.hpp"

#include <algorithm>

namespace troupe::sql {

namespace {

// Whatever `completion_type` says.
constexpr auto rollback_text = "ROLLBACK AND NO CHAIN NO RELEASE";

sql_error lost_in(branch& x) {
  return x.executor().take_pending().value_or(
    transaction_lost("in the group '" + x.group() + "'"));
}

} // namespace

void transaction_coordinator::reset() {
  write_scope_.reset();
  transaction_.end();
  touched_.clear();
  pending_.reset();
}

bool transaction_coordinator::uses_held() const {
  const auto& held = groups_.map().held;
  return !held.empty() && std::ranges::any_of(touched_, [&held](const auto& x) {
    return held.contains(x);
  });
}

void transaction_coordinator::touch_targets() {
  for (const auto& x : targets_)
    if (!has_element(touched_, x.schema))
      touched_.push_back(x.schema);
}

void transaction_coordinator::untouch() {
  touched_.resize(std::min(touched_.size(), current_.touched_before));
}

void transaction_coordinator::statement_ended() {
  if (!in_transaction())
    transaction_.forget_accesses();
  if (!in_transaction() && !touched_.empty()) {
    if (command_.kind != command::prepare) // It does not use up SET TRANSACTION.
      transaction_.end();
    if (!branches_.has_table_locks())
      touched_.clear();
  }
}

std::vector<branch*> transaction_coordinator::joined() const {
  auto result = std::vector<branch*>{};
  for (const auto& x : branches_.all())
    if (transaction_.has_joined(x->group()))
      result.push_back(x.get());
  return result;
}

bool transaction_coordinator::admits_accesses(std::span<sql_access> all) {
  if (
    (in_transaction() || !is_autocommit())
    && transaction_.locks_reads(session().settings()))
    for (auto& x : all)
      if (x.what == sql_access::kind::read && command_.kind != command::prepare)
        x.what = sql_access::kind::serializable_read;
  if (const auto why = transaction_.check(all, allows_several())) {
    fail(*why);
    return false;
  }
  for (const auto& x : all)
    transaction_.note(x);
  return true;
}

void transaction_coordinator::note_joined(branch& x) {
  if (x.transaction() != 0)
    transaction_.join(
      x.group(), x.transaction(), groups_.places().map(), x.session().settings());
}

void transaction_coordinator::join(
  std::vector<branch*> all, bool needs_begin, outcome_step done) {
  if (all.empty())
    return done(std::nullopt);
  auto* x = all.back();
  all.pop_back();
  auto queries = std::vector<branch_query>{};
  if (x->role != branches_.role)
    queries.push_back({x, branches_.role});
  const auto is_needed = needs_begin || transaction_.has_begun() || !targets_.empty();
  if (
    is_needed && !transaction_.has_joined(x->group())
    && command_.kind != command::prepare) {
    // Without a BEGIN, the session would not keep the connection that has its savepoints.
    const auto begins = needs_begin || transaction_.has_savepoints()
                        || (in_transaction() && is_autocommit());
    for (auto& text : transaction_.joining(begins && !x->session().has_table_locks()))
      queries.push_back({x, std::move(text)});
  }
  if (
    queries.empty() && all.empty() && x == branches_.leader()
    && session().database() == branches_.database)
    return done(std::nullopt);
  branches_.enter(
    *x, [this, x, all = std::move(all), queries = std::move(queries), needs_begin,
         done = std::move(done)] {
      branches_.run(
        {queries},
        [this, x, all, needs_begin, done](const std::optional<sql_error>& why) {
          if (why)
            return review(true, x, [done, why](const auto&) { done(why); });
          x->role = branches_.role;
          join(all, needs_begin, done);
        });
    });
}

void transaction_coordinator::review(
  bool has_failed, const branch* executed_at, outcome_step done) {
  const auto has_chores = std::ranges::any_of(
    branches_.all(), [](const auto& x) { return x->executor().has_chores(); });
  if (has_chores)
    return branches_.settle([this, has_failed, executed_at, done = std::move(done)] {
      review(has_failed, executed_at, done);
    });
  branch* ended = nullptr;
  for (const auto& x : branches_.all()) {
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
  for (const auto& x : branches_.all())
    note_joined(*x);
  done(std::nullopt);
}

void transaction_coordinator::commit_all(outcome_step done) {
  for (const auto& x : branches_.all())
    if (transaction_.has_ended_in(x->group(), x->transaction()))
      return roll_back_all([why = lost_in(*x), done = std::move(done)] { done(why); });
  const auto commit = std::make_shared<commit_steps>(transaction_.commit());
  auto steps = batch{.take = [commit](std::size_t i, const query_result& x) {
    return commit->take(i, x.failure);
  }};
  for (const auto& x : commit->steps())
    steps.queries.push_back({branches_.branch_of(x.group), std::string{x.text}});
  if (steps.queries.size() > 1)
    committing_ = owner_.shared_from_this();
  branches_.run(
    std::move(steps),
    [this, commit, done = std::move(done)](std::optional<sql_error> why) {
      if (auto partial = commit->partial_failure()) {
        owner_.ddl().repair_copies();
        why = std::move(partial);
      }
      const auto self = std::exchange(committing_, nullptr);
      if (owner_.client() == nullptr)
        return owner_.leave();
      roll_back_all([why, done] { done(why); }); // Those that have not committed.
    });
}

void transaction_coordinator::roll_back_all(step then) {
  auto rollbacks
    = batch{.take = [](std::size_t, const query_result&) { return std::nullopt; }};
  for (const auto& x : branches_.all()) {
    static_cast<void>(x->executor().take_pending());
    if (x->session().in_transaction())
      rollbacks.queries.push_back({x.get(), rollback_text});
  }
  branches_.run(std::move(rollbacks), [this, then = std::move(then)](const auto&) {
    for (const auto& x : branches_.all()) {
      if (x->session().in_transaction()) { // Only the end of its connection is left.
        const auto why = session_lost("a rollback has failed");
        return owner_.end(&why);
      }
    }
    transaction_.end();
    if (!branches_.has_table_locks()) {
      touched_.clear();
      current_.touched_before = 0;
    }
    then();
  });
}

void transaction_coordinator::commit_first(step then) {
  if (!in_transaction())
    return then();
  commit_all(or_fail(std::move(then)));
}

void transaction_coordinator::commit_implicitly(branch& parser, step then) {
  if (!in_transaction() || command_.prepared != nullptr)
    return commit_first(std::move(then));
  if (plan_.may_end)
    return fail(may_end_unseen());
  branches_.ask_to_prepare(
    parser, own_text(),
    [this, then = std::move(then)](const std::optional<sql_error>& failure) {
      auto why = failure ? failure_before_commit(*failure) : std::nullopt;
      if (!why)
        return commit_first(then);
      // More statements may follow the body of a routine, and no server prepares several.
      const auto text = own_text();
      if (why->code == 1064 && text.find(';') < text.find_last_not_of("; \t\r\n"))
        why = may_end_unseen(" (" + why->text + ")");
      branches_.last_at = branches_.leader();
      router_.end_reading(why, {});
    });
}

void transaction_coordinator::unlock_all(step then) {
  if (!branches_.has_table_locks())
    return then();
  commit_first([this, then = std::move(then)] {
    auto unlocks = batch{};
    for (const auto& x : branches_.all())
      if (x->session().has_table_locks())
        unlocks.queries.push_back({x.get(), "UNLOCK TABLES"});
    branches_.run_or_fail(std::move(unlocks), [this, then] {
      touched_.clear();
      current_.touched_before = 0;
      then();
    });
  });
}

// -- the client's statements

// In a sharded database, only the first statement tells which group is needed.
void transaction_coordinator::begin_transaction() {
  if (in_transaction())
    return commit_first([this] { begin_transaction(); });
  if (branches_.has_table_locks())
    return unlock_all([this] { begin_transaction(); });
  const auto& map = groups_.map();
  const auto is_sharded = map.find(branches_.database) != nullptr;
  transaction_.begin(
    std::string{own_text()}, plan_.is_read_only || session().is_read_only());
  auto all = std::vector<branch*>{};
  if (!is_sharded || plan_.takes_snapshot)
    all.push_back(&branches_.home());
  if (plan_.takes_snapshot)
    for (const auto& schema : map.schemas_of(branches_.database))
      if (auto* x = branches_.branch_of(map.group_of(schema)); x && !has_element(all, x))
        all.push_back(x);
  join(all, false, [this](const std::optional<sql_error>& why) {
    if (why)
      return roll_back_all([this, why] { fail(*why); });
    if (!joined().empty())
      transaction_.begin(
        std::string{own_text()}, (session().status() & status_in_read_only) != 0);
    answer({});
  });
}

void transaction_coordinator::end_transaction() {
  pending_.reset();
  const auto all = joined();
  if (all.size() == 1)
    return router_.pass_plain(*all.front());
  if (all.empty() && !transaction_.has_begun()) {
    transaction_.end();
    return router_.pass_plain(*branches_.leader());
  }
  const auto then = or_fail([this, former = transaction_] {
    if (plan_.chains) {
      transaction_ = former;
      transaction_.end(true);
    }
    answer({});
  });
  if (plan_.what == kind::commit)
    commit_all(then);
  else
    roll_back_all([then] { then(std::nullopt); });
}

void transaction_coordinator::pass_savepoint() {
  if (!in_transaction() && is_autocommit())
    return router_.pass_plain(branches_.home());
  auto all = joined();
  if (all.empty())
    all.push_back(&branches_.home());
  join_or_fail(all, true, [this, all] {
    auto each = batch{};
    for (auto* x : all)
      each.queries.push_back({x, std::string{own_text()}});
    branches_.run(
      std::move(each), [this, first = all.front()](std::optional<sql_error> why) {
        if (why && branches_.leader() != first) // Only some groups have executed it.
          return roll_back_all([this, why] { fail(transaction_lost(why->text)); });
        if (!why && plan_.what == kind::savepoint)
          why = transaction_.save(plan_.name);
        else if (!why && plan_.what == kind::release_savepoint)
          transaction_.release(plan_.name);
        else if (!why)
          transaction_.roll_back_to(plan_.name);
        router_.end_reading(why, [this] { answer({}); });
      });
  });
}

void transaction_coordinator::set_next_transaction() {
  if (in_transaction()) // A server has the error.
    return router_.pass_plain(joined().empty() ? branches_.home() : *joined().front());
  if (const auto why = transaction_.set_next(std::string{own_text()}))
    return fail(*why);
  answer({});
}

void transaction_coordinator::set_write_scope() {
  write_scope_ = plan_.name.empty()        ? std::nullopt
                 : plan_.name == "several" ? std::optional{sql::transactions::several}
                                           : std::optional{sql::transactions::one};
  answer({});
}

} // namespace troupe::sql

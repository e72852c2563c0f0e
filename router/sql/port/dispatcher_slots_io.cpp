// Executes the pieces of a statement on tables of the map. Part of `dispatcher`.
#include "actors/base/containers.hpp"
#include "router/sql/port/dispatcher_io.hpp"
#include "router/sql/port/errors.hpp"
#include "router/sql/port/sums.hpp"
#include "router/sql/protocol/failures.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// Of the answer to a prepare, which has a definition for each column.
constexpr std::size_t prepared_answer_max = std::size_t{4} << 20;

std::string payload_about(sql::command command, std::string_view prepared_answer) {
  return std::string{static_cast<char>(command)}.append(
    prepared_answer.substr(sql_header_bytes + 1, 4));
}

/// Where a write to several slots changes rows is known only afterwards.
sql_access::kind access_of(const plan& x, std::string_view schema) {
  using kind = sql_access::kind;
  if (x.what == plan::kind::copies)
    return schema == x.name ? kind::original : kind::copy;
  if (x.what == plan::kind::one && x.writes)
    return kind::write;
  return x.what == plan::kind::write ? kind::search : x.locks ? kind::lock : kind::read;
}

} // namespace

std::vector<sql::branch*> dispatcher::branches_of_targets() const {
  auto result = std::vector<sql::branch*>{};
  for (const auto& x : targets_)
    if (!has_element(result, x.branch))
      result.push_back(x.branch);
  return result;
}

void dispatcher::execute_pieces() {
  if (in_transaction() && plan_.commits)
    return commit_implicitly(home(), [this] { route(); });
  if (plan_.what == kind::lock_tables && has_table_locks())
    return unlock_all([this] { route(); });
  for (const auto& x : plan_.pieces) {
    if (!add_target(x.schema))
      return;
    if (targets_.back().branch == nullptr)
      return fail({1049, "42000", fmt::format("Unknown database '{}'", x.schema)});
  }
  if (!admits_targets())
    return;
  const auto is_alone = !in_transaction() && is_autocommit();
  results_ = {};
  if (
    plan_.what == kind::copies && !has_table_locks()
    && !transaction_.locks_gaps(session().settings())) {
    results_.locks_gaps
      = is_alone
        && !transaction_.set_next("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ");
    if (!results_.locks_gaps && plan_.needs_gap_locks)
      return fail(sql_refusal(
        "At this isolation level, this join, query or LIMIT could make the copies of a "
        "global table different",
        "Use REPEATABLE READ, or execute it outside of a transaction"));
  }
  if (!is_alone || plan_.what != kind::one) {
    auto accesses = std::vector<sql_access>{};
    for (const auto& x : targets_)
      accesses.push_back({access_of(plan_, x.schema), x.schema, x.branch->group()});
    if (!admits_accesses(accesses))
      return;
  }
  now_.is_payload = false;
  if (plan_.what == kind::write || plan_.what == kind::copies)
    return write_pieces();
  join(branches_of_targets(), false, [this](const std::optional<sql_error>& why) {
    if (why)
      return fail(*why);
    if (plan_.what == kind::merge)
      return merge_round();
    if (plan_.what == kind::lock_tables)
      return lock_tables();
    if (plan_.what != kind::one)
      return append_from(0);
    auto part = relay_part();
    part.insert_id
      = plan_.id_count > 1 ? *now_.first_id : 0; // A server tells the last one.
    const auto execute = [this, part] {
      pass_piece(0, part, [this] {
        note_ids(now_.ending);
        passed();
      });
    };
    if (plan_.assigns_insert_id)
      return give_insert_id(*leader_, execute);
    execute();
  });
}

void dispatcher::note_ids(const sql_ending& x) {
  // The assigned value may be 0, and an id counts as generated only for a new row.
  if (plan_.assigns_insert_id && (x.insert_id == 0 || last_.row_count != 1))
    return leader_->ids.add(x.insert_id, stamp_);
  // If the statement has changed a row that was there, a server tells the id of that one.
  const auto has_rows = plan_.what == kind::one && last_.row_count < 0; // RETURNING
  if (
    plan_.id_count > 0 && x.error == 0
    && (has_rows || x.insert_id - *now_.first_id < plan_.id_count)) {
    insert_id_ = *now_.first_id;
    insert_id_stamp_ = stamp_;
  } else if (x.insert_id != 0 && plan_.what == kind::one) {
    leader_->ids.add(x.insert_id, stamp_);
  } else if (has_rows && plan_.writes) { // A table apart has the server's own ids.
    leader_->ids.add_unknown(stamp_);
  }
}

// -- reads

/// @pre its branch is the leader.
void dispatcher::pass_piece(std::size_t i, sql_relay_part part, step then) {
  auto* at = targets_[i].branch;
  const auto& text = plan_.pieces[i].text;
  part.database = plan_.name;
  now_.uses_relay = true;
  const auto is_native = part.to_binary && !prepared_->columns.is_exact_as_text;
  part.to_binary = part.to_binary && !is_native;
  if (!is_native) {
    relay_.begin_part(part);
    return pass(*at, query_payload(text), std::move(then));
  }
  last_at_ = nullptr;
  at->ask(
    static_cast<char>(command::prepare) + text, prepared_answer_max,
    [this, at, part, then = std::move(then)](const std::optional<std::string>& bytes) {
      if (!bytes || bytes->size() < sql_header_bytes + 5)
        return fail(sql_too_long());
      if ((*bytes)[sql_header_bytes] == '\xff')
        return end_reading(read_sql_error(bytes->substr(sql_header_bytes)), {});
      relay_.begin_part(part);
      // No cursor, and one iteration.
      const auto execution
        = payload_about(command::execute, *bytes).append({'\0', '\1', '\0', '\0', '\0'});
      pass(
        *at, execution,
        [at, then, closing = payload_about(command::close_statement, *bytes)] {
          at->ask(closing, 0, [then](const auto&) { then(); });
        });
    });
}

void dispatcher::append_from(std::size_t i) {
  if (const auto why = reason_to_stop())
    return end_reading(why, {});
  const auto is_last = i + 1 == targets_.size();
  const auto go_on_from = [this, i, is_last] {
    if (!is_last)
      return with_room([this, i] { append_from(i + 1); });
    last_ = {
      -1, relay_.rows(),
      now_.warnings.rows.empty() ? std::string{} : print_sql_result(now_.warnings)};
    last_at_ = nullptr;
    passed();
  };
  enter(*targets_[i].branch, [this, i, is_last, go_on_from] {
    auto part = relay_part();
    part.continues = i > 0;
    part.is_last = is_last;
    pass_piece(i, part, [this, go_on_from] {
      if (now_.ending.error != 0)
        passed();
      else if (relay_.warnings() > 0)
        gather_warnings(*leader_, go_on_from);
      else
        go_on_from();
    });
  });
}

void dispatcher::read_round(const sql::merge_round& round) {
  if (const auto why = reason_to_stop())
    return end_reading(why, {});
  const auto is_everywhere = round.at == sql::merge_round::where::slots;
  auto reads = batch{
    .is_parallel = !plan_.locks, // As for writes.
    .is_of_client = is_everywhere,
    .bytes_max = round.bytes_max,
    .take = [this](std::size_t, query_result x) {
      merged_values_ += x.rows.size() * x.columns.size();
      return x.failure ? x.failure : plan_.merge->take(std::move(x));
    }};
  for (const auto& x : targets_)
    if (is_everywhere || reads.orders.empty())
      reads.orders.push_back({x.branch, round.text.in(x.schema)});
  run(std::move(reads), [this](const std::optional<sql_error>& why) {
    if (why)
      end_reading(why, {});
    else
      merge_round();
  });
}

/// Ends a statement that has nothing to undo. `otherwise` answers it if there is no error.
void dispatcher::end_reading(const std::optional<sql_error>& why, step otherwise) {
  review(
    why.has_value(), nullptr, [this, why, otherwise = std::move(otherwise)](const auto&) {
      if (why)
        repeat_or_fail(*why);
      else
        otherwise();
    });
}

// -- writes

void dispatcher::write_pieces() {
  const auto all = branches_of_targets();
  if (in_transaction() || !is_autocommit())
    return join(all, true, [this, all](const std::optional<sql_error>& refusal) {
      if (refusal)
        return fail(*refusal);
      auto marks = batch{};
      for (auto* x : all)
        marks.orders.push_back({x, fmt::format("SAVEPOINT {}", own_savepoint)});
      run(std::move(marks), [this](const std::optional<sql_error>& why) {
        if (why)
          return end_reading(why, {});
        write_within([this](const std::optional<sql_error>& failure) {
          if (failure)
            return settle([this, failure] { undo_pieces(*failure); });
          end_reading(std::nullopt, [this] { answer_write(); });
        });
      });
    });
  // BEGIN would release the locks.
  const auto has_locks = has_table_locks();
  const auto switching = [this, has_locks](const char* text) {
    return has_locks ? batch{{{leader_, text}}} : batch{};
  };
  const auto finish = [this, switching](const std::optional<sql_error>& why) {
    run(switching("SET autocommit = 1"), [this, why](const auto&) {
      if (why)
        repeat_or_fail(*why);
      else
        answer_write();
    });
  };
  const auto decide = [this, finish](const std::optional<sql_error>& why) {
    if (why)
      roll_back_all([why, finish] { finish(why); });
    else
      commit_all(finish);
  };
  run(
    switching("SET autocommit = 0"),
    [this, all, decide](const std::optional<sql_error>& why) {
      if (why)
        return fail(*why);
      join(all, true, [this, decide](const std::optional<sql_error>& refusal) {
        if (refusal)
          decide(refusal);
        else
          write_within(decide);
      });
    });
}

/// Executes the pieces in the order of the slots, so that two such statements do not wait for
/// each other in two groups.
void dispatcher::write_within(const outcome_step& done) {
  const auto write_at = [this, done](const std::string& seconds) {
    const auto has_copies = plan_.what == kind::copies;
    const auto changes
      = std::make_shared<std::vector<sql_access>>(); // One for each group.
    auto writes = batch{.is_of_client = true};
    writes.skips = [this](std::size_t i) { return results_.skips(plan_, i); };
    writes.take = [this, changes](std::size_t i, query_result x) {
      const auto change = sql_access{
        sql_access::kind::write, targets_[i].schema, targets_[i].branch->group()};
      auto why
        = results_.take(plan_, i, std::move(x), session().settings().get("sql_mode"));
      if (
        why || !results_.changed.contains(targets_[i].schema)
        || std::ranges::count(*changes, change.group, &sql_access::group) > 0)
        return why;
      changes->push_back(change);
      return transaction_.check(*changes, allows_several());
    };
    for (std::size_t i = 0; i < targets_.size(); ++i) {
      const auto& text = plan_.pieces[i].text;
      writes.orders.push_back(
        {targets_[i].branch,
         has_copies ? at_time(text, seconds, session().syntax()) : text});
    }
    run(std::move(writes), [this, changes, done](const std::optional<sql_error>& why) {
      if (!why)
        for (const auto& x : *changes)
          transaction_.note(x);
      done(why);
    });
  };
  if (plan_.what != kind::copies)
    return write_at({});
  ask(
    *targets_.front().branch, "SELECT CAST(@@timestamp AS DECIMAL(20, 6)) LIMIT 1",
    [done, write_at](const query_result& x) {
      if (x.failure || x.rows.empty())
        return done(x.failure.value_or(sql_lost_transaction("it has not told its time")));
      write_at(x.rows[0][0].value_or("0"));
    });
}

/// Within the client's transaction.
void dispatcher::undo_pieces(const sql_error& why) {
  const auto all = branches_of_targets();
  for (const auto* x : all)
    if (transaction_.has_ended_in(x->group(), x->transaction()))
      return end_reading(why, {});
  auto undo = batch{};
  for (auto* x : all)
    undo.orders.push_back({x, fmt::format("ROLLBACK TO SAVEPOINT {}", own_savepoint)});
  run(std::move(undo), [this, why](const std::optional<sql_error>& failure) {
    if (failure)
      return roll_back_all(
        [this, failure] { fail(sql_lost_transaction(failure->text)); });
    if (!results_.has_diverged)
      return end_reading(why, {});
    if (groups_.now() - now_.since >= groups_.config().wait_max)
      repair_copies();                     // They may have differed before.
    now_.touched_before = touched_.size(); // It keeps its locks.
    wait(why);
  });
}

void dispatcher::answer_write() {
  auto result
    = sum_sql_writes(results_.answers, plan_.pieces.front().text, session().syntax());
  if (plan_.what == kind::copies) // Each copy has had the same.
    now_.warnings.rows.resize(
      std::min<std::size_t>(now_.warnings.rows.size(), result.warnings));
  for (const auto& x : results_.answers) // The rows of RETURNING come without an id.
    note_ids({.insert_id = x.rows.empty() ? x.insert_id : now_.first_id.value_or(0)});
  if (insert_id_stamp_ == stamp_)
    result.insert_id = insert_id_;
  answer(std::move(result));
}

void dispatcher::lock_tables() {
  has_listed_locks_ = true;
  auto locks = batch{.is_of_client = true};
  auto all = branches_of_targets();
  std::ranges::sort(all, {}, &sql::branch::group);
  for (auto* x : all) {
    auto text = std::string{};
    for (std::size_t i = 0; i < targets_.size(); ++i)
      if (targets_[i].branch == x)
        text.append(text.empty() ? "LOCK TABLES " : ", ").append(plan_.pieces[i].text);
    locks.orders.push_back({x, std::move(text)});
  }
  run(std::move(locks), [this](const std::optional<sql_error>& why) {
    if (why)
      return unlock_all([this, why] { end_reading(why, {}); });
    end_reading(std::nullopt, [this] { answer({}); });
  });
}

} // namespace troupe::sql

#include "router/sql/port/piece_runner_io.hpp"

#include "router/sql/port/dispatcher_io.hpp"
#include "router/sql/protocol/failures.hpp"

#include <algorithm>
#include <utility>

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

void piece_runner::execute_pieces() {
  if (in_transaction() && plan_.commits)
    return coordinator_.commit_implicitly(branches_.home(), [this] { route(); });
  if (plan_.what == kind::lock_tables && branches_.has_table_locks())
    return coordinator_.unlock_all([this] { route(); });
  for (const auto& x : plan_.pieces) {
    if (!router_.add_target(x.schema))
      return;
    if (targets_.back().branch == nullptr)
      return fail({1049, "42000", fmt::format("Unknown database '{}'", x.schema)});
  }
  if (!router_.admits_targets())
    return;
  const auto is_alone = !in_transaction() && is_autocommit();
  results_ = {};
  if (
    plan_.what == kind::copies && !branches_.has_table_locks()
    && !coordinator_.state().locks_gaps(session().settings())) {
    results_.locks_gaps = is_alone
                          && !coordinator_.state().set_next(
                            "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ");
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
    if (!coordinator_.admits_accesses(accesses))
      return;
  }
  current_.is_payload = false;
  // The claim on its ids ends with this node. A server must not commit them after that, so the
  // statement gets a transaction, as one on several slots does.
  if (
    is_alone && plan_.what == kind::one && !plan_.assigns_insert_id
    && writes_ids_beside_key())
    plan_.what = kind::write;
  if (plan_.what == kind::write || plan_.what == kind::copies)
    return write_pieces();
  coordinator_.join_or_fail(router_.branches_of_targets(), false, [this] {
    if (plan_.what == kind::merge)
      return merge_round();
    if (plan_.what == kind::lock_tables)
      return lock_tables();
    if (plan_.what != kind::one)
      return append_from(0);
    auto part = owner_.relay_part();
    part.insert_id
      = plan_.id_count > 1 ? *current_.first_id : 0; // A server tells the last one.
    const auto execute = [this, part] {
      pass_piece(0, part, [this] {
        owner_.ids().note_ids(current_.ending);
        owner_.passed();
      });
    };
    if (plan_.assigns_insert_id)
      return owner_.ids().give_insert_id(*branches_.leader(), execute);
    owner_.ids().prepare_insert(*branches_.leader(), execute);
  });
}

/// Whether the statement writes ids that another slot could get, too.
bool piece_runner::writes_ids_beside_key() const {
  if (plan_.given_ids.empty() && plan_.id_count == 0)
    return false;
  const auto* layout = groups_.map().find(plan_.name, plan_.tables.front());
  return layout != nullptr && layout->what == table_layout::kind::split
         && layout->id_column() != layout->column(layout->key);
}

// -- reads

/// @pre its branch is the leader.
void piece_runner::pass_piece(std::size_t i, relay_options part, step then) {
  auto* at = targets_[i].branch;
  const auto& text = plan_.pieces[i].text;
  part.database = plan_.name;
  current_.uses_relay = true;
  const auto is_native = part.to_binary && !command_.prepared->columns.is_exact_as_text;
  part.to_binary = part.to_binary && !is_native;
  if (!is_native) {
    owner_.relay().begin_part(part);
    return owner_.pass(*at, query_payload(text), std::move(then));
  }
  branches_.last_at = nullptr;
  at->ask(
    static_cast<char>(command::prepare) + text, prepared_answer_max,
    [this, at, part, then = std::move(then)](const std::optional<std::string>& bytes) {
      if (!bytes || bytes->size() < sql_header_bytes + 5)
        return fail(statement_too_long());
      if ((*bytes)[sql_header_bytes] == '\xff')
        return router_.end_reading(read_sql_error(bytes->substr(sql_header_bytes)), {});
      owner_.relay().begin_part(part);
      // No cursor, and one iteration.
      const auto execution
        = payload_about(command::execute, *bytes).append({'\0', '\1', '\0', '\0', '\0'});
      owner_.pass(
        *at, execution,
        [at, then, closing = payload_about(command::close_statement, *bytes)] {
          at->ask(closing, 0, [then](const auto&) { then(); });
        });
    });
}

void piece_runner::append_from(std::size_t i) {
  if (const auto why = branches_.reason_to_stop())
    return router_.end_reading(why, {});
  const auto is_last = i + 1 == targets_.size();
  const auto go_on_from = [this, i, is_last] {
    if (!is_last)
      return owner_.with_room([this, i] { append_from(i + 1); });
    branches_.last = {-1, owner_.relay().rows(), current_.saved_warnings()};
    branches_.last_at = nullptr;
    owner_.passed();
  };
  branches_.enter(*targets_[i].branch, [this, i, is_last, go_on_from] {
    auto part = owner_.relay_part();
    part.continues = i > 0;
    part.is_last = is_last;
    pass_piece(i, part, [this, go_on_from] {
      if (current_.ending.error != 0)
        owner_.passed();
      else if (owner_.relay().warnings() > 0)
        branches_.gather_warnings(*branches_.leader(), go_on_from);
      else
        go_on_from();
    });
  });
}

void piece_runner::merge_round() {
  struct outcome {
    std::optional<sql::merge_round> round;
    query_result rows;
  };
  const auto x = std::make_shared<outcome>();
  const auto work = [x, merge = plan_.merge] {
    x->round = merge->next();
    if (!x->round)
      x->rows = merge->answer();
  };
  const auto proceed = [this, x] {
    if (x->round)
      return read_round(*x->round);
    x->rows.warnings = static_cast<std::uint16_t>(current_.warnings.rows.size());
    branches_.last.found_rows = plan_.merge->found_rows();
    router_.end_reading(std::nullopt, [this, x] { answer(std::move(x->rows)); });
  };
  if (owner_.is_long_work())
    return owner_.in_worker(work, proceed);
  work();
  proceed();
}

void piece_runner::read_round(const sql::merge_round& round) {
  if (const auto why = branches_.reason_to_stop())
    return router_.end_reading(why, {});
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
    if (is_everywhere || reads.queries.empty())
      reads.queries.push_back({x.branch, round.text.in(x.schema)});
  branches_.run(std::move(reads), [this](const std::optional<sql_error>& why) {
    if (why)
      router_.end_reading(why, {});
    else
      merge_round();
  });
}

// -- writes

void piece_runner::write_pieces() {
  const auto all = router_.branches_of_targets();
  if (in_transaction() || !is_autocommit())
    return coordinator_.join_or_fail(all, true, [this, all] {
      auto marks = batch{};
      for (auto* x : all)
        marks.queries.push_back({x, fmt::format("SAVEPOINT {}", own_savepoint)});
      branches_.run(std::move(marks), [this](const std::optional<sql_error>& why) {
        if (why)
          return router_.end_reading(why, {});
        write_within([this](const std::optional<sql_error>& failure) {
          if (failure)
            return branches_.settle([this, failure] { undo_pieces(*failure); });
          router_.end_reading(std::nullopt, [this] { answer_write(); });
        });
      });
    });
  // BEGIN would release the locks.
  const auto has_locks = branches_.has_table_locks();
  const auto switching = [this, has_locks](const char* text) {
    return has_locks ? batch{{{branches_.leader(), text}}} : batch{};
  };
  const auto finish = [this, switching](const std::optional<sql_error>& why) {
    branches_.run(switching("SET autocommit = 1"), [this, why](const auto&) {
      if (why)
        router_.repeat_or_fail(*why);
      else
        answer_write();
    });
  };
  const auto decide = [this, finish](const std::optional<sql_error>& why) {
    if (why)
      coordinator_.roll_back_all([why, finish] { finish(why); });
    else
      coordinator_.commit_all(finish);
  };
  branches_.run_or_fail(switching("SET autocommit = 0"), [this, all, decide] {
    coordinator_.join(all, true, [this, decide](const std::optional<sql_error>& refusal) {
      if (refusal)
        decide(refusal);
      else
        write_within(decide);
    });
  });
}

/// Executes the pieces in the order of the slots, so that two such statements do not wait for
/// each other in two groups.
void piece_runner::write_within(const outcome_step& done) {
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
      return coordinator_.state().check(*changes, coordinator_.allows_several());
    };
    for (std::size_t i = 0; i < targets_.size(); ++i) {
      const auto& text = plan_.pieces[i].text;
      writes.queries.push_back(
        {targets_[i].branch,
         has_copies ? at_time(text, seconds, session().syntax()) : text});
    }
    branches_.run(
      std::move(writes), [this, changes, done](const std::optional<sql_error>& why) {
        if (!why)
          for (const auto& x : *changes)
            coordinator_.state().note(x);
        done(why);
      });
  };
  if (plan_.what != kind::copies)
    return write_at({});
  branches_.ask(
    *targets_.front().branch, "SELECT CAST(@@timestamp AS DECIMAL(20, 6)) LIMIT 1",
    [done, write_at](const query_result& x) {
      if (x.failure || x.rows.empty())
        return done(x.failure.value_or(transaction_lost("it has not told its time")));
      write_at(x.rows[0][0].value_or("0"));
    });
}

void piece_runner::undo_pieces(const sql_error& why) {
  const auto all = router_.branches_of_targets();
  for (const auto* x : all)
    if (coordinator_.state().has_ended_in(x->group(), x->transaction()))
      return router_.end_reading(why, {});
  auto undo = batch{};
  for (auto* x : all)
    undo.queries.push_back({x, fmt::format("ROLLBACK TO SAVEPOINT {}", own_savepoint)});
  branches_.run(std::move(undo), [this, why](const std::optional<sql_error>& failure) {
    if (failure)
      return coordinator_.roll_back_all(
        [this, failure] { fail(transaction_lost(failure->text)); });
    if (!results_.has_diverged)
      return router_.end_reading(why, {});
    if (groups_.now() - current_.since >= groups_.config().wait_max)
      owner_.ddl().repair_copies(); // They may have differed before.
    coordinator_.keep_touched();    // It keeps its locks.
    router_.wait(why);
  });
}

void piece_runner::answer_write() {
  auto result
    = sum_writes(results_.answers, plan_.pieces.front().text, session().syntax());
  if (plan_.what == kind::copies) // Each copy has had the same.
    current_.warnings.rows.resize(
      std::min<std::size_t>(current_.warnings.rows.size(), result.warnings));
  for (const auto& x : results_.answers) // The rows of RETURNING come without an id.
    owner_.ids().note_ids(
      {.insert_id = x.rows.empty() ? x.insert_id : current_.first_id.value_or(0)});
  result.insert_id = owner_.ids().generated_now().value_or(result.insert_id);
  answer(std::move(result));
}

void piece_runner::lock_tables() {
  router_.note_lock_tables();
  auto locks = batch{.is_of_client = true};
  auto all = router_.branches_of_targets();
  std::ranges::sort(all, {}, &branch::group);
  for (auto* x : all) {
    auto text = std::string{};
    for (std::size_t i = 0; i < targets_.size(); ++i)
      if (targets_[i].branch == x)
        text.append(text.empty() ? "LOCK TABLES " : ", ").append(plan_.pieces[i].text);
    locks.queries.push_back({x, std::move(text)});
  }
  branches_.run(std::move(locks), [this](const std::optional<sql_error>& why) {
    if (why)
      return coordinator_.unlock_all([this, why] { router_.end_reading(why, {}); });
    router_.end_reading(std::nullopt, [this] { answer({}); });
  });
}

} // namespace troupe::sql

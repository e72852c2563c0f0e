#include "router/sql/protocol/session.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/sql/protocol/arguments.hpp"
#include "router/sql/protocol/failures.hpp"
#include "router/sql/protocol/guard.hpp"

#include <algorithm>

namespace troupe::sql {

namespace {

// A session with more stays with one connection.
constexpr std::size_t locks_max = 64;

// Of the routines that a session remembers, and of a read that it can repeat.
constexpr std::size_t routines_max = 256;
constexpr std::size_t cause_bytes_max = 4'096;

// Of the prepared statements of a session. The servers' own limit does not bound them, because
// a connection forgets them when another client gets it.
constexpr std::size_t prepared_bytes_max = std::size_t{32} << 20;

// Stands for the statement that was prepared last.
constexpr auto last_statement = ~std::uint32_t{0};

// The id of a session has the client's number, and above it the number of its resets.
constexpr auto id_step = std::uint64_t{1} << 32;

// The other bits are about one answer.
constexpr auto lasting_status = std::uint16_t{
  status_in_transaction | status_autocommit | status_no_escapes | status_in_read_only
  | status_ansi_quotes};

const auto reads_variable = "@" + std::string{reads_name};

answer_kind answer_to(command x) {
  switch (x) {
    case command::list_fields:
      return answer_kind::fields;
    case command::debug:
    case command::shutdown:
    case command::statistics:
      return answer_kind::single;
    case command::prepare:
      return answer_kind::prepared;
    case command::fetch:
      return answer_kind::rows;
    case command::long_data:
    case command::close_statement:
      return answer_kind::none;
    default:
      return answer_kind::result;
  }
}

bool is_about_prepared(command x) {
  return x == command::execute || x == command::execute_bulk || x == command::long_data
         || x == command::close_statement || x == command::reset_statement
         || x == command::fetch;
}

bool is_boundary(verb x) {
  return x == verb::begin || x == verb::commit || x == verb::rollback;
}

/// Whether the reports of the server say all that it changes.
bool is_transparent(const statement_info& x) {
  if (x.verb == sql::verb::set)
    return !x.has(~std::uint32_t{trait_sets_collation});
  return is_boundary(x.verb) || x.verb == sql::verb::use
         || (x.verb == sql::verb::diagnostics && !x.has(trait_pins))
         || (x.is_safe() && x.tables.empty());
}

/// Whether it may read rows, so that it belongs to the snapshot of its transaction.
bool may_read_rows(const statement_info& x) {
  if (x.verb == sql::verb::other)
    return true;
  const auto evaluates = x.verb == sql::verb::select || x.verb == sql::verb::set
                         || x.verb == sql::verb::evaluate;
  return evaluates
         && (x.has(trait_calls_routine) || (!x.tables.empty() && !x.has(trait_locks_rows)));
}

/// Whether a part of it may be committed although it fails: several statements, a compound
/// one, CALL and EXECUTE.
bool may_commit_parts(const statement_info& x) {
  return x.has(trait_many)
         || ((x.verb == sql::verb::evaluate || x.verb == sql::verb::other) && x.has(trait_calls_routine | trait_pins));
}

syntax::pairs pairs_of(std::string_view charset) {
  if (charset == "gbk" || charset == "gb18030")
    return syntax::pairs::gbk;
  if (charset == "big5")
    return syntax::pairs::big5;
  return charset == "sjis" || charset == "cp932" ? syntax::pairs::sjis
                                                 : syntax::pairs::none;
}

} // namespace

void connection_state::reset() {
  auto fresh = connection_state{};
  fresh.session = session;
  fresh.database = std::move(database); // This and the following survive.
  fresh.takes_many = takes_many;
  fresh.is_writable = is_writable;
  fresh.is_new = false; // The global settings may change until another session gets it.
  fresh.login_results = login_results;
  fresh.login_names = std::move(login_names);
  fresh.has_login_names = false;
  fresh.is_spoiled = is_spoiled;
  fresh.has_old_rights = has_old_rights;
  *this = std::move(fresh);
}

client_session::client_session(session_start start)
    : start_{std::move(start)}, first_tracking_{start_.tracking}, id_{start_.client} {
  syntax_.version = start_.version;
  syntax_.is_mysql = start_.is_mysql;
}

// -- before a command

request client_session::read(std::string_view payload, bool is_whole) const {
  auto result = request{.command = static_cast<sql::command>(payload.front())};
  result.answer = answer_to(result.command);
  result.is_whole = is_whole;
  if (result.command == sql::command::query || result.command == sql::command::prepare) {
    result.what = read_sql_statement(payload.substr(1), syntax_);
    if (!is_whole) // The rest may be anything.
      result.what.traits |= trait_calls_routine | (start_.takes_many ? trait_pins : 0U);
  } else if (result.command == sql::command::use_database) {
    result.what.verb = sql::verb::use;
  } else if (is_about_prepared(result.command)) {
    result.prepared = statement_number(payload);
    if (result.prepared == last_statement && !prepared_.numbers.has_last_failed)
      result.prepared = prepared_.numbers.last;
    if (const auto* found = prepared_.find(result.prepared))
      result.what = found->what;
    result.is_bound = result.command != sql::command::execute || wants_cursor(payload)
                      || writer_.unfinished.contains(result.prepared);
  }
  return result;
}

std::string_view
client_session::text_of(const request& x, std::string_view payload) const {
  if (x.command == sql::command::query || x.command == sql::command::prepare)
    return payload.substr(1);
  const auto* found = prepared_.find(x.prepared);
  return found != nullptr ? std::string_view{found->text} : std::string_view{};
}

const std::string& client_session::database_of(const request& x) const {
  const auto* found = prepared_.find(x.prepared);
  return found != nullptr ? found->database : start_.database;
}

std::optional<sql_error> client_session::refusal(const request& x) {
  if (is_about_prepared(x.command) && prepared_.find(x.prepared) == nullptr)
    return unknown_statement();
  if (x.command == sql::command::prepare && prepared_.held_bytes() >= prepared_bytes_max)
    return too_many_prepared(prepared_bytes_max);
  if (!x.executes())
    return std::nullopt;
  if (divergence_)
    return divergence_;
  const auto& what = x.what;
  if (what.has(trait_sets_reads) && !what.reads)
    return wrong_reads();
  if (
    what.has(trait_last_value) && !what.has(trait_next_value)
    && sequence_ == sequence_value::lost) {
    sequence_ = sequence_value::none;
    pin();
    return lost_sequence();
  }
  if (what.has(trait_asks_found_rows) && last_.of_found_rows == holder::nobody)
    return lost_last();
  // Saved warnings can be shown and counted. The rest needs a server that has them.
  const auto needs_list
    = what.verb == sql::verb::diagnostics && !last_.warnings.empty()
      && last_.cause.empty()
      && !(what.has(trait_shows_warnings) && x.command == sql::command::query);
  if (
    what.has(trait_asks_warnings) && (last_.of_warnings == holder::nobody || needs_list))
    return lost_last();
  return std::nullopt;
}

std::optional<std::string> client_session::saved_answer(const request& x) {
  if (
    x.command != sql::command::query || !x.what.has(trait_shows_warnings)
    || last_.warnings.empty())
    return std::nullopt;
  answered_itself();
  last_.row_count = -1;
  auto result = last_.warnings.substr(0, last_.warnings.size() - 2);
  append_little_endian(result, status_, 2);
  return x.what.has(trait_shows_errors) ? filter_rows(result, "Error") : result;
}

bool client_session::needs_saved_reader(const request& x) const {
  return (x.what.has(trait_asks_found_rows) && last_.of_found_rows == holder::reader)
         || (x.what.has(trait_asks_warnings) && last_.of_warnings == holder::reader);
}

bool client_session::may_read_elsewhere() const {
  if (
    keeps_state() || writer_.keeps_next || writer_.chores.has(sql::chores::audit)
    || reads_.needs_master)
    return false;
  if (in_transaction())
    return (status_ & status_in_read_only) != 0 && transaction_at_ != sql::side::writer;
  return (status_ & status_autocommit) != 0 || reads_.is_read_only;
}

destination client_session::place_of(const request& x) const {
  if (transaction_at_ == sql::side::reader)
    return place_in_snapshot(x);
  if (!x.is_whole || x.is_bound || !may_read_elsewhere())
    return destination::writer;
  if (x.executes() && x.what.is_safe() && !x.what.tables.empty())
    return destination::reader;
  const auto is_neutral = x.what.is_safe() || x.command == sql::command::ping
                          || (!is_boundary(x.what.verb) && x.what.verb != sql::verb::diagnostics
                              && is_transparent(x.what) && !x.what.has(trait_sets_collation));
  return is_neutral && !in_transaction() ? destination::either : destination::writer;
}

destination client_session::place_in_snapshot(const request& x) const {
  if (!x.executes() || !may_read_rows(x.what))
    return destination::writer;
  return x.what.is_safe() && x.is_whole && !x.is_bound && !reads_.needs_master
           ? destination::snapshot
           : destination::conflict;
}

read_freshness
client_session::reads_of(const request& x, read_freshness otherwise) const {
  return x.what.hint.value_or(reads_.level.value_or(otherwise));
}

reports client_session::reports_for(const connection_state& there) const {
  return {there.reports_for_client ? nullptr : &start_.tracking, start_.reads_reports};
}

// -- after a command

bool client_session::is_final(const answer_end& x) {
  constexpr auto interrupted = 1317;
  constexpr auto too_slow = 1969;
  constexpr auto too_slow_for_mysql = 3024;
  // The master may have tables, rights and limits that a slave lacks.
  if (x.failure)
    return x.failure->code == interrupted || x.failure->code == too_slow
           || x.failure->code == too_slow_for_mysql;
  return std::ranges::all_of(x.variables, [](const auto& each) {
    return is_repeatable_setting(each.first, each.second) && each.first != "identity";
  });
}

void client_session::answered(
  const request& x, std::string_view payload, const sql_answer& answer,
  connection_state& there, sql::side side, bool is_small) {
  const auto& out = answer.outcome();
  if (x.command == sql::command::prepare || is_about_prepared(x.command))
    answered_prepared(x, payload, answer, there);
  if (x.answer == answer_kind::none || x.answer == answer_kind::single)
    return;
  take_last(x, out, there, side);
  // At the master, a table may be a view that calls functions.
  const auto may_repeat = x.command == sql::command::query && x.what.is_safe()
                          && (side == sql::side::reader || x.what.tables.empty())
                          && is_small && payload.size() <= cause_bytes_max;
  if (out.warnings > 0 && !out.failure && may_repeat)
    last_.cause = payload;
  if (x.command == sql::command::prepare)
    return;
  // After SET STATEMENT the server reports temporary values, which must not be repeated. If the
  // text may also make lasting changes, the session is pinned, and so repeats nothing.
  has_restored_ = x.what.has(trait_for_itself);
  if (start_.is_mysql && side == sql::side::writer)
    look_for_time_hint(x, payload);
  if (!has_restored_ || x.what.has(trait_pins))
    take_reports(out, there);
  if (
    writer_.clock == session_clock::set_by_client && x.command == sql::command::query
    && x.what.verb == sql::verb::set && !out.failure)
    look_for_default_time(payload);
  take_transaction(x, out, there, side);
  if (side == sql::side::reader)
    return;
  if (x.executes() || x.command == sql::command::fetch) {
    take_state(x, payload, out);
    there.is_dirty = there.is_dirty || writer_.chores.has(sql::chores::save);
  }
  if (start_.is_mysql)
    take_mysql_ending(x, out, there);
  else // An error has no status and no reports.
    writer_.chores.add(sql::chores::report, out.failure || out.has_hidden_changes);
  // A reset would end the locks, but not what else it may have done.
  there.is_spoiled = there.is_spoiled || writer_.is_pinned();
  there.settings = settings_;
}

void client_session::answered_itself() {
  ++last_.number;
  last_.row_count = 0;
}

void client_session::refused(const request& x) {
  // Otherwise `last_statement` would stand for the one before.
  if (x.command == sql::command::prepare)
    prepared_.numbers.has_last_failed = true;
}

void client_session::take_reports(const answer_end& out, connection_state& there) {
  if (out.database) {
    there.database = start_.database = *out.database;
    is_name_of_login_ = false;
  }
  // A MySQL slave may have a transaction without an earlier one whose GTID was lost.
  if (!out.position.empty())
    writes_.add(sql::position{out.position}, !start_.is_mysql);
  if (out.variables.empty())
    return;
  const auto is_first = settings_.empty();
  for (const auto& [name, value] : out.variables) {
    if (auto why = guard_report(name, value)) {
      divergence_ = std::move(why);
      there.is_spoiled = true;
    }
    if (name == "last_insert_id" || name == "identity")
      there.insert_id = insert_id_ = parse_number<std::uint64_t>(value).value_or(0);
    else if (
      name.starts_with("session_track")
      || ((has_restored_ || writer_.clock == session_clock::stopped_by_hint) && name == "timestamp"))
      continue;
    else if (is_first || is_repeatable_setting(name, value))
      settings_.set(name, value);
    else
      take_local_setting(name);
  }
  there.settings = settings_;
  take_settings();
}

void client_session::take_settings() {
  const auto isolation
    = settings_.get(start_.is_mysql ? "transaction_isolation" : "tx_isolation");
  syntax_.charset = pairs_of(settings_.get("character_set_client"));
  reads_.level = parse_read_level(settings_.get(reads_variable));
  reads_.is_read_only
    = settings_.get(start_.is_mysql ? "transaction_read_only" : "tx_read_only") == "ON";
  if (start_.is_mysql) // It has no flag for this.
    syntax_.has_ansi_quotes
      = settings_.get("sql_mode").find("ANSI_QUOTES") != std::string_view::npos;
  reads_.has_snapshots = isolation == "REPEATABLE-READ";
  reads_.needs_master
    = isolation == "SERIALIZABLE" || settings_.get("sql_auto_is_null") == "ON";
}

void client_session::take_status(std::uint16_t status, connection_state& there) {
  if (in_transaction() && (status & status_in_transaction) == 0)
    abort_transaction();
  status_ = status & lasting_status;
  // If MySQL's global value is 0, its flag is wrong until the session changes the value.
  if (start_.is_mysql && settings_.get("autocommit") == "OFF")
    status_ &= static_cast<std::uint16_t>(~status_autocommit);
  syntax_.has_escapes = (status & status_no_escapes) == 0;
  if (!start_.is_mysql)
    syntax_.has_ansi_quotes = (status & status_ansi_quotes) != 0;
  there.transaction = in_transaction() ? transaction_ : 0;
}

void client_session::abort_transaction() {
  status_ &= static_cast<std::uint16_t>(~(status_in_transaction | status_in_read_only));
  ++transaction_;
  transaction_at_.reset();
}

void client_session::take_transaction(
  const request& x, const answer_end& out, connection_state& there, sql::side side) {
  const auto& what = x.what;
  const auto ends = x.executes() && is_boundary(what.verb) && !out.failure;
  // AND CHAIN keeps what SET TRANSACTION has chosen.
  const auto is_special = writer_.keeps_next || what.has(trait_takes_snapshot)
                          || (what.verb != sql::verb::begin && ends);
  if (ends)
    abort_transaction();
  if (out.has_status)
    take_status(out.status, there);
  // Until the chore has asked: a failed statement may have begun a transaction.
  if (out.failure && (status_ & status_autocommit) == 0 && side == sql::side::writer)
    take_status(status_ | status_in_transaction, there);
  if (out.failure && (status_ & status_autocommit) == 0 && side == sql::side::reader)
    take_status(status_ | status_in_transaction | status_in_read_only, there);
  if (!x.executes())
    return;
  const auto decides = side == sql::side::reader
                         ? reads_.has_snapshots && may_read_rows(what)
                         : is_special || (reads_.has_snapshots && may_read_rows(what));
  if (in_transaction() && !transaction_at_ && decides)
    transaction_at_ = side;
  // A statement without InnoDB tables does not use it up.
  writer_.keeps_next
    = (what.has(trait_for_next) && !out.failure)
      || (writer_.keeps_next && !ends && !in_transaction() && what.verb != sql::verb::write);
}

void client_session::take_state(
  const request& x, std::string_view payload, const answer_end& out) {
  const auto& what = x.what;
  if (out.insert_id != 0)
    insert_id_ = out.insert_id;
  writer_.chores.add(sql::chores::save, !is_transparent(what));
  const auto is_explained
    = (what.verb == sql::verb::set && !what.has(trait_calls_routine))
      || what.verb == sql::verb::use || what.has(trait_for_itself);
  if (what.has(trait_pins | trait_last_value) || (out.changed_session && !is_explained))
    pin();
  if (what.has(trait_sets_role))
    writer_.pinned = sql::pin::for_good;
  writer_.chores.add(
    sql::chores::audit,
    out.has_hidden_changes || what.has(trait_for_itself)
      || (what.has(trait_calls_routine) && (out.failure || what.has(trait_asks_tracking))));
  writer_.chores.add(
    sql::chores::report, what.has(trait_for_itself | trait_sets_collation));
  writer_.chores.add(
    sql::chores::results,
    what.has(trait_sets_collation)
      || (what.has(trait_asks_tracking) && !what.is_within_transaction()));
  if (what.has(trait_next_value))
    sequence_ = sequence_value::present;
  else if (
    sequence_ == sequence_value::none && !what.is_harmless() && !is_boundary(what.verb))
    sequence_ = sequence_value::possible;
  for (const auto each : what.routines)
    if (routines_.size() < routines_max && !has_element(routines_, each))
      routines_.push_back(each);
  // A duplicate key shows a row of another client, which the slaves may lack.
  if (
    out.failure
    || (!what.is_harmless() && what.has(trait_for_itself | trait_asks_tracking)))
    writes_.forget();
  if (what.has(trait_sets_reads) && !out.failure) {
    settings_.set(reads_variable, what.reads.value_or(std::string{}));
    take_settings();
  }
  if (what.has(trait_asks_tracking) && !what.is_within_transaction()) {
    writer_.chores.add(sql::chores::tracking);
    if (!out.failure)
      writer_.unreported = read_assigned(text_of(x, payload), syntax_);
    if (what.verb != sql::verb::set)
      pin();
  }
  take_locks(x, payload, out.failure.has_value());
}

void client_session::take_locks(
  const request& x, std::string_view payload, bool has_failed) {
  if (x.what.has(trait_locks_tables) && (!has_failed || x.what.has(trait_many)))
    writer_.locks.has_tables = true;
  else if (x.what.has(trait_unlocks_tables) && !has_failed)
    writer_.locks.has_tables = false;
  if (x.what.has(trait_named_lock)) {
    const auto* prepared = prepared_.find(x.prepared);
    const auto calls = read_lock_calls(
      text_of(x, payload), prepared != nullptr ? prepared->syntax : syntax_,
      prepared != nullptr && !x.is_bound ? text_parameters(payload, *prepared)
                                         : std::vector<std::string>{});
    // With a condition, it may not have been called.
    const auto has_released = calls.releases_all && !has_failed && x.what.tables.empty();
    writer_.locks.names.insert(calls.names.begin(), calls.names.end());
    writer_.locks.has_unknown_names
      = !has_released && (writer_.locks.has_unknown_names || calls.has_unknown_name);
    if (writer_.locks.names.size() > locks_max) {
      writer_.locks.has_unknown_names = true;
      writer_.locks.names.clear();
    }
  }
  writer_.chores.remove(sql::chores::locks);
  writer_.chores.add(
    sql::chores::locks,
    !writer_.locks.names.empty() && x.what.has(trait_named_lock | trait_calls_routine));
}

void client_session::take_last(
  const request& x, const answer_end& out, connection_state& there, sql::side side) {
  const auto& what = x.what;
  there.last_statement = ++last_.number;
  last_.row_count = out.row_count;
  // At MySQL each statement removes the warnings, and other commands repeat their number.
  const auto is_statement = x.executes() || x.command == sql::command::prepare;
  const auto clears = start_.is_mysql ? is_statement : what.clears_warnings();
  const auto has_warnings
    = out.failure
      || (out.warnings > 0 && (!start_.is_mysql || is_statement || x.command == sql::command::fetch));
  const auto is_list = what.verb == sql::verb::diagnostics && !out.failure;
  // Only the connection knows whether another statement has removed its warnings.
  const auto is_held_elsewhere = last_.of_warnings != holder_of(side);
  const auto may_clear = !start_.is_mysql && !is_transparent(what)
                         && what.verb != sql::verb::select && what.verb != sql::verb::set
                         && is_held_elsewhere && !what.has(trait_asks_warnings)
                         && (!what.has(trait_defines_database) || what.has(trait_many));
  const auto had_warnings
    = last_.of_warnings != holder::session || !last_.warnings.empty();
  if (!is_list && (has_warnings || clears || may_clear)) {
    last_.of_warnings = has_warnings              ? holder_of(side)
                        : clears || !had_warnings ? holder::session
                                                  : holder::nobody;
    last_.warnings.clear();
    last_.cause.clear();
    last_.warning_count = last_.error_count = 0;
    there.has_warnings = has_warnings || (there.has_warnings && !clears);
  }
  if (
    !x.executes() || (start_.is_mysql && out.failure)
    || !(what.has(trait_selects | trait_calls_routine) || what.verb == sql::verb::show))
    return;
  there.last_select = last_.select = last_.number;
  last_.found_rows = out.rows;
  const auto is_counted = what.verb == sql::verb::select && !out.failure && !x.is_bound
                          && !what.has(trait_counts_otherwise);
  last_.of_found_rows = is_counted ? holder::session : holder_of(side);
}

void client_session::answered_prepared(
  const request& x, std::string_view payload, const sql_answer& answer,
  connection_state& there) {
  if (x.command == sql::command::prepare) {
    prepared_.numbers.has_last_failed = answer.outcome().failure.has_value();
    if (prepared_.numbers.has_last_failed)
      return;
    const auto number = ++prepared_.numbers.last;
    prepared_.put(
      number, {.text = x.is_whole ? std::string{payload.substr(1)} : std::string{},
               .what = x.what,
               .database = start_.database,
               .settings = settings_,
               .syntax = syntax_,
               .parameter_count = answer.parameter_count(),
               .types = {}});
    there.statements[number] = {answer.statement()};
    if (!x.is_whole)
      writer_.unfinished.insert(number);
    return;
  }
  constexpr auto last_row_sent = 0x80;
  const auto flags = answer.outcome().status;
  const auto has_rows = (flags & status_has_cursor) != 0 && (flags & last_row_sent) == 0;
  if (x.command == sql::command::long_data || has_rows)
    writer_.unfinished.insert(x.prepared);
  else if (!text_of(x, payload).empty())
    writer_.unfinished.erase(x.prepared);
}

void client_session::closed_statement(std::uint32_t number) {
  prepared_.erase(number);
  writer_.unfinished.erase(number);
}

// -- resets and losses

void client_session::reset() {
  start_.tracking = first_tracking_;
  auto fresh = client_session{std::move(start_)};
  fresh.id_ = id_ + id_step;
  fresh.is_name_of_login_ = false;
  fresh.prepared_.numbers.last = prepared_.numbers.last;
  fresh.writes_ = std::move(writes_);
  if (writer_.pinned == sql::pin::for_good)
    fresh.writer_.pinned = sql::pin::for_good;
  *this = std::move(fresh);
}

void client_session::gave_up(sql::side side) {
  if (side == sql::side::reader)
    return;
  if (sequence_ != sequence_value::none)
    sequence_ = sequence_value::lost;
  routines_.clear();
}

void client_session::lost(sql::side side, bool sent) {
  last_.lose(holder_of(side));
  if (side == sql::side::reader) {
    if (transaction_at_ == side)
      abort_transaction();
    return;
  }
  abort_transaction();
  if (sent) // It may have been committed.
    writes_.forget();
  gave_up(side);
  writer_ = {};
}

/// Whether it may be executed twice, if there is no transaction.
bool client_session::is_repeatable(const request& x) const {
  if (!x.is_whole)
    return false;
  // Without autocommit, what it has begun is rolled back.
  return !x.executes() || x.what.is_harmless() || is_boundary(x.what.verb)
         || ((status_ & status_autocommit) == 0 && x.what.is_within_transaction());
}

recovery client_session::after_loss(const request& x, bool sent, sql::side side) const {
  using enum recovery;
  if (side == sql::side::reader) // Slaves execute no writes.
    return transaction_at_ == side ? lost_transaction : repeat;
  if (keeps_state())
    return lost_session;
  if (in_transaction() && x.what.verb == sql::verb::rollback)
    return repeat; // It is rolled back already.
  if (in_transaction())
    return sent && x.executes() && !x.what.is_within_transaction()
               && (status_ & status_in_read_only) == 0
             ? unknown_outcome
             : lost_transaction;
  if (sent && !is_repeatable(x))
    return unknown_outcome;
  return writer_.keeps_next ? lost_transaction : repeat;
}

recovery client_session::after_read_only(const request& x, const answer_end& out) const {
  // Only a result before the error has a status.
  const auto may_have_effect
    = x.executes() && (out.has_status || may_commit_parts(x.what));
  const auto result = after_loss(x, may_have_effect, sql::side::writer);
  // The client has sent all of a long statement already, and will not do so again.
  return result == recovery::repeat && !x.is_whole ? recovery::lost_transaction : result;
}

// -- facts

bool client_session::is_attached() const {
  return sequence_ == sequence_value::present || !routines_.empty()
         || last_.of_warnings == holder::writer;
}

std::optional<std::chrono::seconds> client_session::timeout(std::string_view name) const {
  const auto value = settings_.get(name);
  if (value.empty())
    return std::nullopt;
  return std::chrono::seconds{parse_number<std::int64_t>(value).value_or(0)};
}

std::string client_session::welcome(std::uint8_t number) const {
  if (start_.database.empty() || !start_.tracking.database || !start_.reads_reports)
    return ok_packet(number, status_);
  auto name = std::string{};
  auto changes = std::string{'\1'};
  put_text(name, start_.database);
  put_text(changes, name);
  return ok_packet(number, status_ | status_session_changed, changes);
}

// -- between the sessions that one client has in several groups

void client_session::follow(const client_session& other) {
  constexpr auto of_settings
    = std::uint16_t{status_autocommit | status_no_escapes | status_ansi_quotes};
  // The client may have written here before a reset.
  if (settings_.empty())
    writes_.forget();
  settings_ = other.settings_;
  take_settings();
  syntax_.has_escapes = other.syntax_.has_escapes;
  syntax_.has_ansi_quotes = other.syntax_.has_ansi_quotes;
  status_ = static_cast<std::uint16_t>(
    (status_ & ~of_settings) | (other.status_ & of_settings));
  start_.takes_many = other.start_.takes_many;
  start_.tracking = other.start_.tracking;
  prepared_.numbers = other.prepared_.numbers;
}

void client_session::use(std::string_view name) {
  if (start_.database == name)
    return;
  start_.database = name;
  is_name_of_login_ = false;
}

void client_session::share(std::uint32_t number, sql::prepared statement) {
  closed_statement(number);
  prepared_.put(number, std::move(statement));
}

sql::last_answer client_session::last_answer() const {
  auto result = sql::last_answer{last_.row_count, std::nullopt, std::nullopt};
  if (last_.of_found_rows == holder::session)
    result.found_rows = last_.found_rows;
  if (last_.of_warnings == holder::session)
    result.warnings = last_.warnings;
  return result;
}

void client_session::take_over(const sql::last_answer& x) {
  ++last_.number; // So no connection has executed the last statement.
  last_.select = 0;
  last_.row_count = x.row_count;
  last_.found_rows = x.found_rows.value_or(0);
  last_.of_found_rows = x.found_rows ? holder::session : holder::nobody;
  last_.cause.clear();
  take_warnings(x.warnings ? std::string_view{*x.warnings} : std::string_view{});
  if (!x.warnings)
    last_.of_warnings = holder::nobody;
}

void client_session::take_local_setting(const std::string& name) {
  pin();
  if (name == "timestamp")
    writer_.clock = session_clock::set_by_client;
  if (!name.ends_with("_database") && name != "max_join_size" && name != "profiling")
    local_setting_ = name;
}

} // namespace troupe::sql

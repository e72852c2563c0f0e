// The commands with which a session moves its state to a connection, and reads it from one.
//
// Each query has a LIMIT, because the session may have set `sql_select_limit`.

#include "actors/base/bytes.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/sql/protocol/lexer.hpp"
#include "router/sql/protocol/rewrite.hpp"
#include "router/sql/protocol/session.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

using step_kind = setup_step::kind;

constexpr auto report_all = std::string_view{
  ",@@session.session_track_system_variables='*',@@session.session_track_schema=1,"
  "@@session.session_track_state_change=1,@@session.session_track_transaction_info='OFF'"};

// MySQL refuses to change this within a transaction.
constexpr auto report_gtids
  = std::string_view{",@@session.session_track_gtids='OWN_GTID'"};

constexpr auto tracking_query = std::string_view{
  "SELECT @@session.session_track_system_variables AS variables, "
  "@@session.session_track_schema AS db, @@session.session_track_state_change AS state, "
  "@@session.session_track_transaction_info AS transactions{} LIMIT 1"};

constexpr auto results_query = std::string_view{
  "SELECT @@session.character_set_results AS results, @@session.collation_connection AS "
  "connection, @@global.read_only AS read_only LIMIT 1"};

// Servers do not report SELECT ... INTO @name.
constexpr auto count_variables
  = std::string_view{"(SELECT COUNT(*) FROM information_schema.user_variables "
                     "WHERE variable_name <> 'troupe_reads')"};

constexpr auto count_objects = std::string_view{
  "+ (SELECT SUM(variable_value) FROM information_schema.session_status WHERE variable_name "
  "IN ('COM_CREATE_TEMPORARY_TABLE', 'COM_PREPARE_SQL', 'COM_EXECUTE_IMMEDIATE'))"};

// The executor has looked for variables by `mysql_hidden_query`.
constexpr auto mysql_audit
  = "SELECT LAST_INSERT_ID() AS id, 0 AS hidden, RELEASE_ALL_LOCKS() AS locks LIMIT 1";

constexpr auto changing_traits = std::uint32_t{
  trait_asks_found_rows | trait_asks_row_count | trait_asks_warnings
  | trait_asks_own_number | trait_asks_clients | trait_asks_owner};

setup_step query_step(step_kind what, std::string_view text) {
  return {what, command_payload(command::query, text)};
}

/// @param assignments each with a comma before it.
setup_step set_step(step_kind what, std::string_view assignments) {
  return query_step(what, fmt::format("SET {}", assignments.substr(1)));
}

/// A server reports each variable that is assigned, even if it stays as it is.
setup_step report_step(std::string_view before, const std::vector<std::string>& names) {
  auto all = std::string{before};
  for (const auto& x : names)
    all += fmt::format(",@@session.{0}=@@session.{0}", x);
  return set_step(step_kind::report, all);
}

/// What has to be reported after these variables were set without reports.
std::vector<std::string> names_after(const std::vector<std::string>& assigned) {
  auto result = std::vector<std::string>{"character_set_client", "collation_connection"};
  for (const auto& x : assigned)
    if (x == "character_set_server")
      result.emplace_back("collation_server");
    else if (
      x != "character_set_connection" && x != "character_set_results"
      && !x.starts_with("session_track") && is_repeatable_setting(x, {}))
      result.push_back(x);
  return result;
}

setup_step found_rows_step() {
  return query_step(step_kind::read_found_rows, "SELECT FOUND_ROWS() AS n LIMIT 1");
}

// A ping gets the reports, and keeps the warnings and FOUND_ROWS().
setup_step late_reports_step() {
  return {setup_step::kind::late_reports, command_payload(command::ping)};
}

} // namespace

void client_session::adopt(connection_state& there) const {
  if (there.session == id_)
    return;
  // A session begins with the present global settings.
  // After its reset, MySQL has its own character set, and not that of the login.
  const auto is_fresh = there.is_new && !(start_.is_mysql && id_ != start_.client);
  if (!there.statements.empty() || there.is_dirty || (settings_.empty() && !is_fresh))
    there.needs_reset = true;
  there.session = id_;
  there.has_old_rights = there.has_old_rights || settings_.empty();
  there.interrupt();
}

bool client_session::has_stale_transaction(const connection_state& there) const {
  return there.transaction != 0
         && (!in_transaction() || there.transaction != transaction_);
}

// -- before a command

std::optional<setup_step> client_session::next_step(
  const request& x, connection_state& there, sql::side side) const {
  auto step = first_step(there, side);
  if (!step)
    step = prepare_step(x, there, side);
  if (!step)
    step = context_step(x, settings_, start_.database, there, side);
  if (!step)
    step = last_step(x, there, side);
  if (start_.is_mysql)
    return mysql_step(x, std::move(step), side);
  return step;
}

std::string client_session::all_reports(const connection_state& there) const {
  const auto sets_gtids = start_.is_mysql && there.transaction == 0;
  return fmt::format("{}{}", report_all, sets_gtids ? report_gtids : "");
}

/// The next step of a session that does not know its settings yet.
setup_step client_session::login_step(const connection_state& there) const {
  if (
    start_.is_mysql && id_ == start_.client && !there.has_login_names
    && !there.login_names->empty())
    return query_step(step_kind::login_names, "SET NAMES " + *there.login_names);
  auto names = login_settings(start_.is_mysql);
  if (start_.is_mysql || !there.login_results.empty()) // That would change its collation.
    std::erase(names, "character_set_results");
  return report_step(all_reports(there), names);
}

std::optional<setup_step>
client_session::first_step(const connection_state& there, sql::side side) const {
  if (start_.is_mysql && !there.login_names)
    return query_step(
      side == sql::side::writer ? step_kind::check_role : step_kind::read_login,
      results_query);
  if (there.needs_reset)
    return setup_step{step_kind::reset, command_payload(command::reset)};
  // A former master accepts the writes of administrators.
  if (side == sql::side::writer && !there.is_writable)
    return query_step(step_kind::check_role, results_query);
  if (settings_.empty())
    return login_step(there);
  if (there.takes_many != start_.takes_many)
    return setup_step{
      step_kind::set_option,
      command_payload(command::set_option, {start_.takes_many ? "\0\0" : "\1\0", 2}),
      answer_kind::rows};
  if (has_stale_transaction(there))
    return query_step(step_kind::rollback, "ROLLBACK AND NO CHAIN NO RELEASE");
  return std::nullopt;
}

std::optional<setup_step> client_session::context_step(
  const request& x, sql::settings wanted, const std::string& wanted_database,
  connection_state& there, sql::side side) const {
  const auto looks_again = there.has_old_rights && x.executes()
                           && x.what.clears_warnings() && !x.what.has(changing_traits)
                           && !in_transaction();
  const auto is_login = there.has_old_rights && last_.number == 0;
  const auto changes_database
    = !wanted_database.empty() && !x.lacks_database
      && (there.database != wanted_database || looks_again || is_login);
  // A server reports the name in UTF-8, and takes it in the character set of the client.
  if (changes_database && !is_name_of_login_ && !is_ascii(wanted_database))
    wanted.set("character_set_client", "utf8mb4");
  auto all = wanted.assignments(there.settings);
  if (all.empty())
    there.settings = wanted;
  if (!there.reports_changes && !there.reports_for_client)
    all += all_reports(there);
  else if (
    start_.is_mysql && !there.reports_gtids && !there.reports_for_client
    && there.transaction == 0 && !x.what.has(trait_asks_warnings))
    all += report_gtids;
  if (
    side == sql::side::writer && !writer_.chores.has(sql::chores::save)
    && there.insert_id != insert_id_)
    all += fmt::format(",@@session.last_insert_id={}", insert_id_);
  if (!all.empty()) {
    auto result = set_step(step_kind::settings, all);
    result.settings = std::move(wanted);
    return result;
  }
  if (!changes_database)
    return std::nullopt;
  return setup_step{
    step_kind::use_database, command_payload(command::use_database, wanted_database)};
}

std::optional<setup_step> client_session::prepare_step(
  const request& x, connection_state& there, sql::side side) const {
  const auto* prepared = prepared_.find(x.prepared);
  if (prepared == nullptr || writer_.unfinished.contains(x.prepared))
    return std::nullopt;
  const auto text = rewritten(x, prepared->text, there);
  const auto hash = text ? std::hash<std::string>{}(*text) : 0;
  if (const auto found = there.statements.find(x.prepared);
      found != there.statements.end()) {
    if (found->second.rewritten == hash || !x.executes())
      return std::nullopt;
    auto payload = command_payload(command::close_statement);
    append_little_endian(payload, found->second.number, 4);
    return setup_step{step_kind::close_statement, payload, answer_kind::none, x.prepared};
  }
  if (
    auto step = context_step(
      x, settings_.for_reading_like(prepared->settings), prepared->database, there, side))
    return step;
  return setup_step{
    step_kind::prepare, command_payload(command::prepare, text ? *text : prepared->text),
    answer_kind::prepared, x.prepared, hash};
}

std::optional<setup_step> client_session::last_step(
  const request& x, const connection_state& there, sql::side side) const {
  // Both servers are in a read-only transaction, so that both give its status.
  if (in_transaction() && there.transaction == 0)
    return query_step(step_kind::begin, "START TRANSACTION READ ONLY");
  if (!x.executes())
    return std::nullopt;
  if (x.what.has(trait_asks_warnings) && last_.of_warnings != holder_of(side)) {
    if (x.what.verb == sql::verb::diagnostics && !last_.cause.empty())
      return setup_step{step_kind::warnings, last_.cause};
    if (there.has_warnings)
      return query_step(step_kind::warnings, "DO (SELECT 1 FROM (SELECT 1) t)");
  }
  if (!x.what.has(trait_asks_tracking) || there.reports_for_client)
    return std::nullopt;
  auto all = ',' + start_.tracking.assignments();
  if (!start_.tracking.gtids.empty() && there.transaction == 0)
    all += ",@@session.session_track_gtids=" + utf8_literal(start_.tracking.gtids);
  return set_step(step_kind::client_tracking, all);
}

std::optional<std::string> client_session::rewritten(
  const request& x, std::string_view text, const connection_state& there) const {
  if (!x.what.has(changing_traits) || !x.is_whole)
    return std::nullopt;
  const auto* prepared = prepared_.find(x.prepared);
  auto values = replacements{
    .own_number = start_.client,
    .clients = x.clients ? &*x.clients : nullptr,
    .database = database_of(x)};
  // Preparing is a statement, too. So a prepared one cannot rely on the connection.
  if (there.last_statement != last_.number || prepared != nullptr)
    values.row_count = last_.row_count;
  if (
    last_.of_found_rows == holder::session
    && (there.last_select != last_.select || last_.select == 0))
    values.found_rows = last_.found_rows;
  if (!last_.warnings.empty()) {
    values.warning_count = last_.warning_count;
    values.error_count = last_.error_count;
  }
  return rewrite_sql(text, prepared != nullptr ? prepared->syntax : syntax_, values);
}

std::optional<std::string> client_session::payload_there(
  const request& x, std::string_view payload, connection_state& there) {
  there.is_new = false;
  if (x.command == sql::command::query) {
    const auto text = rewritten(x, payload.substr(1), there);
    return text ? std::optional{command_payload(x.command, *text)} : std::nullopt;
  }
  auto* found = prepared_.find(x.prepared);
  auto* at_server = find_or_null(there.statements, x.prepared);
  if (found == nullptr || at_server == nullptr)
    return std::nullopt;
  return payload_for_server(payload, *found, *at_server);
}

// -- between two commands

std::optional<setup_step> client_session::next_chore(
  const connection_state& there, sql::side side, bool saves) const {
  if (there.session != id_)
    return std::nullopt;
  if (start_.is_mysql)
    return mysql_chore(there, own_chore(there, side, saves), side, saves);
  return own_chore(there, side, saves);
}

setup_step client_session::warnings_step() {
  return query_step(step_kind::read_warnings, "SHOW WARNINGS LIMIT 65535");
}

std::optional<setup_step> client_session::own_chore(
  const connection_state& there, sql::side side, bool saves) const {
  if (has_stale_transaction(there))
    return query_step(step_kind::rollback, "ROLLBACK AND NO CHAIN NO RELEASE");
  const auto is_writer = side == sql::side::writer;
  const auto* clock = writer_.clock == session_clock::stopped_by_hint
                        ? ",@@session.timestamp=DEFAULT"
                        : "";
  if (is_writer && !writer_.chores.has(sql::chores::tracking) && there.reports_for_client)
    return report_step(clock + all_reports(there), names_after(writer_.unreported));
  if (
    is_writer && !writer_.chores.has(sql::chores::tracking)
    && writer_.chores.has(sql::chores::report))
    return report_step(clock, {"collation_connection"});
  if (saves && last_.of_warnings == holder_of(side))
    return warnings_step();
  auto result = is_writer ? next_query(saves) : std::nullopt;
  if ((saves || result) && last_.of_found_rows == holder_of(side))
    return found_rows_step();
  return result;
}

std::optional<setup_step> client_session::step_before_select() const {
  return last_.of_found_rows == holder::writer ? std::optional{found_rows_step()}
                                               : std::nullopt;
}

/// The next query that the writer has to answer.
std::optional<setup_step> client_session::next_query(bool saves) const {
  if (writer_.chores.has(sql::chores::tracking))
    return query_step(
      step_kind::read_tracking,
      fmt::format(
        tracking_query,
        start_.is_mysql ? ", @@session.session_track_gtids AS gtids" : ""));
  if (writer_.chores.has(sql::chores::results))
    return query_step(step_kind::read_results, results_query);
  if (writer_.chores.has(sql::chores::locks)) {
    auto columns = std::string{};
    auto number = 0;
    for (const auto& x : writer_.locks.names)
      columns += fmt::format(", IS_USED_LOCK({}) = CONNECTION_ID() AS l{}", x, number++);
    return query_step(step_kind::read_locks, fmt::format("SELECT 1{} LIMIT 1", columns));
  }
  // It reads tables, which removes the warnings.
  const auto is_due = writer_.chores.has(sql::chores::audit)
                      || (saves && writer_.chores.has(sql::chores::save));
  if (!is_due || keeps_writer() || last_.of_warnings == holder::writer)
    return std::nullopt;
  // No query tells whether a connection has a lock, except the one that releases them.
  auto result = query_step(
    step_kind::audit,
    start_.is_mysql
      ? mysql_audit
      : fmt::format(
        "SELECT LAST_INSERT_ID() AS id, n > 0 AS hidden, 0 {} AS locks FROM (SELECT {} {} AS n) t "
        "LIMIT 1",
        saves ? "/*M!100502 + IF(n > 0, 0, RELEASE_ALL_LOCKS()) */" : "", count_variables,
        writer_.chores.has(sql::chores::audit) ? count_objects : ""));
  result.saves = saves;
  return result;
}

// -- their answers

void client_session::stepped(
  const setup_step& x, const sql_answer& answer, std::string_view bytes,
  connection_state& there, sql::side side) {
  const auto& out = answer.outcome();
  there.last_statement = 0;
  there.is_new = false;
  there.has_warnings = there.has_warnings || out.warnings > 0 || out.failure;
  if (out.failure)
    return chore_failed(there, side);
  if (
    start_.is_mysql && x.payload.starts_with("\3SET ")
    && has_substring(x.payload, "session_track_gtids="))
    there.reports_gtids = x.what != step_kind::client_tracking;
  switch (x.what) {
    case step_kind::login_names:
      there.has_login_names = true;
      return;
    case step_kind::late_reports:
      return take_late_reports(out, there);
    case step_kind::reset:
      return there.reset();
    case step_kind::set_option:
      there.takes_many = start_.takes_many;
      return;
    case step_kind::report:
      return take_report(out, there);
    case step_kind::settings:
      there.settings = x.settings;
      there.reports_changes = !there.reports_for_client;
      if (side == sql::side::writer && !writer_.chores.has(sql::chores::save))
        there.insert_id = insert_id_;
      return;
    case step_kind::use_database:
      there.database = x.payload.substr(1);
      if (std::exchange(is_name_of_login_, false) && out.database)
        there.database = start_.database = *out.database;
      there.has_old_rights = false;
      return;
    case step_kind::begin:
    case step_kind::rollback:
      there.transaction = x.what == step_kind::begin ? transaction_ : 0;
      return;
    case step_kind::close_statement:
      there.statements.erase(x.statement);
      return;
    case step_kind::prepare:
      there.statements[x.statement] = {answer.statement(), {}, x.rewritten};
      return;
    case step_kind::client_tracking:
      there.reports_changes = false;
      there.reports_for_client = there.is_dirty = true;
      return;
    case step_kind::read_warnings:
      if (last_.of_warnings == holder_of(side))
        take_warnings(bytes);
      return;
    case step_kind::warnings:
      there.last_select = 0;
      there.has_warnings = out.warnings > 0;
      if (x.payload == last_.cause) {
        last_.of_warnings = holder_of(side);
        last_.warnings.clear();
      }
      return;
    default:
      return take_answer(x, bytes, there, side);
  }
}

void client_session::take_report(const answer_end& out, connection_state& there) {
  const auto is_first = settings_.empty();
  for (const auto& name : writer_.unreported)
    if (!is_repeatable_setting(name, {}))
      pin();
  there.reports_changes = true;
  there.reports_for_client = false;
  writer_.chores.remove(sql::chores::report);
  writer_.late_reports = sql::late_reports::none;
  writer_.unreported.clear();
  take_reports(out, there);
  if (writer_.clock == session_clock::stopped_by_hint)
    writer_.clock = session_clock::running;
  if (is_first && start_.is_mysql && !there.has_login_names) {
    writer_.chores.add(sql::chores::results);
  } else if (is_first && (start_.is_mysql || !there.login_results.empty())) {
    settings_.set(
      "character_set_results", there.login_names.value_or(there.login_results));
    there.settings = settings_;
  }
  take_status(out.status, there);
}

void client_session::take_answer(
  const setup_step& x, std::string_view bytes, connection_state& there, sql::side side) {
  there.last_select = 0;
  const auto rows = read_sql_rows(bytes);
  if (!rows || rows->empty())
    return chore_failed(there, side);
  if (
    x.what == step_kind::check_role || x.what == step_kind::read_results
    || x.what == step_kind::read_login) {
    take_results(x, rows->front(), there);
  } else if (x.what != step_kind::read_found_rows) {
    take_rows(x, *rows, there);
  } else if (last_.of_found_rows == holder_of(side)) {
    last_.found_rows = number_of<std::uint64_t>(rows->front(), "n").value_or(0);
    last_.of_found_rows = holder::session;
  }
}

void client_session::take_results(
  const setup_step& x, const sql_row& row, connection_state& there) {
  const auto value
    = results_setting(value_of(row, "results"), value_of(row, "connection"));
  const auto read_only = value_of(row, "read_only");
  if (x.what != step_kind::read_results) {
    there.is_writable = read_only == "0" || read_only == "OFF";
    if (start_.is_mysql && !there.login_names)
      there.login_names = value;
    if (there.settings.empty())
      there.login_results = value;
    return;
  }
  writer_.chores.remove(sql::chores::results);
  if (read_only.empty()) // The result is in UTF-16, for example.
    pin();
  settings_.set("character_set_results", value);
  there.settings = settings_;
}

void client_session::take_rows(
  const setup_step& x, const std::vector<sql_row>& rows, connection_state& there) {
  const auto& row = rows.front();
  const auto is_set
    = [&row](std::string_view column) { return value_of(row, column) == "1"; };
  if (x.what == step_kind::read_tracking) {
    start_.tracking = {
      value_of(row, "variables"), is_set("db"), is_set("state"),
      value_of(row, "transactions"),
      there.reports_gtids ? start_.tracking.gtids : value_of(row, "gtids")};
    writer_.chores.remove(sql::chores::tracking);
  } else if (x.what == step_kind::read_locks) {
    auto number = 0;
    for (auto i = writer_.locks.names.begin(); i != writer_.locks.names.end();)
      i = is_set(fmt::format("l{}", number++)) ? std::next(i)
                                               : writer_.locks.names.erase(i);
    writer_.chores.remove(sql::chores::locks);
  } else {
    there.insert_id = insert_id_ = number_of<std::uint64_t>(row, "id").value_or(0);
    there.has_warnings = false;
    writer_.chores.remove(sql::chores::audit);
    if (value_of(row, "hidden") != "0")
      pin();
    there.is_spoiled = there.is_spoiled || writer_.is_pinned();
    has_lost_lock_ = !writer_.is_pinned() && value_of(row, "locks") != "0";
    if (x.saves && !writer_.is_pinned())
      writer_.chores.remove(sql::chores::save);
  }
}

void client_session::take_warnings(std::string_view bytes) {
  const auto rows = read_sql_rows(bytes).value_or(std::vector<sql_row>{});
  last_.of_warnings = holder::session;
  last_.warnings = rows.empty() ? std::string_view{} : bytes;
  last_.warning_count = rows.size();
  last_.error_count = static_cast<std::uint64_t>(std::ranges::count_if(
    rows, [](const sql_row& x) { return value_of(x, "Level") == "Error"; }));
  if (rows.empty())
    last_.cause.clear();
}

/// What cannot be read stays where it is.
void client_session::chore_failed(connection_state& there, sql::side side) {
  last_.lose(holder_of(side));
  there.is_spoiled = true;
  there.reports_for_client = false;
  if (start_.is_mysql && !there.login_names)
    there.login_names.emplace();
  if (has_stale_transaction(there)) {
    there.transaction = 0;
    there.needs_reset = true;
  }
  if (side == sql::side::reader)
    return;
  pin();
  if (writer_.clock == session_clock::stopped_by_hint)
    take_local_setting("timestamp");
  writer_.chores.keep_only_audits();
  writer_.late_reports = sql::late_reports::none;
}

// -- MySQL; docs/internals/sql-port.md explains the differences

// The OK of a step, a SET or a USE would have the late reports, and explain them.
std::optional<setup_step> client_session::mysql_step(
  const request& x, std::optional<setup_step> next, sql::side side) const {
  if (!writer_.may_report_late() || side != sql::side::writer)
    return next;
  const auto takes_them
    = x.executes() ? x.what.verb != sql::verb::set && x.what.verb != sql::verb::use
                   : x.command == sql::command::prepare;
  return next || !takes_them ? std::optional{late_reports_step()} : std::nullopt;
}

std::optional<setup_step> client_session::mysql_chore(
  const connection_state& there, std::optional<setup_step> next, sql::side side,
  bool saves) const {
  if (
    writer_.may_report_late() && side == sql::side::writer && !there.reports_for_client
    && (next || saves || writer_.late_reports == sql::late_reports::urgent))
    return late_reports_step();
  // Each statement removes the warnings.
  if (next && last_.of_warnings == holder_of(side))
    return warnings_step();
  return next;
}

/// After the hint, MySQL restores `timestamp` by assigning the time that it had read before. That
/// stops the clock of the connection, so a chore starts it again, unless the client has stopped it.
void client_session::look_for_time_hint(const request& x, std::string_view payload) {
  if (
    x.command != sql::command::query || writer_.clock == session_clock::set_by_client
    || x.what.is_harmless())
    return;
  if (has_substring(payload, time_hint)) {
    writer_.clock = session_clock::stopped_by_hint;
    writer_.chores.add(sql::chores::report);
  }
}

/// The server reports a time for DEFAULT, too, so only the text tells it from a given one.
void client_session::look_for_default_time(std::string_view payload) {
  auto words = lexer{payload.substr(1), syntax_};
  for (auto word = words.next(); !word.raw.empty(); word = words.next())
    if (
      word.what != lexeme::kind::variable && sql_id(word.inner) == sql_id("timestamp")
      && words.next().is("=")) {
      const auto value = words.next();
      writer_.clock = value.is("default") || value.raw == "0"
                        ? session_clock::running
                        : session_clock::set_by_client;
    }
}

/// Only an OK has reports. The end of a result does not even say that there are some.
void client_session::take_mysql_ending(
  const request& x, const answer_end& out, const connection_state& there) {
  const auto& what = x.what;
  const auto may_call = what.has(trait_calls_routine | trait_many);
  const auto is_ok = !out.failure && out.row_count >= 0;
  if (!there.reports_gtids && !what.is_harmless())
    writes_.forget();
  // No query finds temporary tables.
  if (writer_.chores.has(sql::chores::audit))
    pin();
  writer_.chores.remove(sql::chores::audit);
  if (is_ok) {
    writer_.late_reports = sql::late_reports::none;
  } else if (out.failure || may_call) {
    writer_.late_reports = sql::late_reports::urgent;
  } else if (
    what.verb == sql::verb::select && !what.tables.empty() && !x.has_plain_tables) {
    // A view may call a function.
    writer_.late_reports = std::max(writer_.late_reports, sql::late_reports::possible);
  }
  // The server forgets the GTID at the end of the answer. Of several statements, a result
  // may have come before the last OK.
  if (writer_.may_report_late() || what.has(trait_many))
    writes_.forget();
}

void client_session::take_late_reports(const answer_end& out, connection_state& there) {
  writer_.late_reports = sql::late_reports::none;
  take_reports(out, there);
  take_status(out.status, there);
  if (out.changed_session)
    pin();
  there.is_spoiled = there.is_spoiled || writer_.is_pinned();
}

bool client_session::asks_for_late_reports() {
  if (writer_.may_report_late())
    writer_.late_reports = sql::late_reports::urgent;
  return writer_.may_report_late();
}

} // namespace troupe::sql

// What a session does differently before MySQL. docs/internals/sql-port.md has the reasons.

#include "actors/base/text.hpp"
#include "router/sql/protocol/lexer.hpp"
#include "router/sql/protocol/session.hpp"

#include <utility>

namespace troupe::sql {

namespace {

// A ping gets the reports, and keeps the warnings and FOUND_ROWS().
sql_step late_reports_step() {
  return {sql_step::kind::late_reports, std::string{static_cast<char>(command::ping)}};
}

} // namespace

// The OK of a step, a SET or a USE would have the late reports, and explain them.
std::optional<sql_step> client_session::mysql_step(
  const request& x, std::optional<sql_step> next, sql::side side) const {
  if (!writer_.may_report_late() || side != sql::side::writer)
    return next;
  const auto takes_them
    = x.executes() ? x.what.verb != sql::verb::set && x.what.verb != sql::verb::use
                   : x.command == sql::command::prepare;
  return next || !takes_them ? std::optional{late_reports_step()} : std::nullopt;
}

std::optional<sql_step> client_session::mysql_chore(
  const connection_state& there, std::optional<sql_step> next, sql::side side,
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
    x.command != sql::command::query || writer_.clock == sql_clock::set_by_client
    || x.what.is_harmless())
    return;
  if (has_substring(payload, time_hint)) {
    writer_.clock = sql_clock::stopped_by_hint;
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
      writer_.clock = value.is("default") || value.raw == "0" ? sql_clock::running
                                                              : sql_clock::set_by_client;
    }
}

/// Only an OK has reports. The end of a result does not even say that there are some.
void client_session::take_mysql_ending(
  const request& x, const sql_outcome& out, const connection_state& there) {
  const auto& what = x.what;
  const auto may_call = what.has(sql_calls_routine | sql_many);
  const auto is_ok = !out.failure && out.row_count >= 0;
  if (!there.reports_gtids && !what.is_harmless())
    position_is_known_ = false;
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
  if (writer_.may_report_late() || what.has(sql_many))
    position_is_known_ = false;
}

void client_session::take_late_reports(const sql_outcome& out, connection_state& there) {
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

#include "router/sql/protocol/session.hpp"

#include "router/sql/protocol/packet.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace troupe::router {

namespace {

// A session with more settings stays with one connection.
constexpr std::size_t settings_max = 100;

// Stands for the statement that was prepared last.
constexpr auto last_statement = ~std::uint32_t{0};

// The id of a session has the client's number, and above it the number of its resets.
constexpr auto id_step = std::uint64_t{1} << 32;

constexpr auto report_changes
  = "SET SESSION session_track_system_variables='last_gtid', session_track_schema=1, "
    "session_track_state_change=1, session_track_transaction_info='OFF'";

std::string payload_of(sql_command command, std::string_view rest = {}) {
  return std::string{static_cast<char>(command)}.append(rest);
}

std::string query(std::string_view text) { return payload_of(sql_command::query, text); }

sql_answer_kind answer_to(sql_command x) {
  switch (x) {
    case sql_command::list_fields:
      return sql_answer_kind::fields;
    case sql_command::statistics:
      return sql_answer_kind::single;
    case sql_command::prepare:
      return sql_answer_kind::prepared;
    case sql_command::fetch:
      return sql_answer_kind::rows;
    case sql_command::long_data:
    case sql_command::close_statement:
      return sql_answer_kind::none;
    default:
      return sql_answer_kind::result;
  }
}

bool is_about_prepared(sql_command x) {
  return x == sql_command::execute || x == sql_command::long_data
         || x == sql_command::close_statement || x == sql_command::reset_statement
         || x == sql_command::fetch;
}

} // namespace

sql_request sql_session::read(std::string_view payload) {
  auto result = sql_request{};
  result.command = static_cast<sql_command>(payload.front());
  result.answer = answer_to(result.command);
  switch (result.command) {
    case sql_command::query:
    case sql_command::prepare:
      result.what = read_sql_statement(payload.substr(1));
      if (result.command == sql_command::prepare && result.what.is_setting) {
        result.what.is_setting = false; // Its values may be parameters.
        result.what.keeps_session = true;
        result.what.place = sql_place::writer;
      }
      break;
    case sql_command::list_fields:
      result.what.place = sql_place::reader;
      break;
    case sql_command::use_database:
      result.what.place = sql_place::current;
      result.what.is_clear = true;
      break;
    default:
      break;
  }
  if (!is_about_prepared(result.command))
    return result;
  result.prepared = sql_statement_number(payload);
  if (result.prepared == last_statement)
    result.prepared = last_prepared_;
  const auto found = prepared_.find(result.prepared);
  if (found == prepared_.end())
    return result;
  result.what = found->second.what;
  // Rows and parameters that the server keeps are on one connection only.
  const auto is_whole
    = result.command == sql_command::execute && !wants_sql_cursor(payload);
  if (!is_whole || unfinished_.contains(result.prepared))
    result.what.place = sql_place::writer;
  return result;
}

bool sql_session::is_unknown(const sql_request& x) const {
  return is_about_prepared(x.command) && !prepared_.contains(x.prepared);
}

sql_place
sql_session::place_of(const sql_request& x, const sql_known_writes& known) const {
  if (keeps_session_ || keeps_next_ || in_transaction_ || !commits_itself_)
    return sql_place::writer;
  if (
    x.what.place == sql_place::reader && (known.has(x.what.form) || !position_is_known_))
    return sql_place::writer;
  return x.what.place;
}

void sql_session::adopt(sql_connection_state& there) const {
  if (there.session == id_)
    return;
  const auto has_ours = there.settings_hash == settings_hash_;
  if (
    !there.statements.empty() || there.has_hidden_changes
    || (!has_ours && there.settings_hash != 0))
    there.needs_reset = true;
  there.session = id_;
  there.settings = has_ours ? last_setting_ : 0;
}

std::optional<sql_step>
sql_session::next_state(const sql_request& x, const sql_connection_state& there) const {
  using kind = sql_step::kind;
  if (there.needs_reset)
    return sql_step{kind::reset, payload_of(sql_command::reset)};
  if (!there.reports_changes)
    return sql_step{kind::report_changes, query(report_changes)};
  if (there.takes_many != takes_many_)
    return sql_step{
      kind::set_option,
      payload_of(sql_command::set_option, {takes_many_ ? "\0\0" : "\1\0", 2}),
      sql_answer_kind::rows};
  const auto needs_rights = x.what.place != sql_place::current && !x.what.is_about_last
                            && x.what.boundary == sql_boundary::none;
  const auto looks_again = there.has_old_rights && needs_rights;
  if ((there.database != database_ || looks_again) && !database_.empty())
    return sql_step{kind::use_database, payload_of(sql_command::use_database, database_)};
  for (const auto& each : settings_)
    if (each.number > there.settings)
      return sql_step{
        kind::setting, query(each.text), sql_answer_kind::result, each.number};
  return std::nullopt;
}

std::optional<sql_step> sql_session::next_step(
  const sql_request& x, const sql_connection_state& there, const sql_position* has,
  std::chrono::milliseconds wait) const {
  using kind = sql_step::kind;
  if (auto missing = next_state(x, there))
    return missing;
  if (x.what.needs_insert_id && there.insert_id != insert_id_)
    return sql_step{
      kind::insert_id, query("SET last_insert_id=" + std::to_string(insert_id_)),
      sql_answer_kind::result, insert_id_};
  if (has != nullptr && !has->covers(position_)) {
    const auto seconds = std::chrono::duration<double>{wait}.count();
    return sql_step{
      kind::own_writes, query(
                          "SELECT MASTER_GTID_WAIT('" + to_string(position_) + "', "
                          + std::to_string(seconds) + ") AS late")};
  }
  const auto found = prepared_.find(x.prepared);
  if (found != prepared_.end() && !there.statements.contains(x.prepared))
    return sql_step{
      kind::prepare, payload_of(sql_command::prepare, found->second.text),
      sql_answer_kind::prepared, x.prepared};
  return std::nullopt;
}

void sql_session::stepped(
  const sql_step& x, const sql_answer& answer, sql_connection_state& there) {
  using kind = sql_step::kind;
  switch (x.what) {
    case kind::reset: {
      auto fresh = sql_connection_state{};
      fresh.session = id_;
      fresh.database = std::move(there.database); // This and the following survive.
      fresh.takes_many = there.takes_many;
      fresh.has_old_rights = there.has_old_rights;
      there = std::move(fresh);
      break;
    }
    case kind::report_changes:
      there.reports_changes = true;
      break;
    case kind::set_option:
      there.takes_many = takes_many_;
      break;
    case kind::use_database:
      there.database = database_;
      there.has_old_rights = false;
      break;
    case kind::setting:
      there.settings = x.number;
      // Set here, because the command that follows may fail. Until all settings are made,
      // the hash is that of no session.
      there.settings_hash = x.number == last_setting_ ? settings_hash_ : ~settings_hash_;
      break;
    case kind::insert_id:
      there.insert_id = x.number;
      break;
    case kind::own_writes:
      break;
    case kind::prepare:
      there.statements[static_cast<std::uint32_t>(x.number)]
        = {answer.statement(), false};
      break;
  }
}

std::string sql_session::payload_there(
  const sql_request& x, std::string_view payload, sql_connection_state& there) {
  const auto found = prepared_.find(x.prepared);
  const auto at_server = there.statements.find(x.prepared);
  if (found == prepared_.end() || at_server == there.statements.end())
    return std::string{payload};
  return sql_payload_there(payload, found->second, at_server->second);
}

void sql_session::answered(
  const sql_request& x, std::string_view payload, const sql_answer& answer,
  sql_connection_state& there, bool by_writer) {
  const auto& out = answer.outcome();
  if (x.command == sql_command::reset && !out.failure) {
    reset();
    stepped({.what = sql_step::kind::reset, .payload = {}}, answer, there);
    return;
  }
  if (x.command == sql_command::prepare || is_about_prepared(x.command))
    answered_prepared(x, payload, answer, there);
  if (x.command == sql_command::prepare || x.answer == sql_answer_kind::none)
    return;
  if (out.database) {
    database_ = *out.database;
    there.database = database_;
  }
  if (out.insert_id != 0)
    there.insert_id = insert_id_ = out.insert_id;
  keeps_connection_ = keeps_connection_ || x.what.keeps_connection;
  keeps_session_ = keeps_session_ || x.what.keeps_session;
  keeps_next_ = x.what.is_for_next || (keeps_next_ && x.what.is_clear);
  if (
    out.has_hidden_changes || x.what.is_for_next
    || (out.changed_session && !x.what.is_clear))
    there.has_hidden_changes = true;
  take_outcome(x, out, by_writer);
  if (out.failure)
    return;
  if (x.what.is_setting && x.command == sql_command::query && !keeps_session_) {
    add_setting(x.what, payload.substr(1));
    there.settings = last_setting_;
  }
  there.settings_hash = settings_hash_;
}

void sql_session::take_outcome(
  const sql_request& x, const sql_outcome& out, bool by_writer) {
  const auto has_begun = (out.status & sql_in_transaction) != 0;
  if (out.failure) {
    // An error has no status. An earlier statement of the same text may have begun a
    // transaction, and without autocommit the failed one may have, too.
    in_transaction_ = in_transaction_ || has_begun || (by_writer && !commits_itself_);
  } else if (x.answer == sql_answer_kind::result) {
    in_transaction_ = has_begun;
    commits_itself_ = (out.status & sql_autocommit) != 0;
  }
  if (out.changed_session && !x.what.is_clear)
    keeps_session_ = true;
  if (!out.position.empty()) {
    position_.add(sql_position{out.position});
    position_is_known_ = true;
  }
  // An error has no GTID. A part may have been committed, and a duplicate key shows a row
  // of another client, which the slaves may lack.
  const auto has_failed = out.failure && x.what.place == sql_place::writer;
  if (by_writer && (out.has_hidden_changes || has_failed))
    position_is_known_ = false;
}

void sql_session::add_setting(const sql_statement& x, std::string_view text) {
  std::erase_if(settings_, [&](const setting& former) {
    return former.text == text || (!x.subject.empty() && former.subject == x.subject);
  });
  settings_.push_back({++last_setting_, x.subject, std::string{text}});
  settings_hash_ = 0;
  for (const auto& each : settings_)
    settings_hash_ = settings_hash_ * 31 + std::hash<std::string>{}(each.text);
  if (settings_.size() > settings_max)
    keeps_session_ = true;
}

void sql_session::answered_prepared(
  const sql_request& x, std::string_view payload, const sql_answer& answer,
  sql_connection_state& there) {
  const auto has_failed = answer.outcome().failure.has_value();
  if (x.command == sql_command::prepare) {
    if (has_failed)
      return;
    prepared_[++last_prepared_] = {
      .text = std::string{payload.substr(1)},
      .what = x.what,
      .parameter_count = answer.parameter_count(),
      .types = {}};
    there.statements[last_prepared_] = {answer.statement(), false};
    return;
  }
  if (x.command == sql_command::close_statement) {
    prepared_.erase(x.prepared);
    there.statements.erase(x.prepared);
  }
  const auto has_cursor = (answer.outcome().status & sql_has_cursor) != 0;
  if (x.command == sql_command::long_data || has_cursor)
    unfinished_.insert(x.prepared);
  else if (x.command != sql_command::fetch)
    unfinished_.erase(x.prepared);
}

void sql_session::reset() {
  auto fresh = sql_session{0, std::move(database_), takes_many_};
  fresh.id_ = id_ + id_step;
  fresh.position_ = std::move(position_);
  fresh.position_is_known_ = position_is_known_;
  *this = std::move(fresh);
}

void sql_session::lost_writer(bool sent) {
  in_transaction_ = keeps_next_ = false;
  position_is_known_ = position_is_known_ && !sent; // It may have been committed.
  keeps_connection_ = keeps_session_ = false;
  unfinished_.clear();
}

/// Whether it may be executed twice, if there is no transaction.
bool sql_session::is_repeatable(const sql_request& x) const {
  if (!x.is_whole)
    return false;
  // Without autocommit, what it has begun is rolled back.
  return x.what.place == sql_place::current || x.what.is_harmless
         || x.what.boundary != sql_boundary::none
         || (!commits_itself_ && x.what.is_within_transaction)
         || x.command == sql_command::prepare || x.command == sql_command::list_fields
         || x.command == sql_command::statistics;
}

sql_recovery
sql_session::after_loss(const sql_request& x, bool sent, bool by_writer) const {
  using enum sql_recovery;
  if (!by_writer)
    return repeat; // Slaves execute no writes.
  if (keeps_state())
    return lost_session;
  if (in_transaction_ && x.what.boundary == sql_boundary::rollback)
    return repeat; // It is rolled back already.
  if (in_transaction_)
    return sent && !x.what.is_within_transaction ? unknown_outcome : lost_transaction;
  if (sent && !is_repeatable(x))
    return unknown_outcome;
  return keeps_next_ ? lost_transaction : repeat;
}

std::uint16_t sql_session::status() const {
  return static_cast<std::uint16_t>(
    (in_transaction_ ? sql_in_transaction : 0) | (commits_itself_ ? sql_autocommit : 0));
}

} // namespace troupe::router

// What passes between the sessions that one client has in several groups.

#include "actors/base/containers.hpp"
#include "router/sql/protocol/session.hpp"

#include <utility>

namespace troupe::sql {

void client_session::follow(const client_session& other) {
  constexpr auto of_settings
    = std::uint16_t{sql_autocommit | sql_no_escapes | sql_ansi_quotes};
  // The client may have written here before a reset.
  position_is_known_ = position_is_known_ && !settings_.empty();
  settings_ = other.settings_;
  take_settings();
  syntax_.has_escapes = other.syntax_.has_escapes;
  syntax_.has_ansi_quotes = other.syntax_.has_ansi_quotes;
  status_ = static_cast<std::uint16_t>(
    (status_ & ~of_settings) | (other.status_ & of_settings));
  start_.takes_many = other.start_.takes_many;
  start_.tracking = other.start_.tracking;
  last_prepared_ = other.last_prepared_;
  prepare_has_failed_ = other.prepare_has_failed_;
}

void client_session::use(std::string_view name) {
  if (start_.database == name)
    return;
  start_.database = name;
  is_name_of_login_ = false;
}

void client_session::share(std::uint32_t number, sql::prepared statement) {
  closed_statement(number);
  prepared_bytes_ += sql_bytes_of(statement);
  prepared_.emplace(number, std::move(statement));
}

const sql::prepared* client_session::prepared(std::uint32_t number) const {
  return find_or_null(prepared_, number);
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
    writer_.clock = sql_clock::set_by_client;
  if (!name.ends_with("_database") && name != "max_join_size" && name != "profiling")
    local_setting_ = name;
}

} // namespace troupe::sql

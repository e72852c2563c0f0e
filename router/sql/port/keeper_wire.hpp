/// Converts requests for AUTO_INCREMENT ids, and the SQL error in a reply's `failure` field, to and
/// from protobuf. Shared by the SQL proxy and the *keeper*, the coordinator of sharded databases.
#pragma once

#include "router/sql/map/admin.pb.h"
#include "router/sql/port/keeper_messages.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace troupe::sql {

[[nodiscard]] inline sql::v1::TakeSqlIds ids_to_wire(const id_request& x) {
  auto result = sql::v1::TakeSqlIds{};
  result.set_database(x.database);
  result.set_table(x.table);
  result.set_count(x.count);
  result.set_above(x.above);
  result.mutable_given()->insert(x.given.begin(), x.given.end());
  result.set_has_table_locks(x.has_table_locks);
  return result;
}

[[nodiscard]] inline id_request ids_from_wire(const sql::v1::TakeSqlIds& x) {
  auto result = id_request{x.database(), x.table(), x.count(), x.above()};
  result.given.insert(x.given().begin(), x.given().end());
  result.has_table_locks = x.has_table_locks();
  return result;
}

template <class Reply>
std::optional<sql_error> sql_failure_in(const Reply& x) {
  if (!x.has_failure())
    return std::nullopt;
  const auto& why = x.failure();
  return sql_error{
    static_cast<std::uint16_t>(why.code()),
    why.state().size() == 5 ? why.state() : std::string{"HY000"}, why.text()};
}

template <class Message>
void put_sql_failure(const std::optional<sql_error>& x, Message& to) {
  if (!x)
    return;
  to.mutable_failure()->set_code(x->code);
  to.mutable_failure()->set_state(x->state);
  to.mutable_failure()->set_text(x->text);
}

} // namespace troupe::sql

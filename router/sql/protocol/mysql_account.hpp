/// The accounts of MySQL servers, and their hosts.
#pragma once

#include "router/sql/protocol/account.hpp"
#include "router/sql/protocol/packet.hpp"
#include "router/sql/protocol/result.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

/// Whether MySQL or MariaDB could have an account of this name: it is short, and UTF-8 with
/// at most three bytes for a character. A server may reject the query for another.
[[nodiscard]] bool is_sql_user_name(std::string_view x);

/// As `sql_account_query` and `read_sql_account`.
[[nodiscard]] std::string mysql_account_query(std::string_view user);
[[nodiscard]] account read_sql_mysql_account(const std::vector<sql_row>& rows);

/// Whether the host of an account includes this IP address. None: that depends on the name
/// of the address.
[[nodiscard]] std::optional<bool>
host_includes(std::string_view host, std::string_view address);

/// MySQL chooses the account by the node's address. Returns an error unless it would
/// certainly choose the same one for the client's.
/// @param chosen the host of that account.
[[nodiscard]] std::optional<sql_error> host_refusal(
  std::string_view user, const account& x, std::string_view chosen,
  std::string_view address);

} // namespace troupe::sql

/// The questions about clients that nodes ask each other.
#pragma once

#include "router/sql/protocol/admin.pb.h"
#include "router/sql/protocol/process_list.hpp"

namespace troupe::router {

[[nodiscard]] sql::v1::ClientsQuery to_wire(const sql_clients_question& x);
[[nodiscard]] sql_clients_question from_wire(const sql::v1::ClientsQuery& x);

[[nodiscard]] sql::v1::ClientsQuery::Reply to_wire(const sql_process_list& x);
[[nodiscard]] sql_process_list from_wire(const sql::v1::ClientsQuery::Reply& x);

} // namespace troupe::router

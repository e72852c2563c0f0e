/// The questions about clients that nodes ask each other.
#pragma once

#include "router/sql/protocol/admin.pb.h"
#include "router/sql/protocol/process_list.hpp"

namespace troupe::sql {

[[nodiscard]] sql::v1::ClientsQuery to_wire(const clients_query& x);
[[nodiscard]] clients_query from_wire(const sql::v1::ClientsQuery& x);

[[nodiscard]] sql::v1::ClientsQuery::Reply to_wire(const process_list& x);
[[nodiscard]] process_list from_wire(const sql::v1::ClientsQuery::Reply& x);

} // namespace troupe::sql

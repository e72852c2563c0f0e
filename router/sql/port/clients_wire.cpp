#include "router/sql/port/clients_wire.hpp"

namespace troupe::sql {

sql::v1::ClientsQuery to_wire(const clients_query& x) {
  auto result = sql::v1::ClientsQuery{};
  result.set_servers(x.servers);
  result.set_master(x.master);
  result.set_only_locking(x.only_locking);
  if (!x.kill)
    return result;
  auto& order = *result.mutable_kill();
  order.set_number(x.kill->number);
  order.set_user(x.kill->user);
  order.set_is_query(x.kill->is_query);
  if (x.only_of)
    order.set_only_of(*x.only_of);
  return result;
}

clients_query from_wire(const sql::v1::ClientsQuery& x) {
  auto result = clients_query{
    .servers = x.servers(), .master = x.master(), .only_locking = x.only_locking()};
  if (x.has_kill())
    result.kill = sql_kill{x.kill().number(), x.kill().user(), x.kill().is_query()};
  if (x.kill().has_only_of())
    result.only_of = x.kill().only_of();
  return result;
}

sql::v1::ClientsQuery::Reply to_wire(const process_list& x) {
  auto result = sql::v1::ClientsQuery::Reply{};
  for (const auto& each : x.clients) {
    auto& row = *result.add_clients();
    row.set_number(each.number);
    row.set_user(each.user);
    row.set_host(each.host);
    row.set_database(each.database);
    row.set_is_executing(each.is_executing);
    row.set_milliseconds(each.milliseconds);
    row.set_statement(each.statement);
    row.set_thread(each.thread);
    row.set_slave(each.slave);
  }
  result.mutable_threads()->Add(x.threads.begin(), x.threads.end());
  return result;
}

process_list from_wire(const sql::v1::ClientsQuery::Reply& x) {
  auto result = process_list{.threads = {x.threads().begin(), x.threads().end()}};
  for (const auto& row : x.clients())
    result.clients.push_back(
      {row.number(), row.user(), row.host(), row.database(), row.is_executing(),
       row.milliseconds(), row.statement(), row.thread(), row.slave()});
  return result;
}

} // namespace troupe::sql

#include "router/sql/port/keeper_rpcs.hpp"

#include "router/sql/map/admin.pb.h"
#include "router/sql/port/ask_node_actor.hpp"
#include "router/sql/port/keeper_wire.hpp"

#include <chrono>
#include <utility>

namespace troupe::sql {

namespace {

constexpr auto keeper_deadline = duration{std::chrono::seconds{5}};

sql::v1::OpenSqlJob query_for(const job_opening& x) {
  auto result = sql::v1::OpenSqlJob{};
  result.set_database(x.database);
  result.set_kind(static_cast<sql::v1::OpenSqlJob::Kind>(x.what));
  result.mutable_tables()->Assign(x.tables.begin(), x.tables.end());
  result.set_ticket(x.ticket);
  result.set_statement(x.statement);
  result.set_settings(x.settings);
  return result;
}

sql::v1::StartSqlJob query_for(const job_start& x) {
  auto result = sql::v1::StartSqlJob{};
  result.set_database(x.database);
  result.set_job(x.job);
  result.set_gives_up(x.gives_up);
  return result;
}

sql::v1::AwaitSqlJob query_for(const job_wait& x) {
  auto result = sql::v1::AwaitSqlJob{};
  result.set_database(x.database);
  result.set_job(x.job);
  return result;
}

sql::v1::TakeSqlIds query_for(const id_wish& x) { return ids_to_wire(x); }

keeper_reply reply_of(const sql::v1::OpenSqlJob::Reply& x) {
  return {.number = x.job(), .failure = sql_failure_in(x)};
}

keeper_reply reply_of(const sql::v1::StartSqlJob::Reply&) { return {}; }

keeper_reply reply_of(const sql::v1::AwaitSqlJob::Reply& x) {
  return {
    .failure = sql_failure_in(x),
    .has_ended = x.has_ended(),
    .map_version = x.map_version(),
    .affected = x.affected()};
}

keeper_reply reply_of(const sql::v1::TakeSqlIds::Reply& x) {
  return {
    .number = x.first(),
    .failure = sql_failure_in(x),
    .map_version = x.map_version(),
    .settled = x.settled(),
    .is_contested = x.is_contested(),
    .locked_index = x.locked_index()};
}

template <class Query>
void pass_to_keeper(
  const parts::environment& in, const Query& query,
  const std::function<void(keeper_reply)>& done) {
  ask_node_of_port(
    in, query, keeper_deadline, [done](const expected<typename Query::Reply>& x) {
      done(x ? reply_of(*x) : keeper_reply{.unanswered = sentence_of(x.error())});
    });
}

} // namespace

void ask_sql_keeper(
  const parts::environment& in, const keeper_query& x,
  std::function<void(keeper_reply)> done) {
  std::visit([&](const auto& each) { pass_to_keeper(in, query_for(each), done); }, x);
}

} // namespace troupe::sql

#include "router/sql/supervisor/server_rpcs.hpp"

#include "cluster/membership/ask_peer_actor.hpp"
#include "router/data/catalog_access.hpp"
#include "router/data/snapshot_cell.hpp"
#include "router/sql/supervisor/agent_actor.hpp"
#include "router/sql/supervisor/groups.pb.h"
#include "router/sql/supervisor/record_wire.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

using namespace sql::v1;

/// Asks the node with this name.
template <class Query>
void pass_on(
  const parts::rpc_context& in, const std::string& name, const Query& x,
  const parts::answer<Query>& to) {
  const auto map = in.get<const router::snapshot_cell*>()->read()->map;
  for (const auto& [id, node] : map->nodes())
    if (node.name.value() == name && node.present)
      return cluster::ask_peer(in, id, x, in.deadline, router::or_fail(to, to));
  const auto is_known = std::ranges::any_of(
    map->nodes(), [&name](const auto& each) { return each.second.name.value() == name; });
  to.fail(fail(
    ec::unreachable,
    fmt::format(
      "the node {} is not there; {}see 'members'", name,
      is_known ? "" : "a server is named by its node, as in n1:3307; ")));
}

/// Sends a message to the agent of `node`. If that is another one, it gets the question.
template <class Query, class Message, class Found>
void ask_agent(
  const parts::rpc_context& in, const std::string& node, const Query& x,
  const parts::answer<Query>& to, Message message, Found found) {
  if (node != in.get<cluster::stored_identity>().name.value())
    return pass_on(in, node, x, to);
  in.request<agent_actor>(to, std::move(message), std::move(found));
}

void inspect(
  const parts::rpc_context& in, const InspectServer& x,
  const parts::answer<InspectServer>& to) {
  ask_agent(
    in, x.node(), x, to, sql_inspect{static_cast<std::uint16_t>(x.port())},
    [to](const instance& found) {
      auto reply = InspectServer::Reply{};
      to_wire(found.process, *reply.mutable_process());
      reply.set_id(found.id);
      reply.set_version(found.version);
      reply.set_report_host(found.report_host);
      reply.set_report_port(found.report_port);
      reply.set_databases(found.databases);
      reply.set_runs_events(found.runs_events);
      reply.set_uncopyable(found.uncopyable);
      reply.set_position(found.position);
      reply.set_supervisor(found.supervisor);
      to(std::move(reply));
    });
}

void work(
  const parts::rpc_context& in, const WorkOnServer& x,
  const parts::answer<WorkOnServer>& to) {
  ask_agent(
    in, x.on().node(), x, to,
    sql_work{
      x.ticket(), x.term(), static_cast<sql_job_kind>(x.job() % mysql_jobs),
      from_wire(x.on()), from_wire(x.from()), x.domain()},
    [to](const work_state& state) {
      auto reply = WorkOnServer::Reply{};
      reply.set_done(state.is_done);
      to(std::move(reply));
    });
}

void answer_copy(
  const parts::rpc_context& in, const ReadCopy& x, const parts::answer<ReadCopy>& to) {
  ask_agent(
    in, x.node(), x, to, copy_read{x.ticket(), x.number(), from_wire(x.from())},
    [to](sql_copy_part& part) {
      auto reply = ReadCopy::Reply{};
      reply.set_part(std::move(part.bytes));
      to(std::move(reply));
    });
}

void measure(
  const parts::rpc_context& in, const MeasureDisk& x,
  const parts::answer<MeasureDisk>& to) {
  ask_agent(
    in, x.node(), x, to, sql_measure{from_wire(x.of())}, [to](const sql_disk& disk) {
      auto reply = MeasureDisk::Reply{};
      reply.set_free_bytes(disk.free_bytes);
      to(std::move(reply));
    });
}

} // namespace

std::vector<parts::rpc> server_rpcs() {
  return {
    parts::answering(inspect), parts::among_nodes(parts::answering(work)),
    parts::among_nodes(parts::answering(answer_copy)),
    parts::among_nodes(parts::answering(measure))};
}

} // namespace troupe::sql

#include "actors/engine/asio_loop.hpp"
#include "actors/parts/ask_admin_actor.hpp"
#include "actors/parts/journal_note.hpp"
#include "cluster/founding/identity_store.hpp"
#include "router/sql/port/parts.hpp"
#include "router/sql/protocol/config.hpp"
#include "router/sql/supervisor/config.hpp"
#include "router/sql/supervisor/group_rpcs.hpp"
#include "router/sql/supervisor/groups.pb.h"
#include "router/sql/supervisor/groups_actor.hpp"
#include "router/sql/supervisor/parts.hpp"
#include "router/sql/supervisor/record_wire.hpp"
#include "router/sql/supervisor/server_rpcs.hpp"
#include "router/sql/supervisor/sql_commands.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <iterator>
#include <memory>
#include <string>
#include <utility>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;
using namespace sql::v1;

constexpr auto work_deadline = duration{5s};

// A part of a copy has to be read from the disk.
constexpr auto part_deadline = duration{1min};

supervisor_rules rules_of(const parts::environment& in) {
  const auto& port = in.config_of<config>();
  const auto& group = in.config_of<group_config>();
  return {
    .silent_max = port.check_deadline,
    .check_interval = port.check_interval,
    .drain_max = group.drain_max,
    .alone_after = group.alone_after,
    .rejoins = group.rejoin == sql::rejoin::automatic,
    .disk_free_min = group.disk_free_min.bytes,
    .cluster = to_string(in.get<cluster::charter>().cluster)};
}

// -- messages to the nodes of the servers

void pass_work(
  const actors::directory& names, group_pointer self, const sql_work& x,
  const std::function<void(expected<work_state>)>& done) {
  auto question = WorkOnServer{};
  question.set_ticket(x.ticket);
  question.set_term(x.term);
  question.set_domain(x.domain);
  const auto is_mysql = x.on.process.dialect == sql_dialect::mysql;
  question.set_job(static_cast<std::uint32_t>(x.what) + (is_mysql ? mysql_jobs : 0));
  to_wire(x.on, *question.mutable_on());
  to_wire(x.from, *question.mutable_from());
  parts::ask_admin(
    self, names, question, work_deadline,
    [done](const expected<WorkOnServer::Reply>& reply) {
      if (reply)
        done(work_state{reply->done()});
      else
        done(reply.error());
    });
}

void read_copy(
  const actors::directory& names, worker_pointer self, const std::string& node,
  const copy_read& x, const std::function<void(expected<sql_copy_part>)>& done) {
  auto question = ReadCopy{};
  question.set_node(node);
  question.set_ticket(x.ticket);
  question.set_number(x.number);
  to_wire(x.from, *question.mutable_from());
  parts::ask_admin(
    self, names, question, part_deadline, [done](expected<ReadCopy::Reply> reply) {
      if (reply)
        done(sql_copy_part{std::move(*reply->mutable_part())});
      else
        done(reply.error());
    });
}

void measure_disk(
  const actors::directory& names, group_pointer self, const member& x,
  const std::function<void(std::optional<std::uint64_t> free_bytes)>& done) {
  auto question = MeasureDisk{};
  question.set_node(x.node);
  to_wire(x.process, *question.mutable_of());
  parts::ask_admin(
    self, names, question, work_deadline,
    [done](const expected<MeasureDisk::Reply>& reply) {
      done(reply ? std::optional{reply->free_bytes()} : std::nullopt);
    });
}

// -- actors

expected<actors::child_handle>
start_agent(parts::environment& in, std::shared_ptr<sql_works> works) {
  const auto& config = in.config_of<sql::config>();
  const auto password = read_sql_password(config.password_file);
  if (!password)
    return password.error();
  const auto* environment = in.make<agent_environment>(agent_environment{
    &in.context,
    {config.user, *password},
    std::bind_front(read_copy, std::cref(*in.names)),
    true,
    std::move(works)});
  const auto agent = in.engine->spawn(make_sql_agent, environment);
  in.locator->put(agent);
  return actors::child_handle{agent};
}

expected<actors::child_handle> start_groups(parts::environment& in) {
  const auto& config = in.config_of<sql::config>();
  const auto password = read_sql_password(config.password_file);
  if (!password)
    return password.error();
  auto tls = std::shared_ptr<const sql::server_tls>{};
  if (config.server_tls == sql_switch::on) {
    auto loaded = sql::server_tls::load(config.server_ca);
    if (!loaded)
      return loaded.error();
    tls = std::move(*loaded);
  }
  const auto& identity = in.get<cluster::stored_identity>();
  const auto* environment = in.make<sql_group_environment>(sql_group_environment{
    &in.context,
    identity.id,
    to_string(identity.id) + "/" + std::to_string(identity.incarnation.value())
      + (in.restart_count > 0 ? "." + std::to_string(in.restart_count) : ""),
    in.get<router::data_client_actor>(),
    in.get<router::data_router_actor>(),
    &in.loops->of_node().sockets(),
    rules_of(in),
    {config.user, *password},
    std::bind_front(pass_work, std::cref(*in.names)),
    std::bind_front(measure_disk, std::cref(*in.names)),
    [locator = in.locator](const std::string& group, const std::string& text) {
      parts::note(
        *locator, {.kind = "master",
                   .text = "databases " + group + ": " + text,
                   .subject = "sql " + group});
    },
    parts::alerts_of(*in.locator),
    std::move(tls)});
  const auto actor = in.engine->spawn(
    make_sql_groups,
    groups_environment{
      &in.context, environment, in.get<registry::registry_actor>(), in.get<agent_actor>(),
      identity.name.value(), in.config_of<group_config>().script});
  in.locator->put(actor);
  return actors::child_handle{actor};
}

std::vector<actors::child_spec> group_children(parts::environment& in) {
  if (in.loops == nullptr) // Simulated nodes have no database servers.
    return {};
  return {
    {"sql-agent", [&in, works = std::make_shared<sql_works>()](
                    auto&) { return start_agent(in, works); }},
    {"sql-groups", [&in](auto&) { return start_groups(in); }}};
}

} // namespace

parts::part sql_group_part() {
  auto questions = group_rpcs();
  std::ranges::move(server_rpcs(), std::back_inserter(questions));
  return {
    .name = "sql-groups",
    .stage = parts::part_stage::member,
    .needs = {"data", "journal"},
    .config = {schema_of<group_config>()},
    .children = group_children,
    .rpcs = std::move(questions),
    .commands = {sql_command()},
  };
}

} // namespace troupe::sql

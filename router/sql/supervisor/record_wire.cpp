#include "router/sql/protocol/record.pb.h"
#include "router/sql/protocol/roles.hpp"
#include "router/sql/supervisor/record.hpp"

namespace troupe::sql {

using v1::GroupMember;
using v1::GroupRecord;

void to_wire(const process& x, v1::ServerProcess& out) {
  out.mutable_command()->Assign(x.command.begin(), x.command.end());
  out.set_folder(x.folder);
  out.set_user(x.user);
  out.set_group(x.group);
  out.set_unit(x.unit);
  out.set_socket(x.socket);
  out.set_data(x.data);
  out.set_pid_file(x.pid_file);
  out.set_binlog(x.binlog);
  out.set_mysql(x.dialect == sql_dialect::mysql);
  out.set_options(x.options);
}

process from_wire(const v1::ServerProcess& x) {
  return {
    {x.command().begin(), x.command().end()},
    x.folder(),
    x.user(),
    x.group(),
    x.unit(),
    x.socket(),
    x.data(),
    x.pid_file(),
    x.binlog(),
    x.mysql() ? sql_dialect::mysql : sql_dialect::mariadb,
    x.options()};
}

void to_wire(const member& x, GroupMember& out) {
  out.set_id(x.id);
  out.set_host(x.address.host);
  out.set_port(x.address.port);
  out.set_node(x.node);
  out.set_own_port(x.own_port);
  out.set_task(static_cast<GroupMember::Task>(x.task));
  out.set_why(x.why);
  out.set_was_master(x.was_master);
  out.set_unlogged(x.unlogged);
  to_wire(x.process, *out.mutable_process());
}

member from_wire(const GroupMember& x) {
  return {
    x.id(),
    {x.host(), static_cast<std::uint16_t>(x.port())},
    x.node(),
    static_cast<std::uint16_t>(x.own_port()),
    static_cast<member_task>(x.task()),
    x.why(),
    from_wire(x.process()),
    x.was_master(),
    x.unlogged()};
}

std::string encode(const record& x) {
  auto out = GroupRecord{};
  out.set_epoch(x.epoch);
  out.set_state(static_cast<GroupRecord::State>(x.what));
  if (x.dialect == sql_dialect::mysql) {
    out.set_mysql_state(out.state());
    out.set_state(GroupRecord::MYSQL);
  }
  out.set_master(x.master);
  out.set_trouble(x.failure);
  out.mutable_holders()->Assign(x.holders.begin(), x.holders.end());
  out.set_supervisor(x.supervisor);
  out.set_term(x.term);
  out.set_wanted(x.wanted);
  out.set_former(x.former);
  out.set_alone(x.is_alone);
  out.set_check_hosts(x.checks_hosts);
  out.set_run_events(x.runs_events);
  out.set_domain(x.domain);
  out.set_cluster(x.cluster);
  out.set_outdated(x.is_outdated);
  out.set_newest(to_string(x.newest));
  for (const auto& [id, has] : x.committed) {
    auto* each = out.add_committed();
    each->set_holder(id);
    each->set_position(to_string(has));
  }
  for (const auto& each : x.members)
    to_wire(each, *out.add_members());
  return out.SerializeAsString();
}

expected<record> decode_record(std::string_view bytes) {
  const auto roles = read_sql_roles(bytes);
  if (!roles)
    return roles.error();
  auto in = GroupRecord{};
  in.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
  auto result = record{};
  result.epoch = in.epoch();
  result.what = roles->what;
  if (in.state() == GroupRecord::MYSQL)
    result.dialect = sql_dialect::mysql;
  result.master = in.master();
  result.failure = in.trouble();
  result.holders = {in.holders().begin(), in.holders().end()};
  result.supervisor = in.supervisor();
  result.term = in.term();
  result.wanted = in.wanted();
  result.former = in.former();
  result.is_alone = in.alone();
  result.checks_hosts = in.check_hosts();
  result.runs_events = in.run_events();
  result.domain = in.domain();
  result.cluster = in.cluster();
  result.is_outdated = in.outdated();
  result.newest = position{in.newest()};
  for (const auto& each : in.committed())
    result.committed[each.holder()] = position{each.position()};
  for (const auto& each : in.members())
    result.members.push_back(from_wire(each));
  return result;
}

} // namespace troupe::sql

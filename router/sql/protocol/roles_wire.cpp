#include "actors/base/containers.hpp"
#include "router/sql/protocol/record.pb.h"
#include "router/sql/protocol/roles.hpp"

#include <algorithm>
#include <limits>

namespace troupe::sql {

namespace {

using v1::GroupMember;
using v1::GroupRecord;

actors::address address_in(const GroupMember& x) {
  return {x.host(), static_cast<std::uint16_t>(x.port())};
}

GroupRecord::State state_in(const GroupRecord& x) {
  return x.state() == GroupRecord::MYSQL ? x.mysql_state() : x.state();
}

bool is_valid(const GroupRecord& x) {
  return GroupRecord::State_IsValid(state_in(x)) && state_in(x) != GroupRecord::MYSQL
         && std::ranges::all_of(x.members(), [](const GroupMember& each) {
              return GroupMember::Task_IsValid(each.task()) && each.id() > 0
                     && !each.host().empty() && each.port() > 0
                     && each.port() <= std::numeric_limits<std::uint16_t>::max();
            });
}

} // namespace

std::string_view to_string(published_roles::state x) {
  switch (x) {
    case published_roles::state::serving:
      return "serving";
    case published_roles::state::switching:
      return "switching";
    case published_roles::state::lost:
      return "lost";
  }
  return "?";
}

std::string roles_key(std::string_view group) {
  return "sql/" + std::string{group} + "/roles";
}

expected<published_roles> read_sql_roles(std::string_view value) {
  auto record = GroupRecord{};
  if (
    !record.ParseFromArray(value.data(), static_cast<int>(value.size()))
    || !is_valid(record))
    return fail(ec::malformed, "the roles of the database servers are malformed");
  auto result = published_roles{};
  result.epoch = record.epoch();
  result.what = static_cast<published_roles::state>(state_in(record));
  if (record.outdated() && result.what == published_roles::state::serving)
    result.what = published_roles::state::switching; // It was just restored.
  result.failure = record.trouble();
  result.checks_hosts = record.check_hosts();
  for (const auto& x : record.members()) {
    result.servers.push_back(address_in(x));
    if (x.id() == record.master() && result.what == published_roles::state::serving)
      result.master = address_in(x);
    else if (x.task() == GroupMember::NONE && !x.was_master())
      result.readers.push_back(address_in(x));
  }
  return result;
}

std::string print_sql_roles(const published_roles& x) {
  auto record = GroupRecord{};
  record.set_epoch(x.epoch);
  record.set_state(static_cast<GroupRecord::State>(x.what));
  record.set_trouble(x.failure);
  record.set_check_hosts(x.checks_hosts);
  for (const auto& server : x.servers) {
    auto& member = *record.add_members();
    member.set_id(static_cast<std::uint32_t>(record.members_size()));
    member.set_host(server.host);
    member.set_port(server.port);
    if (x.master == server)
      record.set_master(member.id());
    else if (!has_element(x.readers, server))
      member.set_task(GroupMember::COPY);
  }
  return record.SerializeAsString();
}

} // namespace troupe::sql

#include "actors/base/config_value.hpp"
#include "actors/base/containers.hpp"
#include "cluster/membership/ask_peer_actor.hpp"
#include "router/data/catalog_access.hpp"
#include "router/data/snapshot_cell.hpp"
#include "router/sql/keeper/action.hpp"
#include "router/sql/protocol/config.hpp"
#include "router/sql/protocol/roles.hpp"
#include "router/sql/supervisor/admin.hpp"
#include "router/sql/supervisor/domains.hpp"
#include "router/sql/supervisor/group_actor.hpp"
#include "router/sql/supervisor/groups.pb.h"
#include "router/sql/supervisor/newcomers.hpp"
#include "router/sql/supervisor/record.hpp"
#include "router/sql/supervisor/statements.hpp"

#include <algorithm>
#include <chrono>
#include <limits>
#include <memory>
#include <string>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;
using namespace v1;

using known_groups = std::vector<group_view>;

constexpr auto roles_deadline = duration{5s};

router::data_map_ptr map_of(const parts::rpc_context& in) {
  return in.get<const router::snapshot_cell*>()->read()->map;
}

/// Passes an rpc to the node that supervises.
template <class Query>
void forward(const parts::rpc_context& in, Query x, const parts::answer<Query>& to) {
  const auto supervisor = map_of(in)->master_of(storage::catalog_shard);
  if (!supervisor)
    return to.fail(
      fail(ec::unreachable, "the catalog has no master at the moment; try again later"));
  x.set_forwarded(true);
  cluster::ask_peer(in, *supervisor, x, in.deadline, router::or_fail(to, to));
}

record_map records_of(const known_groups& known) {
  auto result = record_map{};
  for (const auto& x : known)
    result.emplace(x.group, x.record);
  return result;
}

/// Fails while a node of a release runs, which could become the supervisor.
error check_upgraded(const parts::rpc_context& in) {
  const auto map = map_of(in);
  for (const auto& [_, node] : map->nodes())
    if (node.present && !node.resp_cluster_port)
      return fail(
        ec::wrong_state,
        fmt::format(
          "the node {} runs an earlier release; upgrade it first", node.name.value()));
  return {};
}

// -- the groups

std::string state_of(const record& group, const member& x, const server_view& server) {
  using enum member_task;
  switch (group.is_outdated ? none : x.task) {
    case install:
      return "installing";
    case restart:
      return "restarting";
    case copy:
      return "copying";
    case ask_copy:
    case ask_restart:
      return "waits";
    case leave:
      return "leaving";
    case none:
      break;
  }
  if (!server.is_connected)
    return "down";
  if (group.is_outdated)
    return "unknown";
  if (x.id == group.master)
    return group.what == record::state::serving ? "master" : "opening";
  return server.info && server.info->is_connected ? "slave" : "joining";
}

/// What differs between the master and the others.
void compare_with_master(const group_view& x, member_id id, GroupServer& row) {
  const auto* master = find_or_null(x.servers, x.record.master);
  const auto& info = x.servers.at(id).info;
  if (!info || master == nullptr || !master->info)
    return;
  const auto& there = *master->info;
  for (auto& text : warn_of_globals(info->globals, there.globals))
    row.add_warnings(std::move(text));
  if (info->is_connected && !x.record.holders.contains(id))
    if (auto text = warn_of_extra_domain(info->received, there.applied); !text.empty())
      row.add_warnings(std::move(text));
}

/// For the row of the master.
void warn_of_domains(const group_view& x, const record_map& all, GroupServer& row) {
  const auto& info = x.servers.at(x.record.master).info;
  if (auto text = warn_of_domain(x.group, all); !text.empty())
    row.add_warnings(std::move(text));
  else if (
    info && !info->is_read_only && x.record.domain != 0
    && x.record.dialect == sql_dialect::mariadb && info->domain != x.record.domain)
    row.add_warnings(fmt::format(
      "its gtid_domain_id is {}, but that of its group is {}; use 'sql domain {}'",
      info->domain, x.record.domain, x.group));
}

GroupView view_of(const group_view& x, const record_map& all) {
  auto result = GroupView{};
  result.set_group(x.group);
  result.set_state(std::string{to_string(x.record.what)});
  result.set_epoch(x.record.epoch);
  result.set_trouble(x.record.failure);
  for (const auto& member : x.record.members) {
    const auto& server = x.servers.at(member.id);
    auto& row = *result.add_servers();
    row.set_server(to_string(member.address));
    row.set_state(state_of(x.record, member, server));
    row.set_remedy(member.why.empty() ? server.failure : member.why);
    if (member.id == x.record.master && x.record.is_alone && row.remedy().empty())
      row.set_remedy("no slave confirms its writes, so only it has the newest ones");
    if (server.receives_nothing)
      row.set_remedy("it receives nothing from the master; look at its disk and network");
    if (server.is_short_of_disk)
      row.set_remedy("its disk is almost full; delete files there, or enlarge it");
    if (member.id == x.record.master && x.commit_wait) {
      const auto seconds = to_seconds(x.commit_wait->time);
      row.set_commit_waits_seconds(seconds);
      row.set_remedy(
        fmt::format("commits have waited for {:.0f} s: {}", seconds, x.commit_wait->why));
    }
    for (const auto& risk : server.risks)
      row.add_warnings(risk.text);
    compare_with_master(x, member.id, row);
    if (member.id == x.record.master)
      warn_of_domains(x, all, row);
    if (server.disk_free_bytes)
      row.set_disk_free_bytes(*server.disk_free_bytes);
    if (server.info)
      row.set_position(to_string(server.info->applied));
    if (server.info && server.info->lag && member.id != x.record.master)
      row.set_lag_seconds(to_seconds(*server.info->lag));
  }
  return result;
}

/// What the catalog has said last, because nobody supervises the group.
GroupView last_known(const group_view& x, const error& why) {
  auto result = GroupView{};
  result.set_group(x.group);
  result.set_state("unsupervised");
  result.set_epoch(x.record.epoch);
  result.set_trouble(
    "nobody supervises the servers at the moment, so no new master is chosen: "
    + sentence_of(why));
  for (const auto& member : x.record.members) {
    auto& row = *result.add_servers();
    row.set_server(to_string(member.address));
    row.set_state("unknown");
    row.set_remedy(
      member.id == x.record.master ? "it was the master" : "it was not the master");
  }
  return result;
}

GroupsQuery::Reply last_known(const known_groups& all, const error& why) {
  auto reply = GroupsQuery::Reply{};
  for (const auto& x : all)
    *reply.add_groups() = last_known(x, why);
  return reply;
}

void list(
  const parts::rpc_context& in, const GroupsQuery& x,
  const parts::answer<GroupsQuery>& to) {
  const auto groups = in.get<groups_actor>();
  if (!groups)
    return to({});
  in.request<groups_actor>(to, list_groups{}, [=](const known_groups& known) {
    if (known.empty())
      return to({});
    if (!x.forwarded()) {
      auto half = in; // Leaves time for an answer without the supervisor.
      half.deadline /= 2;
      return forward(
        half, x, parts::answer<GroupsQuery>{[=](expected<GroupsQuery::Reply> reply) {
          to(reply ? std::move(*reply) : last_known(known, reply.error()));
        }});
    }
    const auto all = parts::gathering<GroupsQuery::Reply>::make(
      known.size(), [to](GroupsQuery::Reply& reply) { to(std::move(reply)); });
    const auto records = std::make_shared<const record_map>(records_of(known));
    for (const auto& group : known)
      in.self->request(groups, in.deadline, group_query{group.group})
        .then(
          [all, records](const group_view& found) {
            *all->state.add_groups() = view_of(found, *records);
            all->one_less();
          },
          [all, group](const error& why) {
            *all->state.add_groups() = last_known(group, why);
            all->one_less();
          });
  });
}

// -- new servers

struct server_place {
  std::string node;
  std::uint16_t port = 0;
};

expected<server_place> read_place(const std::string& text) {
  const auto colon = text.rfind(':');
  const auto port = read_number(
    colon == std::string::npos ? "" : text.substr(colon + 1),
    std::numeric_limits<std::uint16_t>::max());
  if (!port || *port == 0)
    return fail(
      ec::invalid_argument,
      "'" + text + "' is not NODE:PORT, such as n1:3306; 'members' lists the nodes");
  return server_place{text.substr(0, colon), static_cast<std::uint16_t>(*port)};
}

/// Calls `done` with the groups that this node knows, unless that fails.
template <class Query, class Done>
void with_records(
  const parts::rpc_context& in, const parts::answer<Query>& to, Done done) {
  in.request<groups_actor>(
    to, list_groups{}, [done](const known_groups& known) { done(records_of(known)); });
}

error group_exists(const std::string& group) {
  return fail(
    ec::already_exists,
    "there is a group '" + group + "' already; 'sql add' gives it another server");
}

/// Finds the server. `done` gets it without a server_id.
void find_member(
  const parts::rpc_context& in, const std::string& text, bool may_have_data,
  bool may_be_untested, const parts::receiver<new_server>& done) {
  const auto place = read_place(text);
  if (!place)
    return done(place.error());
  auto query = InspectServer{};
  query.set_node(place->node);
  query.set_port(place->port);
  in.ask(query, [=, map = map_of(in)](const expected<InspectServer::Reply>& found) {
    const auto refuse
      = [&](ec code, const std::string& why) { done(fail(code, text + ": " + why)); };
    if (!found)
      return refuse(code_of(found.error()), sentence_of(found.error()));
    const auto dialect = sql_dialect_of(found->version());
    if (const auto why = version_failure(dialect, found->version()); !why.empty())
      return refuse(ec::invalid_argument, why);
    if (const auto why = text_for_untested(dialect, found->version());
        !why.empty() && !may_be_untested)
      return refuse(
        ec::invalid_argument,
        fmt::format("it is {}; use one of those, or add --untested", why));
    if (const auto why = check_upgraded(in); why && dialect == sql_dialect::mysql)
      return refuse(code_of(why), "it is MySQL, and " + sentence_of(why));
    auto member = sql::member{};
    member.node = place->node;
    member.own_port = place->port;
    member.process = from_wire(found->process());
    if (const auto place_of = options_place_of(member.process); !place_of)
      return refuse(code_of(place_of.error()), sentence_of(place_of.error()));
    member.address = {found->report_host(), place->port};
    if (found->report_port() != 0)
      member.address.port = static_cast<std::uint16_t>(found->report_port());
    for (const auto& [_, node] : map->nodes())
      if (node.name.value() == place->node && member.address.host.empty())
        if (const auto link = actors::parse_address(node.endpoints.link))
          member.address.host = link->host;
    done(new_server{
      text, std::move(member), may_have_data ? std::string{} : found->databases(),
      found->runs_events(), found->uncopyable(),
      sql::position{found->databases().empty() ? "" : found->position()},
      found->supervisor()});
  });
}

void write_group(
  const parts::rpc_context& in, const std::string& group, const record& x,
  const parts::answer<FoundGroup>& to) {
  const auto put = router::put_at_version(roles_key(group), encode(x), 0);
  router::catalog_access{in, roles_deadline}.write(
    "sql/", put, [to, group](const router::catalog_written& y) {
      if (y.why)
        return to.fail(y.why == ec::wrong_state ? group_exists(group) : y.why);
      to({});
    });
}

sql::record first_record(const std::vector<new_server>& servers, std::uint32_t domain) {
  auto record = sql::record{};
  record.domain = domain;
  for (const auto& each : servers) {
    auto& member = record.members.emplace_back(each.member);
    member.id = static_cast<member_id>(record.members.size());
    member.task = member.id == 1 ? member_task::install : member_task::copy;
  }
  record.epoch = 1;
  record.what = sql::record::state::switching;
  record.master = record.former = 1;
  record.holders = {1};
  record.is_alone = true; // A commit that waits for a slave would hold up its copy.
  record.dialect = servers.front().member.process.dialect;
  record.checks_hosts = true;
  record.runs_events = servers.front().runs_events;
  return record;
}

void found_beside(
  const record_map& groups, const parts::rpc_context& in, const FoundGroup& x,
  const parts::answer<FoundGroup>& to) {
  if (groups.contains(x.group()))
    return to.fail(group_exists(x.group()));
  const auto domain = domain_for(x.group(), groups);
  if (!domain)
    return to.fail(domain.error());
  using members = std::vector<expected<new_server>>;
  const auto count = static_cast<std::size_t>(x.servers_size());
  const auto all = parts::gathering<members>::make(count, [=](members& found_all) {
    auto servers = std::vector<new_server>{};
    for (auto& each : found_all) {
      if (!each)
        return to.fail(each.error());
      servers.push_back(std::move(*each));
    }
    if (const auto why = check_newcomers(servers, groups))
      return to.fail(why);
    if (const auto& first = servers.front(); !first.uncopyable.empty())
      return to.fail(
        fail(ec::wrong_state, first.name + ": " + text_for_uncopyable(first.uncopyable)));
    write_group(
      in, x.group(), first_record(servers, check_upgraded(in) ? 0 : *domain), to);
  });
  all->state.resize(count, fail(ec::internal, "not asked"));
  for (auto i = std::size_t{0}; i < count; ++i)
    find_member(
      in, x.servers(static_cast<int>(i)), i == 0 || x.overwrite(), x.untested(),
      [all, i](expected<new_server> member) {
        all->state[i] = std::move(member);
        all->one_less();
      });
}

void found(
  const parts::rpc_context& in, const FoundGroup& x,
  const parts::answer<FoundGroup>& to) {
  if (!in.need<router::data_client_actor>(to))
    return;
  if (in.node->config_of<config>().password_file.empty())
    return to.fail(fail(
      ec::invalid_config,
      "the account of troupe on the servers needs a password: write one into a file, and "
      "set sql.password_file to it on all nodes"));
  if (x.servers().empty())
    return to.fail(fail(ec::invalid_argument, "a group needs at least one server"));
  if (x.group() == "*")
    return to.fail(
      fail(ec::invalid_argument, "'*' means all groups; choose a name, such as g1"));
  router::catalog_access{in, roles_deadline}.get(
    router::drill_entry_key,
    router::or_fail(to, [=](const storage::catalog_entry& drill) {
      if (drill.version != 0)
        return to.fail(fail(
          ec::wrong_state,
          "a drill supervises no servers, because the original cluster may still do that; "
          "'troupe restore --release' ends the drill"));
      with_records(
        in, to, [=](const record_map& groups) { found_beside(groups, in, x, to); });
    }));
}

// -- changes

/// The server with this address, or on this node and port. 0: there is none.
member_id find_server(const record& x, const std::string& text) {
  for (const auto& each : x.members)
    if (
      to_string(each.address) == text
      || each.node + ":" + std::to_string(each.own_port) == text)
      return each.id;
  return 0;
}

std::string text_for_removed(const member& x) {
  const auto place = options_place_of(x.process);
  return to_string(x.address)
         + " leaves the group. It keeps its data, and accepts no "
           "writes until you delete "
         + (place ? place->file : "the options of troupe") + " there and restart it";
}

/// What an operator gives up by choosing `next` while servers are missing.
std::string text_for_loss(const group_view& x, member_id next) {
  auto kept = position{};
  for (const auto& [id, server] : x.servers)
    if (server.info && (id == next || x.record.holders.contains(id)))
      kept.add(server.info->received);
  auto result = ". Writes "
                + (kept.empty() ? "that it lacks" : "after " + to_string(kept))
                + " are lost";
  if (!x.record.newest.empty())
    result += "; the newest acknowledged write that was seen is "
              + to_string(x.record.newest) + ", but there may be later ones";
  return result;
}

void ask_group(
  const parts::rpc_context& in, const ChangeGroup& x, const group_view& group,
  const parts::answer<ChangeGroup>& to) {
  auto request = group_change{};
  request.what = static_cast<group_change::kind>(x.action());
  request.accepts_loss = x.accept_loss();
  request.domain = x.domain();
  auto done = std::string{"done; 'sql status' shows the progress"};
  if (x.action() == ChangeGroup::ADD) {
    request.member = from_wire(x.member());
    for (const auto& each : group.record.members)
      request.member.id = std::max(request.member.id, each.id + 1);
    if (request.member.task != member_task::ask_copy)
      request.member.task = member_task::copy;
  } else if (!x.server().empty()) {
    request.server = find_server(group.record, x.server());
    if (request.server == 0)
      return to.fail(fail(
        ec::not_found, "no server '" + x.server() + "' in the group; see 'sql status'"));
    if (x.action() == ChangeGroup::REMOVE)
      done = text_for_removed(*group.record.find(request.server));
  }
  const auto loss
    = x.accept_loss() ? text_for_loss(group, request.server) : std::string{};
  in.request<groups_actor>(
    to, group_request{x.group(), std::move(request)},
    [to, done, loss](const std::string& text) {
      auto reply = ChangeGroup::Reply{};
      reply.set_text(text.empty() ? done : text + loss);
      to(std::move(reply));
    });
}

void add_beside(
  const record_map& groups, const parts::rpc_context& in, const ChangeGroup& x,
  const parts::answer<ChangeGroup>& to) {
  // The address that `sql status` shows names no node, and a member may be down.
  for (const auto& [group, record] : groups)
    if (const auto* member = record.find(find_server(record, x.server())))
      return to.fail(check_not_member(*member, group, record));
  if (!groups.contains(x.group()))
    return to.fail(no_such_group(x.group()));
  // It may be the master, which the record is too old to know.
  const auto keeps_data = groups.at(x.group()).is_outdated;
  find_member(
    in, x.server(), x.overwrite() || keeps_data, x.untested(),
    [=](const expected<new_server>& added) {
      if (!added)
        return to.fail(added.error());
      if (const auto why = check_dialect(added->member, groups.at(x.group()).dialect))
        return to.fail(why);
      if (const auto why = check_newcomers({&*added, 1}, groups))
        return to.fail(why);
      auto query = x;
      to_wire(added->member, *query.mutable_member());
      if (keeps_data)
        query.mutable_member()->set_task(GroupMember::ASK_COPY);
      forward(in, query, to);
    });
}

void take_domain_beside(
  const record_map& groups, const parts::rpc_context& in, ChangeGroup x,
  const parts::answer<ChangeGroup>& to) {
  if (!groups.contains(x.group()))
    return to.fail(no_such_group(x.group()));
  if (const auto why = check_upgraded(in))
    return to.fail(why);
  const auto domain = domain_for(x.group(), groups);
  if (!domain)
    return to.fail(domain.error());
  x.set_domain(*domain);
  forward(in, std::move(x), to);
}

void change(
  const parts::rpc_context& in, const ChangeGroup& x,
  const parts::answer<ChangeGroup>& to) {
  if (!in.need<groups_actor>(to))
    return;
  if (x.forwarded())
    return in.request<groups_actor>(
      to, group_query{x.group()},
      [=](const group_view& group) { ask_group(in, x, group, to); });
  if (x.action() == ChangeGroup::OWN_DOMAIN)
    return with_records(
      in, to, [=](const record_map& all) { take_domain_beside(all, in, x, to); });
  if (x.action() != ChangeGroup::ADD)
    return forward(in, x, to);
  with_records(in, to, [=](const record_map& all) { add_beside(all, in, x, to); });
}

} // namespace

std::vector<parts::rpc> group_rpcs() {
  return {parts::read_only(list), parts::answering(found), parts::answering(change)};
}

} // namespace troupe::sql

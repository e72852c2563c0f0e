#include "router/sql/supervisor/sql_commands.hpp"

#include "actors/parts/part.hpp"
#include "actors/parts/view.hpp"
#include "router/sql/protocol/admin.pb.h"
#include "router/sql/protocol/config.hpp"
#include "router/sql/supervisor/groups.pb.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::apps {

namespace {

using namespace sql::v1;
using parts::tone;
using receiver = parts::receiver<parts::shown>;

constexpr auto accept_loss_flag = std::string_view{"--accept-loss"};
constexpr auto overwrite_flag = std::string_view{"--overwrite"};

// -- status

tone tone_of_server(const std::string& state) {
  if (state == "master" || state == "slave")
    return tone::good;
  return state == "down" || state == "lost" || state == "waits" ? tone::bad
                                                                : tone::warning;
}

std::string remedies_of(const ServerRow& x) {
  auto result = x.remedy();
  for (const auto& warning : x.warnings())
    result += (result.empty() ? "warning: " : ". Warning: ") + warning;
  return result;
}

std::string text_for_no_group(const std::string& group) {
  return fmt::format(
    "there is no group '{0}' yet; make it with 'sql init {0} NODE:PORT...'", group);
}

std::string text_for_no_servers(const router::sql_config& x) {
  return x.group.empty()
           ? "this node has no SQL port; set sql.listen, and sql.servers or sql.group"
           : text_for_no_group(x.group);
}

parts::shown view_servers(const std::vector<ServerRow>& rows, std::string if_empty) {
  auto text = parts::text_table{
    {{"SERVER"},
     {"STATE"},
     {"LAG", true},
     {"CONNECTIONS", true},
     {"STATEMENTS", true},
     {"READS", true},
     {"WRITES", true},
     {"DISK FREE", true},
     {"POSITION"},
     {"REMEDY"}},
    {},
    std::move(if_empty)};
  const auto has_groups
    = std::ranges::any_of(rows, [](const ServerRow& x) { return !x.group().empty(); });
  if (has_groups)
    text.columns.insert(text.columns.begin(), {"GROUP"});
  for (const auto& row : rows) {
    auto cells = std::vector<parts::table_cell>{
      {row.server()},
      {row.state(),
       row.has_commit_waits_seconds() ? tone::bad : tone_of_server(row.state())},
      {row.has_lag_seconds() ? parts::readable_seconds(row.lag_seconds()) : ""},
      {std::to_string(row.connections())},
      {std::to_string(row.reads() + row.writes())},
      {std::to_string(row.reads())},
      {std::to_string(row.writes())},
      {row.has_disk_free_bytes()
         ? parts::readable_bytes(static_cast<double>(row.disk_free_bytes()))
         : ""},
      {row.position()},
      {remedies_of(row)}};
    if (has_groups)
      cells.insert(cells.begin(), {row.group()});
    text.rows.push_back(std::move(cells));
  }
  return {parts::to_json_array(rows), std::move(text)};
}

/// Adds what the supervisor knows to the rows of the port.
void add_group(const GroupView& group, std::vector<ServerRow>& rows) {
  if (!group.trouble().empty()) {
    auto& row = rows.emplace_back();
    row.set_group(group.group());
    row.set_state(group.state());
    row.set_remedy(group.trouble());
  }
  for (const auto& x : group.servers()) {
    auto found = std::ranges::find(rows, x.server(), &ServerRow::server);
    if (found == rows.end()) {
      rows.emplace_back().set_server(x.server());
      found = rows.end() - 1;
    }
    found->set_group(group.group());
    if (group.state() == "unsupervised" && !found->state().empty())
      continue; // The port of this node knows more.
    found->set_state(x.state());
    found->set_position(x.position());
    found->set_remedy(x.remedy());
    found->mutable_warnings()->MergeFrom(x.warnings());
    if (x.has_commit_waits_seconds())
      found->set_commit_waits_seconds(x.commit_waits_seconds());
    if (x.has_disk_free_bytes())
      found->set_disk_free_bytes(x.disk_free_bytes());
    if (x.has_lag_seconds())
      found->set_lag_seconds(x.lag_seconds());
  }
}

void show_status(const parts::asked& in, const std::string& wanted, const receiver& to) {
  in.ask(StatusQuery{}, [=](const expected<StatusQuery::Reply>& port) {
    if (!port)
      return to(port.error());
    auto rows = std::vector<ServerRow>{port->servers().begin(), port->servers().end()};
    in.ask(GroupsQuery{}, [=](const expected<GroupsQuery::Reply>& groups) mutable {
      if (!groups)
        return to(groups.error());
      for (const auto& group : groups->groups())
        if (wanted.empty() || wanted == group.group())
          add_group(group, rows);
      if (!wanted.empty())
        std::erase_if(rows, [&](const ServerRow& x) { return x.group() != wanted; });
      const auto& config = in.node->config_of<router::sql_config>();
      if (!wanted.empty() && rows.empty())
        return to(fail(
          ec::not_found, wanted == config.group ? text_for_no_group(wanted)
                                                : "no group '" + wanted + "'"));
      to(view_servers(rows, text_for_no_servers(config)));
    });
  });
}

// -- changes

parts::shown view_text(const std::string& text) {
  return {"{\"text\":" + parts::json_text(text) + "}", {{{}}, {{{text}}}, {}}};
}

error found_group(
  const parts::asked& in, const parts::invocation& x, const receiver& to) {
  if (x.arguments.size() < 3)
    return fail(ec::invalid_argument, "use 'sql init GROUP NODE:PORT...'");
  auto question = FoundGroup{};
  question.set_group(x.arguments[1]);
  question.mutable_servers()->Assign(x.arguments.begin() + 2, x.arguments.end());
  question.set_overwrite(x.has_flag(overwrite_flag));
  in.ask(question, [to](const expected<FoundGroup::Reply>& reply) {
    if (reply)
      to(view_text("the servers are being configured; 'sql status' shows when they are "
                   "ready"));
    else
      to(reply.error());
  });
  return {};
}

error change_group(
  const parts::asked& in, const parts::invocation& x, ChangeGroup::Action action,
  const receiver& to) {
  const auto may_choose = action == ChangeGroup::SWITCHOVER;
  const auto count = x.arguments.size();
  if (count != 3 && !(may_choose && count == 2))
    return fail(
      ec::invalid_argument, "use 'sql " + x.arguments.front() + " GROUP "
                              + (may_choose ? "[SERVER]'" : "SERVER'"));
  auto question = ChangeGroup{};
  question.set_group(x.arguments[1]);
  question.set_action(action);
  if (count == 3)
    question.set_server(x.arguments[2]);
  question.set_accept_loss(x.has_flag(accept_loss_flag));
  question.set_overwrite(x.has_flag(overwrite_flag));
  in.ask(question, [to](const expected<ChangeGroup::Reply>& reply) {
    if (reply)
      to(view_text(reply->text()));
    else
      to(reply.error());
  });
  return {};
}

error run_sql(const parts::asked& in, const parts::invocation& x, const receiver& to) {
  const auto action = x.first_argument();
  if (action.empty() || action == "status") {
    show_status(in, x.arguments.size() > 1 ? x.arguments[1] : std::string{}, to);
    return {};
  }
  if (action == "init")
    return found_group(in, x, to);
  if (action == "switchover")
    return change_group(in, x, ChangeGroup::SWITCHOVER, to);
  if (action == "rejoin")
    return change_group(in, x, ChangeGroup::REJOIN, to);
  if (action == "add")
    return change_group(in, x, ChangeGroup::ADD, to);
  if (action == "remove")
    return change_group(in, x, ChangeGroup::REMOVE, to);
  return fail(
    ec::invalid_argument, "unknown action '" + action
                            + "'; use status, init, switchover, rejoin, add or remove");
}

} // namespace

parts::command sql_command() {
  return {
    .name = "sql",
    .parameters = {{"ACTION"}, {"ARGUMENT", "", false, true}},
    .flags = {{accept_loss_flag}, {overwrite_flag}},
    .about = "show the database servers, and change who is the master",
    .details
    = "sql status [GROUP]               lists the servers: their roles, how far they are "
      "behind, and what is wrong\n"
      "sql init GROUP NODE:PORT...      makes a group of MariaDB servers; the first becomes "
      "the master, and the others get its data\n"
      "sql switchover GROUP [SERVER]    makes another server the master\n"
      "sql rejoin GROUP SERVER          lets a server return that waits for you\n"
      "sql add GROUP NODE:PORT          adds a server, with a copy of the data\n"
      "sql remove GROUP SERVER          removes a slave\n"
      "With --accept-loss, 'switchover' goes on although a server with newer writes may be "
      "missing. With --overwrite, 'init' and 'add' replace databases that a server has.",
    .effect = parts::command_effect::cluster,
    .run = run_sql};
}

} // namespace troupe::apps

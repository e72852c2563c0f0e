#include "actors/parts/view.hpp"
#include "cluster/membership/admin.pb.h"
#include "cluster/membership/ask_peer_actor.hpp"
#include "monitor/inventory/inventory.pb.h"
#include "monitor/inventory/setting_rules.hpp"
#include "monitor/stats/parts.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

namespace troupe::monitor {

namespace {

using inventory::v1::OwnSettingsQuery;
using inventory::v1::SettingRow;
using inventory::v1::SettingsQuery;

// A node that takes longer is not compared.
constexpr auto settings_deadline = duration{std::chrono::seconds{1}};

constexpr auto all_flag = std::string_view{"--all"};
constexpr auto differing_flag = std::string_view{"--differing"};

// -- rpcs

OwnSettingsQuery::Reply settings_to_wire(std::vector<node_setting> all) {
  auto result = OwnSettingsQuery::Reply{};
  for (auto& each : all) {
    const auto x = without_secrets(std::move(each));
    auto& row = *result.add_settings();
    row.set_name(x.name);
    row.set_value(x.value);
    row.set_default_value(x.default_value);
    if (x.mark)
      row.set_mark(*x.mark);
  }
  return result;
}

std::vector<node_setting> settings_from_wire(const OwnSettingsQuery::Reply& in) {
  auto result = std::vector<node_setting>{};
  for (const auto& x : in.settings())
    result.push_back(
      {x.name(), x.value(), x.default_value(),
       x.has_mark() ? std::optional{x.mark()} : std::nullopt});
  return result;
}

SettingRow row_of_setting(const compared_setting& x) {
  auto result = SettingRow{};
  result.set_name(x.own.name);
  result.set_value(x.own.value);
  result.set_default_(x.own.default_value);
  result.set_hidden(x.own.mark.has_value());
  result.set_per_node(is_per_node(x.own.name));
  result.set_differs(x.differs());
  for (const auto& each : x.values) {
    auto& value = *result.add_values();
    value.set_value(each.value);
    value.mutable_nodes()->Add(each.nodes.begin(), each.nodes.end());
  }
  return result;
}

struct gathered_settings {
  settings_by_node answers;
  std::map<std::string, std::string> silent; // Why each has not answered.
};

expected<SettingsQuery::Reply>
comparison_of(const SettingsQuery& query, const gathered_settings& x) {
  if (!x.answers.contains(query.node())) {
    if (const auto found = x.silent.find(query.node()); found != x.silent.end())
      return fail(
        ec::unreachable,
        fmt::format("the settings of {} are unknown: {}", found->first, found->second));
    auto names = std::set<std::string>{};
    for (const auto& [name, settings] : x.answers)
      names.insert(name);
    return fail(ec::not_found, parts::none_of("member", "called", query.node(), names));
  }
  auto result = SettingsQuery::Reply{};
  result.set_node(query.node());
  for (const auto& each : compare_settings(query.node(), x.answers)) {
    const auto is_of_interest = query.all() || each.own.value != each.own.default_value;
    if (each.differs() || (is_of_interest && !query.only_differing()))
      *result.add_settings() = row_of_setting(each);
  }
  for (const auto& [name, why] : x.silent)
    if (!x.answers.contains(name)) // Else it has replaced a dead node of its name.
      result.add_unknown_nodes(name);
  return result;
}

void gather_settings(
  const parts::rpc_context& in, const cluster::v1::MembersQuery::Reply& members,
  const std::shared_ptr<parts::gathering<gathered_settings>>& all) {
  for (const auto& x : members.members()) {
    auto id = uuid{};
    if (x.self() || x.state() == "left" || !parse(x.id(), id))
      continue;
    if (x.state() == "dead") {
      all->state.silent.emplace(x.name(), "it is dead");
      continue;
    }
    ++all->missing;
    cluster::ask_peer<OwnSettingsQuery>(
      in, node_id{id}, {}, settings_deadline,
      [all, name = x.name()](const expected<OwnSettingsQuery::Reply>& y) {
        if (y)
          all->state.answers.emplace(name, settings_from_wire(*y));
        else
          all->state.silent[name] = y.error() == ec::not_found
                                      ? "its version does not tell them"
                                      : "it does not answer";
        all->one_less();
      });
  }
  all->one_less();
}

/// Also works on a node that has not joined its cluster, which is often due to a setting.
void compare_with_members(
  const parts::rpc_context& in, SettingsQuery query, const OwnSettingsQuery::Reply& own,
  const parts::answer<SettingsQuery>& to) {
  const auto self = in.get<cluster::stored_identity>().name.value();
  if (query.node().empty())
    query.set_node(self);
  const auto all = parts::gathering<gathered_settings>::make(
    1, [query, to](const gathered_settings& x) {
      auto reply = comparison_of(query, x);
      if (reply)
        to(std::move(*reply));
      else
        to.fail(reply.error());
    });
  all->state.answers.emplace(self, settings_from_wire(own));
  in.ask(to, cluster::v1::MembersQuery{}, [in, all](const auto& x) {
    gather_settings(in, x, all);
  });
}

// -- the command

expected<SettingsQuery> ask_settings(const parts::invocation& call) {
  if (call.has_flag(all_flag) && call.has_flag(differing_flag))
    return fail(ec::invalid_argument, "use either --all or --differing");
  auto result = SettingsQuery{};
  result.set_node(call.first_argument());
  result.set_all(call.has_flag(all_flag));
  result.set_only_differing(call.has_flag(differing_flag));
  return result;
}

std::string readable_setting(const std::string& value) {
  return value.empty() ? "\"\"" : value;
}

std::string other_values(const SettingRow& x, const std::string& node) {
  auto result = std::string{};
  for (const auto& each : x.values())
    if (std::ranges::count(each.nodes(), node) == 0)
      result += fmt::format(
        "{}{}: {}", result.empty() ? "" : "; ", fmt::join(each.nodes(), ", "),
        each.value() == x.value() ? "another value" : readable_setting(each.value()));
  return result;
}

parts::shown view_settings(const SettingsQuery::Reply& x, const parts::invocation&) {
  using parts::tone;
  auto text = parts::empty_table("no setting differs between the nodes");
  for (const auto& row : x.settings())
    text.add(
      {{"SETTING", row.name(), row.differs() ? tone::warning : tone::plain},
       {"VALUE", readable_setting(row.value())},
       {"DEFAULT", row.value() == row.default_() ? "" : row.default_(), tone::faint},
       {"DIFFERS ON", row.differs() ? other_values(row, x.node()) : "", tone::warning}});
  if (!x.unknown_nodes().empty())
    text.notes.push_back(
      {fmt::format("unknown, and not compared: {}", fmt::join(x.unknown_nodes(), ", ")),
       tone::warning});
  return {parts::to_json(x), std::move(text)};
}

} // namespace

parts::part settings_part(settings_lister list) {
  const auto tell = [list](
                      const parts::rpc_context& in, const OwnSettingsQuery&,
                      const parts::answer<OwnSettingsQuery>& to) {
    to(settings_to_wire(list(*in.node->config)));
  };
  const auto compare = [list](
                         const parts::rpc_context& in, const SettingsQuery& x,
                         const parts::answer<SettingsQuery>& to) {
    compare_with_members(in, x, settings_to_wire(list(*in.node->config)), to);
  };
  return {
    .name = "settings",
    .rpcs
    = {parts::among_nodes(parts::answering<OwnSettingsQuery>(tell)),
       parts::for_viewers(parts::answering<SettingsQuery>(compare))},
    .commands
    = {{.name = "settings",
        .parameters = {{"NODE", "member"}},
        .flags = {{all_flag}, {differing_flag}},
        .about = "show the settings of a node, and those in which the nodes differ",
        .details
        = "Without NODE, it is the connected one. It lists the settings that are not the default "
          "or differ; --all lists all, and --differing only those that differ.\n"
          "Names, addresses, paths and sizes of the machine do not count as differences. Secrets "
          "and the settings of apps are compared, but not shown.",
        .run = parts::showing(ask_settings, view_settings)}},
  };
}

} // namespace troupe::monitor

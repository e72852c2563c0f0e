#include "apps/inject/inject_commands.hpp"

#include "actors/base/config.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "apps/inject/fault_wire.hpp"
#include "apps/inject/inject_request.hpp"
#include "apps/inject/members.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace troupe::apps {

namespace {

using cluster::v1::MemberRow;

constexpr auto inject_word = std::string_view{"inject"};
constexpr auto heal_word = std::string_view{"heal"};
constexpr auto list_word = std::string_view{"list"};

parts::raw_json json_seconds(duration x) { return {to_text(to_seconds(x))}; }

std::string json_parameters(const injected_fault& x) {
  if (x.kind == fault_kind::delay)
    return parts::json_object(
      {{"delay_seconds", json_seconds(x.delay)},
       {"jitter_seconds", json_seconds(x.jitter)}});
  if (x.kind == fault_kind::slow_disk || x.kind == fault_kind::starve)
    return parts::json_object({{"stall_seconds", json_seconds(x.stall)}});
  if (x.kind == fault_kind::wall_jump)
    return parts::json_object({{"jump_seconds", json_seconds(x.jump)}});
  return x.ratio > 0 ? parts::json_object({{"ratio", parts::raw_json{to_text(x.ratio)}}})
                     : "{}";
}

std::string json_of(const std::string& node, const standing_fault& x) {
  const auto peers
    = join(x.what.peers, ",", [](const auto& y) { return parts::json_text(y.value()); });
  return parts::json_object(
    {{"node", node},
     {"id", x.id.value()},
     {"kind", to_string(x.what.kind)},
     {"target", target_of(node_name{node}, x.what)},
     {"peers", parts::raw_json{"[" + peers + "]"}},
     {"parameters", parts::raw_json{json_parameters(x.what)}},
     {"remaining_seconds", json_seconds(x.remaining)}});
}

/// Adds an element to a JSON array that is not closed yet.
void add(std::string& list, const std::string& element) {
  list += (list.size() > 1 ? "," : "") + element;
}

/// Called when no node accepts faults. Returns the connected node's error, which says so.
template <class Query>
expected<parts::shown>
refusal(admin_client& client, duration deadline, parts::shown nothing) {
  const auto reply = client.ask(Query{}, deadline);
  return reply ? expected<parts::shown>{std::move(nothing)} : reply.error();
}

expected<parts::shown> list_faults(admin_client& client, duration deadline) {
  const auto all = members::of(client, deadline);
  if (!all)
    return all.error();
  auto result = parts::shown{"[", parts::empty_table("no injected faults")};
  for (const auto& row : all->rows()) {
    if (!row.inject())
      continue;
    const auto reply = all->ask(row, inject_v1::FaultsQuery{});
    if (!reply && row.state() == "dead")
      continue;
    if (!reply)
      return reply.error();
    for (const auto& each : reply->faults()) {
      auto x = standing_fault{injection_id{each.id()}, {}, duration{each.remaining_ns()}};
      if (!from_wire(each.what(), x.what))
        return fail(ec::malformed, row.name() + " has a fault of an unknown kind");
      add(result.json, json_of(row.name(), x));
      result.text.add(
        {{"NODE", row.name()},
         {">ID", to_string(x.id)},
         {"KIND", to_string(x.what.kind)},
         {"TARGET", target_of(node_name{row.name()}, x.what)},
         {"VALUE", parameters_of(x.what)},
         {">REMAINING", to_text(std::chrono::ceil<std::chrono::seconds>(x.remaining))}});
    }
  }
  result.json += "]";
  if (std::ranges::any_of(all->rows(), &MemberRow::inject))
    return result;
  return refusal<inject_v1::FaultsQuery>(client, deadline, std::move(result));
}

expected<parts::shown>
inject(admin_client& client, duration deadline, const parts::invocation& given) {
  const auto request = read_inject_request(given);
  if (!request)
    return request.error();
  const auto all = members::of(client, deadline);
  if (!all)
    return all.error();
  // "All other nodes" are those that live. A dead one can only be named.
  auto names = std::vector<node_name>{};
  for (const auto& row : all->rows()) {
    const auto name = node_name{row.name()};
    const auto has_name
      = [&](const std::vector<node_name>& group) { return has_element(group, name); };
    if (row.state() != "dead" || std::ranges::any_of(request->groups, has_name))
      names.push_back(name);
  }
  const auto requests = spread(*request, names);
  if (!requests)
    return requests.error();
  // First ask all nodes whether they accept faults. Otherwise a refusal could leave the
  // fault on some of the nodes only.
  for (const auto& x : *requests)
    if (const auto reply = all->ask(all->find(x.node), inject_v1::FaultsQuery{}); !reply)
      return reply.error();
  auto result = parts::shown{"[", {}};
  for (const auto& x : *requests) {
    auto command = inject_command_of(x.what);
    command.set_author(given.user);
    const auto reply = all->ask(all->find(x.node), command);
    if (!reply && result.text.rows.empty())
      return reply.error();
    if (!reply)
      return fail(
        code_of(reply.error()),
        sentence_of(reply.error()) + "; other nodes have the fault: 'heal' ends it");
    const auto& node = x.node.value();
    const auto target = target_of(x.node, x.what);
    const auto json = parts::json_object(
      {{"node", node},
       {"id", reply->id()},
       {"kind", to_string(x.what.kind)},
       {"target", target}});
    add(result.json, json);
    result.text.add({{"NODE", node}, {"ID", reply->id()}, {"TARGET", target}});
    if (!x.what.actor.empty())
      result.text.notes.push_back(
        {"the actor " + x.what.actor + " of " + x.node.value() + " ends"});
  }
  result.json += "]";
  return result;
}

expected<parts::shown>
heal(admin_client& client, duration deadline, const parts::invocation& given) {
  const auto only = given.first_argument();
  const auto all = members::of(client, deadline);
  if (!all)
    return all.error();
  auto result = parts::shown{"[", {}};
  auto failure = error{};
  for (const auto& row : all->rows()) {
    if (only.empty() ? !row.inject() : row.name() != only)
      continue;
    auto command = inject_v1::HealCommand{};
    command.set_author(given.user);
    const auto reply = all->ask(row, command);
    if (reply) {
      add(
        result.json,
        parts::json_object({{"node", row.name()}, {"ended", reply->ended()}}));
      result.text.add({{"NODE", row.name()}, {"ENDED", reply->ended()}});
    } else if (!failure && (row.state() != "dead" || !only.empty())) {
      failure = reply.error();
    }
  }
  const auto healed = !result.text.rows.empty();
  result.json += "]";
  if (failure)
    return fail(
      code_of(failure),
      sentence_of(failure)
        + (healed ? "; all other nodes are healed, and its faults end by themselves" : ""));
  if (healed)
    return result;
  if (!only.empty())
    return fail(ec::not_found, "there is no member " + only);
  return refusal<inject_v1::HealCommand>(client, deadline, std::move(result));
}

std::string inject_help() {
  auto result = std::string{
    "The nodes must run with --allow-inject. A fault ends with 'heal', after --for, or\n"
    "after node.inject_max (10 min) at the latest. Shells and Redis clients are never\n"
    "cut off. 'inject list' shows all faults that have not ended.\n\n"};
  for (const auto kind : injectable_faults) {
    const auto& x = describe(kind);
    auto form
      = std::string{x.name} + (x.parameter.empty() ? "" : " ") + std::string{x.parameter};
    form.resize(std::max<std::size_t>(form.size() + 1, 14), ' ');
    result += "  " + form + std::string{x.meaning} + "\n";
  }
  return result
         + "\n"
           "  inject partition n1            n1 is cut off from all other nodes\n"
           "  inject partition n1,n2/n3,n4   two groups that cannot reach each other\n"
           "  inject one_way n1              on all links from n1 to other nodes\n"
           "  inject delay n1:n2 50ms --jitter 10ms   on one link, in each direction\n"
           "  inject reset n1:n2 0.01        the probability for each portion of bytes\n"
           "  inject wall_jump n1 24h        a day ahead; the clock jumps only ahead\n"
           "  inject starve n1 80ms          stopped for 80 of each 100 ms\n"
           "  inject disk_fills n1           n1 only sees a nearly full disk\n"
           "  inject end_actor n1 jobs       an actor of 'tree'; one of the core ends the node\n"
           "  inject pause n1 --for 5s       'heal' cannot end it early.";
}

} // namespace

std::vector<std::string> fault_words() {
  auto result = std::vector<std::string>{};
  for (const auto kind : injectable_faults)
    result.emplace_back(to_string(kind));
  result.emplace_back(list_word);
  return result;
}

std::vector<parts::command> inject_commands() {
  static const auto details = inject_help();
  return {
    {.name = inject_word,
     .parameters = {{"KIND", "fault", true}, {"TARGET", "target"}, {"VALUE"}},
     .flags = {{"--for", "TIME"}, {"--jitter", "TIME"}},
     .about = "inject a fault into nodes, or list the injected faults",
     .details = details,
     .effect = parts::command_effect::cluster},
    {.name = heal_word,
     .parameters = {{"NAME", "member"}},
     .about = "end all injected faults, or those of one node",
     .details = "It asks each node directly, so it reaches nodes that are cut off.",
     .effect = parts::command_effect::cluster},
  };
}

bool is_inject_command(std::string_view name) {
  return name == inject_word || name == heal_word;
}

error check_inject(std::string_view name, const parts::invocation& given) {
  if (name == heal_word)
    return {};
  if (given.first_argument() != list_word) {
    const auto request = read_inject_request(given);
    return request ? error{} : request.error();
  }
  return given.arguments.size() == 1 && given.flags.empty()
           ? error{}
           : fail(ec::invalid_argument, "usage: inject list");
}

expected<parts::shown> run_inject(
  admin_client& client, duration deadline, std::string_view name,
  const parts::invocation& given) {
  if (name == heal_word)
    return heal(client, deadline, given);
  return given.first_argument() == list_word ? list_faults(client, deadline)
                                             : inject(client, deadline, given);
}

} // namespace troupe::apps

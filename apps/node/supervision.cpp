#include "apps/node/supervision.hpp"

#include "actors/parts/alerts.hpp"
#include "actors/parts/node_values.hpp"
#include "actors/parts/on_demand.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <caf/send.hpp>
#include <fmt/format.h>

namespace troupe::apps {

namespace {

// "data", "data-client" and "service-router" are the ways to shards and registry. The app and
// every port keep their handles. "services" is the supervisor of the app. Links and ports must
// never lack the revocations and rights that "keys" holds.
constexpr auto core_actors = std::to_array<std::string_view>(
  {"injector", "links", "founding", "membership", "registry", "clocks", "shards", "data",
   "data-client", "service-router", "keys", "lifecycle", "services"});

std::vector<std::string>
dependents_of(const parts::part& part, std::span<const parts::part> all) {
  auto result = std::vector<std::string>{};
  for (const auto& x : all)
    if (
      std::ranges::count(x.restarts_with, part.name) > 0
      || (x.serves_documents && !part.documents.empty()))
      result.emplace_back(x.name);
  return result;
}

actors::supervisor_config
rules_for_part(const std::string& name, parts::locator* locator) {
  // "alerts" would have to report its own end, "pubsub" has the deadlines of blocked clients, and
  // "documents" delivers the revocations of keys.
  if (name == "alerts" || name == "pubsub" || name == "documents")
    return restarts_for_ever();
  const auto raise = [name, locator](const error&) {
    const auto node = locator->get<parts::own_name>().text;
    parts::alerts_of(*locator)->raise(
      {"part_off", node + " " + name,
       fmt::format(
         "The part {} of {} has ended again and again, and is off. Nobody does its work. "
         "The node's log has the cause; restart the node.",
         name, node),
       true});
  };
  return {.strategy = actors::restart_strategy::rest_for_one, .gave_up = raise};
}

/// Returns a function that returns `first`, and from then on calls `start`.
actors::start_function beginning_with(
  actors::child_handle first, actors::start_function start,
  std::vector<std::string> dependents, parts::environment& in) {
  return [first = std::make_shared<std::optional<actors::child_handle>>(std::move(first)),
          start = std::move(start), dependents = std::move(dependents),
          &in](caf::actor_system& engine) -> expected<actors::child_handle> {
    if (*first)
      return *std::exchange(*first, std::nullopt);
    ++in.restart_count;
    auto result = start(engine);
    if (const auto root = in.get<actors::supervisor_actor>(); root && result)
      for (const auto& x : dependents)
        caf::anon_send(root, actors::atom::renew_v, x);
    return result;
  };
}

// The actors start before their supervisor runs. So the next part finds them, and a failure of the
// first start, which is a mistake of the settings, ends the node.
expected<actors::child_handle> start_part(
  const std::string& name, std::vector<actors::child_spec> children,
  const std::vector<std::string>& dependents, parts::environment& in) {
  auto started = std::vector<actors::child_handle>{};
  for (auto& x : children) {
    const auto first = x.start(*in.engine);
    if (!first) {
      for (const auto& each : started)
        caf::anon_send_exit(each.actor, caf::exit_reason::user_shutdown);
      return first.error();
    }
    started.push_back(*first);
    // The last child starts again whenever any does.
    x.start = beginning_with(
      *first, std::move(x.start),
      &x == &children.back() ? dependents : std::vector<std::string>{}, in);
  }
  return actors::child_handle{in.engine->spawn(
    actors::make_supervisor, &in.context, name, rules_for_part(name, in.locator),
    std::move(children))};
}

} // namespace

actors::supervisor_config restarts_for_ever() {
  return {
    .strategy = actors::restart_strategy::rest_for_one,
    .restart_count_max = 100, // The pauses allow fewer within the window.
    .backoff_max = std::chrono::seconds{1}};
}

bool is_of_core(std::string_view actor) {
  return std::ranges::count(core_actors, actor) > 0;
}

std::vector<actors::child_spec> supervised_children(
  const parts::part& part, std::span<const parts::part> all, parts::environment& in) {
  auto result = std::vector<actors::child_spec>{};
  auto others = std::vector<actors::child_spec>{};
  for (auto& x : part.children(in))
    (is_of_core(x.name) ? result : others).push_back(std::move(x));
  if (others.empty())
    return result;
  const auto name = is_of_core(part.name) ? others.front().name : std::string{part.name};
  const auto start = [name, others, dependents = dependents_of(part, all), &in](auto&) {
    return start_part(name, others, dependents, in);
  };
  if (auto unused = in.get<parts::unused_parts>(); unused.starts.contains(name)) {
    unused.starts[name] = [name, start, &in] {
      const auto started = [running = start(*in.engine)](auto&) { return running; };
      caf::anon_send(
        in.get<actors::supervisor_actor>(), caf::add_atom_v,
        actors::child_spec{
          .name = name, .start = started, .shutdown_deadline = actors::no_deadline});
    };
    in.locator->put(unused);
    return result;
  }
  result.push_back(
    {.name = name, .start = start, .shutdown_deadline = actors::no_deadline});
  return result;
}

} // namespace troupe::apps

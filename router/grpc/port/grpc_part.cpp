#include "registry/registry_actor.hpp"
#include "router/calls/external_calls_actor.hpp"
#include "router/calls/outside_attachments.hpp"
#include "router/grpc/port/gateway_actor.hpp"
#include "router/grpc/port/grpc_config.hpp"
#include "router/grpc/port/messages.hpp"
#include "router/grpc/port/parts.hpp"
#include "router/grpc/port/reflection_wire.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include <utility>

namespace troupe::router::grpc {

namespace {

// Answers gRPC's reflection from the descriptions of the services that a client may call.

struct reflection_state {
  static constexpr const char* name = "grpc-reflection";
  using pointer = reflection_actor::stateful_pointer<reflection_state>;

  reflection_state() = default;

  const actors::node_clock* clock = nullptr;
  external_calls_actor describer;
  std::size_t search_count = 0;
};

using namespace std::chrono_literals;

constexpr auto search_step_max = duration{3s};
constexpr auto search_max = duration{10s};
constexpr auto searches_max = std::size_t{256};

/// Asks one service after the other.
struct description_search : std::enable_shared_from_this<description_search> {
  reflection_state::pointer self = nullptr;
  rpc_task task;
  time_point until;
  std::vector<registry::service_name> left;
  error failure; // The first one.

  void begin(const std::vector<registry::view_entry>& providers) {
    auto names = std::set<registry::service_name>{};
    for (const auto& x : providers)
      if (const auto name = registry::parse_service_name(x.key.name);
          name && permits(task.who.rights, actors::right::call, x.key.name))
        names.insert(*name);
    left.assign(names.begin(), names.end());
    if (auto reply = own_reflection_reply(task.content, left))
      return end(std::move(*reply));
    std::stable_partition(left.begin(), left.end(), [this](const auto& x) {
      return x.group != task.what.group || x.version != task.what.version;
    });
    left = reflection_candidates(task.content, left);
    go_on();
  }

  void go_on() {
    if (!left.empty() && self->state.clock->now() >= until)
      return give_up(fail(
        ec::deadline_exceeded, "the providers do not send their descriptions in time"));
    if (left.empty())
      return give_up(
        failure ? failure : fail(ec::not_found, "no service has this symbol or file"));
    const auto service = to_string(left.back());
    left.pop_back();
    self
      ->request(
        self->state.describer, search_max,
        describe_service{service, task.what.attachments, search_step_max})
      .then(
        [search = shared_from_this()](const description_ptr& x) {
          if (auto reply = x ? reflection_reply(search->task.content, *x) : std::nullopt)
            search->end(std::move(*reply));
          else
            search->go_on();
        },
        [search = shared_from_this()](const error& why) {
          if (!search->failure && why != ec::unauthorized)
            search->failure = actors::ours(why);
          search->go_on();
        });
  }

  void give_up(const error& why) const {
    end(reflection_failure(task.content, grpc_status_of(why)));
  }

  void end(std::string reply) const {
    --self->state.search_count;
    task.tell({std::move(reply)});
  }
};

/// Spawn function.
/// @pre `context` outlives the actor.
reflection_actor::behavior_type make_grpc_reflection(
  reflection_state::pointer self, const actors::actor_context* context,
  const registry::registry_actor& entries, external_calls_actor describer) {
  actors::install_defaults(self, context);
  self->state.clock = context->clock;
  self->state.describer = std::move(describer);
  return {[self, entries](rpc_task& x) {
    set_caller(x.what.attachments, x.who.name);
    const auto search = std::make_shared<description_search>();
    search->self = self;
    search->task = std::move(x);
    search->until = self->state.clock->now() + search_max;
    if (++self->state.search_count > searches_max)
      return search->give_up(
        fail(ec::busy, "too many clients use reflection; try again"));
    self
      ->request(
        entries, search_step_max, registry::lookup{registry::entry_kind::provider, ""})
      .then(
        [search](const std::vector<registry::view_entry>& all) { search->begin(all); },
        [search](const error& why) { search->give_up(actors::ours(why)); });
  }};
}

std::vector<actors::child_spec> grpc_children(parts::environment& in) {
  if (in.loops == nullptr) // A simulated node has no HTTP port.
    return {};
  const auto gateway = [&in](worker workers::*which) {
    return [&in, which](caf::actor_system& engine) -> expected<actors::child_handle> {
      const auto actor = actors::spawn_at(
        which == &workers::json ? actors::home_for_app(in.loops) : nullptr, engine,
        make_grpc_gateway, in.get<const service_client_environment*>(),
        in.get<external_calls_actor>(), duration{in.config_of<config>().deadline},
        in.random.fork());
      auto all = in.get<workers>();
      all.*which = actor;
      in.locator->put(all);
      return actors::child_handle{actor};
    };
  };
  const auto reflection
    = [&in](caf::actor_system& engine) -> expected<actors::child_handle> {
    auto all = in.get<workers>();
    all.reflection = actors::spawn_at(
      actors::home_for_app(in.loops), engine, make_grpc_reflection, &in.context,
      in.get<registry::registry_actor>(), in.get<external_calls_actor>());
    in.locator->put(all);
    return actors::child_handle{all.reflection};
  };
  return {
    {"grpc-calls", gateway(&workers::protobuf)},
    {"grpc-json-calls", gateway(&workers::json)},
    {"grpc-reflection", reflection}};
}

} // namespace

const std::vector<config_key>& config::keys() {
  constexpr auto key = config_section<config>{"grpc"};
  static const auto result = std::vector{
    key(
      "message_max", &config::message_max, {kib(1), mib(64)},
      "Largest request of a gRPC, Connect or Triple client, before and after decompression. "
      "Larger lets a call use more memory."),
    key(
      "deadline", &config::deadline,
      {std::chrono::milliseconds{1}, std::chrono::hours{24}},
      "Time limit of a unary call to a gRPC server, if neither its client nor its service "
      "has one. Longer allows slow calls; shorter ends those that hang sooner.")};
  return result;
}

parts::part grpc_part() {
  return {
    .name = "grpc",
    .stage = parts::part_stage::member,
    .needs = {"router"},
    .restarts_with = {"router"},
    .config = {schema_of<grpc::config>()},
    .children = grpc_children};
}

} // namespace troupe::router::grpc

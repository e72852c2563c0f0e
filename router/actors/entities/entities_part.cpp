#include "actors/base/marks.hpp"
#include "actors/engine/behavior.hpp"
#include "router/actors/entities/config.hpp"
#include "router/actors/entities/entity_host.hpp"
#include "router/actors/entities/parts.hpp"
#include "router/actors/entities/receipt_sweep.hpp"
#include "router/actors/outbox/admin.pb.h"
#include "router/actors/outbox/dispatcher_actor.hpp"
#include "router/actors/outbox/failed_messages_actor.hpp"
#include "router/actors/outbox/node_rows_actor.hpp"
#include "router/actors/outbox/outbox_part.hpp"
#include "router/actors/outbox/subscription.hpp"
#include "router/calls/command_views.hpp"
#include "router/calls/service_host_actor.hpp"
#include "router/data/ask_data.hpp"
#include "router/data/catalog_request.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/data/snapshot_cell.hpp"
#include "storage/shards/parts.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <caf/actor_cast.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router {

namespace {

// Runs the `receipt_sweep` for the shards of which this node is the master.

using receipts_actor = caf::typed_actor<caf::reacts_to<caf::tick_atom>>;

/// The pointers outlive the actor.
struct receipts_environment {
  const actors::actor_context* context = nullptr;
  const snapshot_cell* snapshots = nullptr;
  data_client_actor data;
  duration retention{};
  bool sweeps_eagerly = false;
};

class receipts_state {
public:
  static constexpr const char* name = "receipts";
  using pointer = receipts_actor::stateful_pointer<receipts_state>;

  explicit receipts_state(pointer self) : self_{self} {}
  void start(receipts_environment in);
  void tick();

private:
  void read(data_read_request x, const rows_answered& done);

  pointer self_;
  receipts_environment in_;
  std::optional<receipt_sweep> sweep_;
  duration whole_for_{}; // Running time since a shard has last been without a master.
  wall_point ticked_at_;
  time_point sweep_at_ = time_point::min();
};

constexpr auto receipts_tick = duration{std::chrono::seconds{2}};
constexpr auto sweeps_in_retention = 4;

void receipts_state::start(receipts_environment in) {
  in_ = std::move(in);
  auto& deleted = in_.context->metrics->make_counter(
    "troupe_router_outbox_receipts_deleted_total",
    "Replies of entities that were deleted, because no sender repeats their calls.");
  sweep_.emplace(receipt_sweep::tools{
    [this](data_read_request x, const rows_answered& done) { read(std::move(x), done); },
    [this](data_write_request x, const rows_answered& done) {
      ask_data(self_, in_.data, std::move(x), done);
    },
    [this] { return whole_for_ > in_.retention; },
    [&deleted](std::size_t count) { deleted.add(count); }});
  ticked_at_ = in_.context->clock->wall_time();
  in_.context->clock->after(self_, receipts_tick, caf::tick_atom_v);
}

// A shard that is down must not slow the sweep of the others.
void receipts_state::read(data_read_request x, const rows_answered& done) {
  const auto map = in_.snapshots->read()->map;
  if (const auto shard = map->shard_of(x.in); !shard || !map->master_of(*shard))
    x.time_left = std::chrono::milliseconds{1};
  ask_data(self_, in_.data, std::move(x), done);
}

void receipts_state::tick() {
  auto& clock = *in_.context->clock;
  clock.after(self_, receipts_tick, caf::tick_atom_v);
  const auto now = clock.now();
  const auto view = in_.snapshots->read();
  const auto wall = clock.wall_time(); // A jump makes lists due as a pause does.
  const auto was_paused = wall - std::exchange(ticked_at_, wall) > 2 * receipts_tick;
  auto is_whole = !was_paused && !view->map->ranges().empty();
  auto own = std::vector<storage::slot_range>{};
  for (const auto& [slots, shard] : view->map->ranges()) {
    const auto master = view->map->master_of(shard);
    is_whole = is_whole && master;
    if (master == view->self)
      own.push_back(slots);
  }
  whole_for_ = is_whole ? whole_for_ + receipts_tick : duration::zero();
  if (
    own.empty() || (now < sweep_at_ && !buggify<"messages: receipts are swept early">()))
    return;
  if (!in_.sweeps_eagerly)
    sweep_at_ = now + in_.retention / sweeps_in_retention;
  sweep_->begin(std::move(own), storage::to_wall_ms(wall));
}

receipts_actor::behavior_type
make_receipts(receipts_state::pointer self, receipts_environment in) {
  actors::install_defaults(self, in.context);
  self->state.start(std::move(in));
  return {[self](caf::tick_atom) { self->state.tick(); }};
}

using parts::tone;

struct dispatcher_tools {
  explicit dispatcher_tools(const parts::environment& in)
      : environment{
        in.get<const service_client_environment*>(),
        in.get<data_client_actor>(),
        in.get<storage::shards_actor>(),
        in.config_of<outbox_config>(),
        parts::alerts_of(*in.locator),
        in.get<storage::shards_tools>().memory} {}

  void release() {
    environment.data = nullptr;
    environment.shards = nullptr;
  }

  dispatcher_environment environment;
};

/// An explicit `entity.bytes_max` is for each service, so each then makes its own memory.
void share_entity_memory(parts::environment& in) {
  if (in.config_of<entity_config>().bytes_max != storage::automatic_bytes)
    return;
  const auto plan = in.get<storage::shards_tools>().memory;
  in.locator->put(std::make_shared<entity_memory>(plan.entity_bytes));
}

std::vector<actors::child_spec> children(parts::environment& in) {
  const auto dispatcher = [&in] {
    const auto* tools = in.make<dispatcher_tools>(in);
    return in.engine->spawn(make_dispatcher, &tools->environment, in.random.fork());
  };
  const auto failed = [&in] {
    const auto* tools = in.make<dispatcher_tools>(in);
    return in.engine->spawn(
      make_failed_messages, &tools->environment, in.get<dispatcher_actor>(),
      parts::journal_writer{
        [&in](parts::journal_note x) { parts::note(*in.locator, std::move(x)); }});
  };
  const auto receipts = [&in] {
    return in.engine->spawn(
      make_receipts,
      receipts_environment{
        &in.context, in.get<const snapshot_cell*>(), in.get<data_client_actor>(),
        in.config_of<entity_config>().retention,
        in.config_of<entity_config>().sweeps_eagerly});
  };
  return {
    in.child("courier", dispatcher, dispatcher_name), in.child("failed-messages", failed),
    in.child("receipts", receipts)};
}

// -- rpcs

constexpr auto entities_in = [](auto& reply) { return reply.mutable_entities(); };

void entities(
  const parts::rpc_context& in, const v1::EntitiesQuery& x,
  const parts::answer<v1::EntitiesQuery>& to) {
  auto query = v1::OwnEntitiesQuery{};
  query.set_service(x.service());
  query.set_key(x.key());
  collect_node_rows(in, query, to, entities_in);
}

/// The hosts of this node that provide `service`.
std::vector<service_host_actor>
hosts_of(const parts::rpc_context& in, const registry::service_name& service) {
  auto result = std::vector<service_host_actor>{};
  const auto first = host_name(service, 1);
  if (const auto found = in.node->names->find(first))
    result.push_back(caf::actor_cast<service_host_actor>(found));
  for (const auto& found : in.node->names->find_all(first + '#'))
    result.push_back(caf::actor_cast<service_host_actor>(found));
  return result;
}

void own_entities(
  const parts::rpc_context& in, const v1::OwnEntitiesQuery& x,
  const parts::answer<v1::OwnEntitiesQuery>& to) {
  const auto service = registry::parse_service_name(x.service());
  if (!service)
    return to.fail(service.error());
  const auto all = parts::gathering<v1::OwnEntitiesQuery::Reply>::make(
    1, [to](v1::OwnEntitiesQuery::Reply& reply) { to(std::move(reply)); });
  for (const auto& host : hosts_of(in, *service)) {
    ++all->missing;
    in.self
      ->request(host, in.deadline, ask_service{std::string{entities_method}, x.key()})
      .then(
        [all](const std::string& answer) {
          auto reply = v1::OwnEntitiesQuery::Reply{};
          if (parts::parse(answer, reply)) {
            all->state.set_count(all->state.count() + reply.count());
            all->state.mutable_entities()->MergeFrom(reply.entities());
          }
          all->one_less();
        },
        // The service is none of entities, or its host has just ended.
        [all](const error&) { all->one_less(); });
  }
  all->one_less();
}

void list(
  const parts::rpc_context& in, const v1::SubscriptionsQuery&,
  const parts::answer<v1::SubscriptionsQuery>& to) {
  in.request<dispatcher_actor>(
    to, list_subscriptions{}, [to](const subscription_list& x) {
      auto reply = v1::SubscriptionsQuery::Reply{};
      for (const auto& [event, receivers] : x.all)
        for (const auto& each : receivers) {
          auto& row = *reply.add_subscriptions();
          row.set_event(event);
          row.set_service(each.service);
          row.set_method(each.method);
        }
      to(std::move(reply));
    });
}

void unsubscribe(
  const parts::rpc_context& in, const v1::UnsubscribeCommand& x,
  const parts::answer<v1::UnsubscribeCommand>& to) {
  in.ask(
    to, v1::SubscriptionsQuery{},
    [in, to, service = x.service()](const v1::SubscriptionsQuery::Reply& known) {
      const auto ended = parts::gathering<error>::make(1, [to](const error& why) {
        if (why)
          to.fail(why);
        else
          to({});
      });
      ended->state = fail(
        ec::not_found, service + " has no subscription; 'subscriptions' lists all");
      for (const auto& row : known.subscriptions()) {
        if (row.service() != service)
          continue;
        ended->state = {};
        ++ended->missing;
        in.self
          ->request(
            in.get<data_client_actor>(), 2 * in.deadline,
            write_catalog(
              subscription_prefix,
              storage::catalog_delete{subscription_key(row.event(), service), {}},
              in.deadline))
          .then(
            [ended](const data_reply&) { ended->one_less(); },
            [ended](const error& why) {
              ended->state = why;
              ended->one_less();
            });
      }
      ended->one_less();
    });
}

// -- commands

expected<v1::EntitiesQuery> ask_entities(const parts::invocation& typed) {
  auto result = v1::EntitiesQuery{};
  result.set_service(typed.arguments[0]);
  result.set_key(typed.arguments.size() > 1 ? typed.arguments[1] : "");
  return result;
}

parts::shown
view_entities(const v1::EntitiesQuery::Reply& x, const parts::invocation& typed) {
  auto text = parts::empty_table(
    typed.arguments.size() > 1
      ? typed.arguments[1] + " is in the memory of no node; its next call brings it there"
      : "no entity of " + typed.arguments[0] + " is in the memory of a node");
  for (const auto& row : x.entities())
    text.add(
      {{"KEY", row.key()},
       {"NODE", row.node()},
       {">VERSION", row.has_version() ? std::to_string(row.version()) : "-"},
       {"CALLS", row.calls()},
       {"LAST ERROR", row.last_error(), tone::warning}});
  add_node_notes(x.count(), x.silent_nodes(), text);
  return {parts::to_json_array(x.entities()), std::move(text)};
}

parts::shown view_subscriptions(const v1::SubscriptionsQuery::Reply& x) {
  auto text = parts::empty_table("no service receives events");
  for (const auto& row : x.subscriptions())
    text.add(
      {{"EVENT", row.event()}, {"SERVICE", row.service()}, {"METHOD", row.method()}});
  return {parts::to_json_array(x.subscriptions()), std::move(text)};
}

error run_subscriptions(
  const parts::rpc_context& in, const parts::invocation& x,
  const parts::receiver<parts::shown>& done) {
  if (x.arguments.empty())
    return ask_and_show(in, v1::SubscriptionsQuery{}, done, view_subscriptions);
  if (x.arguments.size() != 2 || x.arguments[0] != "end")
    return fail(
      ec::invalid_argument, "write 'subscriptions' or 'subscriptions end SERVICE'");
  auto query = v1::UnsubscribeCommand{};
  query.set_service(x.arguments[1]);
  return ask_and_show(in, query, done, [service = x.arguments[1]](const auto&) {
    return parts::shown{
      parts::json_text(service), parts::one_line(service + " receives no events")};
  });
}

} // namespace

parts::part entities_part() {
  auto result = parts::part{
    .name = "entities",
    .stage = parts::part_stage::member,
    .needs = {"router"},
    .config = {schema_of<outbox_config>()},
    .prepare = share_entity_memory,
    .children = children,
    .rpcs
    = {parts::read_only(entities), parts::read_only(own_entities),
       parts::read_only(list), parts::answering(unsubscribe)},
    .commands
    = {{.name = "entities",
        .parameters = {{"SERVICE", "service", true}, {"KEY"}},
        .about = "list the entities of a service that are in the memory of a node",
        .details = "CALLS are under way or wait. Entities that were not called for a while "
                   "leave the memory; their state stays in the shards.",
        .run = parts::showing(ask_entities, view_entities)},
       {.name = "subscriptions",
        .parameters = {{"ACTION"}, {"SERVICE", "service"}},
        .about = "list which services receive which events",
        .details = "'subscriptions end SERVICE' ends those of a service that exists no "
                   "more, and drops the events that wait for it.",
        .effect = parts::command_effect::cluster,
        .run = run_subscriptions}},
  };
  add_outbox_command(result);
  return result;
}

} // namespace troupe::router

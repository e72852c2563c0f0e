#include "actors/base/bytes.hpp"
#include "actors/base/iso_time.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "actors/parts/readable.hpp"
#include "cluster/keys/tls_channel.hpp"
#include "router/data/ask_data.hpp"
#include "router/data/catalog_access.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/front/proxy/front_config.hpp"
#include "router/front/proxy/parts.hpp"
#include "router/front/room/admin.pb.h"
#include "router/front/room/gate_io.hpp"
#include "storage/model/key_slot.hpp"
#include "storage/model/row_fetch.hpp"
#include "storage/repository/cipher.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router::front {

/// Reads and writes for the waiting rooms of a node: their records in the catalog, and the rows
/// with the sessions of passes. Has no timer while there is no room.
using room_manager = caf::typed_actor<
  // The rooms have changed, or hold new requests.
  caf::reacts_to<caf::flush_atom>,
  // Private: the actor's timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

/// All that it points to outlives the actor.
struct room_manager_environment {
  const actors::actor_context* context = nullptr;
  room_gate* rooms = nullptr;
  const cluster::tls_keys* keys = nullptr; ///< Null: the cluster has no key.
  data_client_actor data;
};

class room_manager_state {
public:
  static inline constexpr const char* name = "front-rooms";
  using pointer = room_manager::stateful_pointer<room_manager_state>;

  explicit room_manager_state(pointer self) : self_{self} {}

  void start(room_manager_environment in) { in_ = std::move(in); }
  void take_over();
  void tick_all();
  void tick(std::uint64_t number);

private:
  using room_ptr = std::shared_ptr<shared_room>;

  void perform(const room_ptr& room, const shared_room::event& x);
  void read(const room_ptr& room);
  void recall(const room_ptr& room);
  void write(const room_ptr& room, const room_machine::write& x);
  void read_claims(const room_ptr& room, const room_claim& x, time_point deadline);
  void write_claims(
    const room_ptr& room, const room_claim& x, storage::conditional_write change,
    time_point deadline);
  void end_claim(const room_ptr& room, const room_claim& x, claim_result result);
  [[nodiscard]] sip_key cluster_key() const;
  [[nodiscard]] catalog_access catalog() const {
    return {self_, in_.data, room_machine::hold_max};
  }
  [[nodiscard]] time_point now() const { return in_.context->clock->now(); }

  pointer self_;
  room_manager_environment in_;
  actors::wake_timer alarm_;
};

namespace {

// The visitor has a valid pass, and should not wait for an election.
constexpr auto claim_deadline = std::chrono::seconds{1};

// The row of a pass outlives it by this much, because the clocks of nodes differ.
constexpr auto claim_margin = std::chrono::minutes{1};

constexpr auto room_secret_bytes = std::size_t{16};
constexpr auto claim_written = "1";

constexpr auto room_entry_prefix = "front/room/";

std::string catalog_key_of(const shared_room& x) { return room_entry_prefix + x.name(); }

} // namespace

// The answers that the rooms wait for would have gone to the former actor.
void room_manager_state::take_over() {
  for (const auto& room : in_.rooms->all())
    perform(room, [](room_machine& x, const room_moment& at) {
      return x.is_busy() ? x.failed(at) : room_machine::output{};
    });
}

void room_manager_state::tick_all() {
  for (const auto& room : in_.rooms->woken())
    perform(room, &room_machine::tick);
}

void room_manager_state::tick(std::uint64_t number) {
  if (alarm_.rings(number))
    tick_all();
}

void room_manager_state::perform(const room_ptr& room, const shared_room::event& x) {
  const auto out = room->take(x);
  for (const auto& claim : out.claims)
    read_claims(room, claim, now() + claim_deadline);
  if (out.put)
    write(room, *out.put);
  if (out.read)
    read(room);
  alarm_.plan(self_, *in_.context->clock, out.wake_at);
}

// -- the record

sip_key room_manager_state::cluster_key() const {
  if (in_.keys == nullptr)
    return {};
  const auto bytes = storage::keyed_hash({in_.keys->keys()->authority()}, "front rooms");
  return {load_big_endian(bytes.substr(0, 8)), load_big_endian(bytes.substr(8, 8))};
}

// Any replica answers this read, also without a majority.
void room_manager_state::recall(const room_ptr& room) {
  catalog().from_any_replica().get(catalog_key_of(*room), [this, room](const auto& x) {
    if (const auto line = x ? decode_line(x->value) : std::nullopt)
      perform(
        room, [&, key = cluster_key()](room_machine& machine, const room_moment& at) {
          return machine.recalled(*line, key, at);
        });
  });
}

void room_manager_state::read(const room_ptr& room) {
  if (!room->status().age)
    recall(room);
  catalog().get(catalog_key_of(*room), [this, room](const auto& entry) {
    if (!entry)
      return perform(room, &room_machine::failed);
    auto line = decode_line(entry->value);
    if (!line && entry->version != 0)
      in_.context->log.error(
        "the record of a waiting room is malformed; the room begins anew", "room",
        room->name());
    if (!line)
      line = room_line{.secret = storage::unpredictable_bytes(room_secret_bytes)};
    perform(room, [&, key = cluster_key()](room_machine& machine, const room_moment& at) {
      machine.cluster_key_is(key);
      return machine.seen(entry->version, *line, at);
    });
  });
}

void room_manager_state::write(const room_ptr& room, const room_machine::write& x) {
  const auto put = put_at_version(catalog_key_of(*room), encode_line(x.line), x.expected);
  catalog().write(room_entry_prefix, put, [this, room](const catalog_written& y) {
    perform(room, [&](room_machine& machine, const room_moment& at) {
      if (!y.status || y.status == storage::catalog_status::refused)
        return machine.failed(at);
      // The answer to a repeated write has no position. The next read brings the version.
      return y.status == storage::catalog_status::ok ? machine.written(y.version, at)
                                                     : machine.lost(at);
    });
  });
}

// -- the sessions of a pass

void room_manager_state::read_claims(
  const room_ptr& room, const room_claim& x, time_point deadline) {
  const auto time_left = deadline - now();
  if (time_left <= duration{0})
    return end_claim(room, x, claim_result::failed);
  const auto answered = [this, room, x, deadline](const expected<data_reply>& y) {
    if (!y)
      return end_claim(room, x, claim_result::failed);
    const auto rows = storage::decode_rows(y->reply);
    if (!rows || rows->size() != 1)
      return end_claim(room, x, claim_result::failed);
    const auto& found = rows->front();
    const auto content = with_claim(found ? found->bytes : std::string{}, x);
    if (!content)
      return end_claim(room, x, claim_result::refused);
    if (found && *content == found->bytes)
      return end_claim(room, x, claim_result::granted);
    auto when = storage::precondition{x.row, storage::is_absent{}, storage::space::app};
    if (found)
      when.what = storage::has_version{found->version};
    const auto ends = in_.context->clock->wall_time() + x.time_left + claim_margin;
    const auto row = storage::row{0, 0, storage::to_wall_ms(ends), *content};
    write_claims(
      room, x, {{when}, {{x.row, row, storage::space::app}}, claim_written, "0"},
      deadline);
  };
  ask_data(
    self_, in_.data,
    data_read_request{
      std::nullopt,
      storage::key_slot(x.row),
      {x.row},
      storage::row_fetch{},
      storage::read_level::lease,
      time_left},
    answered);
}

void room_manager_state::write_claims(
  const room_ptr& room, const room_claim& x, storage::conditional_write change,
  time_point deadline) {
  const auto answered = [this, room, x, deadline](const expected<data_reply>& y) {
    if (!y)
      end_claim(room, x, claim_result::failed);
    else if (y->reply == claim_written)
      end_claim(room, x, claim_result::granted);
    else
      read_claims(room, x, deadline);
  };
  ask_data(
    self_, in_.data,
    data_write_request{
      std::nullopt, storage::key_slot(x.row), std::move(change), std::nullopt,
      claim_deadline},
    answered);
}

void room_manager_state::end_claim(
  const room_ptr& room, const room_claim& x, claim_result result) {
  perform(room, [&](room_machine& machine, const room_moment& at) {
    return machine.claimed(x.request, result, at);
  });
}

/// The actor begins with its first message.
room_manager::behavior_type
make_room_manager(room_manager_state::pointer self, const room_manager_environment& in) {
  actors::install_defaults(self, in.context);
  auto* state = &self->state;
  state->start(in);
  state->take_over();
  return {
    [state](caf::flush_atom) { state->tick_all(); },
    [state](caf::tick_atom, std::uint64_t number) { state->tick(number); }};
}

namespace {

using room::v1::RoomsQuery;

void prepare_rooms(parts::environment& in) {
  // Simulated nodes have no ports.
  if (in.loops == nullptr || !in.config_of<config>().is_on())
    return;
  auto* rooms = in.make<room_gate>(
    *in.context.clock, *in.context.metrics, in.random.fork(), [locator = in.locator] {
      if (const auto manager = locator->get<room_manager>())
        caf::anon_send(manager, caf::flush_atom_v);
    });
  in.locator->put(rooms);
  in.get<gates*>()->room = rooms;
}

std::vector<actors::child_spec> room_children(parts::environment& in) {
  auto* rooms = in.get<room_gate*>();
  if (rooms == nullptr)
    return {};
  return {in.child("front-rooms", [&in, rooms] {
    auto actor = in.engine->spawn(
      make_room_manager,
      room_manager_environment{
        &in.context, rooms, in.get<cluster::tls_keys*>(), in.get<data_client_actor>()});
    in.locator->put(actor); // Before the first flush, so that no wake-up is lost.
    caf::anon_send(actor, caf::flush_atom_v);
    return actor;
  })};
}

void describe_room(const room_status& x, wall_point wall, room::v1::Room& to) {
  to.set_state("unknown");
  to.set_admit(print_value(x.rule.admit));
  to.set_active_max(x.rule.active_max);
  if (x.rule.opens)
    to.set_opens(iso_time(*x.rule.opens));
  if (!x.line)
    return;
  const auto& line = *x.line;
  to.set_state(line.is_closed ? "early" : "open");
  to.set_issued(line.issued);
  to.set_serving(line.serving);
  to.set_waiting(line.waiting());
  to.set_active(line.active());
  const auto wait = line.is_closed ? to_seconds(x.rule.opens.value_or(wall) - wall)
                                   : line.seconds_until(line.issued + 1);
  to.set_wait_seconds(std::max(0.0, std::round(wait)));
  to.set_age_seconds(to_seconds(x.age.value_or(duration{0})));
}

void list_rooms(
  const parts::rpc_context& in, const RoomsQuery&, const parts::answer<RoomsQuery>& to) {
  auto reply = RoomsQuery::Reply{};
  if (const auto* rooms = in.get<room_gate*>())
    for (const auto& each : rooms->all()) {
      auto& row = *reply.add_rooms();
      row.set_room(each->name());
      describe_room(each->status(), in.node->context.clock->wall_time(), row);
    }
  to(std::move(reply));
}

parts::shown view_rooms(const RoomsQuery::Reply& all, const parts::invocation&) {
  auto table = parts::empty_table(
    "this node has no load balancer, or its rules have no waiting room");
  const auto number
    = [](std::uint64_t x) { return parts::readable_number(static_cast<double>(x)); };
  for (const auto& x : all.rooms()) {
    const auto is_old = x.age_seconds() > 2;
    const auto age = " (read " + parts::readable_seconds(x.age_seconds()) + " ago)";
    const auto limit = x.active_max() > 0 ? " of " + number(x.active_max()) : "";
    table.add(
      {{"ROOM", x.room()},
       {"STATE", x.state() + (is_old ? age : ""),
        is_old || x.state() == "unknown" ? parts::tone::warning : parts::tone::good},
       {">ADMIT", x.admit()},
       {">SERVING", number(x.serving())},
       {">WAITING", number(x.waiting())},
       {">ACTIVE", number(x.active()) + limit},
       {">WAIT",
        x.wait_seconds() > 0 ? parts::readable_seconds(x.wait_seconds()) : "none"},
       {"OPENS", x.opens()}});
  }
  return {parts::to_json_array(all.rooms()), std::move(table)};
}

expected<RoomsQuery> ask_rooms(const parts::invocation& x) {
  if (x.arguments.size() > 1)
    return fail(ec::invalid_argument, "'front rooms' takes no further argument");
  return RoomsQuery{};
}

} // namespace

parts::part front_room_part() {
  return {
    .name = "front-room",
    .stage = parts::part_stage::member,
    .needs = {"front", "data"},
    .prepare = prepare_rooms,
    .children = room_children,
    .rpcs = {parts::read_only(list_rooms)}};
}

std::vector<action> room_actions() {
  return {
    {.name = "rooms",
     .arguments = "",
     .about = "lists the waiting rooms",
     .run = parts::showing(ask_rooms, view_rooms)}};
}

} // namespace troupe::router::front

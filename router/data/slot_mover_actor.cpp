#include "router/data/slot_mover_actor.hpp"

#include "actors/base/marks.hpp"
#include "actors/engine/in_worker.hpp"
#include "storage/catalog/placement_wire.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <caf/actor_cast.hpp>

namespace troupe::router {

namespace {

using namespace std::chrono_literals;

// How exactly the pauses and deadlines of requests are kept.
constexpr auto mover_tick_period = 5ms;

constexpr auto step_delay_max = duration{200ms};

// A later answer of this node's registry means that the process is stuck.
constexpr auto mover_subscription_deadline = 10s;

} // namespace

storage::catalog_list list_slot_entries() { return {storage::slot_map_key, {}, 0}; }

expected<storage::slot_entries> slot_entries_of(const storage::catalog_reply& x) {
  auto result = storage::slot_entries{};
  for (const auto& entry : x.entries) {
    const auto is_wanted = entry.key == storage::wanted_slots_key;
    if (!is_wanted && entry.key != storage::slot_map_key)
      continue;
    auto plan = storage::decode_slot_plan(as_bytes(entry.value));
    if (!plan)
      return std::move(plan.error());
    (is_wanted ? result.wanted_version : result.version) = entry.version;
    if (is_wanted)
      result.wanted = std::move(plan->owners);
    else
      result.plan = std::move(*plan);
  }
  if (result.version == 0)
    return fail(ec::wrong_state, "the shards are not placed yet; see 'status'");
  return result;
}

void slot_mover_state::start(slot_mover_environment environment, random_source random) {
  in_ = std::move(environment);
  core_.emplace(in_.config);
  client_.emplace(in_.data, random, caf::actor_cast<data_client_parts>(self_));
  registry::subscribe_or_quit(
    self_, in_.registry, mover_subscription_deadline, {registry::entry_kind::config, {}});
}

// -- events

// The plan matters too: a former mover may begin a move after this one has looked.
std::uint64_t slot_mover_state::on(const registry::push& x) {
  if (std::ranges::any_of(*x.changes, [](const registry::view_change& y) {
        return y.entry.key.name.starts_with(storage::slot_map_key);
      }))
    perform(core_->entries_changed());
  return x.number;
}

void slot_mover_state::on(const data_changed& x) {
  client_->on(x);
  const auto& map = *x.now->map;
  perform(core_->mastership(
    map.master_of(storage::catalog_shard) == x.now->self && !map.ranges().empty()));
}

void slot_mover_state::tick(std::uint64_t number) {
  if (!alarm_.rings(number))
    return;
  client_->tick();
  perform(core_->tick(now()));
}

void slot_mover_state::failed(const error& why) {
  perform(core_->failed(troupe::sentence_of(why), now()));
}

// -- output

void slot_mover_state::perform(storage::slot_mover::output out) {
  if (!out.done.empty())
    in_.note(out.done);
  if (out.read)
    read();
  if (out.write)
    write(*out.write);
  for (auto& question : out.asks) {
    const auto delay = buggify_delay<"moves: a mover is slow">(step_delay_max);
    if (delay == duration{})
      ask(std::move(question));
    else
      in_.data->context->clock->schedule(
        self_->ctrl(), delay,
        caf::make_message(actors::continuation{[this, x = std::move(question)] {
          ask(x);
          perform({});
        }}));
  }
  alarm_.plan(
    self_, *in_.data->context->clock,
    client_->calls_count() > 0 ? now() + mover_tick_period : out.wake_at);
}

void slot_mover_state::read() {
  catalog_client{&*client_}.ask(
    list_slot_entries(), in_.config.step_max, [this](const expected<catalog_answer>& x) {
      auto entries = x ? slot_entries_of(x->reply) : x.error();
      if (entries)
        perform(core_->entries_read(std::move(*entries)));
      else
        failed(entries.error());
    });
}

void slot_mover_state::write(const storage::slot_mover::plan_write& x) {
  if (std::exchange(failure_, x.what.failure) != x.what.failure && !failure_.empty())
    in_.data->context->log.warn("slots cannot move; it is tried again", "why", failure_);
  catalog_client{&*client_}.ask(
    storage::catalog_put{
      storage::slot_map_key, encode(x.what), storage::has_version{x.replaces}},
    in_.config.step_max, [this](const expected<catalog_answer>& y) {
      if (!y)
        return failed(y.error());
      if (buggify<"moves: the answer of the catalog is lost">())
        return failed(fail(ec::deadline_exceeded, "the catalog did not answer in time"));
      // The answer to a repeated write does not name the version.
      if (y->reply.status != storage::catalog_status::ok || y->at.seq == lsn{0})
        return failed(fail(ec::wrong_state, "the catalog must be read again"));
      perform(core_->written(y->at.seq.value(), now()));
    });
}

void slot_mover_state::ask(storage::slot_mover::question x) {
  client_->move_slots(
    x.to, std::move(x.what), in_.config.step_max,
    [this, index = x.index](const data_outcome& y) {
      auto reply = y.status == data_status::done ? storage::decode_slot_reply(y.reply)
                                                 : error_of(y);
      if (reply && buggify<"moves: the answer of a shard is lost">())
        reply = fail(ec::deadline_exceeded, "the shard did not answer in time");
      if (reply)
        perform(core_->answered(index, std::move(*reply), y.at, now()));
      else
        failed(reply.error());
    });
}

slot_mover_actor::behavior_type make_slot_mover(
  slot_mover_state::pointer self, slot_mover_environment environment,
  random_source random) {
  actors::install_defaults(self, environment.data->context);
  auto* state = &self->state;
  state->start(std::move(environment), random);
  return {
    [state](const registry::push& x) { return state->on(x); },
    [state](const data_changed& x) { state->on(x); },
    [state](data_answers& x) { state->on(x); },
    [state](const data_node_lost& x) { state->on(x); },
    [state](caf::tick_atom, std::uint64_t number) { state->tick(number); },
  };
}

} // namespace troupe::router

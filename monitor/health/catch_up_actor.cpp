#include "monitor/health/catch_up_actor.hpp"

#include "actors/parts/ask_admin_actor.hpp"
#include "actors/parts/node_values.hpp"
#include "monitor/health/catch_up_wire.hpp"
#include "storage/shards/storage_config.hpp"

#include <chrono>
#include <memory>
#include <utility>

#include <caf/typed_event_based_actor.hpp>

namespace troupe::monitor {

namespace {

constexpr auto catch_up_look_deadline = duration{std::chrono::seconds{3}};

// The time between two looks. A slave learns of a commit with the next Beat at the latest.
constexpr auto catch_up_pause = duration{std::chrono::milliseconds{250}};

// Further askers get the last result.
constexpr auto catch_up_askers_max = std::size_t{1'000};

// The lease of the former master must end, and a vote may be split.
constexpr auto election_timeouts_max = 5;

class catch_up_shell {
public:
  catch_up_shell(catch_up_actor::pointer self, const parts::environment* in)
      : self_{self}, in_{in},
        core_{
          election_timeouts_max
          * duration{in->config_of<storage::storage_config>().election_timeout}} {}

  void on(const check_catch_up& x) {
    if (core_.is_done() || now() < valid_until_ || waiting_.size() >= catch_up_askers_max)
      return x.done(last_);
    waiting_.push_back(x);
    if (waiting_.size() == 1)
      look(false);
  }

  // Under load, the first look only shows what a slave must reach. The second one lets a single
  // request get the true answer.
  void look(bool is_last) {
    using storage::v1::ShardsQuery;
    parts::ask_admin(
      self_, *in_->names, ShardsQuery{}, catch_up_look_deadline,
      [this, is_last](const expected<ShardsQuery::Reply>& x) {
        if (x)
          last_ = core_.saw(
            seen_shards(*x, in_->locator->get<parts::own_name>().text), now());
        else
          last_ = x.error();
        if (is_last || !x || core_.is_done())
          answer_all();
        else
          in_->context.clock->after(self_, catch_up_pause, caf::tick_atom_v);
      });
  }

private:
  [[nodiscard]] time_point now() const { return in_->context.clock->now(); }

  void answer_all() {
    if (core_.is_done())
      in_->context.log.info("a probe has found the replicas caught up");
    valid_until_ = now() + catch_up_pause;
    for (const auto& each : std::exchange(waiting_, {}))
      each.done(last_);
  }

  catch_up_actor::pointer self_;
  const parts::environment* in_;
  catch_up core_;
  shards_behind last_ = fail(ec::busy, "the shards have not answered yet");
  time_point valid_until_{};
  std::vector<check_catch_up> waiting_;
};

catch_up_actor::behavior_type
make_catch_up(catch_up_actor::pointer self, const parts::environment* in) {
  actors::install_defaults(self, &in->context);
  const auto shell = std::make_shared<catch_up_shell>(self, in);
  return {
    [shell](const check_catch_up& x) { shell->on(x); },
    [shell](caf::tick_atom) { shell->look(true); }};
}

} // namespace

actors::child_spec catch_up_child(parts::environment& in) {
  const auto start = [&in](caf::actor_system& engine) {
    const auto actor = engine.spawn(make_catch_up, &std::as_const(in));
    in.locator->put(actor);
    return expected<actors::child_handle>{actors::child_handle{actor}};
  };
  return {.name = "catch-up", .start = start};
}

} // namespace troupe::monitor

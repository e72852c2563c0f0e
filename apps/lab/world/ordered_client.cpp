#include "apps/lab/world/ordered_client.hpp"

#include "actors/base/marks.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/redis/port/shard_calls.hpp"

#include <chrono>
#include <utility>

#include <caf/send.hpp>

namespace troupe::lab {

namespace {

constexpr auto ordered_tick_period = duration{std::chrono::milliseconds{20}};
constexpr auto forward_refusal_chance = 0.03;
constexpr auto answer_loss_chance = 0.03;

// The replies of the probes are short, and some of them shall be too long for the log.
constexpr auto simulated_record_max = byte_size{100};

std::uint64_t number_of_write(const storage::data_request& x) {
  const auto* write = std::get_if<storage::data_write>(&x.what);
  return write != nullptr ? write->request.number : 0;
}

class late_write_check final : public router::data_sink {
public:
  explicit late_write_check(probe_environment in) : in_{std::move(in)} {}

  void take(shard_id from, std::vector<storage::data_answer> answers) override {
    for (const auto& x : answers)
      if (x.status == storage::answer_status::ok)
        in_.violated(
          "pipelines: shard " + to_string(from)
          + " executes a write behind a later one of its connection");
  }
  void lost(const node_id&) override {}

private:
  probe_environment in_;
};

} // namespace

ordered_client::ordered_client(
  const probe_environment& in, machine& to, duration deadline, random_source random)
    : engine_{in.engine}, violated_{in.violated},
      late_answers_{std::make_shared<late_write_check>(in)}, to_{&to},
      life_{to.life_count()}, random_{random},
      calls_{to.config().of<router::data_calls_config>(), random_.fork()},
      order_{{&calls_, &out_, to.find<router::session_table*>(), simulated_record_max}} {
  config_.deadline = std::chrono::ceil<std::chrono::milliseconds>(deadline);
  config_.reads = storage::read_level::master; // Right with any clocks.
}

void ordered_client::send(
  router::redis::pipeline_output& out, const router::redis::resp_pipeline& from,
  receiver done) {
  if (!is_open() || out.requests.empty())
    return;
  done_ = std::move(done);
  for (std::size_t i = 0; i < out.requests.size(); ++i) {
    auto call = take_call(out.requests[i], config_, now());
    call.tag = out.requests[i].ticket;
    call.is_paced = true;
    order_.add(std::move(call), order_terms_of(out, i, from), now());
  }
  later({}, [] {});
}

void ordered_client::close() {
  if (is_open() && order_.session())
    to_->find<router::session_table*>()->close(order_.session()->client());
  is_closed_ = true;
}

void ordered_client::take(shard_id from, std::vector<storage::data_answer> answers) {
  later({}, [this, from, answers = std::move(answers)] {
    for (const auto& x : answers)
      check_not_overtaken(x);
    const auto master = to_->find<router::snapshot_cell*>()->read()->map->master_of(from);
    if (master && random_.chance(answer_loss_chance))
      calls_.lost(*master, now(), out_);
    else
      calls_.answered(answers, now(), out_);
  });
}

void ordered_client::lost(const node_id& node) {
  later({}, [this, node] { calls_.lost(node, now(), out_); });
}

void ordered_client::later(duration delay, std::function<void()> event) {
  if (is_closed_)
    return;
  engine_->after(delay, [weak = weak_from_this(), event = std::move(event)] {
    if (const auto self = weak.lock(); self && self->is_open()) {
      event();
      self->perform();
    }
  });
}

void ordered_client::perform() {
  calls_.map_is(to_->find<router::snapshot_cell*>()->read()->map, now(), out_);
  while (!out_.dispatches.empty() || !out_.endings.empty()) {
    auto out = std::exchange(out_, {});
    for (auto& x : out.dispatches)
      forward(std::move(x));
    for (auto& x : out.endings) {
      open_writes_.erase(x.request_number);
      release_if_overtaken(x);
      const auto is_fence = order_.awaits_fence();
      order_.ended(x, now());
      if (const auto done = done_; !is_fence) // It may call `send`.
        done(x.tag, std::move(x.outcome));
    }
  }
  if (calls_.size() > 0 && !std::exchange(is_ticking_, true))
    later(ordered_tick_period, [this] {
      is_ticking_ = false;
      calls_.tick(now(), out_);
    });
}

void ordered_client::forward(router::data_calls::dispatch x) {
  auto passed = router::forward{x.shard, x.node, {}, shared_from_this()};
  std::erase_if(x.requests, [this](const auto& each) { return holds_back(each); });
  for (auto& each : x.requests)
    if (random_.chance(forward_refusal_chance))
      take(x.shard, {{each.id, storage::answer_status::busy, {}, {}, {}}});
    else
      passed.requests.push_back(std::move(each));
  if (const auto to = to_->find<router::data_router_actor>();
      to && !passed.requests.empty())
    caf::anon_send(to, std::move(passed));
}

/// Holds back all attempts of one write.
bool ordered_client::holds_back(const storage::data_request& x) {
  const auto number = number_of_write(x);
  if (number == 0)
    return false;
  open_writes_[number].insert(x.id);
  if (
    sent_writes_.insert(number).second && !held_back_
    && std::get<storage::data_write>(x.what).after
    && buggify<"data: a write is under way for longer than its deadline">())
    held_back_ = x;
  return held_back_ && number_of_write(*held_back_) == number;
}

void ordered_client::release_if_overtaken(const router::data_calls::ending& x) {
  if (
    !held_back_ || x.outcome.status != router::data_status::done
    || !sent_writes_.contains(x.request_number)
    || x.request_number < number_of_write(*held_back_))
    return;
  auto late = *std::exchange(held_back_, std::nullopt);
  const auto map = to_->find<router::snapshot_cell*>()->read()->map;
  const auto shard = map->shard_of(late.in);
  const auto master = shard ? map->master_of(*shard) : std::nullopt;
  if (const auto to = to_->find<router::data_router_actor>(); to && master)
    caf::anon_send(
      to, router::forward{*shard, *master, {std::move(late)}, late_answers_});
}

/// The master refuses a write that was overtaken, and the client reports an unknown outcome. So the
/// replies alone do not show the wrong order.
void ordered_client::check_not_overtaken(const storage::data_answer& x) const {
  if (
    x.status == storage::answer_status::answered && !open_writes_.empty()
    && open_writes_.begin()->second.contains(x.id))
    violated_("pipelines: a write is overtaken while its client waits for it");
}

time_point ordered_client::now() const { return time_point{} + engine_->now(); }

} // namespace troupe::lab

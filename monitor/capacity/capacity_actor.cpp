#include "monitor/capacity/capacity_actor.hpp"

#include "actors/base/bytes.hpp"
#include "actors/parts/readable.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <utility>

#include <caf/actor_cast.hpp>

namespace troupe::monitor {

namespace {

using namespace std::chrono_literals;

constexpr auto capacity_interval = duration{250ms};
constexpr auto answer_deadline = duration{1s};
constexpr auto registry_deadline = duration{5s};

// The weight is announced again long before it ends.
constexpr auto announce_interval = duration{15s};

// After so many measurements without an answer, the provider is gone.
constexpr auto failures_max = 8;

// A node that was not asked for this long no longer follows the routes.
constexpr auto forget_after = duration{1min};

registry::entry_key key_of(const std::string& service) {
  return {
    registry::entry_kind::config, std::string{router::raised_weights_name}, service};
}

std::string summary_of(const std::string& service, const capacity_estimate& x) {
  const auto number = [](double rate) {
    return parts::readable_number(
      rate < 100 ? std::round(rate * 10) / 10 : std::round(rate));
  };
  const auto what = number(x.per_second) + " calls per second";
  if (!x.reached)
    return service + " can execute at least " + what;
  return service + " can execute " + what + " (" + number(x.low_per_second) + " to "
         + number(x.high_per_second) + ")";
}

} // namespace

// -- the probe

caf::result<caf::ok_atom> capacity_state::on(const probe_capacity& x) {
  if (running_)
    return fail(
      ec::busy, running_->service + " is being probed; wait until that has ended");
  running_.emplace(running_probe{}).service = x.service;
  running_->author = x.author;
  auto promise = self_->make_response_promise<caf::ok_atom>();
  environment_.find_service(
    self_, x.service, registry_deadline,
    [this, x, promise](expected<service_info> known) mutable {
      auto failure = known ? prepare(x, std::move(*known)) : known.error();
      if (failure) {
        running_.reset();
        promise.deliver(std::move(failure));
        return;
      }
      promise.deliver(caf::ok_atom_v);
      measure();
    });
  return promise;
}

/// Chooses the provider. Returns why there can be no probe.
error capacity_state::prepare(const probe_capacity& x, service_info known) {
  if (known.instances.empty())
    return fail(
      ec::not_found,
      "no node provides '" + x.service + "'; 'services' lists the services");
  auto service = probed_service{};
  for (const auto& each : known.instances)
    service.other_weights += each.weight;
  running_->consumers = std::move(known.consumers);
  running_->provider = known.instances.front();
  service.weight = running_->provider.weight;
  service.other_weights -= service.weight;
  auto config = capacity_probe_config{};
  config.threshold = x.threshold;
  running_->core.emplace(config, service);
  if (auto failure = running_->core->obstacle())
    return failure;
  auto status = probe_status{};
  status.service = x.service;
  status.node = running_->provider.node;
  status.instances = static_cast<std::uint32_t>(known.instances.size());
  status.steps.push_back({.share = running_->core->share()});
  statuses_[x.service] = std::move(status);
  return {};
}

void capacity_state::measure() {
  if (!std::exchange(ticking_, true))
    environment_.context->clock->after(self_, capacity_interval, caf::tick_atom_v);
}

void capacity_state::tick() {
  ticking_ = false;
  answer_people();
  if (!running_) {
    if (!watched_.empty() && now() - asked_at_ >= forget_after) {
      self_->send(
        environment_.router,
        router::unwatch_routes{watched_, caf::actor_cast<router::route_listener>(self_)});
      watched_.clear();
      routes_.reset();
    }
    if (!watched_.empty())
      measure();
    return;
  }
  if (!running_->core) // The service is being looked up.
    return measure();
  if (running_->weight > 0 && now() - running_->announced_at >= announce_interval)
    announce(running_->weight);
  environment_.find_load(
    self_, running_->service, running_->provider, running_->consumers, answer_deadline,
    [this](const expected<instance_load>& x) {
      if (!running_ || !running_->core) // The probe has ended meanwhile.
        return;
      if (x)
        take(*x);
      else
        missed(x.error());
    });
}

void capacity_state::missed(const error& why) {
  if (++running_->failures < failures_max)
    return measure();
  end(
    fail(
      ec::unreachable,
      running_->provider.node
        + " has ended or does not answer, so its load is not known: " + sentence_of(why)),
    std::nullopt);
}

void capacity_state::take(const instance_load& load) {
  const auto before = std::exchange(running_->executed, load.executed);
  const auto since = std::exchange(running_->measured_at, now());
  running_->failures = 0;
  if (!before)
    return measure();
  if (load.executed < *before)
    return end(
      fail(
        ec::wrong_state,
        running_->provider.node + " has started again; repeat the probe"),
      std::nullopt);
  const auto x = capacity_probe::measurement{
    load.executed - *before, now() - since, load.response_time};
  auto& steps = statuses_.at(running_->service).steps;
  steps.back().calls += x.calls;
  steps.back().length += x.length;
  steps.back().response_time = x.response_time.value_or(duration{});
  const auto next = running_->core->measured(x);
  if (next.failed || next.found)
    return end(next.failed, next.found);
  if (next.weight) {
    steps.push_back({.share = running_->core->share()});
    announce(static_cast<std::uint32_t>(std::lround(std::max(*next.weight, 1.0))));
  }
  measure();
}

void capacity_state::announce(std::uint32_t weight) {
  running_->weight = weight;
  running_->announced_at = now();
  const auto text = to_string(router::raised_weight{
    running_->service, running_->provider.node, weight,
    environment_.context->clock->wall_time() + router::raised_max});
  const auto bytes = as_bytes(text);
  self_
    ->request(
      environment_.registry, registry_deadline,
      registry::put_entry{key_of(running_->service), {bytes.begin(), bytes.end()}})
    .then([](caf::ok_atom) {}, [](const error&) {}); // The next measurements show it.
}

void capacity_state::end(const error& why, std::optional<capacity_estimate> found) {
  const auto ended = std::move(*std::exchange(running_, std::nullopt));
  // If this fails, the raised weight ends by itself.
  self_
    ->request(
      environment_.registry, registry_deadline,
      registry::erase_entry{key_of(ended.service)})
    .then([](caf::ok_atom) {}, [](const error&) {});
  auto& status = statuses_.at(ended.service);
  status.failed = why;
  status.found = found;
  answer_people();
  if (found)
    self_->send(
      environment_.journal, journal_event{
                              .kind = event_kind::capacity,
                              .node = {},
                              .subject = ended.service,
                              .text = summary_of(ended.service, *found),
                              .author = ended.author});
}

caf::result<probe_status> capacity_state::on(const await_probe& x) {
  if (!statuses_.contains(x.service))
    return fail(ec::not_found, "this node has not probed " + x.service);
  auto promise = self_->make_response_promise<probe_status>();
  waiting_.push_back({x.service, now() + x.timeout, promise});
  answer_people();
  return promise;
}

void capacity_state::answer_people() {
  std::erase_if(waiting_, [this](waiting_person& x) {
    const auto& status = statuses_.at(x.service);
    const auto is_ready = status.failed || status.found || now() >= x.until;
    if (is_ready)
      x.to.deliver(status);
    return is_ready;
  });
}

probe_list capacity_state::on(const list_probes&) const {
  auto result = probe_list{};
  for (const auto& [service, status] : statuses_)
    result.probes.push_back(status);
  return result;
}

// -- for the probes of other nodes

response_time_reply capacity_state::on(const response_time_query& x) {
  const auto self = caf::actor_cast<router::route_listener>(self_);
  asked_at_ = now();
  if (watched_ != x.service) {
    if (!watched_.empty())
      self_->send(environment_.router, router::unwatch_routes{watched_, self});
    watched_ = x.service;
    routes_.reset();
    self_->send(environment_.router, router::watch_routes{watched_, self});
    measure(); // Forgets it later.
  }
  if (!routes_)
    return {};
  for (const auto& provider : routes_->choices->providers())
    if (provider.who.node == x.provider && provider.load->measured(now()))
      return {provider.load->response_time(now())};
  return {};
}

void capacity_state::on(const router::routes_changed& x) {
  if (x.now && x.now->choices->service() == watched_)
    routes_ = x.now;
}

capacity_actor::behavior_type make_capacity(
  capacity_actor::stateful_pointer<capacity_state> self,
  capacity_environment environment) {
  actors::install_defaults(self, environment.context);
  auto* state = &self->state;
  state->start(std::move(environment));
  return {
    [state](const probe_capacity& x) { return state->on(x); },
    [state](const await_probe& x) { return state->on(x); },
    [state](const list_probes& x) { return state->on(x); },
    [state](const response_time_query& x) { return state->on(x); },
    [state](const router::routes_changed& x) { state->on(x); },
    [](const router::provider_lost&) {},
    [state](caf::tick_atom) { state->tick(); },
  };
}

} // namespace troupe::monitor

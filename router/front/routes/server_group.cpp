#include "router/front/routes/server_group.hpp"

#include "actors/base/containers.hpp"
#include "router/balance/algorithms.hpp"
#include "router/balance/target_set.hpp"
#include "router/http/cookies.hpp"
#include "router/http/response.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::front {

void server_health::resume(const server_health& former) {
  up_ = former.up_;
  down_since_ = former.down_since_;
  fails_ = former.fails_;
  first_fail_ = former.first_fail_;
  if (!up_ && !is_probed_)
    trial_at_ = down_since_ + fail_timeout_;
}

bool server_health::go_up() {
  up_ = true;
  trial_at_ = time_point::max();
  fails_ = 0;
  probes_in_row_ = 0;
  return true;
}

bool server_health::go_down(time_point now) {
  up_ = false;
  down_since_ = now;
  trial_at_ = is_probed_ ? time_point::max() : now + fail_timeout_;
  probes_in_row_ = 0;
  return true;
}

bool server_health::answered(time_point asked) {
  return !up_ && asked >= down_since_ && go_up();
}

bool server_health::failed(time_point now) {
  if (max_fails_ == 0)
    return false;
  if (!up_) {
    if (!is_probed_)
      trial_at_ = now + fail_timeout_;
    return false;
  }
  if (fails_ == 0 || now - first_fail_ > fail_timeout_) {
    fails_ = 0;
    first_fail_ = now;
  }
  return ++fails_ >= max_fails_ && go_down(now);
}

bool server_health::probed(bool passed, time_point now) {
  if (passed == up_) {
    probes_in_row_ = 0;
    return false;
  }
  if (++probes_in_row_ < (up_ ? probe_fails_ : probe_passes_))
    return false;
  return up_ ? go_down(now) : go_up();
}

namespace {

// The balancers of services expect weights around 100.
constexpr std::uint32_t weight_unit = 100;

balancer balancer_of(group_strategy x) {
  switch (x) {
    case group_strategy::round_robin:
      return pick_round_robin;
    case group_strategy::random:
      return pick_random;
    case group_strategy::least_connections:
      return pick_least_active;
    case group_strategy::weighted_least_connections:
      return pick_weighted_least_conn;
    case group_strategy::fair:
      return pick_shortest_response;
    case group_strategy::two_choices:
      return pick_p2c;
    case group_strategy::hash:
      return pick_consistent_hash;
  }
  return pick_round_robin;
}

// A key must not leave its server because of a few requests at the same time.
balance_config balancing() {
  auto result = balance_config{};
  result.load_bound = 0;
  return result;
}

// `server_health` decides alone which servers are used.
health_config no_ejections() {
  auto result = health_config{};
  result.ejected_max = 0;
  result.failures_in_row = 1'000'000;
  return result;
}

bool contains(std::span<const std::size_t> all, std::size_t x) {
  return has_element(all, x);
}

} // namespace

server_group::server_group(
  const group_config& config, std::uint64_t seed, const server_group* former,
  time_point now)
    : how_{balancer_of(config.strategy)}, random_{seed},
      loads_{std::make_shared<target_group>(balancing(), no_ejections())},
      members_{make_members(config, former, now)}, targets_{make_targets(), balancing()} {
  auto loads = std::vector<std::weak_ptr<target_load>>{};
  for (const auto& x : members_) {
    refresh(x);
    next_trial_ = std::min(next_trial_, x.health.trial_at());
    loads.emplace_back(x.load);
  }
  loads_->members_are(std::move(loads));
}

std::vector<server_group::member> server_group::make_members(
  const group_config& config, const server_group* former, time_point now) const {
  auto result = std::vector<member>{};
  for (const auto& x : config.servers) {
    auto& added = result.emplace_back(member{x, server_health{x, config}, nullptr});
    if (x.is_unusable)
      added.config.state = server_state::maint;
    if (former != nullptr)
      for (const auto& known : former->members_)
        if (known.config.address == x.address && known.config.ip == x.ip) {
          added.health.resume(known.health);
          added.load = known.load;
        }
    // If the whole group is new, there is no other server for the requests.
    const auto warm_up = former != nullptr ? ramp{now, now + x.slow_start} : ramp{};
    if (added.load == nullptr)
      added.load = std::make_shared<target_load>(loads_, warm_up);
  }
  return result;
}

std::vector<target> server_group::make_targets() const {
  auto result = std::vector<target>{};
  for (std::size_t i = 0; i < members_.size(); ++i) {
    const auto& x = members_[i];
    const auto is_ready = x.config.state == server_state::ready;
    result.push_back(
      {.name = x.config.name(),
       .number = i,
       .weight = is_ready ? x.config.weight * weight_unit : 0,
       .backup = x.config.backup,
       .load = x.load});
  }
  return result;
}

// -- choice

server_group::choice server_group::pick(const pick_options& x) {
  if (x.bound && !contains(x.tried, *x.bound)) {
    const auto& own = members_[*x.bound];
    if (own.health.is_up() && own.config.state != server_state::maint)
      return own.is_full() ? choice{refusal::busy} : take(*x.bound, x.now);
  }
  // One request must not spend all its attempts on servers that are known to be down.
  if (x.tried.empty() && x.now >= next_trial_)
    if (const auto due = due_trial(x))
      return take(*due, x.now);
  if (const auto found = balance(x, false))
    return take(*found, x.now);
  const auto is_busy = [&](bool also_down) {
    for (std::size_t i = 0; i < members_.size(); ++i)
      if (const auto& y = members_[i]; y.config.state == server_state::ready
                                       && y.is_full() && (also_down || y.health.is_up())
                                       && !contains(x.tried, i))
        return true;
    return false;
  };
  if (is_busy(false))
    return {refusal::busy};
  if (const auto found = balance(x, true))
    return take(*found, x.now);
  return {is_busy(true) ? refusal::busy : refusal::nothing};
}

bool server_group::has_room(std::optional<std::size_t> bound) const {
  if (bound)
    if (const auto& own = members_[*bound];
        own.health.is_up() && own.config.state != server_state::maint)
      return !own.is_full();
  const auto some_up = std::ranges::any_of(members_, [](const member& x) {
    return x.config.state == server_state::ready && x.health.is_up();
  });
  return std::ranges::any_of(members_, [&](const member& x) {
    return x.config.state == server_state::ready && !x.is_full()
           && (x.health.is_up() || !some_up);
  });
}

/// Returns a server that is down and should be tried with this request.
std::optional<std::size_t> server_group::due_trial(const pick_options& x) {
  auto result = std::optional<std::size_t>{};
  next_trial_ = time_point::max();
  const auto needs_backups = std::ranges::none_of(members_, [](const member& y) {
    return !y.config.backup && y.config.state == server_state::ready && y.health.is_up();
  });
  for (std::size_t i = 0; i < members_.size(); ++i) {
    auto& y = members_[i];
    if (y.config.backup && !needs_backups)
      continue; // `health_changed` plans its trial.
    const auto can_try
      = y.config.state == server_state::ready && !y.is_full() && !contains(x.tried, i);
    if (!result && can_try && x.now >= y.health.trial_at()) {
      result = i;
      y.health.trial_began(x.now);
    }
    next_trial_ = std::min(next_trial_, y.health.trial_at());
  }
  return result;
}

/// @param use_all Also servers that are down.
std::optional<std::size_t> server_group::balance(const pick_options& x, bool use_all) {
  auto excluded = std::vector<std::shared_ptr<target_load>>{}; // Is mostly empty.
  for (const auto i : x.tried)
    excluded.push_back(members_[i].load);
  if (use_all || retired_)
    for (const auto& y : members_)
      if (y.is_full())
        excluded.push_back(y.load);
  auto request = pick_request{
    .now = x.now, .random = random_, .memory = memory_, .key = x.key, .tried = excluded};
  request.allow_ejected = use_all;
  for (const auto* set : {&targets_.ordinary, &targets_.backups})
    for (const auto ramping : {true, false}) {
      request.ramping = ramping;
      if (const auto found = set->empty() ? std::nullopt : how_(*set, request))
        return (*set)[*found].number;
    }
  return std::nullopt;
}

server_group::choice server_group::take(std::size_t server, time_point now) {
  auto& x = members_[server];
  auto result = choice{refusal::none, {server, now, {x.load, now, false}}};
  if (x.config.requests_max > 0)
    refresh(x);
  return result;
}

// -- health

bool server_group::ended(server_request request, outcome how, time_point now) {
  auto& x = members_[request.server];
  const auto was_up = x.health.is_up();
  auto changed = false;
  if (how == outcome::answered) {
    request.load.end(request_result::answered, now);
    changed = x.health.answered(request.since);
  } else if (how == outcome::failed) {
    request.load.end(request_result::failed, now);
    changed = x.health.failed(now);
  }
  request.load = {};
  if (changed)
    health_changed(x, now);
  else if (x.config.requests_max > 0)
    refresh(x);
  return was_up && !x.health.is_up();
}

bool server_group::probed(std::size_t server, bool passed, time_point now) {
  auto& x = members_[server];
  if (!x.health.probed(passed, now))
    return false;
  health_changed(x, now);
  return !x.health.is_up();
}

bool server_group::confirmed_down(std::size_t server, time_point now) {
  auto& x = members_[server];
  if (!x.health.confirmed_down(now))
    return false;
  health_changed(x, now);
  return true;
}

void server_group::refresh() const {
  for (const auto& x : members_)
    refresh(x);
}

void server_group::health_changed(member& x, time_point now) {
  if (x.health.is_up() && !retired_)
    x.load->warm_up({now, now + x.config.slow_start});
  for (const auto& y : members_)
    next_trial_ = std::min(next_trial_, y.health.trial_at());
  refresh(x);
}

sticky_clients::sticky_clients(const group_config& config)
    : cookie_{config.sticky_cookie}, attributes_{"; Path=/; HttpOnly; SameSite=Lax"} {
  if (!enabled())
    return;
  const auto life = std::chrono::duration_cast<std::chrono::seconds>(config.sticky_for);
  if (life.count() > 0)
    attributes_ += "; Max-Age=" + std::to_string(life.count());
  for (const auto& x : config.servers)
    values_.push_back(fmt::format("{:x}", hash_of(x.name())));
}

std::optional<std::size_t> sticky_clients::server_of(const request_head& x) const {
  if (!enabled())
    return std::nullopt;
  const auto found = std::ranges::find(values_, cookie_of(x, cookie_));
  if (found == values_.end())
    return std::nullopt;
  return static_cast<std::size_t>(found - values_.begin());
}

void sticky_clients::append_cookie(
  std::size_t server, bool encrypted, std::string& result) const {
  append_field(
    "Set-Cookie",
    cookie_ + "=" + values_[server] + attributes_ + (encrypted ? "; Secure" : ""),
    result);
}

std::uint64_t
waiting_requests::add(std::size_t thread, std::optional<std::size_t> bound) {
  all_.emplace_hint(all_.end(), ++last_ticket_, entry{thread, bound});
  return last_ticket_;
}

bool waiting_requests::begin_round() {
  if (all_.empty())
    return false;
  repeats_round_ = std::exchange(is_in_round_, true);
  return !repeats_round_;
}

std::optional<waiting_requests::turn>
waiting_requests::next_turn(const room_check& has_room) {
  const auto is_any_free = has_room(std::nullopt);
  const auto fits = [&](const auto& x) {
    return x.second.bound ? has_room(x.second.bound) : is_any_free;
  };
  auto next = std::find_if(all_.upper_bound(last_turn_), all_.end(), fits);
  if (next == all_.end() && std::exchange(repeats_round_, false))
    next = std::ranges::find_if(all_, fits);
  if (next == all_.end()) {
    is_in_round_ = false;
    last_turn_ = 0;
    return std::nullopt;
  }
  last_turn_ = next->first;
  return turn{next->first, next->second.thread};
}

} // namespace troupe::router::front

#include "router/front/limits/gate_io.hpp"

#include "actors/base/containers.hpp"
#include "router/front/limits/key_io.hpp"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

namespace troupe::router::front {

namespace {

/// On its way through the routes, a request meets each kind at one route only.
unsigned kind_of_limit(const limit_rule& x) {
  if (x.is_short_form)
    return 1;
  return x.has_rate ? 2 : 4;
}

/// Each carried limit has a bit above those of the kinds, so that it counts a request once.
unsigned bit_of_carried(const gate_request& x, const std::string& name) {
  const auto found = std::ranges::find(x.carried_limits, name);
  return found != x.carried_limits.end() ? 8U << (found - x.carried_limits.begin()) : 0;
}

/// A new version of a limit continues the metrics of the former one.
class limit_metrics {
public:
  limit_metrics(metrics_registry& all, const std::string& name)
      : admitted_{all.own_counter(
        "troupe_router_front_limit_admitted_total",
        "Requests that a named limit has admitted.", {{"limit", name}})},
        refused_{all.own_counter(
          "troupe_router_front_limit_refused_total",
          "Requests that a named limit has refused.", {{"limit", name}})},
        by_share_{all.own_counter(
          "troupe_router_front_limit_by_share_total",
          "Requests that this node has decided alone, because the key's owner was late.",
          {{"limit", name}})},
        questions_{all.own_counter(
          "troupe_router_front_limit_questions_total", "Questions to the owners of keys.",
          {{"limit", name}})},
        forgotten_{all.own_counter(
          "troupe_router_front_limit_forgotten_total",
          "Keys that were forgotten too early, because the limit had keys_max of them.",
          {{"limit", name}})},
        keys_{all.own_gauge(
          "troupe_router_front_limit_keys", "Keys that this node remembers.",
          {{"limit", name}})} {}

  void show(const limit_counts& x) {
    const auto add = [&](counter& to, std::uint64_t limit_counts::*member) {
      if (x.*member != shown_.*member)
        to.add(x.*member - shown_.*member);
    };
    add(*admitted_, &limit_counts::admitted);
    add(*refused_, &limit_counts::refused);
    add(*by_share_, &limit_counts::by_share);
    add(*questions_, &limit_counts::questions);
    add(*forgotten_, &limit_counts::forgotten);
    keys_->set(static_cast<double>(x.keys));
    shown_ = x;
  }

  [[nodiscard]] limit_counts totals() const {
    return {admitted_->value(),  refused_->value(),   by_share_->value(),
            questions_->value(), forgotten_->value(), shown_.keys};
  }

private:
  std::shared_ptr<counter> admitted_;
  std::shared_ptr<counter> refused_;
  std::shared_ptr<counter> by_share_;
  std::shared_ptr<counter> questions_;
  std::shared_ptr<counter> forgotten_;
  std::shared_ptr<gauge> keys_;
  limit_counts shown_;
};

} // namespace

/// The way of a request through the limits of its route.
struct limits_gate::passage {
  std::vector<std::pair<std::shared_ptr<limit>, limit_key>> steps{};
  std::size_t next = 0;
  gate_verdict result{};
  gate_reply reply{}; // Set while it waits.

  /// A refusal ends the way.
  void take(const limit_rule& rule, const limit_verdict& x) {
    result.delay = std::max(result.delay, x.delay);
    if (x.is_admitted)
      return;
    next = steps.size();
    result.status = rule.status;
    result.fields = fmt::format(
      "Retry-After: {}\r\n",
      std::chrono::ceil<std::chrono::seconds>(x.retry_after).count());
  }
};

struct limits_gate::limit : std::enable_shared_from_this<limit> {
  limit(const std::string& name, const limit_rule& written, metrics_registry& all)
      : rule{written}, core{name, written} {
    if (!rule.is_short_form)
      metrics.emplace(all, name);
  }

  void show_counts() {
    if (metrics)
      metrics->show(core.counts());
  }

  /// The request is active until the result is destroyed.
  [[nodiscard]] std::shared_ptr<void> permit(limit_key key) {
    return {nullptr, [weak = weak_from_this(), key](void*) {
              if (const auto self = weak.lock()) {
                const auto lock = std::lock_guard{self->mutex};
                self->core.ended(key);
              }
            }};
  }

  const limit_rule rule;
  std::mutex mutex;
  limiter core;
  std::optional<limit_metrics> metrics;
  std::map<limiter::ticket, passage> waiting;
};

limits_gate::limits_gate(std::function<time_point()> clock, metrics_registry& metrics)
    : clock_{std::move(clock)}, metrics_{metrics}, setup_{std::make_shared<const setup>(
                                                     setup{})} {}

std::shared_ptr<const limits_gate::setup> limits_gate::current() const {
  const auto lock = std::lock_guard{mutex_};
  return setup_;
}

// -- requests

limits_gate::passage limits_gate::passage_of(const gate_request& x) const {
  const auto used = current();
  auto way = passage{.result = {.status = x.denial}};
  const auto add = [&](const std::string& name, bool is_own) {
    auto* found = find_or_null(used->limits, name);
    if (found == nullptr)
      return;
    const auto& rule = (*found)->rule;
    if (
      (x.met_limits & kind_of_limit(rule)) != 0 || (x.denial != 0 && !rule.counts_denied))
      return;
    if (const auto value = counted_as(rule, x.info)) {
      const auto bit = bit_of_carried(x, name);
      if (((x.met_limits | way.result.met_limits) & bit) == 0)
        way.steps.emplace_back(*found, sip_hash(used->salt, name + " " + *value));
      way.result.met_limits |= bit | (is_own ? kind_of_limit(rule) : 0);
    }
  };
  for (const auto& name : x.route.named_limits)
    add(name, true);
  for (const auto& name : x.carried_limits)
    add(name, false);
  return way;
}

std::optional<gate_verdict> limits_gate::check(const gate_request& x) {
  auto way = passage_of(x);
  // A flood that one limit refuses must cost the others neither tokens nor messages.
  if (way.steps.size() > 1)
    for (const auto& [each, key] : way.steps) {
      const auto lock = std::lock_guard{each->mutex};
      if (const auto refusal = each->core.refuse_early(key, clock_())) {
        each->show_counts();
        way.take(each->rule, *refusal);
        break;
      }
    }
  return advance(std::move(way), x.wait);
}

/// Returns nothing if the request waits.
std::optional<gate_verdict>
limits_gate::advance(passage x, const std::function<gate_reply()>& wait) {
  while (x.next < x.steps.size()) {
    const auto [each, key] = x.steps[x.next++];
    auto out = limiter::output{};
    auto lock = std::unique_lock{each->mutex};
    const auto had_timer = !each->waiting.empty();
    const auto outcome = each->core.request(key, clock_(), out);
    each->show_counts();
    auto to_sync = limits_output{std::move(out.questions), each->core.wake_at()};
    if (!outcome.verdict) {
      x.reply = wait();
      each->waiting.emplace(outcome.waits_as, std::exchange(x, {}));
    }
    lock.unlock();
    if (!to_sync.questions.empty() || (!outcome.verdict && !had_timer))
      current()->send(std::move(to_sync));
    if (!outcome.verdict)
      return std::nullopt;
    x.take(each->rule, *outcome.verdict);
    if (outcome.verdict->is_admitted && each->rule.active_max != 0)
      x.result.held.push_back(each->permit(key));
  }
  return std::move(x.result);
}

/// Lets `event` call the core, and performs the output.
template <class Event>
void limits_gate::handle(limit& x, Event event) {
  auto lock = std::unique_lock{x.mutex};
  auto out = event(x.core, clock_());
  x.show_counts();
  auto decided = std::vector<std::pair<passage, limit_verdict>>{};
  for (const auto& [ticket, verdict] : out.verdicts)
    decided.emplace_back(std::move(x.waiting.extract(ticket).mapped()), verdict);
  lock.unlock();
  if (!out.questions.empty())
    current()->send({std::move(out.questions)});
  for (auto& [way, verdict] : decided) {
    auto reply = way.reply;
    way.take(x.rule, verdict);
    if (auto last = advance(std::move(way), [&] { return reply; }))
      reply(std::move(*last));
  }
}

// -- other nodes

std::optional<token_answer> limits_gate::asked(const token_request& x) {
  const auto found = find_or(current()->limits, x.limit);
  if (!found)
    return std::nullopt;
  const auto lock = std::lock_guard{found->mutex};
  auto result = found->core.asked(x, clock_());
  found->show_counts();
  return result;
}

void limits_gate::answered(const node_id& from, const token_answer& x) {
  if (const auto found = find_or(current()->limits, x.limit))
    handle(
      *found, [&](limiter& core, time_point now) { return core.answered(from, x, now); });
}

time_point limits_gate::tick() {
  const auto used = current();
  for (const auto& [_, each] : used->limits)
    handle(*each, [](limiter& core, time_point now) { return core.tick(now); });
  auto result = time_point::max();
  for (const auto& [_, each] : used->limits) {
    const auto lock = std::lock_guard{each->mutex};
    result = std::min(result, each->core.wake_at());
  }
  return result;
}

// -- changes

void limits_gate::join(const node_id& self, const cluster_id& cluster, dispatcher send) {
  const auto text = to_string(cluster);
  const auto salt = sip_key{sip_hash({0, 0}, text), sip_hash({0, 1}, text)};
  const auto lock = std::lock_guard{mutex_};
  setup_ = std::make_shared<const setup>(setup{setup_->limits, salt, std::move(send)});
  self_ = self;
  tell_fronts();
}

void limits_gate::release() {
  const auto lock = std::lock_guard{mutex_};
  // A waiting request refers to its limit, which would keep both alive.
  for (const auto& [_, each] : setup_->limits) {
    const auto inner = std::lock_guard{each->mutex};
    each->waiting.clear();
  }
  setup_ = std::make_shared<const setup>(setup{});
}

void limits_gate::rules_are(const front::rules& rules) {
  auto lock = std::unique_lock{mutex_};
  auto next = *setup_;
  auto former = std::exchange(next.limits, {});
  for (const auto& [name, rule] : rules.limits) {
    const auto found = former.find(name);
    if (found != former.end() && found->second->rule == rule)
      next.limits.insert(former.extract(found));
    else
      next.limits.emplace(name, std::make_shared<limit>(name, rule, metrics_));
  }
  const auto send = next.send;
  setup_ = std::make_shared<const setup>(std::move(next));
  tell_fronts();
  lock.unlock();
  // No answer or timer reaches these any more. Without other fronts, no further request waits.
  for (const auto& [_, each] : former)
    handle(*each, [](limiter& core, time_point now) {
      core.fronts_are({}, {});
      return core.tick(now + limiter::wait_max);
    });
  // The tick also sets the gauges of changed limits, which begin without keys.
  send({.wake_at = tick(), .has_new_rules = true});
}

void limits_gate::fronts_are(fronts_by_limit all) {
  const auto lock = std::lock_guard{mutex_};
  fronts_ = std::move(all);
  tell_fronts();
}

/// @pre the gate's mutex is held.
void limits_gate::tell_fronts() {
  for (const auto& [name, each] : setup_->limits) {
    const auto lock = std::lock_guard{each->mutex};
    const auto is_shared = each->rule.has_rate || divides_active_;
    each->core.fronts_are(self_, is_shared ? fronts_[name] : std::set<node_id>{});
  }
}

// -- reports

std::set<std::string> limits_gate::shared_names() const {
  const auto used = current();
  auto result = std::set<std::string>{};
  for (const auto& [name, each] : used->limits)
    if (!each->rule.is_per_node)
      result.insert(name);
  return result;
}

std::vector<limit_row> limits_gate::rows() const {
  const auto used = current();
  auto result = std::vector<limit_row>{};
  for (const auto& [name, each] : used->limits) {
    const auto lock = std::lock_guard{each->mutex};
    if (each->metrics)
      result.push_back({name, each->rule, each->metrics->totals()});
  }
  return result;
}

} // namespace troupe::router::front

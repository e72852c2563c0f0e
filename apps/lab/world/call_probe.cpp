#include "apps/lab/world/call_probe.hpp"

#include "apps/lab/world/ask.hpp"
#include "router/calls/policy_texts.hpp"

#include <algorithm>
#include <utility>

namespace troupe::lab {

namespace {

using namespace std::chrono_literals;

constexpr auto shared_service = "lab.Probe";
constexpr auto once = "Once";   // Not idempotent.
constexpr auto again = "Again"; // Idempotent.
constexpr auto think_max = 300ms;
constexpr auto work_max = 60ms;

// Work ends at a multiple of this time, so that providers have several results at once.
constexpr auto work_tick = duration{40ms};

// Some work takes longer than a link needs to come back, so that a call is repeated
// while it runs. It also takes longer than the default `call.deadline`.
constexpr auto long_work_max = 4s;
constexpr auto long_work_chance = 0.3;

// Some work takes longer than a provider remembers a caller, if its retention is short.
constexpr auto longest_work = 8s;
constexpr auto longest_work_chance = 0.02;

// Calls that a caller makes at once, to one service.
constexpr auto burst_max = 4;

constexpr auto failure_chance = 0.1;

constexpr auto keyed_chance = 0.3;
constexpr auto repeated_within = 3s;

/// The service of the `index`-th machine and the one before it.
std::string pair_service(std::size_t index) {
  return "lab.Pair" + std::to_string(index + 1);
}

bool has_never_read_rules(const machine& x) {
  return x.up() && !x.find<std::shared_ptr<router::policy_texts>>()->are_known();
}

/// A node that has never read the rules refuses calls. That excuses a call only if this node makes
/// it, or if no other provider is ready for it.
bool lacks_rules(
  const std::vector<std::unique_ptr<machine>>& all, std::size_t through,
  const std::string& service) {
  auto one_refuses = false;
  auto one_serves = false;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (
      service != shared_service && service != pair_service(i)
      && service != pair_service((i + 1) % all.size()))
      continue;
    if (has_never_read_rules(*all[i]))
      one_refuses = true;
    else if (all[i]->ready())
      one_serves = true;
  }
  return has_never_read_rules(*all[through]) || (one_refuses && !one_serves);
}

} // namespace

call_probe::call_probe(environment in, std::size_t caller_count, random_source random)
    : in_{std::move(in)}, caller_count_{caller_count}, random_{random} {}

std::vector<router::service_definition> call_probe::services_of(std::size_t index) {
  const auto life = in_.at(index).life_count();
  auto handle = [this, index,
                 life](const router::invocation& what, const router::responder& respond) {
    execute({index, life, what.id}, what, respond);
  };
  const auto next = (index + 1) % in_.machines->size();
  auto result = std::vector<router::service_definition>{};
  for (const auto& name :
       std::set<std::string>{shared_service, pair_service(index), pair_service(next)})
    result.push_back({{"", name, ""}, {{once, false, handle}, {again, true, handle}}});
  return result;
}

void call_probe::execute(
  execution x, const router::invocation& what, const router::responder& respond) {
  auto& where = in_.at(x.machine);
  if (!where.up() || where.life_count() != x.life)
    return; // Its process was killed.
  executed_count_ += what.keyed ? 0 : 1;
  if (const auto call = under_way_.find(what.content); call != under_way_.end())
    call->second.executed = true;
  in_.trace->add(
    in_.engine->now(), where.name(), "execute", what.method + " " + what.content);
  if (what.method == once || what.keyed) {
    const auto now = where.clock().now();
    const auto [last, is_first] = executions_.try_emplace(x, now);
    // Only an outage makes so much time pass, and the keys of clients expire in it.
    const auto has_expired
      = what.keyed && now - std::exchange(last->second, now) > std::chrono::seconds{100};
    if (!is_first && !has_expired)
      in_.violated(
        "calls: " + where.name() + " executes call " + what.content + " twice");
  }
  if (what.method == once && !what.keyed) {
    const auto first = only_.try_emplace(x.call, x).first->second;
    if (first != x)
      in_.violated(
        "calls: " + where.name() + " executes call " + what.content
        + ", which is not idempotent and ran on " + in_.at(first.machine).name());
  }
  after_work(draw_work(), [this, respond, x, content = what.content] {
    answer(x.machine, content, respond);
  });
}

// Actors run between two events of the engine, so all that ends at one time shares an event.
void call_probe::after_work(duration length, std::function<void()> what) {
  const auto now = in_.engine->now();
  const auto end = ((now + length) / work_tick + 1) * work_tick;
  auto& ending = work_ends_[end];
  if (ending.empty())
    in_.engine->after(end - now, [this, end] {
      const auto ended = work_ends_.extract(end);
      for (const auto& each : ended.mapped())
        each();
    });
  ending.push_back(std::move(what));
}

/// Each answer differs from all others, also when it is a failure.
void call_probe::answer(
  std::size_t machine, const std::string& content, const router::responder& respond) {
  const auto text = content + ", answer " + std::to_string(++answer_count_);
  if (const auto call = under_way_.find(content); call != under_way_.end()) {
    call->second.answers.insert(text);
    call->second.answered_at = in_.engine->now();
    in_.replying(machine, call->second.through);
  }
  if (random_.chance(failure_chance))
    respond(fail(ec::invalid_argument, text));
  else
    respond(text);
}

duration call_probe::draw_work() {
  if (!checking_ && random_.chance(longest_work_chance))
    return longest_work;
  const auto longest = !checking_ && random_.chance(long_work_chance)
                         ? duration{long_work_max}
                         : duration{work_max};
  return random_.between(duration{}, longest);
}

void call_probe::start() {
  for (std::size_t i = 0; i < caller_count_; ++i)
    think();
}

void call_probe::think() {
  in_.engine->after(
    random_.between(duration{}, duration{think_max}), [this] { call_any(); });
}

void call_probe::call_any() {
  if (stopped_)
    return;
  const auto through = random_.below(in_.machines->size());
  const auto& where = in_.at(through);
  if (!takes_calls(where)) {
    think();
    return;
  }
  const auto service = random_.chance(0.5)
                         ? std::string{shared_service}
                         : pair_service(random_.below(in_.machines->size()));
  const auto count = random_.between(1, burst_max);
  const auto missing = std::make_shared<std::uint64_t>(count);
  for (auto i = std::uint64_t{0}; i < count; ++i)
    call(through, service, random_.chance(0.5), [this, missing] {
      if (--*missing == 0)
        think();
    });
}

void call_probe::check() {
  constexpr auto calls_per_service = std::size_t{2};
  checking_ = true;
  for (std::size_t i = 0; i < in_.machines->size(); ++i)
    check_from(i, calls_per_service * (in_.machines->size() + 1));
}

/// Makes one call after the other, to each service in turn.
void call_probe::check_from(std::size_t machine, std::size_t call_count) {
  if (call_count == 0 || !in_.at(machine).up()) // After a violation, all end.
    return;
  const auto next = call_count % (in_.machines->size() + 1);
  const auto service
    = next == in_.machines->size() ? std::string{shared_service} : pair_service(next);
  call(machine, service, false, [this, machine, call_count] {
    check_from(machine, call_count - 1);
  });
}

void call_probe::call(
  std::size_t through, const std::string& service, bool idempotent,
  std::function<void()> done) {
  auto request = router::call_request{};
  request.method = idempotent ? again : once;
  request.content = std::to_string(++token_count_);
  request.idempotent = idempotent;
  const auto content = request.content;
  under_way_[content] = {through, in_.engine->now(), std::move(done)};
  under_way_[content].lacked_rules = lacks_rules(*in_.machines, through, service);
  const auto keyed = random_.chance(keyed_chance);
  under_way_[content].keyed = keyed;
  if (keyed)
    repeat(service, request);
  call_service(
    in_.engine->system(), in_.at(through), service, std::move(request),
    [this, content](const expected<router::call_answer>& x) { ended(content, x); },
    keyed ? content : "");
}

/// Makes the same call again through any node, while it runs or later.
void call_probe::repeat(const std::string& service, const router::call_request& what) {
  in_.engine->after(
    random_.between(duration{}, duration{repeated_within}), [this, service, what] {
      const auto& through = in_.any_machine(random_);
      if (!stopped_ && takes_calls(through))
        call_service(
          in_.engine->system(), through, service, what,
          [](const expected<router::call_answer>&) {}, what.content);
    });
}

void call_probe::ended(
  const std::string& content, const expected<router::call_answer>& x) {
  const auto call = std::move(under_way_.extract(content).mapped());
  if (x || x.error() == ec::invalid_argument) { // From the handler.
    answered_count_ += call.keyed ? 0 : 1;
    const auto answer = x ? x->content : sentence_of(x.error());
    if (!call.answers.contains(answer))
      in_.violated("calls: call " + content + " is answered with '" + answer + "'");
  } else if (x.error() == ec::deadline_exceeded) {
    late_count_ += call.keyed ? 0 : 1;
  }
  const auto failure = failure_with(call, x);
  if (!failure.empty() && (checking_ || undisturbed(call)))
    in_.violated(
      "calls: call " + content + " through " + in_.at(call.through).name() + " " + failure
      + ", though nothing disturbs it");
  call.done();
}

/// Whether no fault struck during the call and for some time before it, and at most one
/// node leaves.
bool call_probe::undisturbed(const call_under_way& x) const {
  constexpr auto settled_after = duration{5s};
  if (in_.at(x.through).calls_dropped_at() + settled_after > x.begun)
    return false;
  auto leaving_count = 0;
  for (std::size_t i = 0; i < in_.machines->size(); ++i) {
    const auto& each = in_.at(i);
    if (!each.up() || each.paused() || (i == x.through && !each.ready()))
      return false;
    if (each.disk_failed()) // Its node is ending, but still counts as ready.
      return false;
    leaving_count += each.ready() ? 0 : 1;
    const auto calm
      = std::max(each.undisturbed_since(), in_.calm->calm_since(x.through, i));
    if (calm + settled_after > x.begun)
      return false;
  }
  return leaving_count <= 1 && !x.lacked_rules;
}

/// What is wrong with the end of an undisturbed call, in words; empty if nothing is.
std::string call_probe::failure_with(
  const call_under_way& call, const expected<router::call_answer>& x) const {
  constexpr auto transit_max = duration{500ms};
  if (x)
    return x->attempts == 1 || in_.busy_providers
             ? ""
             : "takes " + std::to_string(x->attempts) + " attempts";
  const auto& why = x.error();
  // When all others are busy, the last provider that is tried may be one that leaves.
  const auto refused = why == ec::busy || why == ec::stopping;
  if (why == ec::invalid_argument || (refused && in_.busy_providers))
    return "";
  if (why != ec::deadline_exceeded)
    return "fails: " + render(why);
  if (!call.executed)
    return "is never executed";
  // Its work may have taken longer than the deadline allows.
  const auto answered
    = call.answered_at && *call.answered_at + transit_max < in_.engine->now();
  return checking_ || answered ? "does not get its answer" : "";
}

} // namespace troupe::lab

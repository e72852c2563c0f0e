#include "apps/kit/flow_turn.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/encoding.hpp"
#include "actors/base/marks.hpp"
#include "router/actors/outbox/subscription.hpp"
#include "storage/objects/sha256.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <utility>

#include <fmt/format.h>

namespace troupe::apps {

namespace {

using flows::Begun;

constexpr auto flow_steps_max = std::size_t{2'000};
constexpr auto step_name_bytes_max = std::size_t{200};
constexpr auto shown_waits_max = 10;
constexpr auto paused_retry_ms = std::int64_t{1'000};

/// Makes `to` hear of the bugs and effects of the app's code, for as long as this object lives.
class guarded_code : public noncopyable {
public:
  explicit guarded_code(detail::flow_guard& to)
      : before_{std::exchange(detail::running_flow, &to)} {}
  ~guarded_code() { detail::running_flow = before_; }

private:
  detail::flow_guard* before_;
};

Begun::Kind stored_kind_of(detail::step_kind x) {
  switch (x) {
    case detail::step_kind::call:
      return Begun::CALL;
    case detail::step_kind::sleep:
      return Begun::SLEEP;
    case detail::step_kind::signal:
      return Begun::SIGNAL;
    case detail::step_kind::local:
      break;
  }
  return Begun::LOCAL;
}

bool is_wait(const Begun& x) {
  return x.kind() == Begun::SLEEP || x.kind() == Begun::SIGNAL;
}

std::string phrase_for(Begun::Kind kind, const std::string& method) {
  return kind == Begun::CALL     ? "a call of " + method
         : kind == Begun::SLEEP  ? "a sleep"
         : kind == Begun::SIGNAL ? "a wait for a signal"
                                 : "a local step";
}

/// `next` has the entries of `stored`, and then those of this turn.
std::string misfit_text(
  std::string_view what, const flows::StoredFlow& stored, const flows::StoredFlow& next) {
  const auto text = fmt::format("its code does not fit its history: {}", what);
  for (auto i = stored.entries_size(); i < next.entries_size(); ++i)
    if (const auto& x = next.entries(i);
        x.has_begun() && x.begun().kind() != Begun::PATCH)
      return fmt::format(
        "{0}; the first new step is '{1}', so guard it with patched(\"{1}\")", text,
        x.begun().name());
  return text + "; guard changes with patched()";
}

std::string stored_method_of(const detail::outgoing_call& x) {
  return fmt::format("{}.{}", router::interface_of_service(x.service), x.what->name);
}

/// Returns 0 if the step is never due.
std::int64_t due_ms_of_step(const detail::step_plan& x, std::int64_t time_ms) {
  constexpr auto delay_ms_max = std::int64_t{1} << 60; // The sum cannot overflow.
  if (!x.time && !x.delay)
    return 0;
  const auto due
    = x.time
        ? std::chrono::ceil<std::chrono::milliseconds>(x.time->time_since_epoch()).count()
        : time_ms
            + std::clamp<std::int64_t>(x.delay->count(), -delay_ms_max, delay_ms_max);
  return std::max<std::int64_t>(due, 1);
}

} // namespace

flow_turn::flow_turn(
  stored_flow rows, std::int64_t now_ms, bool is_timer, made_calls calls)
    : rows_{std::move(rows)}, next_{rows_.head()}, now_ms_{now_ms}, is_timer_{is_timer},
      calls_{std::move(calls)}, time_ms_{next_.status().started_ms()} {
  if (is_timer_)
    next_.set_timer_ms(0);
  for (const auto* x : rows_.history()) {
    if (x->has_ended()) {
      recorded_ends_.push_back(&x->ended());
      value_bytes_ += x->ended().value().size();
      continue;
    }
    if (x->begun().kind() == Begun::PATCH)
      patches_.emplace(x->begun().name(), true);
    else
      uncreated_.emplace(x->begun().name(), static_cast<std::uint32_t>(steps_.size()));
    steps_.push_back({&x->begun()});
  }
}

// -- rules

void flow_turn::pause(std::string why) {
  if (is_closed_)
    is_used_after_close_ = true;
  else if (!problem_)
    problem_ = std::move(why);
}

void flow_turn::found_bug(std::string_view what) {
  pause(fmt::format("its code has a bug: {}", what));
}

void flow_turn::found_effect(std::string_view what) {
  pause(fmt::format("it {} outside of a local step", what));
}

bool flow_turn::may_use(std::string_view what) {
  if (running_local_ && !is_closed_)
    pause(
      fmt::format("the local step '{}' {}", steps_[*running_local_].begun->name(), what));
  return !problem_ && !is_closed_;
}

std::size_t flow_turn::awaited_count() const {
  return static_cast<std::size_t>(std::ranges::count_if(
    steps_, [](const step& x) { return x.sink && x.sink->is_awaited(); }));
}

void flow_turn::check_calls() {
  if (const auto* call = calls_.first())
    pause(fmt::format(
      "it calls {} outside of a step; write flow.step(name, client.{}(request))",
      stored_method_of(*call), call->what->name));
}

void flow_turn::check_waits() {
  for (const auto& x : steps_)
    if (x.state == step_state::abandoned && x.sink->is_awaited())
      pause(fmt::format(
        "it awaits the step '{}', which 'first' has abandoned", x.begun->name()));
  if (!end_ && races_.empty() && awaited_count() == 0)
    pause("it waits for something that is not one of its steps");
}

void flow_turn::check_race(const std::vector<step_id>& steps) {
  for (const auto id : steps)
    if (const auto& x = steps_[static_cast<std::size_t>(id)];
        x.state == step_state::abandoned)
      pause(fmt::format(
        "it awaits the step '{}', which 'first' has abandoned", x.begun->name()));
}

// -- what the function calls

Begun* flow_turn::append_step(std::string_view name, Begun::Kind kind) {
  if (name.empty() || name.size() > step_name_bytes_max || storable_text(name) != name)
    pause(fmt::format(
      "the name of a step must have 1 to {} bytes of UTF-8, unlike '{}'",
      step_name_bytes_max, name.substr(0, step_name_bytes_max)));
  if (steps_.size() >= flow_steps_max)
    pause("it has more than 2,000 steps; spread the work over several entities");
  if (problem_)
    return nullptr;
  auto* begun = next_.add_entries()->mutable_begun();
  begun->set_name(std::string{name});
  begun->set_kind(kind);
  begun->set_at_ms(now_ms_);
  steps_.push_back({begun});
  return begun;
}

std::optional<std::uint32_t> flow_turn::number_of(
  const detail::step_plan& plan, std::optional<detail::outgoing_call> call) {
  const auto kind = stored_kind_of(plan.kind);
  auto method = call ? stored_method_of(*call) : std::string{};
  if (const auto found = uncreated_.lower_bound(plan.name);
      found != uncreated_.end() && found->first == plan.name) {
    const auto number = found->second;
    uncreated_.erase(found);
    const auto& recorded = *steps_[number].begun;
    if (recorded.kind() == kind && recorded.method() == method)
      return number;
    pause(misfit_text(
      fmt::format(
        "the step '{}' was {}, and is now {}", plan.name,
        phrase_for(recorded.kind(), recorded.method()), phrase_for(kind, method)),
      rows_.head(), next_));
    return std::nullopt;
  }
  auto* begun = append_step(plan.name, kind);
  if (begun == nullptr)
    return std::nullopt;
  const auto number = static_cast<std::uint32_t>(steps_.size() - 1);
  begun->set_method(std::move(method));
  begun->set_due_ms(due_ms_of_step(plan, time_ms_));
  begun->set_is_held(
    call && next_.is_cancellation_pending() && plan.options.cancellable
    && !has_delivered_error_);
  if (call && !begun->is_held())
    messages_.push_back(
      {std::move(*call), rows_.tag_of(number), !plan.options.accepts_unknown});
  return number;
}

// A step that is not begun drops `to`, which ends the coroutine that awaits it.
step_id flow_turn::begin(detail::step_plan plan, std::unique_ptr<detail::step_sink> to) {
  const auto is_call = plan.kind == detail::step_kind::call;
  auto call = is_call ? calls_.take(plan.call) : std::nullopt;
  if (!may_use("creates a step"))
    return {};
  if (is_call && !call)
    pause(fmt::format(
      "the step '{}' needs a call that was made just now: flow.step(name, "
      "client.Method(request))",
      plan.name));
  if (plan.kind == detail::step_kind::signal && open_signals_.contains(plan.name))
    pause(fmt::format("it has two open waits for the signal '{}'", plan.name));
  const auto number = problem_ ? std::nullopt : number_of(plan, std::move(call));
  if (!number)
    return {};
  auto& made = steps_[*number];
  made.state = step_state::open;
  made.options = plan.options;
  made.sink = std::move(to);
  made.run = std::move(plan.run);
  open_.insert(*number);
  if (plan.kind == detail::step_kind::signal)
    open_signals_.emplace(made.begun->name(), *number);
  return step_id{*number};
}

void flow_turn::first(const std::vector<step_id>& steps, race_receiver done) {
  if (!may_use("waits for steps"))
    return;
  if (steps.empty())
    return pause("it calls 'first' without a step");
  auto winner
    = std::optional<std::pair<std::size_t, std::size_t>>{}; // Delivery, position.
  for (std::size_t i = 0; i < steps.size(); ++i) {
    const auto number = static_cast<std::size_t>(steps[i]);
    if (number >= steps_.size())
      return pause("it calls 'first' with a step of another turn");
    const auto& x = steps_[number];
    if (x.state == step_state::ended && (!winner || x.delivered_as < winner->first))
      winner = {x.delivered_as, i};
  }
  check_race(steps);
  if (problem_)
    return;
  if (!winner)
    return races_.push_back({steps, std::move(done)});
  abandon_waits(steps);
  end_race(done, steps_[static_cast<std::size_t>(steps[winner->second])], winner->second);
}

bool flow_turn::patched(std::string_view name) {
  if (!may_use("asks for a patch"))
    return false;
  if (const auto* known = find_or_null(patches_, name))
    return *known;
  const auto is_at_end = uncreated_.empty() && delivered_count_ >= recorded_ends_.size();
  // A version that forgot `patched` may have run the new step, which has this name.
  const auto applies
    = is_at_end ? append_step(name, Begun::PATCH) != nullptr : uncreated_.contains(name);
  patches_.emplace(name, applies);
  return applies;
}

std::chrono::system_clock::time_point flow_turn::now() const {
  return std::chrono::system_clock::time_point{std::chrono::milliseconds{time_ms_}};
}

std::string flow_turn::digest_of(std::string_view name) {
  static_cast<void>(may_use("draws a random value")); // The value then does not matter.
  const auto count = draw_counts_[std::string{name}]++;
  const auto text = fmt::format("{}{}{}{}", next_.seed(), name, '\0', count);
  return from_hex(storage::sha256_of(text)).value();
}

double flow_turn::random(std::string_view name) {
  constexpr auto bits = 53;
  const auto first_bits = load_big_endian(digest_of(name).substr(0, 8)) >> (64 - bits);
  return std::ldexp(static_cast<double>(first_bits), -bits);
}

std::string flow_turn::uuid(std::string_view name) {
  auto bytes = digest_of(name).substr(0, 16);
  bytes[6] = static_cast<char>((bytes[6] & 0x0f) | 0x40); // The version, by RFC 9562.
  bytes[8] = static_cast<char>((bytes[8] & 0x3f) | 0x80); // The variant.
  auto text = to_hex(bytes);
  for (const auto place : {20U, 16U, 12U, 8U})
    text.insert(place, 1, '-');
  return text;
}

// -- deliveries

void flow_turn::leave_open(std::uint32_t number, step_state to) {
  auto& x = steps_[number];
  x.state = to;
  open_.erase(number);
  if (x.begun->kind() == Begun::SIGNAL)
    open_signals_.erase(x.begun->name());
}

void flow_turn::abandon_waits(const std::vector<step_id>& steps) {
  for (const auto id : steps)
    if (const auto number = static_cast<std::uint32_t>(id);
        steps_[number].state == step_state::open && is_wait(*steps_[number].begun))
      leave_open(number, step_state::abandoned);
}

void flow_turn::end_race(
  const race_receiver& to, const step& winner, std::size_t position) {
  for (const auto& other : races_)
    check_race(other.steps);
  if (problem_)
    return;
  if (winner.why)
    to(*winner.why);
  else
    to(position);
}

void flow_turn::resume(step& which, const flows::Ended& x) {
  const auto& name = which.begun->name();
  if (x.has_failure()) {
    which.why = failure{x.failure().code(), x.failure().message()};
    which.sink->deliver(*which.why);
  } else if (x.has_unknown()) {
    auto why = fmt::format(
      "the outcome of the step '{}' is unknown ({}{}{})", name, x.unknown().code(),
      x.unknown().message().empty() ? "" : ": ", x.unknown().message());
    if (!which.options.accepts_unknown)
      return pause(why + ", and the step does not accept that");
    which.why = fail(code::unknown_outcome, std::move(why));
    which.sink->deliver(*which.why);
  } else if (!which.sink->deliver(x.value())) {
    pause(fmt::format("the recorded value of the step '{}' has another type", name));
  }
}

void flow_turn::deliver(const flows::Ended& x) {
  const auto number = x.step();
  if (number >= steps_.size() || steps_[number].state == step_state::recorded)
    return pause(misfit_text(
      fmt::format(
        "the step '{}' has ended next, and the code has not created it",
        number < steps_.size() ? steps_[number].begun->name() : std::to_string(number)),
      rows_.head(), next_));
  time_ms_ = std::max(time_ms_, x.at_ms());
  has_delivered_error_ = has_delivered_error_ || x.has_failure() || x.has_unknown();
  has_delivered_unknown_ = has_delivered_unknown_ || x.has_unknown();
  ++delivered_count_;
  auto& which = steps_[number];
  if (which.state != step_state::open)
    return;
  which.delivered_as = delivered_count_;
  leave_open(number, step_state::ended);
  auto won = std::vector<std::pair<race_receiver, std::size_t>>{};
  for (auto& each : races_)
    if (const auto found = std::ranges::find(each.steps, step_id{number});
        found != each.steps.end()) {
      abandon_waits(each.steps);
      won.emplace_back(
        std::exchange(each.done, nullptr),
        static_cast<std::size_t>(found - each.steps.begin()));
    }
  std::erase_if(races_, [](const race& each) { return !each.done; });
  const auto guard = guarded_code{*this};
  resume(which, x);
  for (auto& [done, position] : won)
    end_race(std::exchange(done, nullptr), which, position);
  check_calls();
}

flows::Ended& flow_turn::append_end(std::uint32_t number) {
  auto& ended = *next_.add_entries()->mutable_ended();
  ended.set_step(number);
  ended.set_at_ms(now_ms_);
  return ended;
}

void flow_turn::end_with_value(std::uint32_t number, std::string value) {
  value_bytes_ += value.size();
  if (value_bytes_ > flow_history_bytes_max)
    return pause(fmt::format(
      "with the step '{}', the values of its history have more than 2 MiB",
      steps_[number].begun->name()));
  auto& ended = append_end(number);
  ended.set_value(std::move(value));
  deliver(ended);
}

void flow_turn::end_with_failure(
  std::uint32_t number, std::string_view code, std::string_view why) {
  auto& ended = append_end(number);
  set_error(*ended.mutable_failure(), code, why);
  deliver(ended);
}

// -- the parts of a turn

void flow_turn::replay(const std::function<result<std::string>(flow&)>& function) {
  try {
    const auto guard = guarded_code{*this};
    function(context_).then([this](outcome<std::string> x) { end_ = std::move(x); });
  } catch (...) {
    found_bug(detail::thrown_failure().why);
  }
  check_calls();
  for (const auto* x : recorded_ends_)
    if (!is_over())
      deliver(*x);
  if (end_ && !*end_ && end_->why().thrown)
    found_bug(end_->why().why);
  const auto missing = std::ranges::min_element(
    uncreated_, [](const auto& x, const auto& y) { return x.second < y.second; });
  if (missing != uncreated_.end())
    pause(misfit_text(
      fmt::format("the code has not created the step '{}'", missing->first), rows_.head(),
      next_));
}

bool flow_turn::deliver_cancellation() {
  if (!next_.is_cancellation_pending())
    return false;
  auto cancelled = std::vector<std::uint32_t>{};
  for (const auto number : open_) {
    const auto& x = steps_[number];
    if (x.begun->kind() == Begun::CALL && !x.begun->is_held())
      return false;
    if (x.begun->is_held() || x.options.cancellable)
      cancelled.push_back(number);
  }
  if (cancelled.empty())
    return false;
  mark<"flows: a cancellation ends steps">();
  next_.set_is_cancellation_pending(false);
  for (const auto number : cancelled)
    if (!is_over() && open_.contains(number))
      end_with_failure(number, code::flow_cancelled, "the flow was cancelled");
  return true;
}

bool flow_turn::deliver_signal() {
  auto& signals = *next_.mutable_signals();
  for (auto x = signals.begin(); x != signals.end(); ++x)
    if (const auto wait = open_signals_.find(x->name()); wait != open_signals_.end()) {
      mark<"flows: a signal ends a wait">();
      auto content = std::move(*x->mutable_content());
      signals.erase(x);
      end_with_value(wait->second, std::move(content));
      return true;
    }
  return false;
}

bool flow_turn::deliver_due_wait() {
  const Begun* earliest = nullptr;
  auto found = std::uint32_t{0};
  for (const auto number : open_)
    if (const auto* x = steps_[number].begun;
        x->due_ms() != 0 && (earliest == nullptr || x->due_ms() < earliest->due_ms())) {
      earliest = x;
      found = number;
    }
  if (earliest == nullptr || earliest->due_ms() > now_ms_)
    return false;
  mark<"flows: a wait is due">();
  if (earliest->kind() == Begun::SLEEP)
    end_with_value(found, {});
  else
    end_with_failure(
      found, code::timed_out,
      fmt::format("the signal '{}' has not come in time", earliest->name()));
  return true;
}

const flow_turn::local_function* flow_turn::go_on() {
  while (!is_over()) {
    for (const auto number : open_)
      if (steps_[number].begun->kind() == Begun::LOCAL) {
        running_local_ = number;
        awaited_before_ = awaited_count();
        return &steps_[number].run;
      }
    if (!deliver_cancellation() && !deliver_signal() && !deliver_due_wait())
      break;
  }
  check_waits();
  if (end_ && *end_ && (*end_)->size() > flow_value_bytes_max)
    pause("its result has more than 256 KiB");
  else if (end_ && !*end_ && end_->why().thrown)
    found_bug(end_->why().why);
  else if (
    end_ && !*end_ && has_delivered_unknown_ && end_->why().code == code::unknown_outcome)
    pause(end_->why().why + ", and the code does not handle that");
  return nullptr;
}

void flow_turn::local_ended(const outcome<std::string>& x) {
  const auto number = std::exchange(running_local_, std::nullopt).value();
  const auto& name = steps_[number].begun->name();
  if (!x)
    pause(fmt::format(
      "the local step '{}' has failed: {}: {}", name, x.why().code, x.why().why));
  else if (x->size() > flow_value_bytes_max)
    pause(fmt::format("the value of the local step '{}' has more than 256 KiB", name));
  else if (!problem_)
    end_with_value(number, *x);
}

outcome<flow_effects> flow_turn::store_pause() {
  if (!rows_.has_started())
    return failure{
      std::string{code::internal},
      storable_text(
        fmt::format("the flow {} cannot start: {}", rows_.terms().name, *problem_)),
      true};
  const auto why = storable_text(
    fmt::format("the flow {} is paused: {}", rows_.terms().name, *problem_));
  auto& head = rows_.head();
  const auto was_running = head.status().state() == flows::Status::RUNNING;
  if (is_timer_ && !was_running)
    return fail(code::busy, why);
  mark<"flows: a flow pauses">();
  head.mutable_status()->set_state(flows::Status::PAUSED);
  set_error(*head.mutable_status()->mutable_error(), "flow_paused", why);
  if (was_running)
    head.set_timer_ms(0);
  auto effects = rows_.write();
  if (was_running)
    effects.timer_delay_ms = paused_retry_ms;
  return effects;
}

flow_effects flow_turn::store_wait() {
  auto& to = *next_.mutable_status();
  const auto was_running = to.state() == flows::Status::RUNNING;
  to.set_state(flows::Status::RUNNING);
  auto due_ms = std::int64_t{0};
  for (const auto number : open_) {
    const auto& x = *steps_[number].begun;
    if (to.waits_for_size() < shown_waits_max)
      to.add_waits_for(x.name());
    if (x.due_ms() != 0 && (due_ms == 0 || x.due_ms() < due_ms))
      due_ms = x.due_ms();
  }
  const auto changes_timer = !was_running || due_ms != next_.timer_ms();
  next_.set_timer_ms(due_ms);
  rows_.head().Swap(&next_);
  auto effects = rows_.write();
  if (changes_timer && due_ms != 0)
    effects.timer_delay_ms = std::max<std::int64_t>(due_ms - now_ms_, 0);
  effects.cancels_timer = changes_timer && due_ms == 0;
  return effects;
}

flow_effects flow_turn::store_end() {
  auto& to = *next_.mutable_status();
  auto& end = end_.value();
  to.set_state(end ? flows::Status::SUCCEEDED : flows::Status::FAILED);
  to.set_ended_ms(now_ms_);
  if (end)
    next_.set_result(std::move(*end));
  else
    set_error(*to.mutable_error(), end.why().code, end.why().why);
  next_.clear_signals();
  next_.clear_timer_ms();
  next_.clear_is_cancellation_pending();
  rows_.head().Swap(&next_);
  auto effects = rows_.write();
  effects.timer_delay_ms = rows_.terms().retention_ms;
  return effects;
}

outcome<flow_effects> flow_turn::finish() {
  if (problem_)
    return store_pause();
  const auto is_patch = [](const step& x) { return x.begun->kind() == Begun::PATCH; };
  if (!rows_.has_started() && end_ && !*end_ && std::ranges::all_of(steps_, is_patch))
    return end_->why();
  next_.mutable_status()->clear_error();
  next_.mutable_status()->clear_waits_for();
  auto effects = end_ ? store_end() : store_wait();
  effects.steps = std::move(messages_);
  return effects;
}

// In the order of their steps, because a helper that has begun earlier may use the variables of the
// coroutine that has called it.
bool flow_turn::close() {
  if (std::exchange(is_closed_, true))
    return false;
  const auto guard = guarded_code{*this};
  for (auto& x : steps_) {
    x.run = nullptr;
    x.sink.reset();
  }
  races_.clear();
  calls_.drop_all();
  return is_used_after_close_;
}

} // namespace troupe::apps

#include "apps/kit/workload_link.hpp"

#include "actors/base/config.hpp"
#include "actors/base/containers.hpp"
#include "apps/kit/service_object.hpp"
#include "router/calls/outside_attachments.hpp"

#include <algorithm>
#include <array>
#include <exception>
#include <stdexcept>
#include <utility>

#include <fmt/format.h>

namespace troupe {

namespace {

thread_local detail::workload_host* workload_host_of_thread = nullptr;

} // namespace

detail::workload_host& detail::workload_host::current() {
  if (workload_host_of_thread == nullptr)
    throw std::logic_error{
      "only troupe creates workloads; pass the class to troupe::app::workload"};
  return *workload_host_of_thread;
}

// All other codes of troupe count as unknown, because a check must allow for more then, not less.
bool detail::is_refusal(const failure& why) {
  constexpr auto certain = std::array{
    ec::app_failed,   ec::invalid_argument, ec::not_found,     ec::already_exists,
    ec::wrong_state,  ec::unauthorized,     ec::busy,          ec::unreachable,
    ec::caller_limit, ec::provider_limit,   ec::consumer_limit};
  return has_element(certain, code_of(apps::to_error(why)));
}

namespace apps {

namespace {

// Each wait takes some time. Otherwise a loop of waits would stop the clock of a simulation.
constexpr auto workload_wait_min = duration{std::chrono::milliseconds{1}};

// A provider may still finish a call that its caller has given up.
constexpr auto late_effect_max = duration{std::chrono::seconds{1}};

constexpr auto workload_waits_max = std::size_t{100'000};
constexpr auto noted_bytes_max = std::size_t{300};

std::string noted_message(const detail::Message* type, const std::string& bytes) {
  const auto message
    = std::unique_ptr<detail::Message>{type != nullptr ? type->New() : nullptr};
  if (!message || !message->ParseFromString(bytes))
    return fmt::format("{} bytes", bytes.size());
  auto text = message->ShortDebugString();
  if (text.size() > noted_bytes_max)
    text.replace(noted_bytes_max, std::string::npos, "...");
  return "{" + text + "}";
}

std::string in_one_line(std::string text) {
  std::ranges::replace(text, '\n', ' ');
  return text;
}

void check_wait_count(std::size_t count, std::string_view what) {
  if (count >= workload_waits_max)
    throw std::length_error{
      fmt::format("{} {} are in progress; a loop lacks a co_await", count, what)};
}

} // namespace

workload_link::workload_link(lab::stage& on, listeners tell)
    : on_{on}, tell_{std::move(tell)}, random_{on.random().fork()} {}

// The variables of a coroutine may cancel calls when they end, so the maps must be valid then.
workload_link::~workload_link() {
  halt();
  const auto calls = std::exchange(calls_, {});
  const auto pauses = std::exchange(pauses_, {});
}

void workload_link::create(const detail::workload_entry& what) {
  workload_host_of_thread = this;
  try {
    object_ = what.make();
  } catch (...) {
    workload_host_of_thread = nullptr;
    throw;
  }
  workload_host_of_thread = nullptr;
}

void workload_link::after(duration delay, std::function<void()> what) {
  on_.after(delay, [this, running = std::weak_ptr{running_}, what = std::move(what)] {
    if (running.expired())
      return;
    try {
      what();
    } catch (const std::exception& x) {
      tell_.thrown(x.what());
    } catch (...) {
      tell_.thrown("something that is no std::exception");
    }
  });
}

bool workload_link::is_quiet() const { return calls_.empty() && on_.now() >= quiet_at_; }

std::uint64_t workload_link::call(detail::outgoing_call what, reply done) {
  check_wait_count(calls_.size(), "calls");
  const auto number = ++last_call_;
  if (!running_)
    return number;
  const auto method = what.service + '.' + what.what->name;
  on_.note(
    "call",
    fmt::format(
      "#{} {} {}", number, method, noted_message(what.what->request, what.request)));
  const auto begun = on_.now();
  calls_.emplace(
    number,
    open_call{
      method, what.what->reply,
      begun + what.deadline.value_or(std::chrono::milliseconds{}), std::move(done)});
  // A real node would refuse these, but a simulated one is reached behind its entrance.
  if (
    const auto why = first_error(
      {router::check_outside_attachments(what.attachments),
       what.deadline ? router::check_outside_deadline(*what.deadline) : error{}})) {
    after(workload_wait_min, [this, number, why] { end_call(number, to_failure(why)); });
    return number;
  }
  on_.call(
    what.service,
    {.method = what.what->name,
     .content = std::move(what.request),
     .form = router::content_form::protobuf,
     .idempotent = what.what->idempotent,
     .deadline = what.deadline,
     .attachments = std::move(what.attachments)},
    [this, running = std::weak_ptr{running_}, number,
     begun](expected<router::call_answer> x) {
      if (running.expired())
        return;
      auto got = x ? outcome<std::string>{std::move(x->content)}
                   : outcome<std::string>{to_failure(x.error())};
      after(
        std::max(begun + workload_wait_min - on_.now(), duration::zero()),
        [this, number, got = std::move(got)] { end_call(number, got); });
    });
  return number;
}

// The provider is not told, so the method runs to its end.
void workload_link::cancel(std::uint64_t number) {
  end_call(number, fail(code::cancelled, "the caller has withdrawn the call"));
}

void workload_link::end_call(std::uint64_t number, const outcome<std::string>& x) {
  const auto found = calls_.extract(number);
  if (found.empty())
    return;
  const auto& ended = found.mapped();
  if (x) {
    on_.note("reply", fmt::format("#{} {}", number, noted_message(ended.reply_type, *x)));
  } else {
    const auto is_certain = detail::is_refusal(x.why());
    on_.note(
      is_certain ? "refused" : "unknown",
      in_one_line(fmt::format("#{} {}: {}", number, x.why().code, x.why().why)));
    if (!is_certain)
      quiet_at_
        = std::max(quiet_at_, std::max(ended.deadline, on_.now()) + late_effect_max);
  }
  tell_.call_ended(ended.method, x ? nullptr : &x.why());
  if (running_)
    ended.done(x);
}

std::chrono::system_clock::time_point workload_link::wall_time() const {
  using std::chrono::system_clock;
  return system_clock::time_point{std::chrono::duration_cast<system_clock::duration>(
    on_.wall_time().time_since_epoch())};
}

void workload_link::pause(
  std::chrono::milliseconds length, std::function<void(outcome<void>)> done) {
  check_wait_count(pauses_.size(), "sleeps");
  const auto number = ++last_pause_;
  pauses_.emplace(number, std::move(done));
  // No run is this long, and a longer time could overflow the clock.
  const auto bounded = std::clamp<std::chrono::milliseconds>(
    length, std::chrono::milliseconds::zero(), std::chrono::years{1});
  after(std::max<duration>(bounded, workload_wait_min), [this, number] {
    pauses_.extract(number).mapped()({});
  });
}

void workload_link::expect(bool holds, const std::function<std::string()>& message) {
  tell_.expected(holds ? std::nullopt : std::optional{message()});
}

void workload_link::note(const std::string& text) { on_.note("note", in_one_line(text)); }

} // namespace apps

} // namespace troupe

/// A flow is a method of an entity that awaits steps, sleeps and signals, and survives any crash.
/// The .proto file declares it with the option `(troupe.options.flow)`.
///
///     troupe::result<Receipt> Checkout(troupe::flow& flow, const Purchase& x) override {
///       co_await flow.step("reserve", stock_.Reserve(x));
///       auto paid = co_await troupe::outcome_of(flow.step("charge", bank_.Charge(x)));
///       if (!paid)
///         co_await flow.step("release", stock_.Release(x));
///       co_return paid;
///     }
///
/// The outcome of each step is stored with the entity. Whenever one arrives, the function runs
/// again from its beginning, and gets the stored outcomes in their original order. So it must
/// depend only on its request and on `flow`:
///
/// - Only a `local` step may use the entity's state, rows, `later`, `now`, `random` and `attached`.
/// - Pass each call of another service to `step`, and await nothing but steps.
/// - While the flow waits, its variables do not exist. Their destructors have no effect.
///
/// Code that breaks these rules, throws, or does not fit the stored steps, pauses the flow. So does
/// an exception that leaves a helper coroutine, even under `outcome_of`. A paused flow compensates
/// nothing, and goes on when a program with fitting code runs.
#pragma once

#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include <troupe/flow_access.hpp>
#include <troupe/schedule.hpp>
#include <troupe/service.hpp>

namespace troupe {

/// A step that has begun. Await it once, now or later, like any result.
template <class T>
class flow_step final : public result<T> {
public:
  /// The functions of `flow` create it. Not for apps.
  flow_step(std::shared_ptr<detail::delivery<T>> from, step_id id)
      : result<T>{std::move(from)}, id_{id} {}

  /// Names the step for `flow::first`.
  [[nodiscard]] step_id id() const { return id_; }

private:
  step_id id_;
};

/// The context of a flow. Steps have names of 1 to 200 bytes, which may repeat. A flow has at most
/// 2,000 steps. Compilers evaluate the arguments of a call in different orders, so begin steps that
/// have the same name in statements of their own.
class flow {
public:
  /// troupe creates it for each run of the function. Not for apps.
  explicit flow(detail::flow_access& turn) : turn_{turn} {}
  flow(const flow&) = delete;
  flow& operator=(const flow&) = delete;

  /// Sends `call`, which is written in place, as a message. The step has its reply or failure.
  template <class Reply>
  [[nodiscard]] flow_step<Reply>
  step(std::string_view name, result<Reply> call, step_options options = {}) {
    return begin<Reply>(
      {.kind = detail::step_kind::call,
       .name = name,
       .call = call.call(),
       .options = options});
  }

  /// These wait for `length`, or until `time`. Like a wait for a signal, they fail with
  /// `code::flow_cancelled` if the flow is cancelled.
  [[nodiscard]] flow_step<void> sleep(
    std::string_view name, std::chrono::milliseconds length, wait_options options = {}) {
    return begin<void>(
      {.kind = detail::step_kind::sleep,
       .name = name,
       .options = {.cancellable = options.cancellable},
       .delay = length});
  }
  [[nodiscard]] flow_step<void> sleep_until(
    std::string_view name, std::chrono::system_clock::time_point time,
    wait_options options = {}) {
    return begin<void>(
      {.kind = detail::step_kind::sleep,
       .name = name,
       .options = {.cancellable = options.cancellable},
       .time = time});
  }

  /// Waits for `send_signal` with this name, which may have come earlier, and gives its content.
  /// Fails with `code::timed_out` after `timeout`. Only one wait for each name may be open.
  template <class Content = void>
  [[nodiscard]] flow_step<Content> signal(
    std::string_view name, std::optional<std::chrono::milliseconds> timeout = {},
    wait_options options = {}) {
    return begin<Content>(
      {.kind = detail::step_kind::signal,
       .name = name,
       .options = {.cancellable = options.cancellable},
       .delay = timeout});
  }

  /// Runs `function` once, as a method of the entity would run, and stores its changes together
  /// with the step. It returns nothing, a Protobuf message, or a `result` of these. It must not
  /// fail or begin steps. Capture by reference: g++ 12 miscompiles other lambdas in a `co_await`.
  template <std::invocable Function>
  [[nodiscard]] auto local(std::string_view name, Function function) {
    using value = typename detail::awaited<std::invoke_result_t<Function&>>::type;
    return begin<value>(
      {.kind = detail::step_kind::local,
       .name = name,
       .run = [kept = std::make_shared<Function>(std::move(function))] {
         return detail::run_for_bytes(*kept);
       }});
  }

  /// Waits until all parts have ended, which are steps or results of helper coroutines. Gives a
  /// tuple of their values, or the failure of the first part in the list that has one. It prefers
  /// `code::unknown_outcome` to other failures.
  template <detail::some_result... Parts>
  [[nodiscard]] auto all(Parts&&... parts) {
    using values
      = std::tuple<detail::value_of<typename std::remove_cvref_t<Parts>::value_type>...>;
    const auto joined = std::make_shared<detail::gathering<values>>();
    [&]<std::size_t... Index>(std::index_sequence<Index...>) {
      (detail::gather(joined, Index, parts.once(), std::get<Index>(joined->values)), ...);
    }
    (std::index_sequence_for<Parts...>{});
    return joined->close();
  }

  /// The same for any number of parts, with a vector of their values.
  template <detail::some_result Part>
  [[nodiscard]] auto all(std::vector<Part> parts) {
    using values = std::vector<detail::value_of<typename Part::value_type>>;
    const auto joined = std::make_shared<detail::gathering<values>>();
    joined->values.resize(parts.size());
    for (std::size_t i = 0; i < parts.size(); ++i)
      detail::gather(joined, i, parts[i].once(), joined->values[i]);
    return joined->close();
  }

  /// Gives the position of the step that ends first, or that step's failure. The other sleeps and
  /// waits for signals are then abandoned: neither await them, nor pass them here. Calls go on.
  template <class... Values>
  [[nodiscard]] result<std::size_t> first(const flow_step<Values>&... steps) {
    return first(std::vector<step_id>{steps.id()...});
  }
  [[nodiscard]] result<std::size_t> first(const std::vector<step_id>& steps) {
    auto to = std::make_shared<detail::delivery<std::size_t>>();
    turn_.first(steps, [to](outcome<std::size_t> x) { to->deliver(std::move(x)); });
    return result<std::size_t>{to};
  }

  /// Lets new code differ from old: false in a flow that has passed this place with the old code.
  [[nodiscard]] bool patched(std::string_view name) { return turn_.patched(name); }

  /// The time at which the flow started, or at which the latest step so far ended.
  [[nodiscard]] std::chrono::system_clock::time_point now() const { return turn_.now(); }

  /// A number from 0 to below 1, and a UUID. Each call gives another one, and each replay the same.
  [[nodiscard]] double random(std::string_view name) { return turn_.random(name); }
  [[nodiscard]] std::string uuid(std::string_view name) { return turn_.uuid(name); }

private:
  template <class T>
  // NOLINTNEXTLINE(performance-unnecessary-value-param): it is moved below.
  [[nodiscard]] flow_step<T> begin(detail::step_plan plan) {
    auto to = std::make_shared<detail::delivery<T>>();
    const auto id
      = turn_.begin(std::move(plan), std::make_unique<detail::typed_sink<T>>(to));
    return {std::move(to), id};
  }

  detail::flow_access& turn_;
};

/// Call it in a method of an entity, to send a signal to one of the entity's flows:
///
///     co_await troupe::send_signal(*this, &Order::client::Checkout, "approved", approval);
///
/// The signal is stored with the method's changes, until a wait takes it. Gives false if the flow
/// has ended. Fails with `code::too_large` if over 100 signals or 256 KiB would wait.
template <std::derived_from<client> Client, class Request, class Reply>
[[nodiscard]] result<bool> send_signal(
  service& owner, result<Reply> (Client::*method)(const Request&, const call_options&),
  std::string_view name) {
  return detail::store_signal(owner, detail::call_of(method), name, {});
}
template <std::derived_from<client> Client, class Request, class Reply>
[[nodiscard]] result<bool> send_signal(
  service& owner, result<Reply> (Client::*method)(const Request&, const call_options&),
  std::string_view name, const detail::Message& content) {
  return detail::store_signal(
    owner, detail::call_of(method), name, content.SerializeAsString());
}

} // namespace troupe

/// The options of a flow's steps, and the failure codes of flows. Apps get them with
/// troupe/flow.hpp.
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
#include <type_traits>
#include <utility>
#include <vector>

#include <troupe/schedule.hpp>
#include <troupe/service.hpp>

namespace troupe {

class flow;

namespace code {

/// A signal has not come in time.
inline constexpr auto timed_out = std::string_view{"timed_out"};
/// The flow was cancelled. One or several steps fail with this, and later ones run as usual.
inline constexpr auto flow_cancelled = std::string_view{"flow_cancelled"};
/// The call of a step may have had its effect. The flow pauses if its function ends with this.
inline constexpr auto unknown_outcome = std::string_view{"unknown_outcome"};
/// A client has asked for the result of a flow, and the flow has not ended in time.
inline constexpr auto flow_running = std::string_view{"flow_running"};
/// A flow has failed with a code that would make a client try again.
inline constexpr auto flow_failed = std::string_view{"flow_failed"};

} // namespace code

/// The options of `flow::step`.
struct step_options {
  /// If false, the call is sent although a cancellation is pending.
  bool cancellable = true;
  /// If the message is given up and may have had its effect, the step fails with
  /// `code::unknown_outcome`. Otherwise the message is parked until an operator decides.
  bool accepts_unknown = false;
};

/// The options of `flow::sleep`, `flow::sleep_until` and `flow::signal`.
struct wait_options {
  /// If false, a cancellation does not end the wait, and stays pending for a later step.
  bool cancellable = true;
};

/// Identifies a step within its flow. `flow_step::id` returns it, and `flow::first` takes it.
enum class step_id : std::uint32_t {};

// What troupe/flow.hpp and the generated classes use of the runtime of flows.
namespace detail {

enum class step_kind : std::uint8_t { call, sleep, signal, local };

struct step_plan {
  step_kind kind{};
  std::string_view name{};
  std::uint64_t call = 0; ///< The number of the client's call.
  step_options options{};
  std::optional<std::chrono::milliseconds> delay{};
  std::optional<std::chrono::system_clock::time_point> time{}; ///< Instead of `delay`.
  std::function<result<std::string>()> run{};                  ///< Of a local step.
};

/// Takes the outcome of a step. It owns the coroutines that wait for the step.
class step_sink {
public:
  virtual ~step_sink() = default;

  /// Resumes those coroutines. Returns false instead if the value has another type.
  [[nodiscard]] virtual bool deliver(const std::string& value) = 0;
  virtual void deliver(failure why) = 0;
  [[nodiscard]] virtual bool is_awaited() const = 0;
};

template <class T>
class typed_sink final : public step_sink {
public:
  static_assert(
    std::is_void_v<T> || std::derived_from<T, Message>,
    "troupe: the value of a step is stored, so it is a Protobuf message, or void");

  explicit typed_sink(std::shared_ptr<delivery<T>> to) : to_{std::move(to)} {}

  [[nodiscard]] bool deliver([[maybe_unused]] const std::string& value) override {
    if constexpr (std::is_void_v<T>) {
      to_->deliver({});
    } else {
      auto parsed = T{};
      if (!as_message(parsed).ParseFromString(value))
        return false;
      to_->deliver(std::move(parsed));
    }
    return true;
  }
  void deliver(failure why) override { to_->deliver(std::move(why)); }
  [[nodiscard]] bool is_awaited() const override { return to_->is_awaited(); }

private:
  std::shared_ptr<delivery<T>> to_;
};

/// One run of a flow's function. Its members are those of `flow`.
class flow_access {
public:
  [[nodiscard]] virtual step_id begin(step_plan plan, std::unique_ptr<step_sink> to) = 0;
  virtual void
  first(const std::vector<step_id>& steps, std::function<void(outcome<std::size_t>)> done)
    = 0;
  [[nodiscard]] virtual bool patched(std::string_view name) = 0;
  [[nodiscard]] virtual std::chrono::system_clock::time_point now() const = 0;
  [[nodiscard]] virtual double random(std::string_view name) = 0;
  [[nodiscard]] virtual std::string uuid(std::string_view name) = 0;

protected:
  ~flow_access() = default;
};

template <class T>
concept some_result = std::derived_from<
  std::remove_cvref_t<T>, result<typename std::remove_cvref_t<T>::value_type>>;

/// The value of a result, or else the type itself.
template <class T>
struct awaited {
  using type = std::remove_cvref_t<T>;
};
template <some_result T>
struct awaited<T> {
  using type = typename T::value_type;
};

/// Calls `function`, and serializes the value that it gives, now or later.
template <class Function>
[[nodiscard]] result<std::string> run_for_bytes(Function& function) {
  using returned = std::invoke_result_t<Function&>;
  using value = typename awaited<returned>::type;
  if constexpr (some_result<returned>) {
    auto to = std::make_shared<delivery<std::string>>();
    function().then([to](outcome<value> x) {
      if (!x)
        to->deliver(x.why());
      else if constexpr (std::is_void_v<value>)
        to->deliver(std::string{});
      else
        to->deliver(as_message(*x).SerializeAsString());
    });
    return result<std::string>{to};
  } else if constexpr (std::is_void_v<value>) {
    function();
    return std::string{};
  } else {
    auto got = value{function()};
    return as_message(got).SerializeAsString();
  }
}

/// The state of `flow::all`.
template <class Values>
struct gathering {
  /// Returns the result. Call it once, after `gather` for each part.
  [[nodiscard]] result<Values> close() {
    auto joined = result<Values>{to};
    part_ended();
    return joined;
  }

  void part_failed(std::size_t position, const failure& x) {
    const auto rank = std::pair{x.code != code::unknown_outcome, position};
    if (!why || rank < rank_of_why) {
      why = x;
      rank_of_why = rank;
    }
  }

  void part_ended() {
    if (--open_count > 0)
      return;
    if (why)
      to->deliver(std::move(*why));
    else
      to->deliver(std::move(values));
  }

  Values values{};
  std::size_t open_count = 1; ///< `close` counts as a part.
  std::optional<failure> why;
  std::pair<bool, std::size_t> rank_of_why;
  std::shared_ptr<delivery<Values>> to = std::make_shared<delivery<Values>>();
};

/// @param value An element of `in->values`.
template <class Values, class T>
void gather(
  const std::shared_ptr<gathering<Values>>& in, std::size_t position, result<T> part,
  value_of<T>& value) {
  ++in->open_count;
  std::move(part).then([in, position, place = &value](outcome<T> x) {
    if (!x)
      in->part_failed(position, x.why());
    else if constexpr (std::is_void_v<T>)
      *place = {};
    else
      *place = std::move(*x);
    in->part_ended();
  });
}

/// What a method does for its flow.
enum class flow_role : std::uint8_t { start, result, status, cancel };

struct flow_method {
  flow_role role{};
  std::string flow; ///< The name of the method that starts the flow.
  /// Only for `flow_role::start`.
  std::function<result<std::string>(service&, troupe::flow&, const Message&)> run{};
};

/// Describes a method that troupe implements.
[[nodiscard]] method describe_for_flow(
  std::string name, bool idempotent, const Message& request, const Message& reply,
  flow_method what, bool event = false);

/// Wraps the function of a flow.
template <class Service, class Request, class Value>
[[nodiscard]] auto flow_function(result<Value> (Service::*what)(flow&, const Request&)) {
  return [what](service& of, flow& context, const Message& request) {
    const auto bound = [&] {
      return (static_cast<Service&>(of).*what)(
        context, static_cast<const Request&>(request));
    };
    return run_for_bytes(bound);
  };
}

/// Finds out which method a member of a client calls.
template <class Client, class Request, class Reply>
[[nodiscard]] outgoing_call
call_of(result<Reply> (Client::*member)(const Request&, const call_options&)) {
  auto recorder = call_recorder{};
  auto target = Client{static_cast<caller&>(recorder)};
  static_cast<void>((target.*member)(Request::default_instance(), {}));
  return std::move(recorder.made);
}

[[nodiscard]] result<bool> store_signal(
  service& owner, const outgoing_call& to, std::string_view name, std::string content);

} // namespace detail

} // namespace troupe

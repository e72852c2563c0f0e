/// A workload is an app's own fault test: clients that use its services while nodes fail, and a
/// final check. The app's commands `sim` (simulated nodes) and `chaos run` (processes) run it.
///
///     class visitors final : public troupe::workload {
///       troupe::result<void> step(int) override {
///         const auto added = co_await troupe::outcome_of(counter_.Add(guest_));
///         least_ += added ? 1 : 0;
///         most_ += refused(added) ? 0 : 1;
///       }
///
///       troupe::result<void> check() override {
///         const auto read = co_await counter_.Read(guest_);
///         expect(read.count() >= least_, "visits are lost: ", read.count(), " of ", least_);
///         expect(read.count() <= most_, "a visit has counted twice");
///       }
///       ...
///       visits::Counter::client counter_{*this};
///     };
///
///     troupe::app{"visits"}.serve<counter>().workload<visitors>().run(argc, argv);
///
/// A run has one object, which is outside of the cluster and survives all faults. Its
/// coroutines run one at a time, so members need no locks. They must not block, and must take
/// time and random numbers from `now`, `sleep` and `random` alone.
#pragma once

#include <chrono>
#include <concepts>
#include <functional>
#include <memory>
#include <string>
#include <type_traits>

#include <troupe/service.hpp>
#include <troupe/timing.hpp>

namespace troupe {

/// The options of `app::workload`.
struct workload_options {
  int clients = 4; ///< How many steps are in progress at a time, from 1 to 1,000.

  std::chrono::milliseconds pause{200}; ///< The average time between a client's steps.

  /// A check whose expectations do not hold is repeated for this time. Messages and timers can
  /// do their work meanwhile. With 0, they must hold at once.
  std::chrono::milliseconds settle_within{0};

  /// After the faults, the last steps must end within this time, and so must each check.
  std::chrono::milliseconds finish_within{60'000};

  /// Without this, the run fails if a call ends with `code::internal`, as it does when the method
  /// throws an exception.
  bool allow_internal = false;
};

class workload;

namespace detail {

/// What a workload uses of the run that it is a part of.
class workload_host : public caller, public timing {
public:
  virtual void expect(bool holds, const std::function<std::string()>& message) = 0;
  virtual void note(const std::string& text) = 0;

  /// The host for which the thread creates a workload at the moment. Throws std::logic_error if
  /// there is none.
  [[nodiscard]] static workload_host& current();

protected:
  ~workload_host() = default;
};

/// A workload class that the app has registered: its factory and its options.
struct workload_entry {
  std::function<std::unique_ptr<workload>()> make;
  workload_options options;
};

/// Whether the method was not executed, or has itself failed the call.
[[nodiscard]] bool is_refusal(const failure& why);

} // namespace detail

/// The base class of workloads. Override `step` and `check`, and `setup` if you need it.
class workload : public timed {
public:
  workload(const workload&) = delete;
  workload& operator=(const workload&) = delete;
  virtual ~workload() = default;

  /// Runs before the first step, and is repeated until it succeeds. Nodes may still be starting
  /// or failing, so it must do no harm to run it twice.
  virtual result<void> setup() { return {}; }

  /// One action of the client with this number, which counts from 0. Each client repeats it until
  /// the faults have healed. A failed call ends the step, and is no error.
  virtual result<void> step(int client_number) = 0;

  /// Reads the data back, and states with `expect` what must hold. Runs when the faults have
  /// healed and all steps have ended. It is repeated if one of its calls fails.
  virtual result<void> check() = 0;

  /// Lets clients be members: `hello::Greeter::client greeter_{*this};`. Each call goes through
  /// a random node.
  operator detail::caller&() { return host_; }

protected:
  /// Pass your class to `app::workload`, and never create an object of it yourself.
  workload() : workload{detail::workload_host::current()} {}

  /// If `holds` is false, the run fails, and prints the parts one after the other. Returns
  /// `holds`. A check that never calls this fails as vacuous.
  template <class... Parts>
  bool expect(bool holds, const Parts&... parts) {
    static_assert(sizeof...(Parts) > 0, "expect needs a message after the condition");
    host_.expect(holds, [&] { return (detail::text_of(parts) + ...); });
    return holds;
  }

  /// Writes a line to the trace of the run, where its calls and their outcomes are, too.
  template <class... Parts>
  void note(const Parts&... parts) {
    host_.note((std::string{} + ... + detail::text_of(parts)));
  }

  /// Whether the call has failed for certain: it was not executed, or its method has failed it.
  template <class T>
  [[nodiscard]] static bool refused(const outcome<T>& x) {
    return !x && detail::is_refusal(x.why());
  }

  /// Whether the call has failed, but may have taken effect.
  template <class T>
  [[nodiscard]] static bool unknown(const outcome<T>& x) {
    return !x && !detail::is_refusal(x.why());
  }

private:
  explicit workload(detail::workload_host& host) : timed{host}, host_{host} {}

  detail::workload_host& host_;
};

namespace detail {

template <class Workload, class... Arguments>
[[nodiscard]] workload_entry
workload_entry_of(workload_options options, Arguments... arguments) {
  constexpr auto is_workload
    = std::derived_from<Workload, workload> && !std::is_abstract_v<Workload>;
  static_assert(
    is_workload,
    "troupe: a workload derives publicly from troupe::workload, and overrides step(int) "
    "and check()");
  if constexpr (is_workload)
    return {[arguments...] { return std::make_unique<Workload>(arguments...); }, options};
  else
    return {};
}

} // namespace detail

} // namespace troupe

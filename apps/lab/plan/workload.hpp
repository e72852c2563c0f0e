/// The interface for an app that tests itself under faults: its load, and its properties.
///
/// `troupe::apps::app::workload` makes a workload. The commands `sim` and `chaos` of the app's
/// program run it beside troupe's own clients, on nodes with the app's services: `sim` in one
/// thread and in virtual time, `chaos` on real processes. One function of a workload runs at a
/// time. It must take all random numbers from `stage::random`.
///
/// `troupe::workload` (troupe/workload.hpp) is built on this interface, and is what apps use.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/random.hpp"
#include "actors/base/time.hpp"
#include "router/calls/call_table.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::lab {

/// The environment of a workload: clock, timers, random numbers and service calls.
class stage : public noncopyable {
public:
  virtual ~stage() = default;

  /// The time since the run began. It is virtual in a simulation.
  [[nodiscard]] virtual duration now() = 0;

  /// The time of day. The clocks of nodes may differ from it.
  [[nodiscard]] virtual wall_point wall_time() { return wall_point{now()}; }

  /// Calls `what` after `delay`.
  virtual void after(duration delay, std::function<void()> what) = 0;

  [[nodiscard]] virtual random_source& random() = 0;

  /// Calls a service, written `group/interface:version`, through a node. Fails as
  /// `router::service_client` does; with ec::unreachable when no node is up; and with an
  /// error that means "unknown" when the node is killed before it answers. On real
  /// processes the content must be Protobuf.
  virtual void
  call(const std::string& service, router::call_request what, router::call_ended done)
    = 0;

  /// Calls an admin rpc of a node, as an operator does. Request and reply are Protobuf. Only `sim`
  /// can do this.
  virtual void administer(
    const std::string& /*method*/, const std::string& /*request*/,
    const std::function<void(const expected<std::string>&)>& done) {
    done(fail(ec::wrong_state, "only a simulation lets a workload call admin rpcs"));
  }

  /// Whether the run concentrates on this feature, or on none.
  [[nodiscard]] virtual bool uses(std::string_view /*feature*/) const { return true; }

  /// Logs a line: to the event trace under `sim`, or to a file in the run's folder under `chaos`.
  virtual void note(const std::string& kind, const std::string& what) = 0;
};

/// Test clients and their checks. A run calls `start`, `stop`, `check` once `idle`, `violations`.
class workload : public noncopyable {
public:
  virtual ~workload() = default;

  /// Starts the load as the run begins. Nodes may still be starting, and faults may strike.
  virtual void start() = 0;

  /// All faults have ended, and no node will restart before `done` is called. Call it when all
  /// timers, messages and jobs that are due by now have completed. Only `sim` calls this.
  // NOLINTNEXTLINE(performance-unnecessary-value-param): overrides keep `done`.
  virtual void await_progress(std::function<void()> done) { done(); }

  /// All faults have ended, and every node is ready. Finish the calls that were made, and
  /// begin nothing new.
  virtual void stop() = 0;

  /// Whether all calls have ended.
  [[nodiscard]] virtual bool idle() const = 0;

  /// Reads the app's data back. Called once, when the cluster is idle.
  virtual void check() = 0;

  /// Whether all data was read back.
  [[nodiscard]] virtual bool checked() const = 0;

  /// The violated properties. Each text begins with the name of the property and a colon.
  /// @pre `checked()` or `failed()`.
  [[nodiscard]] virtual std::vector<std::string> violations() const = 0;

  /// Operations that the app knows to be done: a run without any proves nothing.
  [[nodiscard]] virtual std::uint64_t acked_count() const = 0;

  /// Whether a property is violated already, so that the run may end at once.
  [[nodiscard]] virtual bool failed() const { return false; }

  /// Extends the time that a run waits for `idle`, and that for `checked`.
  [[nodiscard]] virtual duration extra_time() const { return {}; }
};

/// Makes the workload of one run; `on` outlives it.
using workload_maker = std::function<std::unique_ptr<workload>(stage& on)>;

/// Runs several workloads side by side. The result has acknowledged operations only when each of
/// `all` has some.
[[nodiscard]] std::unique_ptr<workload>
group_workloads(std::vector<std::unique_ptr<workload>> all);

} // namespace troupe::lab

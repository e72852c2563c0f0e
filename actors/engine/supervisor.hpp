/// The state machine of an Erlang-style supervisor: when to start, stop and restart child actors.
///
/// Does no I/O: the caller reports events and performs the returned `output`. Not thread-safe.
///
/// Children start one at a time, in order, and stop one at a time, in reverse order, so a
/// child can rely on those before it. A child is not restarted before its previous
/// instance, and all children that restart together with it, have ended.
///
/// A child that ends unexpectedly is restarted after a back-off. After too many restarts
/// within a time window, the supervisor stops all children and ends with an error, which
/// its own supervisor handles.
///
/// Invariants: at most one child is being started, and at most one is being stopped. After
/// `output::ended` there is no further output. Cost: O(children^2) per event; a supervisor has tens
/// of children. Source: Erlang/OTP supervisors, which restart without a back-off.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/time.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::actors {

/// When a child is restarted.
enum class restart_kind {
  permanent, ///< Whenever it ends.
  transient, ///< Only when it ends with an error.
  temporary, ///< Never. It is removed from the supervisor when it ends.
};

/// Which children are restarted when one of them fails. Transient children that have ended normally
/// are not restarted. Temporary children that are stopped along with a failed child are removed.
enum class restart_strategy {
  one_for_one,  ///< Only the failed child.
  one_for_all,  ///< All children.
  rest_for_one, ///< The failed child and those that start after it.
};

/// A deadline that never passes.
inline constexpr duration no_deadline = duration::max();

/// How one child is supervised.
struct child_rule {
  std::string name;
  restart_kind restart = restart_kind::permanent;

  /// How long the child may take to stop before it is killed. A child that is a
  /// supervisor needs the sum of its children's deadlines, or `no_deadline`.
  duration shutdown_deadline = std::chrono::seconds{5};

  /// The interval at which the supervisor pings the child. If a ping is not answered within an
  /// interval, the child is reported as stuck. It is not restarted, because an actor that is stuck
  /// in a handler cannot be terminated, and two instances must not run at once. 0 disables the
  /// watchdog. Shorter values find stuck actors sooner and cost more messages.
  duration watchdog{};
};

struct supervisor_config {
  restart_strategy strategy = restart_strategy::one_for_one;

  /// After more restarts than this within `restart_window`, the supervisor gives up: it
  /// stops all children and ends with an error. Larger values hide a crash loop for
  /// longer; smaller values give up after a few unrelated failures.
  std::size_t restart_count_max = 5;
  duration restart_window = std::chrono::seconds{30};

  /// The delay before a child's first restart. It doubles with each further restart, up
  /// to `backoff_max`. It is never 0, because a child that fails immediately would then
  /// use a whole core.
  duration backoff_min = std::chrono::milliseconds{100};
  duration backoff_max = std::chrono::seconds{10};

  /// If a child has run for this long, its next restart delay is `backoff_min` again.
  duration healthy_after = std::chrono::seconds{30};

  /// If set, a supervisor that gives up calls this instead of ending. Its children stay stopped.
  std::function<void(const error& why)> gave_up{};

  /// Returns ec::invalid_config for the first invalid value, or none.
  [[nodiscard]] error validate() const;
};

enum class child_state {
  waiting, ///< Will start after other children or after its back-off.
  running,
  stopping, ///< Was told to stop.
  killed,   ///< Missed its shutdown deadline and was killed.
  stuck,    ///< Did not end after the kill, because a handler does not return.
  ended,    ///< Will not be restarted.
};

[[nodiscard]] std::string_view to_string(child_state x);

struct child_status {
  child_rule rule;
  child_state state = child_state::waiting;
  bool silent = false;      ///< Did not answer the last watchdog ping.
  std::size_t restarts = 0; ///< Attempts to restart it, including failed ones.
};

class supervisor {
public:
  /// What the caller must do, in this order. The strings are names of children.
  struct output {
    std::vector<std::string> stuck;     ///< Log that these do not answer or do not end.
    std::vector<std::string> recovered; ///< Log that these answer again.
    std::vector<std::string> pings;     ///< Ping these; report answers to `answered`.
    std::vector<std::string> kills;     ///< Kill these.
    std::optional<std::string> stop;    ///< Tell this child to stop.
    /// Start this child, then call `started` or `start_failed`.
    std::optional<std::string> start;
    /// If set, end the supervisor with this reason, which is an empty error after `shutdown`.
    std::optional<error> ended;
  };

  /// @pre the names of the children differ; `config` is valid.
  supervisor(
    std::string name, supervisor_config config, const std::vector<child_rule>& children);

  /// Starts the children. Call it once, before reporting any event.
  [[nodiscard]] output start(time_point now);

  /// Reports that the child in `output::start` runs.
  [[nodiscard]] output started(std::string_view name, time_point now);

  /// Reports that the child in `output::start` could not be started. This is handled like
  /// a child that ended with an error. The children after it wait until it runs.
  [[nodiscard]] output
  start_failed(std::string_view name, const error& reason, time_point now);

  /// Reports that a child has ended. `normal` is false if it ended with an error.
  [[nodiscard]] output
  child_down(std::string_view name, const error& reason, bool normal, time_point now);

  /// Reports that a child answered a ping.
  [[nodiscard]] output answered(std::string_view name, time_point now);

  /// Stops all children, then ends the supervisor. Repeated calls have no effect.
  [[nodiscard]] output shutdown(time_point now);

  /// Stops all children and starts them again, without counting a failure.
  [[nodiscard]] output renew(time_point now);

  /// Adds a child after all others and starts it. Fails with ec::already_exists if the
  /// name is taken, and with ec::stopping if the supervisor is shutting down.
  [[nodiscard]] expected<output> add(child_rule rule, time_point now);

  /// Stops a child and removes it when it has ended. Fails with ec::not_found for an unknown name.
  [[nodiscard]] expected<output> remove(std::string_view name, time_point now);

  /// Handles back-offs and deadlines that are due. Call it at `next_due`; earlier calls
  /// have no effect.
  [[nodiscard]] output tick(time_point now);

  /// Returns when `tick` must be called, or none.
  [[nodiscard]] std::optional<time_point> next_due() const;

  [[nodiscard]] const std::string& name() const noexcept { return name_; }

  /// Returns all children in start order.
  [[nodiscard]] std::vector<child_status> children() const;

  /// Returns the child with this name, or null.
  [[nodiscard]] const child_status* find(std::string_view name) const;

private:
  enum class phase { running, stopping, ended };

  struct child : child_status {
    bool unwanted = false; // It is running, but will be stopped.
    child_state after_stop = child_state::waiting;
    bool removed = false; // Remove it when it has ended.
    bool tried = false;   // The first start was attempted.
    bool pinged = false;  // A ping is unanswered.
    // Children of one batch restart together: in order, after all of them have ended.
    std::uint64_t batch = 0;
    duration backoff{};
    time_point due = time_point::min(); // When it may start next.
    time_point deadline; // When it is killed, and after that, reported as stuck.
    time_point up;       // When it started.
    time_point ping_due;
  };

  child* look_up(std::string_view name);
  void fail_child(child& x, const error& reason, time_point now);
  bool too_often(time_point now);
  void raise_backoff(child& x, time_point now) const;
  void restart_with(child& failed, time_point due);
  static void put_down(child& x, child_state after);
  void end_all(error verdict);
  void forget_removed();
  void check_deadlines(output& out, time_point now);
  void watch(output& out, time_point now);
  void stop_next(output& out, time_point now);
  void start_next(output& out, time_point now);
  [[nodiscard]] bool unblocked(const child& x) const;
  output proceed(time_point now);

  std::string name_;
  supervisor_config config_;
  std::vector<child> children_; // In start order.
  std::deque<time_point> restarts_;
  phase phase_ = phase::running;
  error verdict_;
  std::uint64_t last_batch_ = 0;
  bool starting_ = false; // `output::start` was returned and not reported back yet.
};

} // namespace troupe::actors

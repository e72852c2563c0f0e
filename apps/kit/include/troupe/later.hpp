/// Due times for timers (delayed calls) and jobs (cluster-wide scheduled calls), and the options of
/// `later`, which stores a call for deferred delivery (troupe/entity.hpp).
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace troupe {

namespace detail {

/// When a job or a timer is due.
struct job_time {
  std::string text; ///< The schedule, such as "in 500 ms".
  std::string zone; ///< The time zone. Empty: UTC.
  bool repeats = false;
  std::optional<std::chrono::milliseconds> delay{};            ///< The delay in `text`.
  std::optional<std::chrono::system_clock::time_point> time{}; ///< Instead of `text`.
};

/// Identifies the call to make if the deferred call fails (troupe/failed_message.hpp).
struct failure_option {
  std::uint64_t call = 0;
};

/// Identifies the call to make with the reply of the deferred call (troupe/message_reply.hpp).
struct reply_option {
  std::uint64_t call = 0;
};

struct later_options {
  std::optional<job_time> when{};    ///< If set, the call is a timer.
  std::optional<std::string> name{}; ///< Names the timer, to replace or cancel it.
  std::optional<std::uint64_t> on_failure{}; ///< See `failure_option`.
  std::optional<std::uint64_t> on_reply{};   ///< See `reply_option`.
};

inline void add_option(later_options& to, job_time when) { to.when = std::move(when); }
inline void add_option(later_options& to, std::string_view name) { to.name = name; }
inline void add_option(later_options& to, failure_option x) { to.on_failure = x.call; }
inline void add_option(later_options& to, reply_option x) { to.on_reply = x.call; }

/// Whether the program passes any call with this reply type to `later`. In `later(client.F(x))`,
/// the call is made before `later` sees it. So a service that is not an entity buffers calls of
/// such types until its code returns. All other calls are sent at once.
template <class Reply>
inline bool may_be_stored = false;

/// Instantiating this template sets `may_be_stored<Reply>` at program start.
template <class Reply>
inline const bool is_stored = (may_be_stored<Reply> = true);

} // namespace detail

/// Returns a one-time due time, `length` from now: `later(client.F(x), troupe::in(10min))`.
[[nodiscard]] inline detail::job_time in(std::chrono::milliseconds length) {
  return {"in " + std::to_string(length.count()) + " ms", {}, false, length};
}

/// Returns a one-time due time at the wall-clock `time`.
[[nodiscard]] inline detail::job_time at(std::chrono::system_clock::time_point time) {
  return {{}, {}, false, std::nullopt, time};
}

} // namespace troupe

/// Times for timers and jobs, and the options of `later` (troupe/entity.hpp).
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
  std::string text;
  std::string zone; ///< Empty: UTC.
  bool repeats = false;
  std::optional<std::chrono::milliseconds> delay{};            ///< What `text` says.
  std::optional<std::chrono::system_clock::time_point> time{}; ///< Instead of `text`.
};

/// See troupe/failed_message.hpp.
struct failure_option {
  std::uint64_t call = 0;
};

struct later_options {
  std::optional<job_time> when{};
  std::optional<std::string> name{};
  std::optional<std::uint64_t> on_failure{}; ///< The number of a call.
};

inline void add_option(later_options& to, job_time when) { to.when = std::move(when); }
inline void add_option(later_options& to, std::string_view name) { to.name = name; }
inline void add_option(later_options& to, failure_option x) { to.on_failure = x.call; }

/// Whether any `later` of the program takes a call with this reply. The argument of `later` is a
/// call that has been made, so a service that is no entity holds such calls back until its code
/// returns. All other calls leave at once.
template <class Reply>
inline bool may_be_stored = false;

/// Each instance sets `may_be_stored` when the program starts.
template <class Reply>
inline const bool is_stored = (may_be_stored<Reply> = true);

} // namespace detail

/// Once, when `length` has passed.
[[nodiscard]] inline detail::job_time in(std::chrono::milliseconds length) {
  return {"in " + std::to_string(length.count()) + " ms", {}, false, length};
}

/// Once, at this time.
[[nodiscard]] inline detail::job_time at(std::chrono::system_clock::time_point time) {
  return {{}, {}, false, std::nullopt, time};
}

} // namespace troupe

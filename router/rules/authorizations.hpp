/// Caches the verdicts of *authorizers*, the services that decide who may call another service. The
/// serving node keeps answers for a short time, and calls wait while an authorizer is asked. There
/// is one query at a time about the same caller and method, however many calls wait for it.
/// Does no I/O. Not thread-safe.
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"
#include "actors/base/time.hpp"

#include <chrono>
#include <compare>
#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace troupe::router {

struct authorizer_config {
  std::chrono::milliseconds deadline{1'000}; ///< How long to wait for an authorizer.

  /// How long a verdict is cached. Larger asks less often, smaller notices changes sooner.
  std::chrono::milliseconds answer_life{10'000};

  std::size_t answers_max = 10'000;   ///< The capacity of the cache.
  byte_size held_bytes_max = mib(16); ///< The total size of the waiting calls.
  bool admit_when_silent = false; ///< Execute a call if the authorizer does not answer.

  /// Describes each setting, with its range.
  [[nodiscard]] static const std::vector<config_key>& keys();
};

class authorizations {
public:
  struct query {
    std::string authorizer;
    std::string caller;
    std::string method;

    friend auto operator<=>(const query&, const query&) = default;
  };

  struct verdict {
    bool admits = false;
    bool was_silent = false; ///< The authorizer has not answered.
  };

  using continuation = std::function<void()>; ///< Resumes a waiting call.

  explicit authorizations(const authorizer_config& config) : config_{config} {}

  /// Returns the cached verdict. None: ask the authorizer, or wait for its answer, with `hold`.
  [[nodiscard]] std::optional<verdict> find(const query& x, time_point now) const;

  enum class step {
    ask,    ///< Ask the authorizer now, and then call `answered`.
    wait,   ///< It was asked already.
    refuse, ///< `held_bytes_max` would be exceeded. `then` is not kept.
  };

  /// Queues `then` until there is an answer. `bytes` is the size of the waiting call.
  /// @pre `find` returns none.
  [[nodiscard]] step hold(const query& x, std::size_t bytes, continuation then);

  /// Records the answer, and returns the waiting continuations for the caller to run. There is no
  /// timer here: the caller must also call it when `deadline` has passed.
  /// @param admits None: the authorizer is silent.
  [[nodiscard]] std::vector<continuation>
  answered(const query& x, std::optional<bool> admits, time_point now);

private:
  struct known_answer {
    verdict what;
    time_point until;
  };

  struct open_query {
    std::vector<continuation> waiting{};
    std::size_t bytes = 0;
  };

  authorizer_config config_;
  std::map<query, known_answer> answers_;
  std::deque<query> order_; // The keys of `answers_`, oldest first. May name one twice.
  std::map<query, open_query> open_;
  std::size_t held_bytes_ = 0;
};

} // namespace troupe::router

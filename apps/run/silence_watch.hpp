/// Decides when a gRPC server has been silent for so long that it must be restarted.
///
/// Only a server that has answered since it began to listen can be silent, so a slow start or stop
/// is not. Only time in which the caller was watching counts, so a pause of the machine does not.
#pragma once

#include "actors/base/time.hpp"

#include <chrono>
#include <optional>

namespace troupe::apps {

/// What a server has shown at one look.
enum class server_sign {
  absent,    ///< It does not listen.
  answered,  ///< It has answered the latest health check.
  connected, ///< It has accepted a connection with HTTP/2, as a busy server still does.
  silent,    ///< A health check is unanswered, or the server has said that it is blocked.
};

class silence_watch {
public:
  /// Of the time between two looks, at most this counts.
  static constexpr auto step_max = duration{std::chrono::milliseconds{500}};

  explicit silence_watch(duration silence_max) : silence_max_{silence_max} {}

  /// Takes a look's result. Call it several times a second.
  void saw(server_sign x, time_point now);

  /// The server has answered a node. Its first call may hang it before it answers the caller.
  void answered_node() { has_answered_ = true; }

  [[nodiscard]] bool is_hung() const { return silence_ >= silence_max_; }

private:
  duration silence_max_;
  duration silence_{};
  std::optional<time_point> silent_at_; // The previous look, if it found silence.
  bool has_answered_ = false;
};

} // namespace troupe::apps

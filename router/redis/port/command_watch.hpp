/// Detects Redis clients that send a part of a command and never the rest. Unrelated to WATCH.
/// An unfinished command occupies a connection and its buffer. The limit is on the time
/// for the whole command, so that a client cannot extend it by sending one byte at a
/// time. Time in which the port does not read from the client does not count.
/// Does no I/O. Not thread-safe; each connection owns one.
#pragma once

#include "actors/base/time.hpp"

#include <cstdint>
#include <optional>

namespace troupe::router::redis {

class command_watch {
public:
  explicit command_watch(duration timeout) : timeout_{timeout} {}

  /// Reports which command is unfinished at `now`, by a number that is unique in the connection.
  /// None: there is no unfinished command, or the port does not read from the client.
  /// `grace` extends the timeout of a new command.
  void sees(std::optional<std::uint64_t> command, time_point now, duration grace = {}) {
    if (command && command != command_)
      late_at_ = now + timeout_ + grace;
    command_ = command;
  }

  /// When the unfinished command exceeds the limit. None if there is no unfinished command.
  [[nodiscard]] std::optional<time_point> late_at() const {
    return command_ ? std::optional{late_at_} : std::nullopt;
  }

private:
  duration timeout_;
  std::optional<std::uint64_t> command_;
  time_point late_at_;
};

} // namespace troupe::router::redis

/// What a node notes about scripts: the lines of `redis.log`, and which scripts were stopped.
#pragma once

#include <string_view>

namespace troupe::router::redis {

/// Thread-safe; no function blocks.
class script_log {
public:
  script_log() = default;
  script_log(const script_log&) = delete;
  script_log& operator=(const script_log&) = delete;
  virtual ~script_log() = default;

  /// @param level from 0, `redis.LOG_DEBUG`, to 3, `redis.LOG_WARNING`
  virtual void write(int level, std::string_view digest, std::string_view text) = 0;

  /// The script has passed a limit.
  virtual void stopped(std::string_view digest) = 0;
};

} // namespace troupe::router::redis

/// Where the lines of `redis.log` go.
#pragma once

#include <string_view>

namespace troupe::router {

class script_log {
public:
  script_log() = default;
  script_log(const script_log&) = delete;
  script_log& operator=(const script_log&) = delete;
  virtual ~script_log() = default;

  /// Thread-safe; must not block.
  /// @param level from 0, `redis.LOG_DEBUG`, to 3, `redis.LOG_WARNING`
  virtual void write(int level, std::string_view digest, std::string_view text) = 0;
};

} // namespace troupe::router

/// A bounded queue of log lines, and the thread that writes them.
///
/// Queue and thread are those of spdlog. This class adds what spdlog 1.10 lacks: to see that the
/// queue is full before a line is made, and to wait until all lines are written. Thread-safe.
#pragma once

#include "actors/base/time.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include <spdlog/async_logger.h>
#include <spdlog/details/thread_pool.h>

namespace troupe {

class log_queue {
public:
  /// Writes to `out`, and flushes it after each line.
  log_queue(spdlog::sink_ptr out, std::size_t lines_max);

  /// Whether `lines_max` lines are queued. A reserve of 256 remains for warnings and errors.
  [[nodiscard]] bool is_full() const;

  /// Whether the reserve is used up too, so that `push` might block.
  [[nodiscard]] bool has_no_room() const;

  /// Queues a line, given without a newline. Blocks while the queue has no free entry at all.
  void push(std::string_view line);

  /// Returns when the lines that were pushed before are written, or after `timeout`.
  void flush(duration timeout) const;

private:
  std::size_t lines_max_;
  std::atomic<std::uint64_t> pushed_ = 0;
  std::shared_ptr<std::atomic<std::uint64_t>> written_;
  std::shared_ptr<spdlog::async_logger> lines_;
  // Last: its destructor writes the lines that wait, and then no thread uses the sinks.
  std::shared_ptr<spdlog::details::thread_pool> writer_;
};

} // namespace troupe

#include "actors/base/log_queue.hpp"

#include <chrono>
#include <thread>
#include <utility>

#include <spdlog/details/null_mutex.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/base_sink.h>

namespace troupe {

namespace {

constexpr auto reserved_lines = std::size_t{256}; // For warnings and errors.

// For threads that have found room at the same time.
constexpr auto racing_lines = std::size_t{256};

/// Counts the lines that the sinks before it have written and flushed.
class line_counter final : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
public:
  explicit line_counter(std::shared_ptr<std::atomic<std::uint64_t>> count)
      : count_{std::move(count)} {}

private:
  void sink_it_(const spdlog::details::log_msg&) override {}
  void flush_() override { ++*count_; }

  std::shared_ptr<std::atomic<std::uint64_t>> count_;
};

} // namespace

log_queue::log_queue(spdlog::sink_ptr out, std::size_t lines_max)
    : lines_max_{lines_max}, written_{std::make_shared<std::atomic<std::uint64_t>>(0)},
      writer_{std::make_shared<spdlog::details::thread_pool>(
        lines_max + reserved_lines + racing_lines, 1)} {
  out->set_formatter(std::make_unique<spdlog::pattern_formatter>("%v"));
  lines_ = std::make_shared<spdlog::async_logger>(
    "troupe",
    spdlog::sinks_init_list{std::move(out), std::make_shared<line_counter>(written_)},
    writer_, spdlog::async_overflow_policy::block);
  lines_->flush_on(spdlog::level::info);
}

bool log_queue::is_full() const { return writer_->queue_size() >= lines_max_; }

bool log_queue::has_no_room() const {
  return writer_->queue_size() >= lines_max_ + reserved_lines;
}

void log_queue::push(std::string_view line) {
  ++pushed_;
  lines_->log(spdlog::level::info, spdlog::string_view_t{line.data(), line.size()});
}

void log_queue::flush(duration timeout) const {
  const auto last = pushed_.load();
  const auto end = std::chrono::steady_clock::now() + timeout;
  while (*written_ < last && std::chrono::steady_clock::now() < end)
    std::this_thread::sleep_for(std::chrono::milliseconds{1});
}

} // namespace troupe

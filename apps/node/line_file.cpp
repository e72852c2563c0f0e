#include "apps/node/line_file.hpp"

#include <chrono>
#include <condition_variable>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

namespace troupe::apps {

namespace {

void append_whole_lines(
  const std::string& path, std::size_t bytes_max, const std::string& lines) {
  auto failure = std::error_code{};
  auto size = std::filesystem::file_size(path, failure);
  if (!failure && size > bytes_max)
    std::filesystem::rename(path, path + ".old", failure);
  size = std::filesystem::file_size(path, failure);
  if (failure)
    size = 0;
  auto file = std::ofstream{path, std::ios::binary | std::ios::app};
  if (!file)
    return;
  file << lines;
  file.close();
  if (!file) // Half a line would make the file unreadable.
    std::filesystem::resize_file(path, size, failure);
}

} // namespace

struct line_file::queue {
  std::string path;
  std::size_t bytes_max = 0;

  std::mutex mutex; // Guards all below.
  std::condition_variable changed;
  std::string waiting;
  bool is_writing = false;
  bool is_closed = false;

  void write_until_closed() {
    auto lock = std::unique_lock{mutex};
    for (;;) {
      changed.wait(lock, [this] { return is_closed || !waiting.empty(); });
      if (is_closed)
        return;
      const auto lines = std::exchange(waiting, {});
      is_writing = true;
      lock.unlock();
      append_whole_lines(path, bytes_max, lines);
      lock.lock();
      is_writing = false;
      changed.notify_all();
    }
  }
};

line_file::line_file(std::string path, std::size_t bytes_max)
    : queue_{std::make_shared<queue>()} {
  queue_->path = std::move(path);
  queue_->bytes_max = bytes_max;
  std::thread{[shared = queue_] { shared->write_until_closed(); }}.detach();
}

line_file::~line_file() {
  flush();
  const auto lock = std::lock_guard{queue_->mutex};
  queue_->is_closed = true;
  queue_->changed.notify_all();
}

void line_file::append(const std::string& line) {
  const auto lock = std::lock_guard{queue_->mutex};
  if (queue_->waiting.size() < queue_->bytes_max)
    queue_->waiting.append(line).append("\n");
  queue_->changed.notify_all();
}

void line_file::flush() {
  auto lock = std::unique_lock{queue_->mutex};
  queue_->changed.wait_for(lock, std::chrono::seconds{2}, [this] {
    return queue_->waiting.empty() && !queue_->is_writing;
  });
}

} // namespace troupe::apps

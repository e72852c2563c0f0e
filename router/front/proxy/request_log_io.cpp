#include "router/front/proxy/request_log_io.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string_view>

#include <fcntl.h>
#include <unistd.h>

namespace troupe::router::front {

namespace {

constexpr std::size_t waiting_bytes_max = std::size_t{64} << 20;

int open_file(const std::string& path) {
  return ::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0644);
}

// Nobody could be told of an error here. `open` has checked that the file can be written.
void append_to(const std::string& path, std::string_view text) {
  const auto file = open_file(path);
  if (file < 0)
    return;
  while (!text.empty()) {
    const auto count = ::write(file, text.data(), text.size());
    if (count <= 0)
      break;
    text.remove_prefix(static_cast<std::size_t>(count));
  }
  ::close(file);
}

} // namespace

expected<std::unique_ptr<log_writer>> log_writer::open(const std::string& path) {
  const auto file = open_file(path);
  if (file < 0)
    return fail(
      ec::system,
      "cannot write " + path + " (front.access_log): " + std::strerror(errno));
  ::close(file);
  return std::make_unique<log_writer>(path);
}

log_writer::log_writer(std::string path)
    : path_{std::move(path)}, thread_{[this] { run(); }} {}

log_writer::~log_writer() {
  {
    const auto lock = std::lock_guard{mutex_};
    ended_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

bool log_writer::write(std::string& lines) {
  auto fits = false;
  {
    const auto lock = std::lock_guard{mutex_};
    fits = waiting_.size() + lines.size() <= waiting_bytes_max;
    if (fits && waiting_.empty())
      waiting_.swap(lines);
    else if (fits)
      waiting_ += lines;
  }
  lines.clear();
  changed_.notify_one();
  return fits;
}

void log_writer::run() {
  pthread_setname_np(pthread_self(), "troupe-access");
  auto lines = std::string{};
  auto lock = std::unique_lock{mutex_};
  while (!ended_ || !waiting_.empty()) {
    changed_.wait(lock, [this] { return ended_ || !waiting_.empty(); });
    lines.swap(waiting_);
    lock.unlock();
    append_to(path_, lines);
    lines.clear();
    lock.lock();
  }
}

namespace {

constexpr std::size_t log_batch_bytes = std::size_t{64} << 10;

} // namespace

void request_log::ended(const report& x) {
  const auto kind = std::clamp(x.result.status / 100, 1U, 5U);
  metrics_.responses[kind - 1]->add();
  auto result = x.result;
  if (x.request.where != nullptr)
    x.request.where->seconds->record(x.result.took);
  if (x.attempts > 1)
    metrics_.retries.add(x.attempts - 1);
  if (x.server != nullptr) {
    if (x.answered)
      x.server->seconds->record(x.result.took);
    result.server = x.server->name;
  }
  if (!log_)
    return;
  if (lines_.empty())
    has_lines_();
  result.trace = x.request.trace.trace();
  append_access_line(
    x.request.client, times_.text_of(clock_.wall_time()), x.request.subject, result,
    lines_);
  if (lines_.size() >= log_batch_bytes)
    write_log();
}

void request_log::write_log() {
  if (log_ && !lines_.empty() && !log_->write(lines_))
    metrics_.dropped_lines.add();
}

} // namespace troupe::router::front

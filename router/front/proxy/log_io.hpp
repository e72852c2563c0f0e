/// Writes the access log of a front, with a thread of its own, because a slow disk must not
/// delay requests.
///
/// The file is opened again for each batch of lines, so log rotation can simply rename it.
#pragma once

#include "actors/base/error.hpp"

#include <condition_variable>
#include <cstddef>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

namespace troupe::router::front {

class front_log {
public:
  /// Fails with ec::system if the file cannot be written.
  [[nodiscard]] static expected<std::unique_ptr<front_log>> open(const std::string& path);

  explicit front_log(std::string path);
  front_log(const front_log&) = delete;
  front_log& operator=(const front_log&) = delete;

  /// Writes what is left.
  ~front_log();

  /// Passes whole lines to the thread, and empties `lines`. Drops them if the disk is too
  /// slow. Returns false in that case. Any thread may call this.
  [[nodiscard]] bool write(std::string& lines);

private:
  void run();

  std::string path_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::string waiting_;
  bool ended_ = false;
  std::thread thread_;
};

} // namespace troupe::router::front

/// Records finished requests in the load balancer's access log and metrics. Each thread has its own
/// `request_log`, and all share one `log_writer`.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/engine/node_clock.hpp"
#include "router/front/proxy/front_metrics.hpp"
#include "router/front/proxy/request.hpp"
#include "router/front/routes/access_line.hpp"

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>

namespace troupe::router::front {

/// Writes the access log on a thread of its own, because a slow disk must not delay requests.
/// Reopens the file for each batch of lines, so log rotation can simply rename it.
class log_writer : public noncopyable {
public:
  /// Fails with ec::system if the file cannot be written.
  [[nodiscard]] static expected<std::unique_ptr<log_writer>>
  open(const std::string& path);

  explicit log_writer(std::string path);

  ~log_writer(); ///< Writes the queued lines first.

  /// Queues and empties `lines`. Thread-safe. Drops them and returns false if the disk is too slow.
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

/// Counts each request that `ended` reports, and buffers its log line until `write_log`.
class request_log final : public reporter {
public:
  /// A null `log` means metrics only. The callback `has_lines` must schedule a `write_log`.
  request_log(
    metrics_registry& metrics, const actors::node_clock& clock, log_writer* log,
    std::function<void()> has_lines)
      : clock_{clock}, metrics_{metrics}, log_{log}, has_lines_{std::move(has_lines)} {}

  void ended(const report& x) override;

  /// Passes the lines so far to the thread that writes them.
  void write_log();

private:
  const actors::node_clock& clock_;
  front::metrics metrics_;
  access_clock times_;
  std::string lines_;
  log_writer* log_;
  std::function<void()> has_lines_;
};

} // namespace troupe::router::front

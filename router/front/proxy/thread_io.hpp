/// One thread of a front, with its own plan, kept connections, service and lines of the log.
#pragma once

#include "actors/engine/asio_loop.hpp"
#include "router/front/proxy/plan_io.hpp"
#include "router/front/proxy/port_io.hpp"
#include "router/front/proxy/request_log_io.hpp"
#include "router/front/proxy/service_io.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/steady_timer.hpp>

namespace troupe::router::front {

/// The plan that all threads follow. Thread-safe.
class published_plan {
public:
  void set(std::shared_ptr<const shared_plan> next) {
    const auto lock = std::lock_guard{mutex_};
    plan_.swap(next);
    ++version_;
  }

  [[nodiscard]] std::shared_ptr<const shared_plan> get() const {
    const auto lock = std::lock_guard{mutex_};
    return plan_;
  }

  /// Changes with the plan. Takes no lock.
  [[nodiscard]] std::uint64_t version() const { return version_; }

private:
  mutable std::mutex mutex_;
  std::shared_ptr<const shared_plan> plan_;
  std::atomic<std::uint64_t> version_ = 0;
};

/// What the threads of a front share. It does not change while they run.
struct commons {
  front::config config;
  front::host host;
  metrics_registry& metrics;
  front::callbacks callbacks;
  network_set trusted{};
  std::unique_ptr<front_log> log{}; ///< May be null.
  published_plan plan{};
  mutable front::resources resources{};
};

/// Create and destroy it on another thread, and use it on its loop only.
class proxy_thread {
public:
  /// The first thread probes the servers, and calls `tick` four times a second. The others
  /// sleep while they have nothing with a deadline.
  /// @pre `commons` outlives it.
  proxy_thread(
    const front::commons& commons, std::size_t number, random_source random,
    std::function<void()> tick);
  proxy_thread(const proxy_thread&) = delete;
  proxy_thread& operator=(const proxy_thread&) = delete;

  /// Switches to the published plan if it is new, and returns it.
  /// @pre not closed, and a plan has been published.
  const plan& follow();
  void follow_if_open() {
    if (!closed_)
      follow();
  }

  [[nodiscard]] std::unique_ptr<http_exchange>
  begin(const request_head& head, http_client& client, front::entrance entrance) {
    follow();
    return service_.begin(head, client, entrance);
  }

  /// As `http_service::rejected`.
  void rejected(std::string_view client, unsigned status, std::string_view first_line) {
    follow();
    service_.rejected(client, status, first_line);
  }

  /// Closes all connections to servers, and writes the log.
  /// @pre all clients are closed.
  void close();

  [[nodiscard]] actors::event_loop& loop() const { return loop_; }

private:
  void switch_to(std::shared_ptr<const plan> next);
  void sweep_later();
  void sweep();

  const front::commons& commons_;
  actors::event_loop& loop_;
  std::function<void()> tick_;
  environment groups_;
  request_log book_;
  front_service service_;
  std::uint64_t version_ = 0;                           // Of the plan in use.
  std::vector<std::shared_ptr<front_servers>> retired_; // Until their last request.
  boost::asio::steady_timer timer_;
  bool closed_ = false;
};

} // namespace troupe::router::front

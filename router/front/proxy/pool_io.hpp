/// What all threads of a load balancer (*front*) share about one group of backend servers: their
/// health and load, the balancing state, and the queue of waiting requests.
/// `server` indexes `config().servers`. Thread-safe; a request takes the lock twice, briefly.
#pragma once

#include "actors/base/line_limit.hpp"
#include "actors/base/log.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/engine/node_clock.hpp"
#include "router/front/proxy/front_metrics.hpp"
#include "router/front/proxy/tls_client_io.hpp"
#include "router/front/routes/server_group.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/io_context.hpp>

namespace troupe::router::front {

/// The status of one backend server, as listed for operators.
struct server_row {
  std::string group;
  std::string server;
  std::string state; ///< As `server_state`, or "down".
  std::uint32_t weight = 0;
  std::uint32_t active = 0; ///< Requests in progress.
  std::uint64_t failed = 0;
  histogram_snapshot seconds; ///< The durations of its answered requests.
};

/// A server has gone down, or is up again.
struct server_health_news {
  std::string server; ///< As `server_config::name`.
  bool up = false;
  std::string cause{}; ///< Why it is down.
};

/// What the pools of a front share. Must outlive their use.
struct pool_environment {
  const actors::node_clock& clock;
  metrics_registry& metrics;
  logger log;

  /// Called on any thread. The calls of one pool come in order. May be null.
  std::function<void(const server_health_news&)> health_changed;
};

/// One thread's side of a pool, through which the pool wakes that thread's queued requests.
class pool_member : public noncopyable {
public:
  pool_member() = default;

  /// Lets the request with this ticket ask for a server again, if it still waits.
  virtual void take_turn(std::uint64_t ticket) = 0;

protected:
  ~pool_member() = default;
};

class server_pool : public std::enable_shared_from_this<server_pool> {
public:
  using endpoint = boost::asio::generic::stream_protocol::endpoint;

  /// `former` is the same group in the previous configuration, or null. This pool retires it.
  /// `seed` is for random choices of servers. Create the pool with `std::make_shared`.
  /// @pre `config` comes from `server_names::resolved`. `tls` is null only if the group has no
  /// TLS or no usable server.
  server_pool(
    const pool_environment& environment, std::string name, group_config config,
    std::shared_ptr<const tls_client> tls, std::uint64_t seed, server_pool* former);

  // -- These never change.

  [[nodiscard]] const group_config& config() const { return config_; }
  [[nodiscard]] const sticky_clients& sticky() const { return sticky_; }
  [[nodiscard]] const std::shared_ptr<const tls_client>& tls() const { return tls_; }
  [[nodiscard]] const endpoint& endpoint_of(std::size_t server) const {
    return endpoints_[server];
  }
  [[nodiscard]] server_metrics& metrics_of(std::size_t server) {
    return metrics_[server];
  }

  // -- Requests and health. Report each picked request with `ended`. `cause` explains a failure.

  [[nodiscard]] server_group::choice pick(const server_group::pick_options& x);
  void ended(server_request x, server_group::outcome how, std::string_view cause);
  void probed(std::size_t server, bool passed, std::string_view cause);
  void confirmed_down(std::size_t server); ///< Confirms another front's report.
  [[nodiscard]] bool is_up(std::size_t server) const;

  /// Logs a rate-limited warning about a failed request.
  void log_failure(std::size_t server, std::string_view cause, std::string_view request);

  struct recent_failures {
    std::set<std::size_t> servers{};   ///< They have failed a request or a probe.
    std::set<std::size_t> gone_down{}; ///< Because of requests.
  };

  /// Wakes queued requests, and returns the new failures. Call it regularly, on one thread.
  [[nodiscard]] recent_failures sweep();

  /// Stops health reports. Call it when the group is removed, or another pool replaces this one.
  void retire();

  [[nodiscard]] std::set<std::string> down_names() const;

  /// Reports the servers `down` as up, to clear their state once they are no longer configured.
  void withdraw(const std::set<std::string>& down) const;

  [[nodiscard]] std::vector<server_row> rows() const;

  // -- Idle connections, of all threads.

  [[nodiscard]] std::uint32_t idle_count(std::size_t server) const {
    return idle_counts_[server].load(std::memory_order_relaxed);
  }
  void idle_added(std::size_t server) {
    idle_counts_[server].fetch_add(1, std::memory_order_relaxed);
  }
  void idle_removed(std::size_t server) {
    idle_counts_[server].fetch_sub(1, std::memory_order_relaxed);
  }

  // -- Requests that wait.

  /// Registers a thread and returns its number for `wait`. `member` is used on `context` only.
  [[nodiscard]] std::size_t
  join(boost::asio::io_context& context, std::weak_ptr<pool_member> member);

  /// Queues a request, tied to server `bound` if set. Returns its ticket; 0 if the queue is full.
  /// In `take_turn`, `pick` with `has_turn`. The ticket stays queued until `stop_waiting`.
  [[nodiscard]] std::uint64_t wait(std::size_t thread, std::optional<std::size_t> bound);
  void stop_waiting(std::uint64_t ticket);

private:
  struct thread_entry {
    boost::asio::io_context* context = nullptr;
    std::weak_ptr<pool_member> member;
  };

  [[nodiscard]] std::unique_lock<std::mutex> lock() const;
  [[nodiscard]] server_group succeed(server_pool* former, std::uint64_t seed) const;

  /// Releases the lock, and then logs and reports what `note_health` has noted.
  void tell_health(std::unique_lock<std::mutex> held);
  void tell_noted();

  // Call these under the lock.
  [[nodiscard]] bool is_used(std::size_t server) const;
  void note_health(std::size_t server, bool was_up, std::string_view cause);
  void show_health(std::size_t server);
  void begin_round();
  void pass_turn();

  const pool_environment& environment_;
  const std::string name_;
  const group_config config_;
  const std::shared_ptr<const tls_client> tls_;
  const sticky_clients sticky_;
  std::weak_ptr<server_pool> former_;
  std::vector<endpoint> endpoints_;
  std::vector<server_metrics> metrics_;
  std::vector<std::atomic<std::uint32_t>> idle_counts_;

  std::mutex telling_; // Keeps the news in order. Take it before `mutex_`.

  alignas(64) mutable std::mutex mutex_; // Guards all below.
  server_group group_;
  waiting_requests waiting_;
  std::vector<thread_entry> threads_;
  recent_failures failures_;
  std::vector<server_health_news> untold_;
  line_limit failure_lines_;
  bool retired_ = false;
};

} // namespace troupe::router::front

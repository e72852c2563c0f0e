/// Resolves host names asynchronously, so that one slow DNS look-up delays no other.
///
/// The system's resolver blocks for seconds when a name server is silent, and cannot be cancelled.
/// Asio runs all look-ups of a context on one thread, so one bad name would delay every connect.
/// Here each pending name has its own thread, shared by all its callers, so at most one thread per
/// name can hang. Use `name_query`, never Asio's resolver.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/address.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/system/error_code.hpp>

namespace troupe::actors {

/// For callers without a deadline of their own. The system's resolver needs this long, by
/// default, to give up on three silent name servers.
inline constexpr auto lookup_deadline = duration{std::chrono::seconds{30}};

struct lookup_result {
  std::vector<boost::asio::ip::address> addresses;
  std::string failure; ///< The resolver's reason, when there are no addresses.
  boost::system::error_code code{}; ///< The same reason, as an error of Asio.
  bool timed_out = false;           ///< The reason is the deadline of the `name_query`.

  /// The addresses with `port`, in the resolver's order.
  [[nodiscard]] std::vector<boost::asio::ip::tcp::endpoint>
  endpoints(std::uint16_t port) const;
};

/// Resolves `host` with `getaddrinfo`. Blocks.
[[nodiscard]] lookup_result look_up(const std::string& host);

/// Runs the threads that wait for the resolver. Thread-safe.
class name_lookup : public std::enable_shared_from_this<name_lookup> {
public:
  using callback = std::function<void(const lookup_result&)>;
  using resolver = std::function<lookup_result(const std::string&)>;

  explicit name_lookup(resolver resolve = look_up) : resolve_{std::move(resolve)} {}

  /// Returns the process-wide instance, which uses the system's resolver.
  [[nodiscard]] static std::shared_ptr<name_lookup> of_process();

  /// Resolves `host`, and calls `done` on another thread. There is no deadline, so the captures of
  /// `done` may live until the resolver gives up.
  void find(const std::string& host, callback done);

private:
  void run(const std::string& host);

  resolver resolve_;
  std::mutex mutex_;
  std::map<std::string, std::vector<callback>> waiting_; // By the name they wait for.
};

/// Looks up one name at a time, with a deadline, and answers on the thread of a context.
///
/// While a look-up is pending, use and destroy the query on that thread only. The context may
/// be destroyed while the resolver still hangs.
class name_query : public noncopyable {
public:
  explicit name_query(
    boost::asio::io_context& context,
    std::shared_ptr<name_lookup> lookup = name_lookup::of_process())
      : context_{context}, lookup_{std::move(lookup)} {}
  ~name_query() { cancel(); }

  /// Cancels the pending look-up, and begins one for `host`. Calls `done` once, after this
  /// call has returned and after `deadline` at the latest. An IP address needs no thread and
  /// never fails. `done` may own the query, and may call `find`.
  void find(const std::string& host, duration deadline, name_lookup::callback done);

  /// Destroys the `done` of the pending look-up, if there is one, without calling it.
  void cancel();

  /// Whether a `done` is still to be called.
  [[nodiscard]] bool is_pending() const;

private:
  class search;

  boost::asio::io_context& context_;
  std::shared_ptr<name_lookup> lookup_;
  std::weak_ptr<search> search_; // Its handler in the context owns it.
};

} // namespace troupe::actors

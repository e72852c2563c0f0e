#include "actors/net/asio_name_lookup.hpp"

#include "actors/base/noncopyable.hpp"
#include "actors/base/posix_thread.hpp"

#include <cerrno>
#include <cstring>
#include <thread>

#include <boost/asio/error.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <netdb.h>
#include <sys/socket.h>

namespace troupe::actors {

namespace {

boost::asio::ip::address address_of(const sockaddr* from) {
  if (from->sa_family == AF_INET6) {
    auto in = sockaddr_in6{};
    std::memcpy(&in, from, sizeof(in));
    auto bytes = boost::asio::ip::address_v6::bytes_type{};
    std::memcpy(bytes.data(), &in.sin6_addr, bytes.size());
    return boost::asio::ip::address_v6{bytes, in.sin6_scope_id};
  }
  auto in = sockaddr_in{};
  std::memcpy(&in, from, sizeof(in));
  return boost::asio::ip::address_v4{ntohl(in.sin_addr.s_addr)};
}

/// Translates an error of `getaddrinfo`.
boost::system::error_code lookup_code_of(int code) {
  switch (code) {
    case EAI_AGAIN:
      return boost::asio::error::host_not_found_try_again;
    case EAI_FAIL:
      return boost::asio::error::no_recovery;
    case EAI_MEMORY:
      return boost::asio::error::no_memory;
    case EAI_SYSTEM:
      return {errno, boost::system::system_category()};
    default:
      return boost::asio::error::host_not_found;
  }
}

/// Lets the resolver's thread reach a context for as long as that is known to exist.
class context_gate {
public:
  explicit context_gate(boost::asio::io_context& context) : context_{&context} {}

  /// Does nothing after `close`.
  void post(std::function<void()> what) {
    const auto lock = std::lock_guard{mutex_};
    if (context_ != nullptr)
      boost::asio::post(*context_, std::move(what));
  }

  void close() {
    const auto lock = std::lock_guard{mutex_};
    context_ = nullptr;
  }

private:
  std::mutex mutex_;
  boost::asio::io_context* context_;
};

} // namespace

std::vector<boost::asio::ip::tcp::endpoint>
lookup_result::endpoints(std::uint16_t port) const {
  auto result = std::vector<boost::asio::ip::tcp::endpoint>{};
  result.reserve(addresses.size());
  for (const auto& x : addresses)
    result.emplace_back(x, port);
  return result;
}

lookup_result look_up(const std::string& host) {
  auto hints = addrinfo{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM; // One entry per address.
  addrinfo* first = nullptr;
  auto result = lookup_result{};
  if (auto code = getaddrinfo(host.c_str(), nullptr, &hints, &first); code != 0) {
    result.code = lookup_code_of(code);
    result.failure = gai_strerror(code);
    return result;
  }
  for (auto* entry = first; entry != nullptr; entry = entry->ai_next)
    if (entry->ai_family == AF_INET || entry->ai_family == AF_INET6)
      result.addresses.push_back(address_of(entry->ai_addr));
  freeaddrinfo(first);
  if (result.addresses.empty()) {
    result.code = boost::asio::error::host_not_found;
    result.failure = "the name has no IP address";
  }
  return result;
}

// -- the threads

std::shared_ptr<name_lookup> name_lookup::of_process() {
  static const auto result = std::make_shared<name_lookup>();
  return result;
}

void name_lookup::find(const std::string& host, callback done) {
  auto lock = std::lock_guard{mutex_};
  auto& waiting = waiting_[host];
  waiting.push_back(std::move(done));
  if (waiting.size() == 1)
    std::thread{[self = shared_from_this(), host] { self->run(host); }}.detach();
}

void name_lookup::run(const std::string& host) {
  begin_thread("troupe-lookup");
  auto result = resolve_(host);
  auto lock = std::unique_lock{mutex_};
  auto waiting = std::move(waiting_.extract(host).mapped());
  lock.unlock();
  for (const auto& done : waiting)
    done(result);
}

// -- one caller

/// One call of `find`. The resolver's thread has no share in it, so a resolver that hangs
/// keeps nothing of the caller alive.
class name_query::search : public std::enable_shared_from_this<search>,
                           public noncopyable {
public:
  search(boost::asio::io_context& context, name_lookup::callback done)
      : gate_{std::make_shared<context_gate>(context)}, timer_{context}, done_{std::move(
                                                                           done)} {}

  // A context that ends destroys the handler of the timer, and with it this object.
  ~search() { gate_->close(); }

  [[nodiscard]] bool is_pending() const { return done_ != nullptr; }

  void start(name_lookup& lookup, const std::string& host, duration deadline) {
    auto is_name = boost::system::error_code{};
    const auto numeric = boost::asio::ip::make_address(host, is_name);
    if (!is_name)
      return gate_->post([self = shared_from_this(), numeric] {
        self->end({{numeric}, {}});
      });
    timer_.expires_after(deadline);
    timer_.async_wait([self = shared_from_this()](boost::system::error_code cancelled) {
      if (!cancelled)
        self->end(
          {.addresses = {},
           .failure = "the name server has not answered in time",
           .code = boost::asio::error::host_not_found_try_again,
           .timed_out = true});
    });
    lookup.find(
      host, [gate = gate_, weak = weak_from_this()](const lookup_result& found) {
        gate->post([weak, found] {
          if (const auto self = weak.lock())
            self->end(found);
        });
      });
  }

  /// Returns the callback, or null if the search has ended before.
  name_lookup::callback stop() {
    gate_->close();
    timer_.cancel();
    return std::exchange(done_, nullptr);
  }

private:
  void end(const lookup_result& found) {
    if (const auto done = stop())
      done(found);
  }

  std::shared_ptr<context_gate> gate_;
  boost::asio::steady_timer timer_;
  name_lookup::callback done_; // Null after the end.
};

void name_query::find(
  const std::string& host, duration deadline, name_lookup::callback done) {
  cancel();
  const auto next = std::make_shared<search>(context_, std::move(done));
  search_ = next;
  next->start(*lookup_, host, deadline);
}

// The end of the callback may destroy this query, so no member is used after it.
void name_query::cancel() {
  if (const auto pending = std::exchange(search_, {}).lock())
    pending->stop();
}

bool name_query::is_pending() const {
  const auto pending = search_.lock();
  return pending && pending->is_pending();
}

} // namespace troupe::actors

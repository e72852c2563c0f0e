#include "actors/net/port_server_io.hpp"

#include "actors/engine/asio_loop.hpp"
#include "actors/net/port_budget.hpp"
#include "actors/net/port_listener_io.hpp"

#include <atomic>
#include <chrono>
#include <utility>

#include <boost/asio/steady_timer.hpp>
#include <fmt/format.h>
#include <unistd.h>

// Only the accepting loop posts to the others, and a loop runs such functions in their order.
// So each protocol sees its start, its connections, the drain and the end in this order.

namespace troupe::actors {

namespace {

using boost::asio::ip::tcp;

constexpr auto port_accept_backoff = std::chrono::milliseconds{100};

/// Returns the same connection as a socket of `loop`. Returns null if the connection is lost.
std::shared_ptr<tcp::socket> move_to_loop(tcp::socket socket, event_loop& loop) {
  auto trouble = boost::system::error_code{};
  const auto protocol = socket.local_endpoint(trouble).protocol();
  if (trouble)
    return nullptr;
  const auto descriptor = socket.release(trouble);
  if (trouble)
    return nullptr;
  auto result = std::make_shared<tcp::socket>(loop.sockets());
  result->assign(protocol, descriptor, trouble);
  if (!trouble)
    return result;
  ::close(descriptor);
  return nullptr;
}

} // namespace

// -- one loop

/// A protocol with its timers. All but the constructor and the accessors runs on its loop.
///
/// Cancelling does not stop a timer that has expired already, so the handlers check the state.
class port_server::share {
public:
  share(event_loop& loop, port_protocol& protocol)
      : loop_{loop}, protocol_{protocol}, sweep_timer_{loop.sockets()},
        drain_timer_{loop.sockets()} {}

  [[nodiscard]] event_loop& loop() const { return loop_; }
  [[nodiscard]] port_protocol& protocol() const { return protocol_; }

  void start() {
    protocol_.on_ended_ = [this] {
      if (drained_ && !protocol_.has_connections())
        end_drain();
    };
    protocol_.start();
    if (protocol_.sweep_interval() > duration::zero())
      sweep();
  }

  void drain(duration within, std::function<void()> done) {
    if (!protocol_.has_connections())
      return done();
    drained_ = std::move(done);
    drain_timer_.expires_after(within);
    drain_timer_.async_wait([this](boost::system::error_code cancelled) {
      if (cancelled || !drained_)
        return;
      protocol_.close_connections();
      end_drain(); // Closed connections may still wait for their calls.
    });
    protocol_.leave();
  }

  void close() {
    closed_ = true;
    drained_ = nullptr;
    sweep_timer_.cancel();
    drain_timer_.cancel();
    protocol_.on_ended_ = nullptr;
    protocol_.on_room_ = nullptr;
    protocol_.close();
  }

private:
  void sweep() {
    protocol_.sweep();
    sweep_timer_.expires_after(protocol_.sweep_interval());
    sweep_timer_.async_wait([this](boost::system::error_code cancelled) {
      if (!cancelled && !closed_)
        sweep();
    });
  }

  void end_drain() {
    drain_timer_.cancel();
    if (const auto done = std::exchange(drained_, nullptr))
      done();
  }

  event_loop& loop_;
  port_protocol& protocol_;
  boost::asio::steady_timer sweep_timer_;
  boost::asio::steady_timer drain_timer_;
  std::function<void()> drained_; // Null unless draining.
  bool closed_ = false;
};

// -- all loops

port_server::port_server(event_loop& loop, port_protocol& protocol, logger log)
    : loop_{loop}, log_{std::move(log)} {
  add_loop(loop, protocol);
}

port_server::~port_server() {
  loop_.run_and_settle([this] {
    close_listeners();
    for (const auto& x : shares_)
      if (&x->loop() == &loop_)
        x->close();
  });
  for (const auto& x : shares_)
    if (&x->loop() != &loop_)
      x->loop().run_and_settle([&x] { x->close(); });
}

void port_server::add_loop(event_loop& loop, port_protocol& protocol) {
  shares_.push_back(std::make_unique<share>(loop, protocol));
}

error port_server::listen(const address& where, std::string_view setting) {
  auto trouble = boost::system::error_code{};
  const auto host = boost::asio::ip::make_address(where.host, trouble);
  if (trouble)
    return fail(
      ec::invalid_argument,
      fmt::format("{}: '{}' is not an IP address", setting, where.host));
  const auto index = listeners_.size();
  auto tell = port_listener::callbacks{};
  tell.accepted = [this, index](tcp::socket socket, const tcp::endpoint&) {
    assign(std::move(socket), index);
  };
  tell.failed = [this, index, name = where.host](const auto& why, bool is_repeated) {
    if (!is_repeated)
      log_.warn(
        "cannot accept connections; retrying", "at",
        to_string(address{name, listeners_[index]->port()}), "reason", why.message());
  };
  auto listener = std::make_unique<port_listener>(
    loop_.sockets(), port_accept_backoff, std::move(tell));
  trouble = listener->open({host, where.port});
  if (trouble == boost::asio::error::access_denied)
    return fail(
      ec::invalid_config,
      fmt::format(
        "cannot listen on {}: {}; choose a port above 1023 ({}), or run with the right to use "
        "this one",
        to_string(where), trouble.message(), setting));
  if (trouble)
    return fail(
      trouble == boost::asio::error::address_in_use ? ec::in_use : ec::system,
      fmt::format(
        "cannot listen on {}: {}; stop the other process, or choose another {}",
        to_string(where), trouble.message(), setting));
  if (listeners_.empty())
    where_ = {where.host, listener->port()};
  listeners_.push_back(std::move(listener));
  return {};
}

void port_server::start() {
  loop_.post([this] {
    for (const auto& x : shares_)
      if (&x->loop() == &loop_)
        x->protocol().on_room_ = [this] { start_listeners(); };
    on_each_loop([](share& x) { x.start(); });
    start_listeners();
  });
}

void port_server::drain(duration within, std::function<void()> done) {
  auto one_less = [left = std::make_shared<std::atomic<std::size_t>>(shares_.size()),
                   done = std::move(done)] {
    if (--*left == 0)
      done();
  };
  loop_.post([this, within, one_less = std::move(one_less)] {
    close_listeners();
    on_each_loop([within, one_less](share& x) { x.drain(within, one_less); });
  });
}

// The functions below run on the accepting loop.

void port_server::assign(tcp::socket socket, std::size_t listener) {
  if (account_ != nullptr && !account_->has_room()) {
    account_->note_refusal();
    return shares_.front()->protocol().refuse(std::move(socket));
  }
  const auto& next = *shares_[accepted_count_++ % shares_.size()];
  auto& to = next.protocol();
  if (&next.loop() == &loop_) {
    to.serve(std::move(socket), listener);
    if (to.full())
      for (const auto& x : listeners_)
        x->pause();
  } else if (const auto moved = move_to_loop(std::move(socket), next.loop())) {
    // The other loop may be busy, so the descriptor counts on its way there.
    next.loop().post(
      [&to, moved, listener, lease = std::make_shared<descriptor_lease>(account_)] {
        to.serve(std::move(*moved), listener);
      });
  }
}

void port_server::on_each_loop(const std::function<void(share&)>& what) {
  for (const auto& x : shares_)
    if (&x->loop() == &loop_)
      what(*x); // A posted function could run after `close`.
    else
      x->loop().post([one = x.get(), what] { what(*one); });
}

void port_server::start_listeners() {
  for (const auto& x : listeners_)
    x->start();
}

void port_server::close_listeners() {
  for (const auto& x : listeners_)
    x->close();
}

} // namespace troupe::actors

#include "actors/net/port_server_io.hpp"

#include "actors/engine/asio_loop.hpp"
#include "actors/net/port_budget.hpp"
#include "actors/net/port_listener_io.hpp"
#include "actors/net/port_roster_io.hpp"

#include <array>
#include <chrono>
#include <deque>
#include <utility>

#include <boost/asio/steady_timer.hpp>
#include <fmt/format.h>
#include <linux/filter.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

// The first loop posts to the others, and a loop runs such functions in their order. So each
// protocol sees its start, its connections, the drain and the end in this order. What loops
// post to each other after `accept_on_each_loop` has an effect only while the receiver accepts.

namespace troupe::actors {

namespace {

using boost::asio::ip::tcp;

constexpr auto port_accept_backoff = std::chrono::milliseconds{100};

// How often a loop that is full asks the others for room.
constexpr auto port_room_interval = std::chrono::milliseconds{50};

constexpr auto port_leave_interval = std::chrono::milliseconds{25};

constexpr auto port_hold_interval = std::chrono::milliseconds{10};
constexpr auto port_hold_max = std::chrono::seconds{10};

/// Returns the same connection as a socket of `loop`. Returns null if the connection is lost.
std::shared_ptr<tcp::socket> move_to_loop(tcp::socket socket, event_loop& loop) {
  auto failure = boost::system::error_code{};
  const auto protocol = socket.local_endpoint(failure).protocol();
  if (failure)
    return nullptr;
  const auto descriptor = socket.release(failure);
  if (failure)
    return nullptr;
  auto result = std::make_shared<tcp::socket>(loop.sockets());
  result->assign(protocol, descriptor, failure);
  if (!failure)
    return result;
  ::close(descriptor);
  return nullptr;
}

/// Attaches a socket filter, which needs no privilege. Returns whether the system has such filters.
bool drop_syn_segments(int listener) {
  constexpr auto flags_offset = 13U; // In the header of TCP.
  auto steps = std::to_array<sock_filter>(
    {{BPF_LD | BPF_B | BPF_ABS, 0, 0, flags_offset},
     {BPF_JMP | BPF_JSET, 0, 1, TH_SYN},
     {BPF_RET, 0, 0, 0},
     {BPF_RET, 0, 0, ~0U}});
  const auto all = sock_fprog{static_cast<unsigned short>(steps.size()), steps.data()};
  return ::setsockopt(listener, SOL_SOCKET, SO_ATTACH_FILTER, &all, sizeof(all)) == 0;
}

/// A listener for both versions of IP has the addresses of version 4 in another form.
boost::asio::ip::address plain_host_of(const tcp::endpoint& x) {
  auto host = x.address();
  if (host.is_v6() && host.to_v6().is_v4_mapped())
    return make_address_v4(boost::asio::ip::v4_mapped, host.to_v6());
  return host;
}

bool has_local_address(int socket, const boost::asio::ip::address& wanted) {
  auto local = tcp::endpoint{};
  auto size = static_cast<socklen_t>(local.capacity());
  return ::getsockname(socket, local.data(), &size) == 0
         && wanted == plain_host_of(local);
}

} // namespace

// -- one loop

/// A protocol with its listeners and timers. After `port_server::start`, all but the accessors
/// runs on its loop.
///
/// Cancelling does not stop a timer that has expired already, so the handlers check the state.
class port_server::share {
public:
  share(port_server& server, event_loop& loop, port_protocol& protocol)
      : server_{server}, number_{server.shares_.size()}, loop_{loop}, protocol_{protocol},
        sweep_timer_{loop.sockets()}, drain_timer_{loop.sockets()},
        room_timer_{loop.sockets()}, hold_timer_{loop.sockets()}, leave_timer_{
                                                                    loop.sockets()} {}

  [[nodiscard]] event_loop& loop() const { return loop_; }
  [[nodiscard]] port_protocol& protocol() const { return protocol_; }

  /// Returns a listener for the next address of the server.
  [[nodiscard]] std::unique_ptr<port_listener> make_listener(const std::string& host) {
    const auto index = server_.listener_count_;
    auto tell = port_listener::callbacks{};
    tell.accepted = [this, index](tcp::socket socket, const tcp::endpoint& peer) {
      if (server_.is_held_)
        return;
      server_.tell_roster(socket, peer);
      if (server_.each_accepts_)
        take(std::move(socket), index);
      else
        server_.assign(std::move(socket), index);
    };
    tell.failed = [this, index, host](const auto& why, bool is_repeated) {
      if (!is_repeated)
        server_.log_.warn(
          "cannot accept connections; retrying", "at",
          to_string(address{host, listeners_[index]->port()}), "reason", why.message());
    };
    return std::make_unique<port_listener>(
      loop_.sockets(), port_accept_backoff, std::move(tell));
  }

  void add(std::unique_ptr<port_listener> x) { listeners_.push_back(std::move(x)); }

  void start() {
    protocol_.on_ended_ = [this] {
      if (drained_ && !protocol_.has_connections())
        end_drain();
    };
    protocol_.on_room_ = [this] {
      if (server_.each_accepts_) // Later, because the protocol may be within `serve`.
        loop_.post([this] { serve_held(); });
      else if (&loop_ == &server_.loop_)
        server_.shares_.front()->start_listeners();
    };
    protocol_.start();
    is_accepting_ = true;
    sweep();
  }

  /// For the first share: starts the listeners of all, as `port_server::start` says.
  void start_after(const std::function<bool()>& is_held, duration waited) {
    server_.is_held_ = is_held && is_held();
    if (!server_.is_held_ || waited == port_hold_max)
      server_.on_each_loop([](share& x) { x.start_listeners(); });
    if (!server_.is_held_)
      return;
    hold_timer_.expires_after(port_hold_interval);
    hold_timer_.async_wait([this, is_held, waited](boost::system::error_code cancelled) {
      if (!cancelled && is_accepting_)
        start_after(is_held, waited + port_hold_interval);
    });
  }

  void start_listeners() {
    for (const auto& x : listeners_)
      x->start();
  }

  void pause_listeners() {
    for (const auto& x : listeners_)
      x->pause();
  }

  void ignore_new_clients() {
    for (const auto& x : listeners_)
      if (is_accepting_ && !drop_syn_segments(x->descriptor()))
        server_.log_.warn("cannot hold new clients back; some may be reset");
  }

  void stop_accepting() {
    is_accepting_ = false;
    for (const auto& x : listeners_)
      x->close();
    held_.clear();
    room_timer_.cancel();
    hold_timer_.cancel();
  }

  void expect_leave() {
    protocol_.expect_leave();
    has_early_work_ = true;
    look_at_leave();
  }

  void vacate() {
    ignore_new_clients();
    is_vacating_ = true;
    ++server_.vacating_count_;
    leave();
  }

  void drain(duration within, std::function<void()> done) {
    stop_accepting();
    is_vacating_ = false;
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
    leave();
  }

  void close() {
    stop_accepting();
    closed_ = true;
    drained_ = nullptr;
    sweep_timer_.cancel();
    drain_timer_.cancel();
    leave_timer_.cancel();
    protocol_.on_ended_ = nullptr;
    protocol_.on_room_ = nullptr;
    protocol_.close();
  }

private:
  struct held_socket {
    tcp::socket socket;
    std::size_t listener = 0;
  };

  void take(tcp::socket socket, std::size_t listener) {
    if (!is_accepting_)
      return;
    held_.push_back({std::move(socket), listener});
    serve_held();
  }

  void serve_held() {
    while (!held_.empty() && !protocol_.full()) {
      auto first = std::move(held_.front());
      held_.pop_front();
      protocol_.serve(std::move(first.socket), first.listener);
      if (!is_sweeping_)
        sweep_later();
    }
    if (held_.empty())
      return start_listeners();
    pause_listeners();
    if (!std::exchange(seeks_room_, true))
      ask_next(*this);
  }

  /// Asks the next loop whether it has room for a connection that `seeker` holds.
  void ask_next(share& seeker) {
    auto& next = *server_.shares_[(number_ + 1) % server_.shares_.size()];
    next.loop_.post([&next, &seeker] { next.answer(seeker); });
  }

  void answer(share& seeker) {
    if (closed_)
      return;
    if (&seeker == this)
      seek_again_later();
    else if (is_accepting_ && held_.empty() && !protocol_.full())
      seeker.loop_.post([this, &seeker] { seeker.pass_to(*this); });
    else
      ask_next(seeker);
  }

  void seek_again_later() {
    room_timer_.expires_after(port_room_interval);
    room_timer_.async_wait([this](boost::system::error_code cancelled) {
      if (cancelled)
        return;
      seeks_room_ = false;
      serve_held();
    });
  }

  void pass_to(share& other) {
    seeks_room_ = false;
    if (held_.empty())
      return;
    const auto listener = held_.front().listener;
    if (const auto moved = move_to_loop(std::move(held_.front().socket), other.loop_))
      other.loop_.post(
        [&other, moved, listener] { other.take(std::move(*moved), listener); });
    held_.pop_front();
    serve_held();
  }

  void sweep() {
    is_sweeping_ = false;
    if (protocol_.sweep_interval() == duration::zero())
      return;
    protocol_.sweep();
    if (!server_.each_accepts_ || protocol_.has_connections())
      sweep_later();
  }

  void sweep_later() {
    is_sweeping_ = true;
    sweep_timer_.expires_after(protocol_.sweep_interval());
    sweep_timer_.async_wait([this](boost::system::error_code cancelled) {
      if (!cancelled && !closed_)
        sweep();
    });
  }

  void leave() {
    if (std::exchange(is_leaving_, true))
      return;
    protocol_.leave();
    look_at_leave();
  }

  void look_at_leave() {
    if (has_early_work_ && !protocol_.has_early_work()) {
      has_early_work_ = false;
      --server_.early_count_;
    }
    if (is_leaving_)
      protocol_.keep_leaving(is_vacating_);
    else if (!has_early_work_)
      return;
    leave_timer_.expires_after(port_leave_interval);
    leave_timer_.async_wait([this](boost::system::error_code cancelled) {
      if (!cancelled && !closed_)
        look_at_leave();
    });
  }

  void end_drain() {
    drain_timer_.cancel();
    if (const auto done = std::exchange(drained_, nullptr))
      done();
  }

  port_server& server_;
  std::size_t number_; // In the server's list.
  event_loop& loop_;
  port_protocol& protocol_;
  std::vector<std::unique_ptr<port_listener>>
    listeners_;                  // Empty if another loop accepts.
  std::deque<held_socket> held_; // Accepted while the protocol was full.
  boost::asio::steady_timer sweep_timer_;
  boost::asio::steady_timer drain_timer_;
  boost::asio::steady_timer room_timer_;
  boost::asio::steady_timer hold_timer_;
  boost::asio::steady_timer leave_timer_;
  std::function<void()> drained_; // Null unless draining.
  bool is_accepting_ = false;
  bool is_sweeping_ = false;
  bool seeks_room_ = false; // It has asked the other loops, or will ask again.
  bool has_early_work_ = false;
  bool is_vacating_ = false;
  bool is_leaving_ = false;
  bool closed_ = false;
};

// -- all loops

port_server::port_server(event_loop& loop, port_protocol& protocol, logger log)
    : loop_{loop}, log_{std::move(log)} {
  add_loop(loop, protocol);
}

port_server::~port_server() {
  if (auto* roster = roster_.load())
    roster->remove(*this);
  loop_.run_and_settle([this] {
    for (const auto& x : shares_)
      if (&x->loop() == &loop_)
        x->close();
  });
  for (const auto& x : shares_)
    if (&x->loop() != &loop_)
      x->loop().run_and_settle([&x] { x->close(); });
  if (each_accepts_) // A loop may have posted to one that was closed before it.
    for (const auto& x : shares_)
      x->loop().run_and_settle([] {});
}

void port_server::add_loop(event_loop& loop, port_protocol& protocol) {
  shares_.push_back(std::make_unique<share>(*this, loop, protocol));
}

error port_server::listen(const address& where, std::string_view setting) {
  auto failure = boost::system::error_code{};
  const auto host = boost::asio::ip::make_address(where.host, failure);
  if (failure)
    return fail(
      ec::invalid_argument,
      fmt::format("{}: '{}' is not an IP address", setting, where.host));
  auto at = tcp::endpoint{host, where.port};
  failure = open_listeners(at);
  if (failure == boost::asio::error::access_denied)
    return fail(
      ec::invalid_config,
      fmt::format(
        "cannot listen on {}: {}; choose a port above 1023 ({}), or run with the right to use "
        "this one",
        to_string(where), failure.message(), setting));
  if (failure)
    return fail(
      failure == boost::asio::error::address_in_use ? ec::in_use : ec::system,
      fmt::format(
        "cannot listen on {}: {}; stop the other process, or choose another {}",
        to_string(where), failure.message(), setting));
  if (listener_count_++ == 0)
    where_ = {where.host, at.port()};
  addresses_.push_back({where.host, at.port()});
  return {};
}

// The first socket listens before it allows others at its address. So the address is in use
// for a second process, even if that one shares its address among loops, too.
boost::system::error_code port_server::open_listeners(tcp::endpoint& at) {
  const auto host = at.address().to_string();
  const auto is_ipv6_only = is_ipv6_only_ && at.address().is_v6();
  auto all = std::vector<std::unique_ptr<port_listener>>{};
  const auto open_up_to = [&](std::size_t count, bool is_shared) {
    auto why = boost::system::error_code{};
    while (!why && all.size() < count) {
      all.push_back(shares_[all.size()]->make_listener(host));
      why = all.back()->open(at, {is_shared, is_ipv6_only});
    }
    return why;
  };
  if (const auto why = open_up_to(1, false))
    return why;
  at.port(all.front()->port());
  if (each_accepts_ && shares_.size() > 1)
    if (all.front()->share() || open_up_to(shares_.size(), true)) {
      all.clear(); // Some sandboxes share only a socket that was bound with the option.
      if (const auto why = open_up_to(shares_.size(), true))
        return why;
    }
  for (std::size_t i = 0; i < all.size(); ++i)
    shares_[i]->add(std::move(all[i]));
  return {};
}

void port_server::start(std::function<bool()> is_held) {
  loop_.post([this, is_held = std::move(is_held)] {
    on_each_loop([](share& x) { x.start(); });
    shares_.front()->start_after(is_held, {});
  });
}

void port_server::ignore_new_clients() {
  loop_.post([this] { on_each_loop([](share& x) { x.ignore_new_clients(); }); });
}

void port_server::enlist(port_roster* roster, port_terms terms) {
  roster_ = roster;
  if (roster != nullptr)
    roster->add(*this, std::move(terms));
}

void port_server::expect_leave() {
  early_count_ = shares_.size();
  loop_.post([this] { on_each_loop([](share& x) { x.expect_leave(); }); });
}

void port_server::vacate() {
  loop_.post([this] { on_each_loop([](share& x) { x.vacate(); }); });
}

void port_server::cut(const std::string& host) {
  auto failure = boost::system::error_code{};
  const auto is_cut = [at = boost::asio::ip::make_address(host, failure)](int socket) {
    return has_local_address(socket, at);
  };
  loop_.post([this, is_cut] {
    on_each_loop([is_cut](share& x) { x.protocol().cut_connections(is_cut); });
  });
}

void port_server::drain(duration within, std::function<void()> done) {
  auto one_less = [left = std::make_shared<std::atomic<std::size_t>>(shares_.size()),
                   done = std::move(done)] {
    if (--*left == 0)
      done();
  };
  loop_.post([this, within, one_less = std::move(one_less)] {
    on_each_loop([within, one_less](share& x) { x.drain(within, one_less); });
  });
}

void port_server::tell_roster(const tcp::socket& socket, const tcp::endpoint& peer) {
  auto* roster = roster_.load();
  if (roster == nullptr || !roster->is_watched_)
    return;
  auto failure = boost::system::error_code{};
  const auto local = socket.local_endpoint(failure);
  if (!failure)
    roster->note_arrival(
      {plain_host_of(local).to_string(), local.port()},
      {plain_host_of(peer).to_string(), peer.port()});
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
      shares_.front()->pause_listeners();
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

} // namespace troupe::actors

#include "router/resp_door.hpp"

#include "actors/asio_loop.hpp"
#include "router/port_listener_door.hpp"
#include "router/resp_clients_door.hpp"
#include "router/resp_facts_door.hpp"

#include <atomic>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <utility>

#include <unistd.h>

namespace troupe::router {

namespace {

using boost::asio::ip::tcp;

/// Returns the same connection as a socket of `loop`. Returns null if the connection is lost.
std::shared_ptr<tcp::socket> move_to_loop(tcp::socket socket, actors::event_loop& loop) {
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

// Only the first loop posts to the others, and a loop runs such functions in their order. So
// each `resp_clients` sees its start, its connections, the drain and the end in this order.
class asio_door final : public resp_door {
public:
  asio_door(const resp_door_settings& settings, resp_environment environment)
      : shared_{settings, std::move(environment)},
        listener_{
          loop().sockets(), shared_.environment.log, "resp.listen",
          [this](auto socket) { assign(std::move(socket), false); }},
        slave_listener_{
          loop().sockets(), shared_.environment.log, "resp.slave_port_offset",
          [this](auto socket) { assign(std::move(socket), true); }} {
    const auto& in = shared_.environment;
    clients_.emplace_back(shared_, loop(), in.seed);
    for (auto* other : in.more_loops)
      clients_.emplace_back(shared_, *other, in.seed + clients_.size());
  }

  ~asio_door() override {
    loop().run_and_settle([this] {
      listener_.close();
      slave_listener_.close();
      clients_.front().close();
    });
    for (auto& x : clients_)
      if (&x.loop() != &loop())
        x.loop().run_and_settle([&x] { x.close(); });
  }

  [[nodiscard]] const actors::address& where() const override {
    return listener_.where();
  }

  void drain(duration within, std::function<void()> done) override {
    const auto one_less
      = [left = std::make_shared<std::atomic<std::size_t>>(clients_.size()),
         done = std::move(done)] {
          if (--*left == 0)
            done();
        };
    loop().post([this, within, one_less] {
      listener_.close();
      slave_listener_.close();
      on_each_loop([within, one_less](resp_clients& x) { x.drain(within, one_less); });
    });
  }

  error start(const actors::address& where) {
    if (auto why = listener_.open(where))
      return why;
    shared_.port = listener_.where().port;
    const auto offset = shared_.settings.door.slave_port_offset;
    if (offset > 0)
      if (
        auto why = slave_listener_.open(
          {where.host, static_cast<std::uint16_t>(shared_.port + offset)}))
        return why;
    loop().post([this, offset] {
      on_each_loop([](resp_clients& x) { x.start(); });
      listener_.start();
      if (offset > 0)
        slave_listener_.start();
    });
    return {};
  }

private:
  [[nodiscard]] actors::event_loop& loop() const { return *shared_.environment.loop; }

  /// Call this and the next function on the first loop.
  void on_each_loop(const std::function<void(resp_clients&)>& what) {
    for (auto& x : clients_)
      if (&x.loop() == &loop())
        what(x); // A posted function could run after `close`.
      else
        x.loop().post([&x, what] { what(x); });
  }

  void assign(tcp::socket socket, bool readonly) {
    auto& to = clients_[accepted_count_++ % clients_.size()];
    if (&to.loop() == &loop())
      to.serve(std::move(socket), readonly);
    else if (const auto moved = move_to_loop(std::move(socket), to.loop()))
      to.loop().post([&to, moved, readonly] { to.serve(std::move(*moved), readonly); });
  }

  resp_shared shared_;
  std::deque<resp_clients> clients_; // One for each loop, beginning with `loop()`.
  std::size_t accepted_count_ = 0;
  port_listener listener_;
  port_listener slave_listener_; // Its clients read from slaves.
};

} // namespace

expected<std::unique_ptr<resp_door>> resp_door::open(
  const actors::address& where, const resp_door_settings& settings,
  resp_environment environment) {
  auto door = std::make_unique<asio_door>(settings, std::move(environment));
  if (auto why = door->start(where))
    return why;
  return std::unique_ptr<resp_door>{std::move(door)};
}

} // namespace troupe::router

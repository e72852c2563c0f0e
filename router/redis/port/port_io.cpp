#include "router/redis/port/port_io.hpp"

#include "actors/engine/asio_loop.hpp"
#include "actors/net/port_server_io.hpp"
#include "router/redis/port/clients_io.hpp"
#include "router/redis/port/facts_io.hpp"

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <utility>

namespace troupe::router {

namespace {

class asio_port final : public resp_port {
public:
  asio_port(const resp_port_settings& settings, resp_environment environment)
      : shared_{settings, std::move(environment)}, server_{
                                                     *shared_.environment.loop,
                                                     add_clients(
                                                       *shared_.environment.loop),
                                                     shared_.environment.log} {
    server_.limit(shared_.environment.account);
    for (auto* other : shared_.environment.more_loops)
      server_.add_loop(*other, add_clients(*other));
  }

  [[nodiscard]] const actors::address& where() const override { return server_.where(); }

  void drain(duration within, std::function<void()> done) override {
    server_.drain(within, std::move(done));
  }

  error start(const actors::address& where) {
    if (auto why = server_.listen(where, "resp.listen"))
      return why;
    shared_.port = server_.where().port;
    if (const auto offset = shared_.settings.port.slave_port_offset; offset > 0) {
      const auto port = static_cast<std::uint16_t>(shared_.port + offset);
      if (auto why = server_.listen({where.host, port}, "resp.slave_port_offset"))
        return why;
    }
    server_.start();
    return {};
  }

private:
  resp_clients& add_clients(actors::event_loop& loop) {
    return clients_.emplace_back(
      shared_, loop, shared_.environment.seed + clients_.size());
  }

  resp_shared shared_;
  std::deque<resp_clients> clients_; // One for each loop.
  actors::port_server server_;
};

} // namespace

expected<std::unique_ptr<resp_port>> resp_port::open(
  const actors::address& where, const resp_port_settings& settings,
  resp_environment environment) {
  auto result = std::make_unique<asio_port>(settings, std::move(environment));
  if (auto why = result->start(where))
    return why;
  return std::unique_ptr<resp_port>{std::move(result)};
}

} // namespace troupe::router

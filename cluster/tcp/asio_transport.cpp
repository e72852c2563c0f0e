#include "cluster/tcp/asio_transport.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/config.hpp"
#include "cluster/tcp/asio_dial.hpp"
#include "cluster/tcp/asio_listener.hpp"
#include "cluster/tcp/asio_residents.hpp"
#include "cluster/tcp/asio_stream.hpp"

#include <atomic>
#include <utility>

namespace troupe::cluster {

using namespace std::chrono_literals;

error asio_transport_config::validate() const {
  return first_error({
    check_range("transport.linger", linger, 0ms, 1min),
    check_range(
      "transport.read_ahead_bytes", byte_size{read_ahead_bytes}, kib(1), gib(1)),
    check_range("transport.accept_backoff", accept_backoff, 1ms, 1min),
  });
}

/// What listeners use too, which may outlive the transport.
struct asio_transport::shared {
  shared(
    actors::event_loop& loop, asio_transport_config c, accept_failure_handler handler)
      : config{std::move(c)},
        accept_failed{std::move(handler)}, home{std::make_shared<io_residents>(loop)} {}

  asio_transport_config config;
  accept_failure_handler accept_failed;
  std::shared_ptr<io_residents> home;
  std::atomic<std::uint64_t> connections = 0;
  std::atomic<std::uint64_t> accept_failures = 0;

  [[nodiscard]] actors::connection_id draw_id() {
    return actors::connection_id{++connections};
  }
  [[nodiscard]] tcp_stream_config connections_config() const {
    return {config.linger, config.read_ahead_bytes, config.keys};
  }
};

asio_transport::asio_transport(
  actors::event_loop& loop, asio_transport_config config,
  accept_failure_handler accept_failed)
    : shared_{
      std::make_shared<shared>(loop, std::move(config), std::move(accept_failed))} {
  TROUPE_ASSERT(!shared_->config.validate());
}

asio_transport::~asio_transport() { shared_->home->end(); }

expected<std::unique_ptr<actors::listener>>
asio_transport::listen(const actors::address& where, actors::listener_owner owner) {
  auto setup = tcp_listener_setup{
    .home = shared_->home,
    .draw_id = [shared = shared_] { return shared->draw_id(); },
    .accept_failed =
      [shared = shared_](const error& why) {
        ++shared->accept_failures;
        if (shared->accept_failed)
          shared->accept_failed(why);
      },
    .backoff = shared_->config.accept_backoff,
    .connections = shared_->connections_config(),
    .account = shared_->config.account};
  auto acceptor = std::make_shared<tcp_acceptor>(std::move(setup), std::move(owner));
  auto place = acceptor->open(where);
  if (!place)
    return place.error();
  shared_->home->post([acceptor] { acceptor->start(); });
  return std::unique_ptr<actors::listener>{
    std::make_unique<tcp_listener>(std::move(acceptor), std::move(*place))};
}

void asio_transport::dial(
  const actors::address& where, actors::dial_id id, duration deadline,
  actors::dial_owner owner) {
  auto dial = std::make_shared<tcp_dial>(
    shared_->home, tcp_dial_request{
                     .where = where,
                     .id = id,
                     .deadline = deadline,
                     .owner = std::move(owner),
                     .connection = shared_->draw_id(),
                     .connections = shared_->connections_config()});
  shared_->home->post([dial] { dial->start(); });
}

std::uint64_t asio_transport::accept_failure_count() const {
  return shared_->accept_failures;
}

} // namespace troupe::cluster

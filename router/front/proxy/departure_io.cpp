#include "router/front/proxy/departure_io.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <memory>

namespace troupe::router::front {

namespace {

// A round trip to another continent, for the handshakes of TCP that have begun.
constexpr auto last_handshakes_time = std::chrono::milliseconds{300};

// No node takes new clients while the last requests end, so a long deadline does not extend that.
constexpr auto last_requests_time = duration{std::chrono::seconds{3}};
constexpr auto last_requests_time_max = duration{std::chrono::seconds{10}};

std::function<void()> at_last_of(std::size_t count, const std::function<void()>& done) {
  return [left = std::make_shared<std::atomic<std::size_t>>(count), done] {
    if (--*left == 0)
      done();
  };
}

} // namespace

// New clients are served while long requests end, because no other node can serve them yet.
void front_departure::vacate(duration within, const callback& done) {
  const auto until = clock_.now() + within;
  const auto has_only_new
    = [](http_connections& x) { return !x.has_early_connections(); };
  const auto has_only_endless = [](http_connections& x) { return x.are_all_endless(); };
  const auto close_rest = [](http_connections& x) {
    x.close_connections(); // Without the address, their clients would not hear of it.
    return true;
  };
  await(has_only_new, until - std::min(within / 3, last_requests_time), [=, this] {
    ignore_new_clients(until, [=, this] {
      await(
        has_only_endless, std::min(until, clock_.now() + last_requests_time_max),
        [=, this] { await(close_rest, until, done); });
    });
  });
}

void front_departure::drain(duration within, const callback& done) {
  const auto until = clock_.now() + within;
  ignore_new_clients(until, [this, until, done] {
    const auto lock = std::lock_guard{mutex_};
    const auto one_less = at_last_of(servers_.size(), done);
    for (auto* x : servers_)
      x->drain(until - clock_.now(), one_less);
  });
}

void front_departure::cancel() {
  const auto lock = std::lock_guard{mutex_};
  servers_.clear();
  shares_.clear();
}

void front_departure::ignore_new_clients(time_point until, const callback& next) {
  auto lock = std::unique_lock{mutex_};
  for (auto* x : servers_)
    x->ignore_new_clients();
  lock.unlock();
  await(
    [](http_connections&) { return false; },
    std::min(until, clock_.now() + last_handshakes_time), next);
}

void front_departure::await(condition holds, time_point until, const callback& next) {
  const auto lock = std::lock_guard{mutex_};
  const auto one_less = at_last_of(shares_.size(), next);
  for (const auto& x : shares_)
    x.loop->post([=, &clients = *x.clients] {
      clients.leave();
      clients.await(
        [=, &clients] { return holds(clients) || clients.now() >= until; }, one_less);
    });
}

} // namespace troupe::router::front

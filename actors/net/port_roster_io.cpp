#include "actors/net/port_roster_io.hpp"

#include "actors/net/port_server_io.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace troupe::actors {

void port_roster::add(port_server& server, port_terms terms) {
  const auto lock = std::lock_guard{mutex_};
  entries_.push_back({&server, std::move(terms)});
}

void port_roster::remove(const port_server& server) {
  const auto lock = std::lock_guard{mutex_};
  std::erase_if(entries_, [&server](const entry& x) { return x.server == &server; });
}

std::vector<port_roster::listener> port_roster::listeners() const {
  const auto lock = std::lock_guard{mutex_};
  auto result = std::vector<listener>{};
  for (const auto& x : entries_)
    for (const auto& where : x.server->addresses())
      result.push_back({x.terms.kind, where});
  return result;
}

bool port_roster::are_ready() const {
  const auto lock = std::lock_guard{mutex_};
  return std::ranges::all_of(entries_, [](const entry& x) {
    return !x.server->is_held() && (!x.terms.is_ready || x.terms.is_ready());
  });
}

void port_roster::watch_arrivals(const std::string& host, std::function<void()> wake) {
  auto failure = boost::system::error_code{};
  const auto parsed = boost::asio::ip::make_address(host, failure);
  const auto lock = std::lock_guard{arrivals_mutex_};
  watched_host_ = parsed.to_string(); // An IPv6 address has several spellings.
  wake_ = std::move(wake);
  arrivals_.clear();
  is_watched_ = !failure;
}

void port_roster::note_arrival(const address& local, address client) {
  constexpr auto arrivals_max = std::size_t{1'024};
  const auto lock = std::lock_guard{arrivals_mutex_};
  if (local.host != watched_host_)
    return;
  arrivals_.push_back({local.port, std::move(client)});
  if (arrivals_.size() == 1)
    wake_();
  if (arrivals_.size() > arrivals_max)
    arrivals_.pop_front();
}

std::deque<port_roster::arrival> port_roster::take_arrivals() {
  const auto lock = std::lock_guard{arrivals_mutex_};
  return std::exchange(arrivals_, {});
}

void port_roster::expect_leave(port_kind x) const {
  const auto lock = std::lock_guard{mutex_};
  for (const auto& each : entries_)
    if (each.terms.kind == x)
      each.server->expect_leave();
}

bool port_roster::has_early_work() const {
  const auto lock = std::lock_guard{mutex_};
  return std::ranges::any_of(
    entries_, [](const entry& x) { return x.server->has_early_work(); });
}

void port_roster::vacate(port_kind x) const {
  const auto lock = std::lock_guard{mutex_};
  for (const auto& each : entries_) {
    if (each.terms.kind != x)
      continue;
    each.server->vacate();
    if (each.terms.on_vacate)
      each.terms.on_vacate();
  }
}

bool port_roster::is_vacating(port_kind x) const {
  const auto lock = std::lock_guard{mutex_};
  return std::ranges::all_of(entries_, [x](const entry& each) {
    return each.terms.kind != x || each.server->is_vacating();
  });
}

void port_roster::cut(port_kind x, const std::string& host) const {
  const auto lock = std::lock_guard{mutex_};
  for (const auto& each : entries_)
    if (each.terms.kind == x)
      each.server->cut(host);
}

} // namespace troupe::actors

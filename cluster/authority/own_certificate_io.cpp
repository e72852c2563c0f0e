#include "cluster/authority/own_certificate_io.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdlib>
#include <set>
#include <utility>

#include <arpa/inet.h>
#include <fmt/format.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>

namespace troupe::cluster {

namespace {

// A machine can have thousands of addresses, and each handshake sends the certificate.
constexpr auto found_hosts_max = std::size_t{64};

constexpr auto seconds_after_failure = 10;

void add_valid_hosts(const std::vector<std::string>& from, std::vector<std::string>& to) {
  for (const auto& each : from)
    if (auto host = certificate_host(each); host && std::ranges::count(to, *host) == 0)
      to.push_back(std::move(*host));
}

/// Empty for other families, and for link-local IPv6 addresses, which URLs cannot name.
std::string text_of_address(const sockaddr& x) {
  auto text = std::array<char, INET6_ADDRSTRLEN>{};
  if (x.sa_family == AF_INET) {
    const auto* address = &reinterpret_cast<const sockaddr_in*>(&x)->sin_addr;
    ::inet_ntop(AF_INET, address, text.data(), text.size());
  } else if (x.sa_family == AF_INET6) {
    const auto* address = &reinterpret_cast<const sockaddr_in6*>(&x)->sin6_addr;
    if (!IN6_IS_ADDR_LINKLOCAL(address))
      ::inet_ntop(AF_INET6, address, text.data(), text.size());
  }
  return text.data();
}

} // namespace

expected<std::shared_ptr<own_certificate>> own_certificate::open(
  const tls_keys& keys, own_certificate_settings settings, logger log) {
  auto result
    = std::make_shared<own_certificate>(keys, std::move(settings), std::move(log));
  if (auto why = result->renew(keys.now_seconds())) // No other thread uses it yet.
    return why;
  return {std::move(result)};
}

own_certificate::own_certificate(
  const tls_keys& keys, own_certificate_settings settings, logger log)
    : keys_{keys}, settings_{std::move(settings)}, log_{std::move(log)},
      hosts_{all_hosts()}, hosts_asked_at_{keys.now_seconds()},
      seed_{keys.keys()->authority()}, authority_{seed_}, thread_{
                                                            [this] { watch_hosts(); }} {}

own_certificate::~own_certificate() {
  {
    const auto lock = std::lock_guard{mutex_};
    ended_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

std::shared_ptr<const actors::tls_certificates> own_certificate::current() {
  const auto lock = std::lock_guard{mutex_};
  const auto now = keys_.now_seconds();
  if (std::abs(now - hosts_asked_at_) >= settings_.find_interval.count()) {
    hosts_asked_at_ = now;
    hosts_wanted_ = true;
    wake_.notify_one();
  }
  if (const auto ring = keys_.keys(); !seed_.matches(ring->authority().reveal())) {
    seed_ = ring->authority();
    authority_ = certificate_authority{seed_};
    order_ = {};
  }
  const auto is_outdated = order_.is_due(now) || order_.hosts != hosts_;
  if (is_outdated && std::abs(now - failed_at_) >= seconds_after_failure)
    if (const auto why = renew(now)) {
      failed_at_ = now;
      log_.error("cannot renew the certificate; the old one stays", "why", why);
    }
  return current_;
}

std::vector<std::string> own_certificate::all_hosts() const {
  auto found = settings_.find_hosts();
  found.resize(std::min(found.size(), found_hosts_max));
  auto result = std::vector<std::string>{};
  add_valid_hosts(settings_.hosts, result);
  add_valid_hosts(found, result);
  return result;
}

error own_certificate::renew(std::int64_t now) {
  auto order = certificate_spec{settings_.node, hosts_, now, settings_.life};
  const auto text = authority_.issue(order);
  if (!text)
    return text.error();
  auto made = actors::tls_certificates::from_pem(text->reveal());
  if (!made)
    return std::move(made.error());
  current_ = std::move(*made);
  order_ = std::move(order);
  log_.info(
    "made a certificate", "hosts", fmt::format("{}", fmt::join(hosts_, ",")), "root",
    authority_.fingerprint());
  return {};
}

void own_certificate::watch_hosts() {
  pthread_setname_np(pthread_self(), "troupe-certs");
  auto lock = std::unique_lock{mutex_};
  for (;;) {
    wake_.wait(lock, [this] { return ended_ || hosts_wanted_; });
    if (ended_)
      return;
    hosts_wanted_ = false;
    lock.unlock();
    auto found = all_hosts();
    lock.lock();
    hosts_ = std::move(found);
  }
}

std::vector<std::string> hosts_of_machine() {
  auto result = std::vector<std::string>{"localhost", "127.0.0.1", "::1"};
  auto name = std::array<char, 256>{};
  if (::gethostname(name.data(), name.size() - 1) == 0) {
    const auto whole = std::string{name.data()};
    result.push_back(whole);
    result.push_back(whole.substr(0, whole.find('.')));
  }
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) // A sandbox may forbid it. The advertised hosts remain.
    return result;
  auto addresses = std::set<std::string>{};
  for (const auto* x = all; x != nullptr; x = x->ifa_next)
    if (x->ifa_addr != nullptr)
      addresses.insert(text_of_address(*x->ifa_addr));
  ::freeifaddrs(all);
  addresses.erase("");
  result.insert(result.end(), addresses.begin(), addresses.end());
  return result;
}

} // namespace troupe::cluster

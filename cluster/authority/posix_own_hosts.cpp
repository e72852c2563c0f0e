#include "cluster/authority/posix_own_hosts.hpp"

#include <array>
#include <set>

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

namespace troupe::cluster {

namespace {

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

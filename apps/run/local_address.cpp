#include "apps/run/local_address.hpp"

#include <array>
#include <cerrno>
#include <cstring>
#include <string>

#include <fmt/format.h>
#include <netdb.h>
#include <netinet/in.h>
#include <unistd.h>

namespace troupe::apps {

namespace {

/// Connects or binds a new socket to `where`, and replaces `where` by the socket's own address.
/// Returns 0, or the `errno`.
int try_socket(int type, decltype(&::connect) action, socket_address& where) {
  const auto descriptor = ::socket(where.bytes.ss_family, type, 0);
  const auto yes = 1;
  ::setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes));
  const auto works = action(descriptor, where.get(), where.size) == 0
                     && ::getsockname(descriptor, where.get(), &where.size) == 0;
  const auto result = works ? 0 : errno;
  ::close(descriptor);
  return result;
}

expected<socket_address> socket_address_of(const actors::address& x) {
  auto* found = static_cast<addrinfo*>(nullptr);
  const auto host = x.host == "localhost" ? "127.0.0.1" : x.host;
  if (
    const auto code
    = ::getaddrinfo(host.c_str(), std::to_string(x.port).c_str(), nullptr, &found))
    return fail(
      ec::unreachable, fmt::format("cannot find {}: {}", host, ::gai_strerror(code)));
  auto result = socket_address{.size = found->ai_addrlen};
  std::memcpy(&result.bytes, found->ai_addr, found->ai_addrlen);
  ::freeaddrinfo(found);
  return result;
}

} // namespace

expected<actors::address>
address_for_server(const actors::address& peer, std::uint16_t port) {
  auto found = socket_address_of(peer);
  if (!found)
    return found.error();
  if (try_socket(SOCK_DGRAM, ::connect, *found) != 0) // This sends nothing.
    return fail(ec::unreachable, fmt::format("there is no route to {}", peer.host));
  auto& own_port = found->bytes.ss_family == AF_INET
                     ? reinterpret_cast<sockaddr_in*>(found->get())->sin_port
                     : reinterpret_cast<sockaddr_in6*>(found->get())->sin6_port;
  own_port = htons(port);
  if (try_socket(SOCK_STREAM, ::bind, *found) == EADDRINUSE)
    return fail(
      ec::in_use,
      fmt::format(
        "the port {} is in use; choose another one, or leave --port out", port));
  auto text = std::array<char, NI_MAXHOST>{};
  ::getnameinfo(
    found->get(), found->size, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST);
  return actors::address{text.data(), ntohs(own_port)};
}

std::optional<socket_address> find_local(const actors::address& x) {
  auto found = socket_address_of(x);
  if (!found || try_socket(SOCK_STREAM, ::bind, *found) == EADDRNOTAVAIL)
    return std::nullopt;
  return *found;
}

bool is_in_use(socket_address x) {
  return try_socket(SOCK_STREAM, ::bind, x) == EADDRINUSE;
}

} // namespace troupe::apps

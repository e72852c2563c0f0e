#include "cluster/link/reachability.hpp"

#include "actors/base/address.hpp"
#include "cluster/keys/client_keys.hpp"

#include <string>

#include <fmt/format.h>

namespace troupe::cluster {

namespace {

/// Empty if there is none. An IPv4 address that was mapped to IPv6 loses its prefix.
std::string plain_host_of(std::string_view address) {
  constexpr auto mapped = std::string_view{"::ffff:"};
  const auto parsed = actors::parse_address(address);
  if (!parsed)
    return {};
  return parsed->host.substr(parsed->host.starts_with(mapped) ? mapped.size() : 0);
}

/// A name may stand for this machine. The acceptor, which always sees a number, decides then.
bool is_of_network(const std::string& host) {
  const auto is_number = host.find(':') != std::string::npos
                         || host.find_first_not_of("0123456789.") == std::string::npos;
  const auto is_wildcard = host == "0.0.0.0" || host == "::"; // Dials this machine.
  return !host.empty() && is_number && !is_wildcard && !is_loopback(host);
}

error cannot_be_dialled(const node_name& name, const std::string& address, bool dials) {
  return fail(
    dials ? ec::invalid_config : ec::unreachable,
    fmt::format(
      "{0} advertises {1}, which other machines cannot dial, so it cannot form a cluster "
      "over a network; start {0} with --listen HOST:PORT and the address of its machine, or "
      "set link.advertise",
      name.value(), address));
}

} // namespace

error judge_addresses(
  const local_identity& self, const link_offer& theirs, std::string_view remote) {
  const auto are_nodes
    = self.self.role == link_role::node && theirs.peer.role == link_role::node;
  const auto is_joining = self.cluster.value().nil() || theirs.cluster.value().nil();
  if (!are_nodes || !is_joining || !is_of_network(plain_host_of(remote)))
    return {};
  const auto ours_is_local = is_loopback(plain_host_of(self.link_address));
  const auto theirs_is_local = is_loopback(plain_host_of(theirs.address));
  if (ours_is_local && (theirs.ours || !theirs_is_local))
    return cannot_be_dialled(self.self.name, self.link_address, theirs.ours);
  if (theirs_is_local)
    return cannot_be_dialled(theirs.peer.name, theirs.address, !theirs.ours);
  return {};
}

} // namespace troupe::cluster

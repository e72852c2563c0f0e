#include "cluster/link/handshake.hpp"

#include "actors/base/address.hpp"
#include "cluster/keys/client_keys.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::cluster {

namespace {

std::string range(std::uint32_t low, std::uint32_t high) {
  return std::to_string(low) + " to " + std::to_string(high);
}

error judge_cluster(const local_identity& self, const cluster_id& theirs) {
  auto both_known = !self.cluster.value().nil() && !theirs.value().nil();
  if (both_known && self.cluster != theirs)
    return fail(
      ec::foreign_cluster, "node " + self.self.name.value() + " belongs to cluster "
                             + to_string(self.cluster) + ", the other end to "
                             + to_string(theirs)
                             + "; two clusters cannot merge; use another seed or an "
                               "empty data directory");
  return {};
}

error judge_identity(
  const local_identity& self, const peer_identity& theirs, std::uint64_t process) {
  if (theirs.id != self.self.id)
    return {};
  if (
    theirs.incarnation == self.self.incarnation
    && (process == 0 || process == self.process))
    return fail(ec::already_exists, "this node dialled itself");
  return fail(
    ec::in_use, "node id " + to_string(theirs.id) + " is in use by "
                  + self.self.name.value()
                  + "; was a data directory copied? Start with an empty one");
}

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

std::string copy_sentence(const peer_identity& who, copy_sign sign) {
  const auto* what = sign == copy_sign::ended        ? "has ended"
                     : sign == copy_sign::used_twice ? "was started twice"
                                                     : "is a clone";
  return fmt::format(
    "incarnation {} of {} {}; ", who.incarnation.value(), who.name.value(), what);
}

} // namespace

std::optional<std::uint32_t>
common_version(std::uint32_t their_min, std::uint32_t their_max) {
  auto highest = std::min(link_version_max, their_max);
  if (highest < std::max(link_version_min, their_min))
    return std::nullopt;
  return highest;
}

expected<link_offer> judge(const local_identity& self, const hello& theirs) {
  // Clients may connect to any cluster. Nodes must name theirs.
  auto any_cluster = theirs.from.role == link_role::client && theirs.cluster_name.empty();
  if (theirs.cluster_name != self.cluster_name && !any_cluster)
    return fail(
      ec::foreign_cluster, "this is cluster '" + self.cluster_name + "', not '"
                             + theirs.cluster_name + "'; check [cluster] name");
  auto version = common_version(theirs.version_min, theirs.version_max);
  if (!version)
    return fail(
      ec::version_mismatch,
      "this node supports link versions " + range(link_version_min, link_version_max)
        + ", the other end " + range(theirs.version_min, theirs.version_max)
        + "; upgrade the older one");
  if (auto why = judge_cluster(self, theirs.cluster))
    return why;
  if (auto why = judge_identity(self, theirs.from, theirs.process))
    return why;
  return link_offer{
    theirs.lane,    theirs.association,  false,    theirs.from, theirs.link_address,
    theirs.cluster, theirs.window_bytes, *version, {},          theirs.process};
}

expected<link_offer>
judge(const local_identity& self, const hello& ours, const welcome& theirs) {
  if (theirs.version < ours.version_min || theirs.version > ours.version_max)
    return fail(
      ec::version_mismatch, "the peer chose link version "
                              + std::to_string(theirs.version)
                              + ", which was not offered");
  if (auto why = judge_cluster(self, theirs.cluster))
    return why;
  if (auto why = judge_identity(self, theirs.from, theirs.process))
    return why;
  return link_offer{
    ours.lane,      ours.association,    true,           theirs.from, theirs.link_address,
    theirs.cluster, theirs.window_bytes, theirs.version, {},          theirs.process};
}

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

error refuse_copy(const peer_identity& who, copy_sign sign, const std::string& detail) {
  return fail(ec::stale_incarnation, copy_sentence(who, sign) + detail);
}

std::optional<copy_sign> copy_sign_in(const error& why, const peer_identity& self) {
  if (why != ec::stale_incarnation)
    return std::nullopt;
  for (const auto sign :
       {copy_sign::ended, copy_sign::used_twice, copy_sign::still_lives})
    if (sentence_of(why).find(copy_sentence(self, sign)) != std::string::npos)
      return sign;
  return std::nullopt;
}

bool is_of_7d9aa6a(const refuse& x) {
  return x.code == ec::version_mismatch
         && x.why.starts_with("link versions 1 to 1 are spoken here");
}

error node_of_7d9aa6a() {
  return fail(
    ec::version_mismatch,
    "a node of release 0.1 cannot work with nodes and shells of a later one; stop all "
    "its nodes, and start each with the later program and the same data directory "
    "(docs/operate/upgrading.md); until then, use the shell of 0.1");
}

error explain_unknown_type(std::string_view type, error unknown) {
  if (unknown != ec::not_remotable || !type.starts_with("troupe.apps.v1."))
    return unknown;
  return fail(
    ec::version_mismatch, "a shell or program of release 0.1 cannot work with a node "
                          "of a later one; use the program that the node runs");
}

} // namespace troupe::cluster

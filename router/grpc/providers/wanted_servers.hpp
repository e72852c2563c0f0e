/// Decides which external gRPC servers this node *adopts*, that is, forwards service calls to.
/// A node adopts the servers in its configuration file, and those that register there with a lease.
/// All nodes know the *shared* servers; rendezvous hashing picks two nodes for each. Does no I/O.
#pragma once

#include "actors/access/rights.hpp"
#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"
#include "actors/base/time.hpp"
#include "router/grpc/providers/server_spec.hpp"

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace troupe::router::grpc {

/// The settings `provider.*`, for external gRPC servers.
struct provider_config {
  std::string servers{}; ///< This node's servers, one JSON object per line.
  /// The networks in which this node may connect to servers.
  std::vector<std::string> networks{
    "127.0.0.0/8", "::1", "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"};
  std::size_t leases_max = 256;                    ///< The most leases at this node.
  std::chrono::milliseconds lease{10'000};         ///< Lasts so long without renewal.
  std::chrono::milliseconds check_interval{1'000}; ///< Between health checks.
  std::chrono::milliseconds check_deadline{3'000}; ///< Silence that stops new calls.
  std::chrono::milliseconds finish_calls{20'000};  ///< Drain time of a removed server.
  byte_size reply_max = mib(4);

  [[nodiscard]] static const std::vector<config_key>& keys();
  [[nodiscard]] error validate() const;
};

/// A server's request to register itself for a limited time. The reply is a `lease_state`.
struct lease_request {
  server_spec server;
  bool leaving = false; ///< Ends the lease, instead of beginning or renewing it.
  actors::client_identity who{};
};

struct lease_state {
  std::string name;  ///< The server's name.
  std::string state; ///< "waiting", "ready", "draining" or "gone".
  std::vector<std::string> services{};
  std::string problem{};
  std::chrono::milliseconds length{}; ///< The duration of the lease.
};

/// A server to adopt, with its permissions.
struct wanted_server {
  server_spec spec;
  /// Patterns for the services it may provide. No group or version, as all of those share data.
  std::vector<std::string> permitted{"*"};
  /// Patterns for the services it may send to, and the events it may publish or subscribe to.
  std::vector<std::string> reach{"*"};
  bool is_of_dubbo = false; ///< Its services have the names of their Java interfaces.

  friend bool operator==(const wanted_server&, const wanted_server&) = default;
};

/// The service names that an operator has approved. A Dubbo service has a Java and a Protobuf name.
/// Rights cover only one, and the server states the other. So with access keys, both must be here.
struct trusted_names {
  [[nodiscard]] bool has(const std::string& name) const {
    return !only || only->contains(name);
  }

  std::optional<std::set<std::string>> only{}; ///< None: all.
};

class wanted_servers {
public:
  /// `node` is this node's name. @pre all servers, also those of `share`, have passed `check_spec`.
  wanted_servers(
    std::string node, provider_config config, const std::vector<server_spec>& of_file);

  /// Begins, renews or ends a lease, and returns the server's name. Fails with
  /// ec::invalid_argument, ec::unauthorized, ec::already_exists (the file or another key has the
  /// server) or ec::busy (`leases_max`). The name is the address, or for localhost "NODE:PORT".
  [[nodiscard]] expected<std::string> lease(const lease_request& x, time_point now);
  void tick(time_point now); ///< Removes expired leases.

  /// The source that only operators can add to. Servers of others reach only their own services.
  static constexpr auto catalog_source = "catalog";

  /// Replaces the shared servers of one source. An address may have several groups and versions.
  void share(
    const std::string& source, const std::vector<server_spec>& servers,
    const trusted_names& trusted = {});
  /// The name of the server in a key of `all`, which may also have a group and a version.
  [[nodiscard]] static std::string name_in(const std::string& key) {
    return key.substr(0, key.find(' '));
  }
  /// Sets the nodes that can adopt shared servers.
  void adopters_are(std::set<std::string> nodes);
  [[nodiscard]] bool has_shared() const { return !shared_.empty(); }

  /// Whether `all` may have changed since it was last called.
  [[nodiscard]] bool has_changed() const { return has_changed_; }
  /// Returns the servers to adopt, by name. The pointers are valid until the next change.
  [[nodiscard]] std::map<std::string, const wanted_server*> all();

private:
  struct own_server {
    wanted_server what;
    std::string holder{};
    time_point until = time_point::max(); // The maximum: it is in the file.
  };

  [[nodiscard]] std::string name_of(const server_spec& x) const;

  std::string node_;
  provider_config config_;
  std::size_t own_max_;
  std::map<std::string, own_server> own_;
  std::map<std::string, std::vector<wanted_server>> shared_;
  std::set<std::string> adopters_;
  bool has_changed_ = true;
};

} // namespace troupe::router::grpc

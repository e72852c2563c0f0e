/// Bootstraps a cluster: its first nodes (*founders*) agree on a *charter* with the cluster id.
///
/// The configuration of every founder has the same list of founders. The first founder in
/// the list waits until it has met all others and none of them has a charter. Then it
/// creates the charter, stores it durably, and sends it to the others. Every other node
/// adopts the charter of the first peer that has one. A node never changes its charter,
/// and a node with a charter never creates one.
///
/// Therefore one list of founders cannot create two clusters, regardless of the order in
/// which nodes start: only one node may create a charter, it does so only if no founder
/// has an older one, and the charter is durable before any other node sees it.
///
/// A founder that lost its disk returns with a new node id and joins the cluster as a
/// member that the charter does not list. There is one limit: if all founders with a
/// charter lose their disks, they cannot be distinguished from founders of a new cluster.
///
/// Does no I/O. One instance per run (incarnation) of a node. Not thread-safe.
/// Source: docs/internals/decisions/0004.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/ids.hpp"
#include "actors/base/random.hpp"

#include <chrono>
#include <compare>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace troupe::cluster {

/// A founder in the configuration, written `n1=host:port`.
struct founder {
  node_name name;
  std::string address;

  friend auto operator<=>(const founder&, const founder&) = default;
};

/// The maximum size of `charter::settings`, which is part of many founding messages.
inline constexpr std::size_t charter_settings_bytes_max = 4'096;

/// The agreement of the founders. Every node stores it durably.
struct charter {
  cluster_id cluster;
  std::vector<node_id> founders; ///< In the order of the configured list.
  /// Settings that cannot change after the founding, encoded by `storage/`
  /// (`storage/catalog/placement_wire.hpp`). This folder does not interpret them.
  std::string settings{};

  friend bool operator==(const charter&, const charter&) = default;
};

/// Sent between two nodes while at least one of them has no charter.
struct founding_message {
  node_name name;                ///< The sender.
  std::vector<founder> founders; ///< The sender's list. Empty if it is not a founder.
  std::optional<charter> agreed; ///< The sender's charter, if it has stored one.

  friend bool operator==(const founding_message&, const founding_message&) = default;
};

struct founding_config {
  /// All founders, including this node, in the same order on every founder. Empty on
  /// nodes that join an existing cluster.
  std::vector<founder> founders{};

  /// Addresses of further nodes through which this node can join the cluster.
  std::vector<std::string> seeds{};

  /// The settings in the charter, if this node creates it. At most
  /// charter_settings_bytes_max bytes.
  std::string settings{};

  /// The interval at which a node without a charter dials and asks the founders and
  /// seeds. Shorter intervals found the cluster sooner and cost a message per founder.
  std::chrono::milliseconds retry_interval{200};

  /// Returns ec::invalid_config for the first invalid value, or none.
  [[nodiscard]] error validate() const;
};

/// One node's state machine. Call `start`, report each event, and carry out each `output`.
class founding {
public:
  struct envelope {
    node_id to;
    founding_message message;
  };

  /// What the caller must do, in this order.
  struct output {
    /// Store this charter durably, then call `stored`.
    std::optional<charter> store;
    std::vector<envelope> sends;
    std::vector<std::string> dials; ///< Dial these addresses; call `met` on success.
    /// The founding is complete, and this node belongs to the cluster. Returned once.
    std::optional<charter> done;
    /// Configuration errors that a person must fix. Reported once per peer.
    std::vector<error> complaints;
  };

  /// `stored` is the charter from an earlier incarnation, if there is one.
  /// @pre `config` is valid.
  founding(
    founding_config config, node_id self, node_name name, std::optional<charter> stored,
    random_source random);

  /// Starts the founding. It completes immediately on a node that has a charter.
  [[nodiscard]] output start();

  /// Reports that a connection with `peer` is up. `dialled` is the address from `output::dials`, or
  /// empty if the peer dialled this node.
  [[nodiscard]] output met(node_id peer, const std::string& dialled);

  /// Reports that `message` has arrived from `peer`.
  [[nodiscard]] output heard(node_id peer, const founding_message& message);

  /// Reports that the charter in `output::store` is durable.
  [[nodiscard]] output stored();

  /// Dials and asks again. Call it every `retry_interval`.
  [[nodiscard]] output tick();

  /// The charter, or none until it is durable.
  [[nodiscard]] const std::optional<charter>& agreed() const { return agreed_; }

private:
  [[nodiscard]] founding_message introduction() const;
  [[nodiscard]] bool in_list(const node_name& x) const;
  [[nodiscard]] bool reaches(const std::string& address) const;
  void note_founder(output& out, node_id peer, const founding_message& message);
  void draw_if_due(output& out);

  founding_config config_;
  node_id self_;
  node_name name_;
  random_source random_;
  std::optional<charter> agreed_;
  std::optional<charter> storing_;
  std::map<node_name, node_id> founders_; // Those met, with the same list, and this node.
  std::set<node_id> peers_;
  std::map<std::string, node_id> reached_; // The last peer met at each address.
  std::set<node_id> speaking_;             // Peers met or heard since the last tick.
  std::set<node_id> complained_;
};

} // namespace troupe::cluster

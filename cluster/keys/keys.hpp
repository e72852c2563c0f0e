/// The pre-shared TLS keys with which nodes, operators and programs authenticate to a cluster.
///
/// All nodes share a cluster key, which permits everything. Keys of people and programs are
/// derived from it: the secret follows from the cluster key, and from the role, name and times
/// in the key's identity. So nodes can check such a key without having stored it.
///
///     troupe-cluster-key:SECRET
///     troupe-next-cluster-key:SECRET     accepted, while it replaces the other
///     troupe-former-cluster-key:SECRET   still accepted
///     troupe-key:CLUSTER_KEY_ID/operator/alice/ISSUED/EXPIRES:SECRET
///     #troupe-authority:SECRET           see `authority`; a comment for former releases
///
/// Secrets are 32 bytes, written as 64 hexadecimal digits. Times are in seconds since 1970.
#pragma once

#include "actors/access/peer_proof.hpp"
#include "actors/base/error.hpp"
#include "actors/base/ids.hpp"
#include "actors/base/secret.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::cluster {

// -- How the text of each kind of key begins.

inline constexpr auto cluster_prefix = std::string_view{"troupe-cluster-key:"};
inline constexpr auto next_prefix = std::string_view{"troupe-next-cluster-key:"};
inline constexpr auto former_prefix = std::string_view{"troupe-former-cluster-key:"};
inline constexpr auto personal_prefix = std::string_view{"troupe-key:"};
inline constexpr auto authority_prefix = std::string_view{"#troupe-authority:"};

/// Whether a key of any cluster is somewhere in `text`. It need not be valid.
[[nodiscard]] inline bool contains_key(std::string_view text) {
  return std::ranges::any_of(
    std::array{
      cluster_prefix, next_prefix, former_prefix, personal_prefix, authority_prefix},
    [text](std::string_view x) { return text.find(x) != std::string_view::npos; });
}

using actors::key_role;

/// "node", "operator", "viewer", "app" or "join"; "none" without a key.
[[nodiscard]] std::string_view to_string(key_role x);
[[nodiscard]] std::optional<key_role> parse_role(std::string_view text);

/// Returns the role named in a key's identity (its public part), without verifying the key.
[[nodiscard]] std::optional<key_role> role_in(std::string_view identity);

/// Whether a key can have this name: up to 64 letters, digits, '.', '_' and '-'.
[[nodiscard]] bool is_key_name(std::string_view text);

/// The owner of a key. A peer proves this identity when it connects.
struct key_owner {
  key_role role = key_role::node;
  std::string name{}; ///< Empty for nodes.
  std::int64_t issued = 0;
  std::int64_t expires = 0;          ///< Seconds since 1970, like `issued`. 0: never.
  std::string cluster_key{};         ///< The id of the cluster key that it belongs to.
  std::vector<std::string> groups{}; ///< Only for users with a JSON Web Token.

  friend bool operator==(const key_owner&, const key_owner&) = default;
};

/// A key as TLS uses it: the identity is sent openly, and both ends must know the secret.
struct shared_key {
  std::string identity;
  secret psk; ///< 32 bytes.
};

/// The keys of a process. A node has one cluster key (two in a rotation), a client one derived key.
class key_ring {
public:
  /// Reads a key file: one key per line; lines that begin with '#' are skipped. Fails with
  /// ec::invalid_config, naming the line but never the key.
  [[nodiscard]] static expected<key_ring> parse(std::string_view text);

  /// Whether the ring holds a cluster key, as a node's ring does.
  [[nodiscard]] bool is_of_node() const { return !cluster_keys_.empty(); }

  /// Whether the key of `x` derives from a cluster key in this ring. Always true in a client.
  [[nodiscard]] bool accepts(const key_owner& x) const;

  /// The ids of the cluster keys. The first one is in use.
  [[nodiscard]] std::vector<std::string> cluster_keys() const;

  /// The 32-byte secret of the cluster's certificate authority, derived from the original cluster
  /// key. Key files carry it through rotations, so that clients keep their root certificate.
  /// @pre `is_of_node()`.
  [[nodiscard]] const secret& authority() const { return authority_; }

  /// Returns these keys with the authority that follows from the cluster key in use.
  /// @pre `is_of_node()`.
  [[nodiscard]] key_ring with_new_authority() const;

  /// Returns the content of a key file with the cluster keys.
  [[nodiscard]] std::string file() const;

  /// Returns the key file for the next of the three steps of a key rotation: accept the new key,
  /// use it, drop the old key. All nodes must finish a step before any begins the next. `random`
  /// holds 32 bytes for the new key.
  /// @pre `is_of_node()`.
  [[nodiscard]] std::string next_file(std::string_view random) const;

  /// Returns the key file that rolls a rotation back. If the new key was already in use, it stays
  /// accepted until a further `next_file` drops it.
  /// @pre `cluster_keys()` has two elements.
  [[nodiscard]] std::string undo_file() const;

  /// The key with which this process connects to others.
  [[nodiscard]] const shared_key& own() const { return own_; }

  struct known_peer {
    key_owner owner;
    secret psk;
  };

  /// Returns the owner and the secret of the key with this identity, even if it has expired.
  /// Fails with ec::unauthorized if it is no key of this cluster.
  [[nodiscard]] expected<known_peer> find(std::string_view identity) const;

  /// Derives a key for the owner `x`, and returns its text. Fails with ec::invalid_argument if
  /// `is_key_name` rejects the name, or if this process has no cluster key. Uses the cluster key
  /// `x.cluster_key` if the ring has it, and otherwise the one in use.
  [[nodiscard]] expected<std::string> make(const key_owner& x) const;

private:
  struct cluster_key {
    std::string_view prefix;
    std::string id; // Tells which of two keys a peer has.
    secret value;
  };

  /// The line of the authority for a file that uses `key`. Empty if it follows from the key.
  [[nodiscard]] std::string authority_line(const secret& key) const;

  std::vector<cluster_key> cluster_keys_; // One or two. The first one is in use.
  shared_key own_;
  secret authority_;
};

/// Derives a client's link id from its key's `owner` and the id that it has `claimed`, so that no
/// client can impersonate a node or another owner.
[[nodiscard]] node_id client_id_for(const std::string& owner, const node_id& claimed);

/// Returns a one-way hash of the secret `text`, as 64 hexadecimal digits.
[[nodiscard]] std::string fingerprint_of(std::string_view text);

/// Returns the line of a new cluster key. `random` are 32 bytes.
[[nodiscard]] std::string cluster_key_line(std::string_view random);

/// Keys that are not valid any more, although they have not expired. Thread-safe.
class revocations {
public:
  /// Adds revocations. Each line of `text` has a name and a time in seconds since 1970: the keys
  /// of this name that were issued until then are revoked. Skips lines of another form.
  void read(std::string_view text);

  [[nodiscard]] bool covers(const key_owner& x) const; ///< Whether `x` is revoked.

  /// Grows with each change.
  [[nodiscard]] std::uint64_t version() const { return version_; }

private:
  mutable std::mutex mutex_; // Guards the map.
  std::map<std::string, std::int64_t, std::less<>> until_;
  std::atomic<std::uint64_t> version_ = 0;
};

} // namespace troupe::cluster

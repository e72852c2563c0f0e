/// The actor that maintains a node's cluster key (the members' shared secret), in its data
/// directory and key file. It applies the *documents* (texts) of the catalog (cluster metadata)
/// about clients: revoked keys, rights and JWT issuers. It stores those on disk too, because they
/// must apply after a restart, before other nodes are reached.
#pragma once

#include "actors/access/rights.hpp"
#include "actors/base/disk.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/parts/document.hpp"
#include "cluster/keys/client_keys.hpp"
#include "cluster/keys/own_keys.hpp"
#include "cluster/keys/tls_channel.hpp"
#include "router/documents/document_commands.hpp"

#include <memory>
#include <string>
#include <string_view>

#include <caf/typed_event_based_actor.hpp>

namespace troupe::router {

inline constexpr auto rights_document = catalog_document{
  actors::rights_list::document, "rights of single people and programs",
  "'rights set NAME RIGHT=PATTERNS' adds one"};
inline constexpr auto issuers_document = catalog_document{
  "issuers", "issuers of tokens", "'issuers set FILE' writes them", true};

/// The name of the entry in the catalog, and of the file in the node's data directory.
inline constexpr auto revoked_keys = std::string_view{"revoked-keys"};

/// Loads the revoked keys stored on disk. Fails with ec::system if they cannot be read.
[[nodiscard]] error load_revocations(disk& files, cluster::revocations& to);

/// What this node checks clients with.
struct client_checks {
  std::shared_ptr<actors::rights_store> rights; ///< What each client may do.
  std::shared_ptr<cluster::client_gate> gate;   ///< Knows the trusted token issuers.
};

/// Reads the rights and issuers of an earlier start. Fails if that is impossible. Then nobody but
/// the owners of the cluster key has rights, until the catalog can be read.
[[nodiscard]] error load_checks(disk& files, const client_checks& to);

using keys_actor = caf::typed_actor<
  // Replaces the cluster keys, given the content of a key file. Fails if it has none, or lacks
  // the one in use.
  caf::replies_to<caf::put_atom, std::string>::with<caf::ok_atom>,
  // Applies and stores a new version of the revoked keys, rights or issuers.
  caf::reacts_to<parts::document_text>>;

struct keys_files {
  disk* data = nullptr; ///< The node's data directory.
  cluster::key_file_path keys;
};

/// Starts the actor, which blocks on the disk; pass it to `spawn`.
/// @param is_founder The node founded the cluster, so its catalog began empty. Any other node
/// without stored rights grants none until it gets them from the catalog.
/// @pre `context`, `files.data` and `keys` outlive the actor.
keys_actor::behavior_type make_keys(
  keys_actor::pointer self, const actors::actor_context* context, const keys_files& files,
  cluster::tls_keys* keys, const client_checks& checks, bool is_founder);

} // namespace troupe::router

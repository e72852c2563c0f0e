/// Messages of the actor engine, mostly for supervisors. Also shows how to declare a message.
///
/// A message is a plain struct or an atom (a tag type). Messages between nodes are encoded as
/// Protobuf (`codec_wire.hpp`), not by the actor library CAF, so a struct needs neither `inspect`
/// nor a type id. Declare that at the end of its header, outside all namespaces:
///
///     CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::transition)
///
/// An atom is declared in one line. Its text has at most 10 characters:
///
///     CAF_ADD_ATOM(cluster, troupe::cluster::atom, watch, "watch")
///
/// This declares the type `atom::watch` and the value `atom::watch_v`. Atoms with the
/// same text are the same type, even if they are declared in different folders.
#pragma once

#include <string>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/type_id.hpp>

/// Ask a supervisor to report its tree, to crash an actor, or to restart all its children.
CAF_ADD_ATOM(actors, troupe::actors::atom, tree, "tree")
CAF_ADD_ATOM(actors, troupe::actors::atom, crash, "crash")
CAF_ADD_ATOM(actors, troupe::actors::atom, renew, "renew")

namespace troupe::actors {

/// A node in the tree of supervisors and their children.
struct tree_node {
  std::string name;
  /// A `child_state` as text ("running", "stuck", ...), or "unknown" for the children of
  /// a supervisor that did not answer.
  std::string state;
  std::size_t restarts = 0;        ///< How often the actor was restarted.
  std::vector<tree_node> children; ///< In start order. Only supervisors have children.

  bool operator==(const tree_node&) const = default;
};

/// Tells an actor to retry a refused `claim_room`: reserving space in a send queue to another node.
struct room_came {};

} // namespace troupe::actors

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::tree_node)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::room_came)

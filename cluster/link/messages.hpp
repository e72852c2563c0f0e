/// The messages of `links_actor`, which owns a process's *links* (connections to nodes and
/// clients). Most sources include this header, so it leaves out the link's state machine.
#pragma once

#include "actors/remote/remote.hpp"
#include "actors/remote/transport.hpp"
#include "cluster/link/events.hpp"

#include <string>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/type_id.hpp>
#include <caf/typed_actor.hpp>

CAF_ADD_ATOM(cluster, troupe::cluster::atom, announce, "announce")
CAF_ADD_ATOM(cluster, troupe::cluster::atom, leave_links, "leavelinks")
CAF_ADD_ATOM(cluster, troupe::cluster::atom, list_links, "listlinks")

namespace troupe::cluster {

/// Reports a change of the link with a peer to subscribers.
struct link_news {
  link_news_kind kind = link_news_kind::up;
  peer_identity peer;
  std::string address;   ///< Where the peer can be dialled, or empty.
  error why;             ///< None while the link is up.
  duration silent_for{}; ///< With `lost`: the time since the peer was last heard.
};

/// Asks to listen on an address.
struct listen_at {
  std::string address;
};

/// Asks to connect to the node that listens on an address.
struct contact {
  std::string address;
};

/// Asks for a reference to the actor that is registered as `name` on `peer`. This does
/// not contact the peer.
struct refer {
  node_id peer;
  std::string name;
};

/// Asks to send `content` to the actor that is registered as `name` on `peer`. The actor
/// gets (`peer_identity` of this node, content). The message is delivered at most once.
/// It is lost without an error if the peer is unreachable.
struct post {
  node_id peer;
  std::string name;
  caf::message content;
};

/// Sets the address at which a peer can be dialled.
struct peer_moved {
  node_id peer;
  std::string address;
};

/// Reports that an incarnation of a peer (one run of its process) is dead or has left.
struct peer_died {
  node_id peer;
  troupe::incarnation incarnation;
};

/// Reports that membership has removed a peer, because it was gone for `reclaim_after`.
/// This removes all pins of its link.
struct peer_forgotten {
  node_id peer;
};

/// Reports that this process belongs to a cluster.
struct cluster_joined {
  cluster_id cluster;
};

/// Pins the link with a peer, so that it stays open, or removes the pin. Pins belong to
/// the actor that sends this message. Repeated pins count once. A pin ends with its
/// owner, unless the message has no sender.
struct pin_link {
  node_id peer;
  bool pinned = true;
};

/// Closes the link to this peer after the messages already sent, even if the link is pinned.
struct close_link {
  node_id peer;
};

/// A subscriber. It first gets `up` for each link that is up, and then every change.
using link_listener = caf::typed_actor<caf::reacts_to<link_news>>;
struct subscribe_links {
  link_listener listener;
};

/// A row in the list of links.
struct link_summary {
  peer_identity peer;
  std::string address;
  bool up = false;
};

// -- from the actors of single links

/// Asks to dial.
struct link_dial {
  node_id peer;
  dial_request dial;
};

/// Reports a change of a link.
struct link_report {
  node_id peer;
  link_change news;
};

/// Reports that a link is unused.
struct link_unused {
  node_id peer;
};

using links_actor = caf::typed_actor<
  // Listens on an address and returns it, with the chosen port if port 0 was requested.
  // Fails with ec::in_use or ec::system. Replaces an earlier listener.
  caf::replies_to<listen_at>::with<std::string>,
  // Connects to an address. Returns the identity of the peer when the link with it is up.
  // Fails with ec::unreachable, with the reason if the peer refuses, and with
  // ec::already_exists if the address leads to this process.
  caf::replies_to<contact>::with<peer_identity>,
  // Returns a reference to a named actor of a peer.
  caf::replies_to<refer>::with<caf::strong_actor_ptr>,
  // Sends a one-way message to a named actor of a peer.
  caf::reacts_to<post>,
  // Subscribes to changes of all links.
  caf::reacts_to<subscribe_links>,
  // From membership.
  caf::reacts_to<peer_moved>, caf::reacts_to<peer_died>, caf::reacts_to<peer_forgotten>,
  // Sets the cluster that this process belongs to.
  caf::reacts_to<cluster_joined>,
  // Keeps a link open until the sender unpins it or ends.
  caf::reacts_to<pin_link>,
  // Closes a link, because this client uses another node now.
  caf::reacts_to<close_link>,
  // Returns all links, for people.
  caf::replies_to<atom::list_links>::with<std::vector<link_summary>>,
  // Announces to all current and later peers that this process will leave. They report it
  // as `leaving` and send new calls to other nodes. When the links close, calls without
  // an answer were never started.
  caf::reacts_to<atom::announce>,
  // Stops listening and closes all links permanently. Answers when all link actors have
  // ended.
  caf::replies_to<atom::leave_links>::with<caf::ok_atom>,
  // From link actors.
  caf::reacts_to<link_dial>, caf::reacts_to<link_report>, caf::reacts_to<link_unused>,
  // From the transport.
  caf::reacts_to<actors::accepted>, caf::reacts_to<actors::connected>,
  caf::reacts_to<actors::dial_failed>, caf::reacts_to<actors::received>,
  caf::reacts_to<actors::disconnected>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom>>;

} // namespace troupe::cluster

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::peer_identity)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::link_news)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::listen_at)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::pin_link)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::close_link)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::subscribe_links)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::contact)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::refer)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::post)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::peer_moved)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::peer_died)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::peer_forgotten)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::cluster_joined)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::link_summary)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::link_dial)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::link_report)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::link_unused)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(std::vector<troupe::cluster::link_summary>)

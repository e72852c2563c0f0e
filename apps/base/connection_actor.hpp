/// Keeps a program outside the cluster connected to one of the cluster's nodes.
/// Admin requests go to the current node. When that node announces that it is leaving, the actor
/// connects to another node and sends new requests there. The old link (connection) stays open
/// until its pending requests are answered. When a link breaks, its pending requests fail, because
/// the client cannot know whether they were executed. The next request connects to another node.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/parts/messages.hpp"
#include "cluster/link/messages.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::apps {

/// Connects to the node whose link port is `address`. An empty address means any known
/// node, and does nothing while a connection exists.
struct connect_to {
  std::string address;
  duration deadline{};
};

/// The node to which the program is connected.
struct connected_node {
  cluster::peer_identity node;
  std::string address;
};

using connection_actor = caf::typed_actor<
  // Fails with ec::unreachable, ec::invalid_argument, or the node's reason for refusing.
  caf::replies_to<connect_to>::with<connected_node>,
  // Fails with ec::link_lost when the node is lost before it answers, with
  // ec::unreachable when no node can be reached, or with the error of the request.
  caf::replies_to<parts::admin_request>::with<parts::admin_reply>,
  // Sent by the links actor.
  caf::reacts_to<cluster::link_news>>;

/// The actor's state and message handlers.
class connection_state {
public:
  static inline constexpr const char* name = "connection";
  using pointer = connection_actor::stateful_pointer<connection_state>;

  explicit connection_state(pointer self) : self_{self} {}

  /// Initializes the state with the arguments of `make_connection`.
  void start(
    const actors::actor_context* context, cluster::links_actor links, bool moves,
    std::function<void(const connected_node&)> moved);

  caf::result<connected_node> on(const connect_to& x);
  caf::result<parts::admin_reply> on(const parts::admin_request& x);
  void on(const cluster::link_news& x);

private:
  using connected = std::function<void(expected<connected_node>)>;

  struct place {
    connected_node where;
    parts::admin_actor admin;
    std::size_t requests_count = 0; ///< Not answered yet.
  };

  [[nodiscard]] place* current();
  void connect(
    std::vector<std::string> addresses, duration deadline, const connected& done,
    int race_count = 0);
  void arrive(const connected_node& where, duration deadline, const connected& done);
  void request_from(
    place& at, const parts::admin_request& x,
    caf::typed_response_promise<parts::admin_reply> promise);
  void learn_members();
  void move_if_leaving();
  void release_unused();
  [[nodiscard]] std::vector<std::string> known_addresses() const;

  pointer self_;
  const actors::actor_context* context_ = nullptr;
  cluster::links_actor links_;
  bool moves_ = true;
  std::function<void(const connected_node&)> moved_;
  std::map<node_id, place> places_; // The current node, and nodes with pending requests.
  std::optional<node_id> current_;
  std::map<node_id, std::string> leaving_; // Addresses of nodes that announced a leave.
  std::string last_address_;
  std::vector<std::string> members_; // Link addresses of live nodes.
  time_point learned_at_;
};

/// The actor's body, for `spawn`. `links` is the actor that opens connections. `moves` allows
/// switching nodes when the current one leaves or is lost. `moved` is called with each new node.
/// @pre `context` outlives the actor.
connection_actor::behavior_type make_connection(
  connection_actor::stateful_pointer<connection_state> self,
  const actors::actor_context* context, const cluster::links_actor& links, bool moves,
  std::function<void(const connected_node&)> moved);

} // namespace troupe::apps

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::apps::connect_to)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::apps::connected_node)

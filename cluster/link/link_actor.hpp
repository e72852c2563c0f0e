/// The actor for one *link*, the pair of connections (*association*) to one peer process. It runs
/// the state machine `link`, reads and writes frames, delivers messages to local actors, and owns
/// the remote references (proxies) to the peer's actors. Its owner, `links_actor`, spawns it, hands
/// it connections, and receives its reports.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/engine/directory.hpp"
#include "actors/parts/alerts.hpp"
#include "actors/parts/node_values.hpp"
#include "actors/remote/codec.hpp"
#include "actors/remote/delivery.hpp"
#include "actors/remote/reference_table.hpp"
#include "actors/remote/transport.hpp"
#include "cluster/link/framing.hpp"
#include "cluster/link/link.hpp"
#include "cluster/link/messages.hpp"
#include "cluster/link/send_room.hpp"

#include <array>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

CAF_ADD_ATOM(cluster, troupe::cluster::atom, pin, "pin")
CAF_ADD_ATOM(cluster, troupe::cluster::atom, unpin, "unpin")

namespace troupe::cluster {

/// Services that all links of a node share. They outlive the links.
struct link_environment {
  const actors::actor_context* context = nullptr;
  actors::transport* transport = nullptr;
  const actors::message_codecs* codecs = nullptr;
  actors::directory* directory = nullptr;    ///< Finds local actors by name.
  std::shared_ptr<parts::alerts> troubles{}; ///< For raising alerts. May be null.
  parts::awaited_rules awaits_rules{};       ///< True while access rules may be outdated.
};

/// The peer process that was accepted last. Outlives link actors, to detect cloned nodes.
struct latest_process {
  std::mutex mutex;
  std::optional<process_mark> mark;
};

/// Offers a connection to the link actor of its peer.
struct link_offered {
  actors::connection_ptr connection;
  link_offer offer;
};

/// Reports that a dial failed.
struct link_dial_failed {
  association_id association;
  error why;
};

/// Wakes the actor to send the messages that remote references have queued in `link_carrier`.
struct link_carry {};

/// Asks to send `actors::room_came` to `who` when there is queue space for `bytes`.
struct link_room_wanted {
  std::size_t bytes = 0;
  caf::strong_actor_ptr who;
};

/// Reports that an actor monitors a remote reference.
struct link_watch {
  actors::remote_target target;
  caf::strong_actor_ptr reference;
};

/// Reports that local actors have processed messages of `bytes` bytes.
struct link_consumed {
  association_id association;
  actors::lane lane = actors::lane::control;
  std::uint64_t bytes = 0;
};

/// Sends a one-way message with this node's identity to a named actor of the peer.
struct link_post {
  std::string name;
  actors::encoded_message content;
};

/// What a link actor sends to the actor that spawned it.
using link_owner_actor = caf::typed_actor<
  // Asks to dial.
  caf::reacts_to<link_dial>,
  // Reports changes of the link.
  caf::reacts_to<link_report>,
  // Reports that the link is unused. The owner may end it.
  caf::reacts_to<link_unused>>;

using link_actor = caf::typed_actor<
  // From the transport: bytes on a connection of this link.
  caf::reacts_to<actors::received>,
  // From the transport: a connection of this link broke.
  caf::reacts_to<actors::disconnected>, caf::reacts_to<link_offered>,
  caf::reacts_to<link_dial_failed>,
  // Sends the messages from remote references.
  caf::reacts_to<link_carry>,
  // Registers an actor that waits for queue space.
  caf::reacts_to<link_room_wanted>, caf::reacts_to<link_watch>,
  caf::reacts_to<link_consumed>, caf::reacts_to<link_post>,
  // Returns a reference to a named actor of the peer.
  caf::replies_to<refer>::with<caf::strong_actor_ptr>,
  // Information about the peer and about this node.
  caf::reacts_to<peer_moved>, caf::reacts_to<peer_died>, caf::reacts_to<cluster_joined>,
  // Keep the link open, until the same number of unpins.
  caf::reacts_to<atom::pin>, caf::reacts_to<atom::unpin>,
  // Announces to the peer that this process will leave.
  caf::reacts_to<atom::announce>,
  // Closes the link permanently and ends the actor.
  caf::reacts_to<atom::leave_links>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom>>;

struct link_metrics {
  explicit link_metrics(metrics_registry& registry);

  counter& frames_in;
  counter& frames_out;
  counter& bytes_in;
  counter& bytes_out;
  counter& dropped_notes;
  counter& failed_calls;
  counter& malformed;
  counter& lost;
};

class link_carrier;
class receipt_table;

/// The actor's state. After `start`, its functions handle the messages of `link_actor`.
class link_state : public noncopyable {
public:
  static inline constexpr const char* name = "link";
  using pointer = link_actor::stateful_pointer<link_state>;

  explicit link_state(pointer self) : self_{self} {}

  /// Ends all remote references and closes all connections.
  ~link_state();

  void start(
    const link_environment& environment, const link_config& config, link core,
    node_id peer, std::shared_ptr<latest_process> latest, link_owner_actor owner);

  void on(actors::received& x);
  void on(const actors::disconnected& x);
  void on(const link_offered& x);
  void on(const link_dial_failed& x);
  void carry();
  void on(const link_room_wanted& x);
  void on(const link_watch& x);
  void on(const link_consumed& x);
  void on(link_post& x);
  void on(const peer_moved& x) { core_->moved(x.address); }
  void on(const peer_died& x);
  void on(const cluster_joined& x) { core_->joined(x.cluster); }
  void on(const caf::down_msg& x);
  void pin();
  void unpin() { core_->unpin(); }
  void announce_leave();
  void leave();
  void tick();
  [[nodiscard]] caf::strong_actor_ptr reference(const actors::remote_target& target);

private:
  void check_keys();
  void report_memory();
  void perform(link::output out);
  void write(std::vector<link::frame_out>&& frames);
  void send_written();
  void deliver(const link::arrival& x);
  [[nodiscard]] caf::strong_actor_ptr target_of(const link_target& x) const;
  void watch_here(const link_target& target);
  void return_to_peer(const payload& note);
  void answer(const payload& request, error why);
  void return_to_sender(const link::undelivered_note& x) const;
  void tell_of_room();
  [[nodiscard]] std::shared_ptr<actors::consumption>
  receipt_for(association_id association, actors::lane lane);
  void tell(const link::news& x);
  void take_bytes(connection_id id, byte_buffer bytes, time_point at);
  [[nodiscard]] time_point now() const { return environment_.context->clock->now(); }

  struct open_connection {
    actors::connection_ptr connection;
    frame_reader reader;
    std::uint32_t version = 0;
    byte_buffer written{}; // Frames that the connection does not have yet.
  };

  pointer self_;
  link_environment environment_;
  std::optional<link> core_;
  node_id peer_;
  std::shared_ptr<latest_process> latest_;
  bool serves_client_ = false;
  actors::peer_proof who_; // What the peer has proven.
  link_owner_actor owner_;
  link_config config_;
  std::optional<link_metrics> metrics_;
  std::shared_ptr<link_carrier> carrier_;
  std::vector<actors::outgoing> carried_; // A member, to reuse its memory.
  bool more_frames_follow_ = false;       // So `perform` only collects them.
  std::shared_ptr<send_room> room_;       // Reserved queue space of the bulk lane.
  std::deque<link_room_wanted> room_wanted_;
  std::map<connection_id, open_connection> connections_;
  actors::export_table exports_;
  actors::reference_table references_;
  std::array<std::shared_ptr<receipt_table>, 2> receipts_;
  std::map<caf::actor_addr, std::vector<link_target>> watched_here_;
  std::uint64_t ticks_unused_ = 0;
};

/// Pass this to `spawn` to create the link with `peer`, which listens at `address` (may be empty).
/// @pre `environment` outlives the actor.
link_actor::behavior_type make_link(
  link_actor::stateful_pointer<link_state> self, const link_environment* environment,
  const link_config& config, const local_identity& local, node_id peer,
  const std::string& address, std::shared_ptr<latest_process> latest,
  random_source random, link_owner_actor owner);

} // namespace troupe::cluster

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::link_offered)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::link_dial_failed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::link_carry)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::link_room_wanted)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::link_watch)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::link_consumed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::link_post)

/// The actor that owns all *links* of a process: its connections to nodes and clients. It listens,
/// performs handshakes, and spawns one link actor per peer.
///
/// Other actors address peers by node id. The addresses come from handshakes and from membership
/// (`peer_moved`). Link actors are spawned on demand and end when they are unused.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "cluster/link/greeter.hpp"
#include "cluster/link/link_actor.hpp"
#include "cluster/link/refusal_log.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

namespace troupe::cluster {

/// The actor's state. After `start`, each function handles one message of `links_actor`.
class links_state : public noncopyable {
public:
  static inline constexpr const char* name = "links";
  using pointer = links_actor::stateful_pointer<links_state>;

  explicit links_state(pointer self) : self_{self} {}

  /// Ends all link actors.
  ~links_state();

  void start(
    const link_environment* environment, const link_config& config,
    const local_identity& self, random_source random);

  caf::result<std::string> on(const listen_at& x);       ///< Returns the bound address.
  caf::result<peer_identity> on(const contact& x);       ///< Connects to an address.
  caf::result<caf::strong_actor_ptr> on(const refer& x); ///< Proxy of a remote actor.
  void on(const post& x); ///< Sends a one-way message to a named remote actor.
  void on(const subscribe_links& x);
  void on(const peer_moved& x);
  void on(const peer_died& x);
  void on(const peer_forgotten& x);
  void on(const cluster_joined& x);
  void on(const pin_link& x); ///< Keeps an idle link open, or stops doing so.
  void on(const close_link& x);
  void announce_leave(); ///< Tells the peers to send new calls to other nodes.
  void on(const link_dial& x);
  void on(const link_report& x);
  void on(const link_unused& x);
  void on(const actors::accepted& x);
  void on(const actors::connected& x);
  void on(const actors::dial_failed& x);
  void on(const actors::received& x);
  void on(const actors::disconnected& x);
  void on(const caf::down_msg& x);
  void tick();
  [[nodiscard]] std::vector<link_summary> list() const;
  caf::result<caf::ok_atom> leave(); ///< Stops listening, and closes all links.

private:
  struct peer_entry {
    link_actor link;
    peer_identity identity;
    std::string address;
    bool up = false;
    bool leaving = false; // It has announced that it will leave.
    std::shared_ptr<latest_process> latest = std::make_shared<latest_process>();
  };

  struct open_connection {
    actors::connection_ptr connection;
    frame_reader reader;
    std::optional<link_frame> first{}; ///< While the frame behind it is incomplete.
  };

  struct pending_dial {
    greeting_dial dial;
    std::string where;
  };

  // A `contact` request whose link is not up yet.
  struct pending_contact {
    caf::typed_response_promise<peer_identity> promise;
    std::optional<node_id> peer;
    time_point deadline;
  };

  peer_entry& entry_of(const node_id& peer);
  [[nodiscard]] bool is_pinned(const node_id& peer) const;
  void pin(const caf::actor_addr& owner, const node_id& peer);
  void unpin(const caf::actor_addr& owner, const node_id& peer);
  void dial(const greeting_dial& dial, const std::string& where);
  void dial_has_failed(const greeting_dial& dial, const error& why);
  void note_clone(const std::string& where);
  void perform(greeter::output out);
  void offer(const greeter::ready& x);
  void take(const actors::connection_ptr& connection);
  void take_bytes(connection_id id, const byte_buffer& bytes);
  void settle_contacts(const node_id& peer, const link::news& x);
  void end_link(const node_id& peer);
  void fan_out(const link_news& x);
  void finish_leaving();
  [[nodiscard]] time_point now() const { return environment_->context->clock->now(); }

  pointer self_;
  const link_environment* environment_ = nullptr;
  link_config config_;
  std::optional<greeter> greeter_;
  std::optional<time_point> clone_failure_until_;
  refusal_log refusals_;
  std::optional<random_source> random_;
  std::unique_ptr<actors::listener> listener_;
  std::map<node_id, peer_entry> peers_;
  std::map<node_id, std::string> addresses_;
  // Remembers members whose links have ended. To restore a snapshot takes longer than a link lasts.
  std::map<node_id, std::shared_ptr<latest_process>> latest_processes_;
  std::map<caf::actor_addr, std::set<node_id>> pins_; // By owner. Null for no sender.
  std::map<caf::actor_addr, node_id> link_actors_;
  std::map<connection_id, open_connection> connections_;
  std::map<actors::dial_id, pending_dial> dials_;
  std::map<association_id, pending_contact> contacts_;
  std::map<caf::actor_addr, link_listener> listeners_;
  std::uint64_t last_dial_ = 0;
  bool announced_ = false; // This process has announced that it will leave.
  std::optional<caf::typed_response_promise<caf::ok_atom>> leaving_;
};

/// Pass this to `spawn` to create the actor. `local` is the identity of this process.
/// @pre `environment` outlives the actor.
links_actor::behavior_type make_links(
  links_actor::stateful_pointer<links_state> self, const link_environment* environment,
  const link_config& config, const local_identity& local, random_source random);

} // namespace troupe::cluster

/// Performs the handshake on new connections, before a *link* (the channel to one peer) uses them.
///
/// The greeter sends a hello on connections that this process dialled, and waits for one
/// on those that it accepted. If the peer's answer is acceptable, it offers the
/// connection to the link with that peer. Otherwise, or after a time-out, it sends a
/// refusal that says how to fix the problem and closes the connection.
///
/// Two old releases use link version 1, and one of them (commit 7d9aa6a) is unsupported. To tell
/// them apart, the greeter dials such a peer back (a *probe*) before it offers the connection.
///
/// Does no I/O. One instance per process. Not thread-safe.
#pragma once

#include "actors/base/time.hpp"
#include "actors/remote/transport.hpp"
#include "cluster/link/frame.hpp"
#include "cluster/link/handshake.hpp"
#include "cluster/link/link_config.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace troupe::cluster {

using actors::connection_id;

/// A request to dial a peer. An *association* is a pair of connections (*lanes*): control and bulk.
struct greeting_dial {
  association_id association;
  actors::lane lane = actors::lane::control;
  std::optional<node_id> expected; ///< The node that must answer. None: any node.
  std::string where{};             ///< The "host:port" to dial.
  bool falls_back = false;         ///< Offer version 1: a supported peer has refused 2.

  /// Set if the dial only probes the release of this peer, whose own hello waits meanwhile.
  std::optional<peer_identity> probes{};
};

class greeter {
public:
  struct frame_out {
    connection_id connection;
    link_frame frame;
  };

  struct ready {
    connection_id connection;
    link_offer offer;
  };

  struct failure {
    greeting_dial dial;
    error why;
  };

  /// A handshake that failed, on a dialled or accepted connection. Either end may have refused.
  struct ended_greeting {
    connection_id connection;
    error why;
  };

  /// What the caller must do, in this order.
  struct output {
    std::vector<ended_greeting> refusals; ///< Log those that a person must fix.
    std::vector<frame_out> frames;        ///< Send these.
    std::vector<connection_id> closes;    ///< Close these after sending their frames.
    std::vector<ready> offers;            ///< Pass these connections to their links.
    std::vector<failure> failures;    ///< Tell the requesters that these dials failed.
    std::vector<greeting_dial> dials; ///< Report each with `dialled` or `not_reached`.
  };

  greeter(link_config config, local_identity self)
      : config_{std::move(config)}, self_{std::move(self)} {}

  /// Reports an accepted connection. Beyond `greeting_count_max` of them, the oldest is closed.
  [[nodiscard]] output accepted(connection_id connection, time_point now);

  /// Reports a connection that this process dialled.
  [[nodiscard]] output
  dialled(connection_id connection, const greeting_dial& dial, time_point now);

  /// Reports that a dial with `probes` has failed. Report other failed dials to their requesters.
  [[nodiscard]] output not_reached(const greeting_dial& dial);

  /// Whether the connection's hello waits for a probe. It is offered or closed later.
  [[nodiscard]] bool waits_for_probe(connection_id connection) const {
    const auto found = greetings_.find(connection);
    return found != greetings_.end() && found->second.waiting;
  }

  /// Handles a frame. `who` is what the peer has proven with its key, and `invalid` says why
  /// this key is not valid any more. Ignored if the handshake on this connection is over.
  [[nodiscard]] output arrived(
    connection_id connection, const link_frame& frame, const actors::peer_proof& who = {},
    const error& invalid = {});

  /// Reports that a connection broke or received invalid data. The caller closes it.
  /// Ignored if the handshake on this connection is over.
  [[nodiscard]] output broke(connection_id connection, const error& why);

  /// Handles time-outs. Call it about every `handshake_deadline / 4`.
  [[nodiscard]] output tick(time_point now);

  /// Sets the cluster that this process belongs to.
  void joined(cluster_id cluster) { self_.cluster = cluster; }

  [[nodiscard]] const local_identity& self() const { return self_; }

private:
  struct greeting {
    time_point since;
    std::optional<greeting_dial> dial; // None for accepted connections.
    hello sent;
    std::optional<link_offer> waiting{}; // Until the peer's release is known.
  };

  /// What is known of the last incarnation of a node with link version 1.
  struct release {
    troupe::incarnation incarnation;
    bool is_refused = false;
  };

  /// Returns whether the frame was an answer that tells releases apart, and is handled.
  bool
  take_version_answer(output& out, connection_id connection, const link_frame& frame);
  void admit(output& out, connection_id connection, link_offer offer);
  void end_probe(output& out, const peer_identity& of, bool is_refused);

  void refuse_with(output& out, connection_id connection, const error& why);
  void give_up(output& out, connection_id connection, const error& why);
  [[nodiscard]] expected<link_offer>
  judge_frame(const greeting& state, const link_frame& frame) const;

  link_config config_;
  local_identity self_;
  std::map<connection_id, greeting> greetings_;
  std::map<node_id, release> releases_;
};

} // namespace troupe::cluster

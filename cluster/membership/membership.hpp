/// Cluster membership: discovers nodes, detects failures, and spreads both by gossip.
///
/// Implements SWIM with Lifeguard's extensions. Does no I/O: the caller supplies messages and
/// time and performs the output. One instance per node and incarnation. Not thread-safe.
/// A *claim* is a gossiped `member` record, an *incarnation* one run of a node's process, and a
/// *link* the connection to a peer. A member *refutes* a suspicion by gossiping that it is alive.
///
/// Usage: call `start` once, `tick` at `output::next_wake` or earlier, and the other
/// functions when their event happens. After each call, perform the output in order and
/// set the timer anew. Time must not go backwards.
///
/// Guarantees (see `check_invariants` and `tests/simulation/membership_sim.cpp`):
/// - Each change of a member is reported once.
/// - Only the member itself can refute a suspicion or change its data.
/// - A suspected member has `suspicion_min` to refute before it is declared dead, and up
///   to `suspicion_max` if only one node accuses it although others could. Only a member
///   whose link has broken can die sooner (`conclude_failed`).
/// - Seeds are dialled until they answer, and dead members until they are reclaimed, so
///   the parts of a partitioned cluster find each other again.
/// - The table is bounded: members that died or left are removed after `reclaim_after`.
///
/// Cost: independent of the cluster size N, an idle node sends and answers one ping per
/// `probe_interval` and one full exchange per push-pull period. CPU: O(claims * log N)
/// per message, O(N) per round of gossip.
///
/// Sources: SWIM (Das, Gupta, Motivala 2002); Lifeguard (Dadgar, Phillips, Currey 2017);
/// hashicorp/memberlist for full exchanges and defaults. Four rules are our own: see
/// `moderated`, `outdated_accusation`, `stood_still` and `conclude_failed`.
#pragma once

#include "actors/base/ids.hpp"
#include "actors/base/random.hpp"
#include "actors/base/time.hpp"
#include "cluster/membership/gossip_queue.hpp"
#include "cluster/membership/local_health.hpp"
#include "cluster/membership/member_table.hpp"
#include "cluster/membership/membership_config.hpp"
#include "cluster/membership/probe_ring.hpp"
#include "cluster/membership/protocol.hpp"
#include "cluster/membership/suspicion.hpp"
#include "cluster/model/member.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace troupe::cluster {

class membership {
public:
  /// A message to `to`, which need not be a member yet.
  struct envelope {
    node_id to;
    membership_message message;

    friend bool operator==(const envelope&, const envelope&) = default;
  };

  /// An address to dial. `expected` is the dead member that used this address, or nil for
  /// a seed. Another node may answer.
  struct contact {
    std::string address;
    node_id expected;

    friend bool operator==(const contact&, const contact&) = default;
  };

  /// What the caller must do, in this order.
  struct output {
    std::vector<envelope> sends;   ///< Send these messages. They may be lost.
    std::vector<member_news> news; ///< Notify the subscribers.
    std::vector<contact> redials;  ///< Dial these; call `peer_connected` on success.
    /// When to call `tick`. `time_point::max()` means never.
    time_point next_wake = time_point::max();
  };

  /// `self` has this node's identity, addresses, versions and meta. `seeds` are addresses
  /// of nodes through which it joins; they may include its own.
  /// @pre `config` is valid; the meta has at most `meta_bytes_max` bytes.
  membership(
    const membership_config& config, const member& self,
    const std::vector<std::string>& seeds, std::uint64_t random_seed);

  /// Dials the seeds and starts to probe members.
  [[nodiscard]] output start(time_point now);

  /// Handles timers that are due.
  [[nodiscard]] output tick(time_point now);

  // Messages from other nodes. They may arrive late, reordered or repeatedly. Messages
  // before `start` are ignored.
  [[nodiscard]] output received(const node_id& from, const ping& message, time_point now);
  [[nodiscard]] output
  received(const node_id& from, const ping_req& message, time_point now);
  [[nodiscard]] output received(const node_id& from, const ack& message, time_point now);
  [[nodiscard]] output received(const node_id& from, const nack& message, time_point now);
  [[nodiscard]] output
  received(const node_id& from, const gossip& message, time_point now);
  [[nodiscard]] output
  received(const node_id& from, const push_pull& message, time_point now);

  /// Reports that a link with `peer` is up, or was up already when this node dialled it.
  /// `dialled` is the address from `output::redials`, or empty if the peer dialled this
  /// node. Also call it if this node reached itself.
  [[nodiscard]] output peer_connected(
    const node_id& peer, troupe::incarnation incarnation, const std::string& dialled,
    time_point now);

  /// Reports that the link with `peer` broke or could not be established. The peer is
  /// then probed immediately. `silent_for` is the time since the link last heard of it.
  [[nodiscard]] output
  link_broke(const node_id& peer, time_point now, duration silent_for = {});

  /// Changes this node's addresses and meta. Other nodes report the change as `updated`.
  /// @pre the meta has at most `meta_bytes_max` bytes; `leave` was not called.
  [[nodiscard]] output
  announce(const node_endpoints& endpoints, const std::string& meta, time_point now);

  /// Announces that this node leaves, and stops probing. `departed` is reported when
  /// enough members know, or after `leave_timeout`. Repeated calls have no effect.
  [[nodiscard]] output leave(time_point now);

  /// All members in any state, including this node.
  [[nodiscard]] const std::map<node_id, member>& members() const;

  /// Returns the member, or null if it is unknown. Valid until the next event.
  [[nodiscard]] const member* find(const node_id& id) const;

  /// This node's own claim.
  [[nodiscard]] const member& self() const;

  [[nodiscard]] std::size_t alive_count() const;

  /// Lifeguard's local health score. 0 is healthy; higher scores lengthen this node's time-outs.
  [[nodiscard]] unsigned health() const { return health_.score(); }

  /// Aborts if the state is inconsistent. For tests and simulation.
  void check_invariants() const;

private:
  enum class phase : std::uint8_t { fresh, running, leaving, departed };

  struct probe {
    node_id target;
    troupe::incarnation incarnation; // The one that is probed.
    cluster::refutation refutation;
    time_point ask_helpers_at;
    time_point ends_at;
    bool helpers_asked = false;
    std::vector<node_id> helpers;
    std::set<node_id> silent_helpers;       // Those that sent neither ack nor nack.
    std::optional<time_point> silent_since; // If the link with the target has broken.
  };

  // A probe on behalf of another node, which asked with a ping_req.
  struct relay {
    node_id asker;
    probe_seq asker_seq;
    node_id target;
    time_point nack_at;
    time_point ends_at;
    bool nacked = false;
  };

  // Events and time.
  void begin(time_point now);
  void stood_still(duration lost);
  [[nodiscard]] output finish(time_point now);
  [[nodiscard]] time_point next_wake() const;
  [[nodiscard]] bool listens_to(const node_id& from) const;
  void send(const node_id& to, membership_message message);

  // Evaluates claims.
  void hear(const node_id& from, const std::vector<member>& claims, time_point now);
  [[nodiscard]] bool outdated_accusation(const member& claim) const;
  void absorb(const member& claim, time_point now);
  [[nodiscard]] member moderated(const member& claim, time_point now) const;
  [[nodiscard]] bool confirm(const member& claim);
  void follow(const member& claim, bool was_present, time_point now);
  void begin_suspicion(const member& claim, time_point now);
  void expire_suspicions(time_point now);
  void accuse(const node_id& target, time_point now);
  void hear_about_self(const member& claim);
  void refute(const member& claim);
  void change_self(const member& next);
  [[nodiscard]] bool too_old(const member& claim) const;
  void reclaim(time_point now);
  void outlived_by(const member& claim);

  // Detects failures.
  void probe_next(time_point now);
  void start_probe(const node_id& target, time_point now);
  [[nodiscard]] bool probing(const node_id& target) const;
  void probe_after_break(const node_id& target, duration silent_for, time_point now);
  void heard_of(const node_id& target);
  void advance_probes(time_point now);
  void ask_helpers(probe_seq seq, probe& waiting);
  void conclude_failed(const probe& failed, time_point now);
  void advance_relays(time_point now);
  void answer_probe(const node_id& from, probe_seq seq);

  // Spreads claims and dials lost nodes.
  [[nodiscard]] std::vector<member> claims_for(const node_id& to);
  [[nodiscard]] std::vector<member> all_claims() const;
  void tell_ages(std::vector<member>& claims) const;
  void gossip_round(time_point now);
  [[nodiscard]] std::vector<node_id> listeners(time_point now);
  void push_pull_next(time_point now);
  void exchange_with(const node_id& peer);
  void reconnect(time_point now);
  [[nodiscard]] std::vector<contact> lost_contacts();

  membership_config config_;
  node_id self_;
  random_source random_;
  phase phase_ = phase::fresh;

  member_table table_;
  local_health health_;
  probe_ring ring_; // All present members except this node.
  gossip_queue queue_;
  std::map<std::string, node_id> seeds_; // The node that answered there last, or nil.

  probe_seq last_seq_;
  std::map<probe_seq, probe> probes_;
  std::map<probe_seq, relay> relays_;
  std::map<node_id, suspicion> suspicions_;     // One for each suspect member.
  std::map<node_id, time_point> recently_dead_; // When they died.
  std::map<node_id, time_point> gone_since_;    // When each other member died or left.

  time_point now_;
  time_point promised_wake_ = time_point::max(); // `next_wake` of the last output.
  time_point resumed_at_ = time_point::min();    // When this process last stood still.
  time_point next_probe_;
  time_point next_gossip_; // Only relevant while the queue is not empty.
  time_point next_push_pull_;
  time_point next_reconnect_;
  time_point leave_deadline_;
  troupe::incarnation outlived_by_; // The highest one that was reported.
  bool cloned_ = false;             // `cloned` was reported.

  output out_;
};

} // namespace troupe::cluster

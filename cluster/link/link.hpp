/// The state machine of a *link*, which carries actor messages between this process and one peer.
///
/// A link communicates over an *association*: two connections that the same end has dialled, one
/// per *lane* (control and bulk traffic). An association is up when both handshakes are complete,
/// and ends when either connection breaks. A link has at most one association at a time, and
/// creates another when it needs one. Meanwhile messages wait in bounded queues.
///
/// Messages:
/// - A message is delivered at most once. Messages stay in order within a lane and an
///   association.
/// - Each request ends exactly once: with its answer, or with an entry in
///   `output::failures`. Each watch ends once, with an entry in `output::ended_actors`.
/// - Messages wait until there is an association, and until the receiver has granted
///   credit (flow control). With a full queue, a request fails with ec::busy. If the peer cannot be
///   dialled, it fails with ec::unreachable. In both cases the request was not sent.
/// - Notes (messages that expect no answer) that were certainly not sent are reported in
///   `output::undelivered`. Notes that were sent may be lost without a report when the
///   association ends, so their senders must retransmit them or use a deadline.
/// - Senders can reserve queue space. Their messages do not count towards the limit for
///   other messages, and vice versa.
///
/// Failures:
/// - When an association that was up ends, all unanswered requests fail with
///   ec::link_lost, and `lost` is reported. Requests that still wait in the queue are
///   sent later.
/// - `down` is reported when the peer's actors are gone: no new association is up within
///   `down_after`, membership declares the peer dead, the peer leaves, or it has
///   restarted. Waiting messages never reach a later *incarnation* (start) of the peer.
/// - Each lane has its own heartbeats, and an association ends if either lane is silent,
///   because a network path may fail for one connection only.
/// - If both ends dial at the same time, both keep the association that the process with
///   the smaller node id has dialled.
///
/// Does no I/O. One instance per peer. Not thread-safe. Cost: O(log calls) per message. Source:
/// docs/internals/decisions/0001. docs/internals/formats/link.md describes the protocol.
#pragma once

#include "actors/base/backoff.hpp"
#include "actors/base/random.hpp"
#include "actors/base/time.hpp"
#include "actors/remote/transport.hpp"
#include "cluster/link/events.hpp"
#include "cluster/link/frame.hpp"
#include "cluster/link/handshake.hpp"
#include "cluster/link/link_config.hpp"

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace troupe::cluster {

using actors::all_lanes;
using actors::connection_id;
using actors::lane;

class link {
public:
  struct frame_out {
    connection_id connection;
    link_frame frame;
  };

  using dial = dial_request;

  /// A message from the peer to a local actor. When the actor has processed it, call
  /// `consumed` with this association and lane, and with `credit_cost(payload)`.
  struct arrival {
    association_id association;
    actors::lane lane = actors::lane::control;
    cluster::payload payload;
  };

  struct failed_call {
    actor_number from;
    std::uint64_t call = 0;
    error why;
  };

  /// A note that was certainly not sent.
  struct undelivered_note {
    cluster::payload payload;
    error why;
  };

  using news_kind = link_news_kind;
  using news = link_change;

  /// What the caller must do, in this order.
  struct output {
    std::vector<frame_out> frames;     ///< Send these.
    std::vector<connection_id> closes; ///< Close these after sending their frames.
    std::vector<dial> dials;           ///< Connect, then call `offered` or `dial_failed`.
    std::vector<arrival> arrivals;
    std::vector<link_target> watches;  ///< Monitor these actors; call `tell_ended`.
    std::vector<failed_call> failures; ///< Fail these requests of local actors.
    std::vector<ended> ended_actors;   ///< Watched actors of the peer that have ended.
    std::vector<link::news> news;      ///< Report these changes of the link's state.
    std::vector<undelivered_note> undelivered; ///< Notify their senders.
    std::uint64_t dropped = 0;      ///< Count these notes and answers that were not sent.
    std::size_t released_bytes = 0; ///< Release this much reserved queue space.
  };

  /// `address` is where `peer` can be dialled, or empty if it cannot. The link dials when
  /// it has something to send.
  link(
    const link_config& config, local_identity self, node_id peer, std::string address,
    random_source random);

  /// Sends `x` on `lane`, or queues it. `claimed_bytes` is the queue space that the sender has
  /// reserved for it, or 0. It is released when the message was sent or has failed.
  /// @pre no other request with the same (from, call) is unanswered.
  [[nodiscard]] output
  send(payload x, actors::lane lane, time_point now, std::size_t claimed_bytes = 0);

  /// Tells the peer that a local actor it watches has ended or does not exist. Does nothing without
  /// an association, because the peer repeats its watches in the next one.
  [[nodiscard]] output tell_ended(ended x, time_point now);

  /// Watches the peer's actor `target`. Its end is reported in `output::ended_actors`.
  [[nodiscard]] output watch(link_target target, time_point now);

  /// Hands over a connection that has passed the handshake checks. The link accepts or refuses it.
  [[nodiscard]] output
  offered(connection_id connection, const link_offer& offer, time_point now);

  /// Reports that a dial from `output::dials` failed, or that its handshake was refused.
  [[nodiscard]] output dial_failed(association_id id, const error& why, time_point now);

  /// Reports that bytes arrived, even if they do not complete a frame. They show that the
  /// peer is alive while it sends a large frame. Ignored for connections of other links.
  void heard(connection_id connection, time_point now);

  /// Handles a frame. Ignored for connections of other links.
  [[nodiscard]] output
  arrived(connection_id connection, link_frame frame, time_point now);

  /// Reports that a connection broke or received invalid data. The output closes it.
  /// Ignored for connections of other links.
  [[nodiscard]] output broke(connection_id connection, const error& why, time_point now);

  /// Ends the association `id`, and tells the peer why: it has sent invalid content. Ignored if
  /// the association has ended.
  [[nodiscard]] output reject(association_id id, const error& why, time_point now);

  /// Reports that local actors have processed messages of `bytes` bytes.
  [[nodiscard]] output
  consumed(association_id association, actors::lane lane, std::uint64_t bytes);

  /// Reports that membership has declared the peer dead. Ignored if a later incarnation
  /// of the peer is known.
  [[nodiscard]] output peer_dead(troupe::incarnation incarnation, time_point now);

  /// Handles time-outs and heartbeats. Call it about every `heartbeat_interval / 2`.
  [[nodiscard]] output tick(time_point now);

  /// Reconnects, because the association's TLS key is no longer valid. Call it repeatedly: it first
  /// tries a graceful close, and cuts the connections after `renewal_max`.
  [[nodiscard]] output renew(const error& why, time_point now);

  /// Announces to the peer, in this and later associations, that this process will leave.
  /// @pre this process answers all calls that it has started before `leave` is called.
  [[nodiscard]] output announce_leave(time_point now);

  /// Tells the peer that this process leaves, and closes the link permanently.
  [[nodiscard]] output leave(time_point now);

  /// Sets the address at which the peer can be dialled.
  void moved(std::string address) { address_ = std::move(address); }

  /// Sets the peer process last accepted by an earlier link, to detect copied data directories.
  void remember(const std::optional<process_mark>& latest) { latest_ = latest; }
  [[nodiscard]] const std::optional<process_mark>& latest() const { return latest_; }

  /// Sets the cluster that this process belongs to.
  void joined(cluster_id cluster) { self_.cluster = cluster; }

  /// A pinned link stays open when it is idle, and is dialled again when it breaks. Pins
  /// are counted.
  [[nodiscard]] output pin(time_point now);
  void unpin();

  /// The address at which the peer can be dialled, or empty.
  [[nodiscard]] const std::string& address() const { return address_; }

  [[nodiscard]] bool up() const { return association_ && association_->up; }
  [[nodiscard]] bool leaving() const { return left_; } ///< `leave` was called.

  /// Returns true if the link has no association and no reason to create one. It can then
  /// be deleted.
  [[nodiscard]] bool unused() const;

  /// The last known identity of the peer, or none before the first association.
  [[nodiscard]] const std::optional<peer_identity>& peer() const { return known_; }

  /// The version of the protocol with the peer, from `up` until `down`. Otherwise 0.
  [[nodiscard]] std::uint32_t version() const { return told_up_ ? known_version_ : 0; }

  [[nodiscard]] std::size_t calls_count() const { return calls_.size(); }
  /// The size of the queued messages without reserved space.
  [[nodiscard]] std::size_t queued_bytes(actors::lane x) const {
    return queues_[index(x)].bytes;
  }

private:
  struct lane_state {
    std::optional<connection_id> connection;
    bool confirmed = false;     // The peer has sent `confirm`.
    std::int64_t credit = 0;    // One message may make it negative.
    std::uint64_t consumed = 0; // Processed bytes not yet returned as credit.
    bool goodbye_heard = false; // The peer sends no more messages on this lane.
    bool settled = false;       // That goodbye was `settled`.
    time_point last_sent;
    time_point last_heard; // When the last byte arrived.
    time_point last_frame; // When the last complete frame arrived.
  };

  struct live_association {
    association_id id;
    bool ours = false;
    bool up = false;
    bool closing = false;                   // This end has sent a goodbye.
    bool peer_leaving = false;              // The peer has sent a goodbye with `leaving`.
    bool announced = false;                 // The peer has announced that it will leave.
    std::optional<time_point> refused_at{}; // When `renew` was called first.
    peer_identity peer;
    time_point since;
    std::string where;
    std::array<lane_state, 2> lanes;
    std::uint64_t process = 0; // The peer's `local_identity::process`.
    std::uint32_t version = 0;
  };

  struct waiting {
    cluster::payload payload;
    std::size_t claimed_bytes = 0;

    /// How much it counts towards the limit for messages without reserved space.
    [[nodiscard]] std::uint64_t unasked_bytes() const {
      return claimed_bytes > 0 ? 0 : credit_cost(payload);
    }
  };

  struct outbox {
    std::deque<waiting> messages;
    std::uint64_t bytes = 0; // Counts the messages without reserved space.
  };

  static std::size_t index(actors::lane x) { return x == actors::lane::control ? 0 : 1; }

  void want_association(output& out, time_point now);
  void take_inbound(
    output& out, connection_id connection, const link_offer& offer, time_point now);
  void take_ours(
    output& out, connection_id connection, const link_offer& offer, time_point now);
  [[nodiscard]] error refusal(const link_offer& offer, time_point now) const;
  [[nodiscard]] bool is_rival(const link_offer& offer) const;
  [[nodiscard]] error judge_copy(const link_offer& offer) const;
  void on_confirm(output& out, actors::lane lane, time_point now);
  void come_up(output& out, time_point now);
  void end_association(output& out, const error& why, time_point now);
  void drop_association(output& out, const error& why, time_point now);
  void close_connections(output& out);
  void back_off(time_point now);
  void go_down(output& out, const error& why);
  void fail_waiting(output& out, const error& why);

  // The association: the two connections with the peer.
  void on_frame(output& out, actors::lane lane, link_frame frame, time_point now);
  void on_payload(output& out, actors::lane lane, payload x, time_point now);
  void on_goodbye(output& out, actors::lane lane, const goodbye& x, time_point now);
  void on_stay(output& out, time_point now);
  [[nodiscard]] static std::int64_t credit_of(std::uint64_t bytes);
  void give_back(output& out, actors::lane lane, std::uint64_t bytes);
  void put(output& out, actors::lane lane, link_frame frame, time_point now);
  void flush(output& out, actors::lane lane, time_point now);
  void fail_calls(output& out, const error& why);
  void fail_queues(output& out, const error& why);
  void end_watches(output& out, const error& why);
  [[nodiscard]] error obstacle(const waiting& x, actors::lane lane) const;
  static void give_up(output& out, waiting x, const error& why);
  void sweep_calls(output& out, time_point now);
  void keep_alive(output& out, time_point now);
  [[nodiscard]] error silence(time_point now) const;
  [[nodiscard]] bool wanted() const;
  [[nodiscard]] bool idle() const;
  [[nodiscard]] bool busy() const;
  [[nodiscard]] bool reachable() const;
  [[nodiscard]] std::optional<actors::lane> lane_of(connection_id x) const;
  [[nodiscard]] bool settled() const;

  link_config config_;
  local_identity self_;
  node_id peer_;
  std::string address_;
  random_source random_;

  std::optional<live_association> association_;
  std::optional<peer_identity> known_;
  std::optional<process_mark> latest_;
  std::uint32_t known_version_ = 0;
  std::optional<time_point> rival_since_; // When `is_rival` was true first.
  bool told_up_ = false;                  // `up` was reported, and `down` not yet.
  std::optional<time_point> lost_at_;
  std::array<outbox, 2> queues_;
  std::map<std::pair<actor_number, std::uint64_t>, time_point> calls_;
  std::set<link_target> watches_;
  std::uint64_t pins_ = 0;
  time_point last_used_;
  time_point redial_at_;
  time_point swept_at_;
  backoff backoff_;
  bool announced_ = false;      // `announce_leave` was called.
  bool answer_dropped_ = false; // An answer for the peer may have been dropped.
  bool left_ = false;
};

} // namespace troupe::cluster

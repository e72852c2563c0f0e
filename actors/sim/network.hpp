/// A simulated TCP network between named hosts, for deterministic tests with network faults.
///
/// Logic without I/O or a clock: the caller passes the time, and delivers the events that the calls
/// return. With the same seed, the same calls return the same events. Not thread-safe.
///
/// Each direction of a connection is a queue of segments. As in TCP, a late segment
/// delays all that follow. Handshakes, window updates and the end of the connection are
/// segments too, so faults affect them in the same way. A sender may be at most
/// `window_bytes` ahead of the reader; further bytes wait at the sender.
///
/// Invariants: each `read` and each `dial` is answered once, unless its end closes or its
/// host stops or crashes before that. Bytes arrive in order, without gaps. Cost:
/// O(log connections) per segment, O(connections) per fault.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/bytes.hpp"
#include "actors/base/random.hpp"
#include "actors/base/strong.hpp"
#include "actors/base/time.hpp"
#include "actors/remote/byte_queue.hpp"
#include "actors/sim/fault.hpp"

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace troupe::sim {

/// Identifies one end of a connection. Never reused. Ends of diallers have odd ids.
using end_id = strong<struct end_id_tag, std::uint64_t>;
/// Identifies a listener. Never reused.
using listener_id = strong<struct listener_id_tag, std::uint64_t>;

struct network_config {
  /// The latency of each segment is a random duration between these.
  duration latency_min = std::chrono::microseconds{100};
  duration latency_max = std::chrono::milliseconds{1};

  /// The bandwidth from one host to another, shared by their connections. 0 means unlimited.
  std::uint64_t bytes_per_second = 0;

  /// How many unread bytes a sender may have under way.
  std::size_t window_bytes = 256U << 10;

  /// The maximum size of a segment. With smaller segments, connections share the
  /// bandwidth more evenly, at the cost of more events.
  std::size_t segment_bytes_max = 64U << 10;

  /// After a `heal`, blocked traffic is sent again within this time, like TCP retransmissions.
  duration retransmit_max = std::chrono::milliseconds{200};

  /// How long a closed end may take to send its queued bytes.
  duration linger = std::chrono::seconds{1};
};

/// How often faults (fault.hpp) had an effect. A counter of 0 means the run did not test the fault.
struct fault_counters {
  std::uint64_t segments_stalled = 0; ///< By cuts and stalls. Counts each segment once.
  std::uint64_t segments_delayed = 0;
  std::uint64_t connections_reset = 0;
  std::uint64_t connections_crashed = 0;
  std::uint64_t events_paused = 0; ///< Events and segments held back by `pause`.
  std::uint64_t dials_expired = 0; ///< Attempts to connect that timed out.

  bool operator==(const fault_counters&) const = default;
};

class network {
public:
  // The events that the caller must deliver to the owners of ends and listeners.
  struct accepted {
    listener_id listener;
    end_id end;
    std::string peer;
  };
  struct connected {
    end_id end; ///< The one returned by `dial`.
    std::string peer;
  };
  struct dial_failed {
    end_id end;
    error why;
  };
  struct received {
    end_id end;
    byte_buffer bytes;
  };
  struct disconnected {
    end_id end;
    error why;
  };
  using event = std::variant<accepted, connected, dial_failed, received, disconnected>;
  using output = std::vector<event>; ///< In the order of delivery.

  /// Called when a segment is sent (`kind` is "syn", "bytes", "fin", ...), arrives
  /// ("arrived") or is blocked ("stalled"), and when a fault is applied ("cut", ...). For
  /// faults `bytes` is empty. `bytes` is valid only during the call.
  using trace_hook = std::function<void(
    time_point now, const std::string& from, const std::string& to, const char* kind,
    byte_view bytes)>;

  /// `seed` determines the random delays. Call `start_host` for each host before using it.
  network(network_config config, std::uint64_t seed);

  void set_trace(trace_hook hook) { trace_ = std::move(hook); }

  /// Adds a host, or restarts it after a crash.
  void start_host(const std::string& name);
  [[nodiscard]] bool is_up(const std::string& name) const;

  /// Shuts a host down gracefully: closes its listeners and, like `close`, its
  /// connections. The host gets no further events.
  [[nodiscard]] output stop_host(const std::string& name, time_point now);

  /// Lets `host` listen on `where`. Returns the listener and its address; port 0 picks a free port.
  /// Fails with ec::system unless `where.host` is `host`, and with ec::in_use if the port is taken.
  [[nodiscard]] expected<std::pair<listener_id, actors::address>>
  listen(const std::string& host, actors::address where);
  void stop_listening(listener_id id);

  /// Connects `host` to `where`. Returns the id of the dialler's end. This or a later call returns
  /// `connected` for it, or `dial_failed` if it fails or takes longer than `deadline`.
  [[nodiscard]] std::pair<end_id, output> dial(
    const std::string& host, const actors::address& where, duration deadline,
    time_point now);

  /// Requests the next bytes. This or a later call returns a `received` or a `disconnected`.
  /// @pre no read of `end` is pending.
  [[nodiscard]] output read(end_id end, time_point now);
  /// Queues `bytes` without a limit. Drops them if the connection is closed or has ended.
  [[nodiscard]] output write(end_id end, byte_buffer bytes, time_point now);
  [[nodiscard]] output close(end_id end, time_point now);
  [[nodiscard]] std::size_t unsent_bytes(end_id end) const;

  /// Return true if further events are possible for this end or listener.
  [[nodiscard]] bool is_alive(end_id end) const;
  [[nodiscard]] bool is_alive(listener_id listener) const;

  /// Applies a fault.
  [[nodiscard]] output strike(const fault& what, time_point now);

  /// Processes all segments and time-outs that are due.
  /// @pre `now` is not earlier than in any previous call.
  [[nodiscard]] output advance(time_point now);
  /// Returns when `advance` must be called next, or none.
  [[nodiscard]] std::optional<time_point> next_due() const;

  [[nodiscard]] const fault_counters& counters() const { return counters_; }

private:
  enum class kind { syn, syn_ack, ack, bytes, window, fin, rst };
  static const char* name_of(kind x);
  enum class phase { dialling, half_open, open, gone };

  struct packet {
    kind what{};
    byte_buffer bytes{};
    std::size_t credit = 0;
    time_point due{};
    bool stalled = false; // Counted in `segments_stalled`.
  };

  struct endpoint {
    std::string host;
    std::string peer; // For logs and error texts.
    phase state = phase::dialling;
    actors::byte_queue unsent;
    actors::byte_queue inbox;
    std::size_t ahead = 0;     // Bytes sent and not yet read by the peer.
    std::deque<packet> flight; // Segments sent and not yet arrived, in order.
    time_point last_due;
    bool reading = false;
    bool closed = false;
    bool fin_sent = false;
    error why; // Set when the peer has ended the connection.
  };

  struct wire {
    std::array<endpoint, 2> ends; // The dialler's end, then the listener's.
    actors::address where;
    duration deadline{};
    listener_id listener;
  };

  struct route_state { // The state of the network from one host to another.
    bool cut = false;
    time_point stalled_until;
    time_point delayed_until;
    duration extra{};
    time_point narrow_until;
    std::size_t narrow_bytes_max = 0;
    time_point free_at; // When all earlier segments have been transmitted.
  };

  struct machine {
    bool up = false;
    bool paused = false;
    output held;                                   // Events to deliver after `resume`,
    std::vector<std::pair<end_id, packet>> outbox; // and segments to send then.
  };

  struct alarm { // A timer of an end.
    enum class kind { arrival, deadline, linger } what;
    end_id end;
    auto operator<=>(const alarm&) const = default;
  };

  using pair = std::pair<std::string, std::string>;

  static std::uint64_t wire_of(end_id id) { return (id.value() - 1) / 2; }
  static std::size_t side_of(end_id id) { return (id.value() - 1) % 2; }
  static end_id other(end_id id) { return end_id{((id.value() - 1) ^ 1) + 1}; }
  endpoint* find(end_id id);
  [[nodiscard]] const endpoint* find(end_id id) const;

  void send(end_id from, packet x);
  void depart(end_id from, packet x);
  void arrive(end_id at, packet x);
  void on_syn(end_id at);
  void on_syn_ack(end_id at);
  void on_ack(end_id at);
  void pump(end_id from);
  void answer(end_id at);
  void end_connection(end_id at, error why);
  void fail_dial(end_id at, error why);
  void close_end(end_id id);
  void sweep(end_id id);
  void run_flight(end_id from);
  void retransmit(const pair& way);
  duration draw_latency();
  pair way_of(end_id from);
  [[nodiscard]] std::vector<end_id> ends_at(const std::string& host) const;
  void on_alarm(const alarm& x);
  void expire_dial(end_id at);
  void emit(const std::string& host, event x);
  void set_alarm(time_point when, alarm x);
  [[nodiscard]] bool passes(const pair& way) const;
  [[nodiscard]] bool fits(const pair& way, const packet& x) const;
  void trace(const pair& way, const char* what, byte_view bytes = {});
  output flush() { return std::exchange(out_, {}); }

  void apply(const cut& x);
  void apply(const heal& x);
  void apply(const heal_all& x);
  void apply(const stall& x);
  void apply(const delay& x);
  void apply(const reset& x);
  void apply(const crash& x);
  void apply(const pause& x);
  void apply(const resume& x);
  void apply(const narrow& x);

  network_config config_;
  random_source random_;
  trace_hook trace_;
  time_point now_;
  std::map<std::string, machine> hosts_;
  std::map<pair, route_state> routes_;
  std::map<actors::address, listener_id> listeners_;
  std::map<std::uint64_t, wire> wires_;
  std::multimap<time_point, alarm> alarms_; // Equal times in order of setting.
  std::uint64_t wire_count_ = 0;
  listener_id last_listener_;
  fault_counters counters_;
  output out_;
};

} // namespace troupe::sim

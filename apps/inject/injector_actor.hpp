/// The actor that applies the test faults of the shell's `inject` to a node's network, disk, clock
/// and process. It sits between the node-to-node protocol and the network transport.
/// Only nodes that allow faults have this actor. All their connections pass through it, but only
/// those to nodes are disturbed; the first handshake frame names the peer. A connection that is
/// closed during a partition stays open in the real transport ("below") until the partition ends,
/// because the peer must not notice.
#pragma once

#include "actors/base/bytes.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/base/random.hpp"
#include "actors/base/time.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/remote/transport.hpp"
#include "apps/inject/fault_table.hpp"
#include "apps/inject/injected_clock.hpp"
#include "apps/inject/injected_disk.hpp"
#include "apps/inject/injected_fault.hpp"
#include "cluster/link/frame.hpp"
#include "cluster/link/framing.hpp"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::apps {

/// Delays the bytes of one direction of a connection until they are due, and keeps their order.
class held_bytes {
public:
  void push(byte_buffer bytes, time_point due) {
    if (!parts_.empty())
      due = std::max(due, parts_.back().due);
    size_ += bytes.size();
    parts_.push_back({due, std::move(bytes)});
  }

  /// Returns the next portion if it is due.
  [[nodiscard]] std::optional<byte_buffer> pop(time_point now) {
    if (parts_.empty() || parts_.front().due > now)
      return std::nullopt;
    auto result = std::move(parts_.front().bytes);
    parts_.pop_front();
    size_ -= result.size();
    return result;
  }

  /// The time at which the next portion is due.
  [[nodiscard]] std::optional<time_point> due() const {
    if (parts_.empty())
      return std::nullopt;
    return parts_.front().due;
  }

  /// Whether the next portion is too large for the link.
  [[nodiscard]] bool is_stuck(const link_conditions& link) const {
    return link.narrow && !parts_.empty()
           && parts_.front().bytes.size() > wrong_mtu_bytes;
  }

  [[nodiscard]] bool empty() const { return parts_.empty(); }
  [[nodiscard]] std::size_t size() const { return size_; }

private:
  struct part {
    time_point due;
    byte_buffer bytes;
  };

  std::deque<part> parts_;
  std::size_t size_ = 0;
};

/// Asks the injector to start a fault on this node.
struct inject_command {
  injected_fault what;
};

struct inject_reply {
  injection_id id;
};

/// Asks for the active faults of this node.
struct faults_query {};

struct faults_reply {
  std::vector<standing_fault> faults;
};

/// Ends all faults of this node.
struct heal_command {};

struct heal_reply {
  std::uint32_t ended = 0; ///< The number of faults that were active.
};

/// `injected_transport` and its connections forward their calls as the next five messages.
struct injected_listen {
  actors::listener_owner owner; ///< Gets all connections from now on.
};

struct injected_dial {
  actors::address where;
  actors::dial_id id;
  duration deadline{};
  actors::dial_owner owner;
};

struct injected_write {
  actors::connection_id connection;
  byte_buffer bytes;
};

struct injected_read {
  actors::connection_id connection;
  actors::connection_owner owner;
};

struct injected_close {
  actors::connection_id connection;
};

/// Shared by a connection and the injector.
struct injected_backlog {
  std::atomic<std::size_t> bytes = 0; ///< Written, but held back.
  std::atomic<bool> over = false;     ///< The connection is lost.
};

using injector_actor = caf::typed_actor<
  // From the admin actor. The first fails with ec::invalid_argument.
  caf::replies_to<inject_command>::with<inject_reply>,
  caf::replies_to<faults_query>::with<faults_reply>,
  caf::replies_to<heal_command>::with<heal_reply>,
  // From the node's side of connections.
  caf::reacts_to<injected_listen>, caf::reacts_to<injected_dial>,
  caf::reacts_to<injected_write>, caf::reacts_to<injected_read>,
  caf::reacts_to<injected_close>,
  // From the transport below.
  caf::reacts_to<actors::accepted>, caf::reacts_to<actors::connected>,
  caf::reacts_to<actors::dial_failed>, caf::reacts_to<actors::received>,
  caf::reacts_to<actors::disconnected>,
  // Private: pause the process for this long.
  caf::reacts_to<duration>,
  // Private: the actor's own timer, with a number that identifies stale ticks.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

/// The parts of the node that faults disturb.
struct injector_config {
  actors::transport* transport = nullptr; ///< The real transport.
  stall_gate* disk = nullptr;             ///< Delays or fails disk writes.
  std::function<error(duration)> pause;   ///< Suspends the process for this time.
  duration longest{};                     ///< The maximum length of a fault.
  injected_clock* clock = nullptr;        ///< May be null.
};

struct injector_metrics {
  explicit injector_metrics(metrics_registry& registry);

  gauge& standing;   ///< Faults that are active now.
  counter& injected; ///< Faults injected so far.
};

/// The actor's state and message handlers. `make_injector` calls `start` first.
class injector_state : public noncopyable {
public:
  static inline constexpr const char* name = "injector";
  using pointer = injector_actor::stateful_pointer<injector_state>;

  explicit injector_state(pointer self) : self_{self} {}

  /// Ends all faults of the disk, and closes all connections.
  ~injector_state();

  void start(
    const actors::actor_context* context, injector_config config, random_source random);

  caf::result<inject_reply> on(const inject_command& x);
  caf::result<faults_reply> faults();
  caf::result<heal_reply> heal();
  void on(const injected_listen& x) { listener_ = x.owner; }
  void on(const injected_dial& x);
  void on(injected_write& x);
  void on(const injected_read& x);
  void on(const injected_close& x);
  void on(const actors::accepted& x);
  void on(const actors::connected& x);
  void on(const actors::dial_failed& x);
  void on(actors::received& x);
  void on(const actors::disconnected& x);
  void pause(duration length);
  void tick(std::uint64_t plan); ///< Handles the timer with the number `plan`.

private:
  struct stream {
    actors::connection_ptr below;
    std::shared_ptr<injected_backlog> backlog;
    cluster::frame_reader first_frame;
    std::optional<node_name> peer; ///< None when it is not known, or not a node.
    bool known = false;            ///< Whether the first frame has come.
    held_bytes in;
    held_bytes out;
    actors::connection_owner reader; ///< Waits for bytes; may be null.
    bool reading = false;            ///< From the connection below.
    std::optional<error> ended;      ///< The end of the connection below.
    bool closing = false;
  };

  struct dial {
    injected_dial what;
    time_point end;
    bool under_way = false; ///< Otherwise it waits for the end of a partition.
  };

  actors::connection_ptr
  adopt(const actors::connection_ptr& below, std::optional<node_name> peer);
  void identify_peer(stream& s, byte_view bytes);
  void meet(stream& s, const cluster::link_frame& frame);
  void move_bytes(actors::connection_id id);
  void write_below(stream& s, const link_conditions& conditions);
  void read_below(stream& s, const link_conditions& conditions);
  [[nodiscard]] bool happens(double ratio);
  static void break_off(stream& s);
  static void drop_held(stream& s);
  void deliver(actors::connection_id id, stream& s, const link_conditions& conditions);
  void move_dials();
  void move_all();
  void starve();
  void conditions_changed();
  [[nodiscard]] link_conditions over(const stream& s) const;
  [[nodiscard]] link_conditions over(const actors::address& where) const;
  [[nodiscard]] time_point due(const link_conditions& conditions);
  void tell_ended(const std::vector<standing_fault>& faults) const;
  void wake_at(time_point when);
  [[nodiscard]] time_point now() const { return context_->clock->now(); }

  pointer self_;
  const actors::actor_context* context_ = nullptr;
  injector_config config_;
  std::optional<random_source> random_;
  std::optional<injector_metrics> metrics_;
  std::optional<fault_table> faults_;
  actors::listener_owner listener_;
  std::map<actors::connection_id, stream> streams_;
  std::map<actors::dial_id, dial> dials_;
  std::map<std::string, node_name> names_; ///< Nodes by their link addresses.
  std::optional<time_point> wakes_at_;
  time_point starves_at_;  ///< The process runs until then, at least.
  std::uint64_t plan_ = 0; ///< The number of the last `wakes_at_`.
};

/// The actor's body, for `spawn`. `random` decides on losses, resets and jitter.
/// @pre `context`, and what `config` points to, outlive the actor.
injector_actor::behavior_type make_injector(
  injector_actor::stateful_pointer<injector_state> self,
  const actors::actor_context* context, injector_config config, random_source random);

} // namespace troupe::apps

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::apps::inject_command)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::apps::inject_reply)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::apps::faults_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::apps::faults_reply)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::apps::heal_command)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::apps::heal_reply)

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::apps::injected_listen)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::apps::injected_dial)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::apps::injected_write)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::apps::injected_read)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::apps::injected_close)

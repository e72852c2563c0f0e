/// Serves ZooKeeper's client protocol on one node. The caller owns the sockets and passes bytes in.
/// Reads come from the *follower* (this node's copy of the tree), and writes go to the leader. A
/// read waits for its connection's earlier writes, so replies keep their order. A watch fires when
/// the follower applies the change, and so before any reply that shows it.
///
/// A connection has a deadline, which moves only when the leader has confirmed that it has
/// prolonged the session. So a client is disconnected before its session can expire.
#pragma once

#include "actors/access/rights.hpp"
#include "router/zookeeper/port/reads.hpp"
#include "router/zookeeper/port/words.hpp"
#include "router/zookeeper/protocol/requests.hpp"
#include "router/zookeeper/tree/config.hpp"
#include "router/zookeeper/tree/follower.hpp"

#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace troupe::zookeeper {

/// Whether a client's access key may read `path`. In rights, a znode is `zookeeper:PATH`.
[[nodiscard]] bool may_read(const actors::rights_ptr& rights, std::string_view path);

/// Whether the role and the rights of a client's access key allow the operation.
[[nodiscard]] bool may_execute(const actors::client_identity& who, const operation& x);

/// Takes the output for one client. No function may call the server.
class client_outlet {
public:
  virtual ~client_outlet() = default;

  virtual void send(std::string_view bytes) = 0;
  virtual void share(const shared_bytes& bytes) { send(*bytes); } ///< May avoid a copy.

  /// Whether output is backed up. Requests then wait until the next `server::receive`.
  [[nodiscard]] virtual bool is_congested() const { return false; }

  /// Asks for more input. `held_bytes` of an incomplete request are buffered.
  virtual void want_input(std::size_t /*held_bytes*/) {}

  /// Closes the connection. No other call follows.
  virtual void close() = 0;
};

/// Why a request was refused. `full`: a limit is reached. `future_zxid`: the client is ahead.
enum class complaint { unimplemented, full, malformed, future_zxid, no_key, no_right };

struct server_environment {
  std::function<std::string()> new_password; ///< For a new session.
  std::function<void(complaint, std::string_view what, const std::string& client)>
    complain;                  ///< Reports a refused request.
  std::function<bool()> leads; ///< Whether this node is the leader.
  /// Authenticates a client. `keys_version` changes with keys and rights. Both null: no keys.
  std::function<expected<actors::client_identity>(
    std::string_view key, std::string_view client)>
    check_key{};
  std::function<std::uint64_t()> keys_version{};
};

class server final : public tree_observer {
public:
  /// @pre `config` and `source` outlive it.
  server(
    const zookeeper_config& config, follower& source, server_environment environment);

  /// Adds a connection from the address `client`; returns its id. `outlet` lives until its `close`.
  [[nodiscard]] std::int64_t
  open(client_outlet& outlet, std::string client, time_point now);

  /// Executes as many requests as possible. `bytes` may be empty. Ignores unknown ids.
  void receive(std::int64_t id, std::string_view bytes, time_point now);
  void close(std::int64_t id); ///< Also closes its outlet. Ignores unknown ids.

  /// Continues requests held by backpressure. Call it after the follower has received a packet.
  void resume(time_point now);

  /// Prolongs active sessions, and closes overdue connections. Call it every `tick_interval`.
  void tick(time_point now);

  /// Closes each connection when its writes are answered. The sessions stay.
  void leave(time_point now);

  /// Returns the statistics for metrics and four-letter commands.
  [[nodiscard]] server_figures figures() const;

private:
  struct connection {
    std::int64_t id = 0;
    client_outlet* outlet = nullptr;
    std::string client;
    time_point deadline;
    std::string input{};
    std::int64_t session = 0;
    duration lease{};
    std::size_t pending_count = 0; // Proposals under way.
    bool read_waits = false;       // A read waits for these proposals.
    bool is_queued = false;        // It is in `waiting_`.
    bool is_ending = false;
    bool was_heard = false;
    bool has_new_session = false;
    std::string key{};
    actors::client_identity who{};
  };

  enum class step { done, wait, end };

  void changed(const change& x) override;
  void evicted(std::int64_t id) override { close(id); }
  void lost() override;

  [[nodiscard]] connection* find(std::int64_t id);
  [[nodiscard]] bool is_stranger(const connection& c) const;
  [[nodiscard]] bool gets_room(connection& c);
  [[nodiscard]] step take(connection& c, std::string_view& input, time_point now);
  [[nodiscard]] step greet(connection& c, std::string_view message, time_point now);
  void greeted(connection& c, const proposal_result& x, time_point asked_at);
  [[nodiscard]] step execute(connection& c, std::string_view message);
  [[nodiscard]] step forward(connection& c, const request& x, std::string_view message);
  [[nodiscard]] step authenticate(connection& c, const request& x);
  [[nodiscard]] bool admit(connection& c) const;
  [[nodiscard]] step set_watches(connection& c, const request& x);
  [[nodiscard]] step
  refuse(const connection& c, complaint why, std::string_view what) const;
  void reply(const connection& c, std::int32_t xid, const read_result& x);
  void fire(event_kind kind, std::string_view path);

  const zookeeper_config& config_;
  follower& source_;
  server_environment in_;
  watch_table watches_;
  tree_reader reader_{watches_};
  std::map<std::int64_t, connection> connections_;
  std::map<std::int64_t, std::int64_t> by_session_;
  std::deque<std::int64_t> waiting_; // They wait for room in the follower.
  std::int64_t resumed_ = 0;         // The connection whose turn it is.
  std::int64_t last_id_ = 0;
  std::uint64_t keys_version_ = 0;
  std::uint64_t request_count_ = 0;
  std::int64_t fired_zxid_ = 0;
  std::size_t fired_count_ = 0; // Events of that transaction.
};

} // namespace troupe::zookeeper

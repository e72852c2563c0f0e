/// Chooses a backend server of a group for each request to the load balancer: by health, sticky
/// cookie and load. Requests queue while all servers are full.
///
/// A sticky client gets its bound server. Otherwise a balancer of router/balance chooses among the
/// servers that are up and have *room* (are below `requests_max`), backups last. If all are down,
/// all are used again: an answer that may fail is better than none. Not thread-safe.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/random.hpp"
#include "actors/base/time.hpp"
#include "router/balance/balancer.hpp"
#include "router/balance/target_group.hpp"
#include "router/front/routes/group.hpp"
#include "router/http/head.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace troupe::router::front {

/// Decides whether a server of a group is up. Does no I/O and is not thread-safe.
/// Failed requests and failed probes take it down. A server that is probed comes up again
/// after enough successful probes. Any other one is tried with a single request after
/// `fail_timeout`. In both cases, it is also up as soon as it answers a request that it was
/// sent while it was down.
class server_health {
public:
  server_health(const server_config& server, const group_config& group)
      : max_fails_{server.fail_timeout.count() > 0 ? server.max_fails : 0},
        fail_timeout_{server.fail_timeout}, probe_fails_{group.probe_fails},
        probe_passes_{group.probe_passes}, is_probed_{group.probe != probe_kind::none} {}

  /// Takes over what a former configuration has learned about the same server.
  void resume(const server_health& former);

  [[nodiscard]] bool is_up() const { return up_; }

  /// When the server should be tried with a request.
  [[nodiscard]] time_point trial_at() const { return trial_at_; }

  /// Records the start of a trial request, and postpones the next trial by `fail_timeout`.
  void trial_began(time_point now) { trial_at_ = now + fail_timeout_; }

  // These report the result of a request or probe, and return whether `is_up` has changed.

  /// The server has answered a request that was sent at `asked`.
  [[nodiscard]] bool answered(time_point asked);
  [[nodiscard]] bool failed(time_point now);
  [[nodiscard]] bool probed(bool passed, time_point now);

  /// Another load balancer has found the server down, and a probe of ours has failed too.
  [[nodiscard]] bool confirmed_down(time_point now) { return up_ && go_down(now); }

private:
  bool go_up();
  bool go_down(time_point now);

  std::uint32_t max_fails_;
  duration fail_timeout_;
  std::uint32_t probe_fails_;
  std::uint32_t probe_passes_;
  bool is_probed_;

  bool up_ = true;
  time_point down_since_{};
  time_point trial_at_ = time_point::max();
  std::uint32_t fails_ = 0; // Since `first_fail_`.
  time_point first_fail_{};
  std::uint32_t probes_in_row_ = 0; // Those that speak against the present state.
};

/// A request in progress at a server. `server_group::pick` returns it; pass it to `ended`.
struct server_request {
  std::size_t server = 0; ///< An index into `group_config::servers`.
  time_point since{};
  active_request load{}; ///< Counts the request in the server's load.
};

/// The health and load of one group's servers. Call `pick` and then `ended` for each attempt.
class server_group {
public:
  /// `former` is the same group in the previous configuration, or null. Servers that it
  /// has too keep their health and their load. `seed` is for the strategies that choose at random.
  server_group(
    const group_config& config, std::uint64_t seed, const server_group* former,
    time_point now);

  struct pick_options {
    time_point now{};
    std::uint64_t key = 0; ///< For `group_strategy::hash`: `hash_of` the key.
    std::optional<std::size_t> bound{};   ///< The client's sticky server.
    std::span<const std::size_t> tried{}; ///< Servers that have failed this request.
    bool has_turn = false;                ///< The request has waited in the queue.
  };

  enum class refusal : std::uint8_t {
    none,
    busy,    ///< Servers have no room. Ask again when a request has ended.
    nothing, ///< All servers have been tried, or get no requests.
  };

  struct choice {
    refusal why = refusal::none;
    server_request request{}; ///< Valid only if `why` is `none`.
  };

  [[nodiscard]] choice pick(const pick_options& x);

  /// Whether a request that was refused as `busy` can have a server now.
  /// `bound` is as in its `pick_options`.
  [[nodiscard]] bool has_room(std::optional<std::size_t> bound = {}) const;

  enum class outcome : std::uint8_t {
    answered,
    failed,    ///< By the server.
    cancelled, ///< By the client; says nothing about the server.
  };

  // These report the result of a request or probe, and return whether the server has gone down.
  bool ended(server_request request, outcome how, time_point now);
  bool probed(std::size_t server, bool passed, time_point now);
  bool confirmed_down(std::size_t server, time_point now);

  /// Updates which servers are usable, as requests of the former configuration end. Call regularly.
  void refresh() const;

  /// Stops updating the balancers, because the group of a newer configuration does that now.
  void retire() { retired_ = true; }

  [[nodiscard]] std::size_t size() const { return members_.size(); }
  [[nodiscard]] bool is_up(std::size_t server) const {
    return members_[server].health.is_up();
  }
  [[nodiscard]] const target_load& load(std::size_t server) const {
    return *members_[server].load;
  }
  void idle_connections_are(std::size_t server, std::size_t count) {
    if (!retired_)
      members_[server].load->inactive_are(static_cast<std::uint32_t>(count));
  }

private:
  struct member {
    server_config config;
    server_health health;
    std::shared_ptr<target_load> load;

    [[nodiscard]] bool is_full() const {
      return config.requests_max > 0 && load->active() >= config.requests_max;
    }
  };

  [[nodiscard]] std::vector<member> make_members(
    const group_config& config, const server_group* former, time_point now) const;
  [[nodiscard]] std::vector<target> make_targets() const;
  [[nodiscard]] std::optional<std::size_t> due_trial(const pick_options& x);
  [[nodiscard]] std::optional<std::size_t> balance(const pick_options& x, bool use_all);
  [[nodiscard]] choice take(std::size_t server, time_point now);
  void health_changed(member& x, time_point now);

  /// Tells the balancers whether they can use it.
  void refresh(const member& x) const {
    if (!retired_)
      x.load->usable_is(x.health.is_up() && !x.is_full());
  }

  balancer how_;
  random_source random_;
  balance_memory memory_{};
  std::shared_ptr<target_group> loads_;
  std::vector<member> members_;
  target_list targets_;
  time_point next_trial_ = time_point::max();
  bool retired_ = false;
};

/// Binds clients to servers with a cookie, whose value is a hash of the server's name. So all nodes
/// agree about the value, and clients learn nothing about the network behind the load balancer.
class sticky_clients {
public:
  explicit sticky_clients(const group_config& config);

  /// Returns the server that the client of `x` is bound to.
  [[nodiscard]] std::optional<std::size_t> server_of(const request_head& x) const;

  /// Whether clients are bound at all.
  [[nodiscard]] bool enabled() const { return !cookie_.empty(); }

  /// Appends the Set-Cookie header that binds the client. `encrypted` marks the cookie as Secure.
  void append_cookie(std::size_t server, bool encrypted, std::string& result) const;

private:
  std::string cookie_;
  std::string attributes_;
  std::vector<std::string> values_; // By server.
};

/// The callbacks of a request that is queued until a server has room.
class waiting_request : public noncopyable {
public:
  waiting_request() = default;

  /// Asks for a server again. Returns false if there is still none.
  virtual bool try_again() = 0;

  /// Called when the request has waited for too long.
  virtual void give_up() = 0;

protected:
  ~waiting_request() = default;
};

/// The queue of waiting requests of all threads of a load balancer. Not thread-safe.
/// When there may be room, a *round* begins: each request for which a server has room gets a turn,
/// the oldest first. A request keeps its place if that server has already failed it.
class waiting_requests {
public:
  struct turn {
    std::uint64_t ticket = 0;
    std::size_t thread = 0;
  };

  /// Queues a request, and returns its ticket, an increasing id. `bound` is its sticky server.
  [[nodiscard]] std::uint64_t
  add(std::size_t thread, std::optional<std::size_t> bound = {});
  void remove(std::uint64_t ticket) { all_.erase(ticket); }
  [[nodiscard]] std::size_t size() const { return all_.size(); }

  /// Returns true if the caller must now call `next_turn` until that returns none. A round that
  /// is under way is repeated instead.
  [[nodiscard]] bool begin_round();

  [[nodiscard]] bool is_in_round() const { return is_in_round_; }

  /// Whether a request that is bound to this server, or to none, could have one now.
  using room_check = std::function<bool(std::optional<std::size_t> bound)>;

  /// Returns none at the end of the round.
  [[nodiscard]] std::optional<turn> next_turn(const room_check& has_room);

private:
  struct entry {
    std::size_t thread = 0;
    std::optional<std::size_t> bound;
  };

  std::map<std::uint64_t, entry> all_; // By ticket.
  std::uint64_t last_ticket_ = 0;
  std::uint64_t last_turn_ = 0; // Its ticket.
  bool is_in_round_ = false;
  bool repeats_round_ = false;
};

} // namespace troupe::router::front

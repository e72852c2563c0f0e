/// A simulated cluster of `membership` cores.
///
/// Nodes are numbered from 0. The network can lose, delay, duplicate and reorder
/// messages, and can be partitioned. Nodes can crash, restart and pause. Each node has
/// its own clock. The invariants of the cores are checked while the simulation runs.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/plan/event_queue.hpp"
#include "cluster/membership/membership.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::test {

class membership_world {
public:
  struct options {
    std::size_t node_count = 10;
    std::uint64_t seed = 1;
    cluster::membership_config config{};
    double loss_ratio = 0;
    double duplicate_ratio = 0;
    duration delay_min = std::chrono::milliseconds{1};
    duration delay_max = std::chrono::milliseconds{10};
    /// Whether the sender of a message to a crashed process is told that the link broke.
    bool breaks_are_seen = false;
    /// Whether nodes that have exchanged messages lately have a link, which breaks when one of
    /// them has crashed or stands still, as with the default `link_config`.
    bool silences_are_seen = false;
  };

  /// Node `on` has declared node `of` dead.
  struct death {
    time_point when;
    std::size_t on;
    std::size_t of;
    bool wrong; ///< The member was running and reachable.
  };

  explicit membership_world(const options& chosen);

  /// Starts the next incarnation of node `i`.
  void start(std::size_t i, const std::vector<std::size_t>& seeds);
  /// Starts all nodes at random times within `spread`. Their seed is node `seed`.
  void start_all(duration spread, std::size_t seed = 0);
  void crash(std::size_t i);
  void leave(std::size_t i);
  /// Pauses node `i` for `length`. Messages for it wait.
  void pause(std::size_t i, duration length);
  /// From now on node `i` alternately pauses for `still` and runs for `awake`.
  void starve(std::size_t i, duration still, duration awake);
  /// Partitions the cluster between the nodes below `first_of_other_half` and the others.
  void cut_at(std::size_t first_of_other_half) { cut_at_ = first_of_other_half; }
  void heal() { cut_at_ = 0; }
  void set_loss(double ratio) { options_.loss_ratio = ratio; }

  void run_for(duration length) { events_.run_until(events_.now() + length); }
  /// Runs until `done` is true and returns the time that took, or none after `limit`.
  std::optional<duration> run_until(const std::function<bool()>& done, duration limit);

  [[nodiscard]] const cluster::membership& core(std::size_t i) const;
  [[nodiscard]] bool up(std::size_t i) const { return nodes_[i].core != nullptr; }
  [[nodiscard]] bool all_up() const;
  [[nodiscard]] node_id id(std::size_t i) const { return nodes_[i].id; }
  [[nodiscard]] time_point now() const { return events_.now(); }

  /// Returns the state of node `of` in the view of node `on`, or none if it is unknown
  /// there.
  [[nodiscard]] std::optional<cluster::member_state>
  view(std::size_t on, std::size_t of) const;
  /// Returns true if every running node has the correct view: all running nodes are alive
  /// in their current incarnation, and no others are present.
  [[nodiscard]] bool views_are_true() const;
  /// Returns true if node `of` has state `x` in the view of every running node.
  [[nodiscard]] bool all_see(std::size_t of, cluster::member_state x) const;

  [[nodiscard]] const std::vector<death>& deaths() const { return deaths_; }
  [[nodiscard]] std::size_t wrong_deaths() const;
  [[nodiscard]] std::size_t news_count(cluster::member_event x) const;
  [[nodiscard]] std::uint64_t messages_sent() const { return messages_sent_; }
  /// Includes the frames of the links.
  [[nodiscard]] std::uint64_t bytes_sent() const { return bytes_sent_; }
  /// Returns a hash of all events. Equal seeds must give equal hashes.
  [[nodiscard]] std::uint64_t trace() const { return trace_; }

private:
  struct node {
    node_id id;
    troupe::incarnation incarnation;
    duration clock_offset{};
    std::unique_ptr<cluster::membership> core;
    bool paused = false;
    bool left = false;
    std::uint64_t wake = 0; // Number of the newest timer.
    std::deque<lab::event_queue::action> inbox;
    std::map<std::size_t, time_point> links; // When each was last used.
    std::vector<std::size_t> broken_links;   // During this pause.
    std::uint64_t silence = 0;               // Changes when one begins or ends.
  };

  using event
    = std::function<cluster::membership::output(cluster::membership&, time_point)>;

  [[nodiscard]] std::size_t index_of(const node_id& id) const;
  [[nodiscard]] bool reachable(std::size_t a, std::size_t b) const;
  [[nodiscard]] duration draw_delay();
  void happen(std::size_t i, const event& what);
  void deliver(std::size_t i, troupe::incarnation incarnation, const event& what);
  void perform(std::size_t i, const cluster::membership::output& out);
  void send(std::size_t i, const cluster::membership::envelope& x);
  void redial(std::size_t i, const cluster::membership::contact& x);
  void note(std::size_t i, const cluster::member_news& x);
  void resume(std::size_t i, troupe::incarnation incarnation);
  void fall_silent(std::size_t i);
  void connect(
    std::size_t i, troupe::incarnation incarnation, std::size_t to,
    const std::string& address);
  void fold(std::uint64_t x);
  void fold(const cluster::member& x);
  void fold(const cluster::membership_message& x);

  options options_;
  random_source random_;
  lab::event_queue events_;
  std::vector<node> nodes_;
  std::map<node_id, std::size_t> index_;
  std::map<std::string, std::size_t> addresses_;
  std::size_t cut_at_ = 0;
  std::vector<death> deaths_;
  std::map<cluster::member_event, std::size_t> news_;
  std::uint64_t messages_sent_ = 0;
  std::uint64_t bytes_sent_ = 0;
  std::uint64_t events_count_ = 0;
  std::uint64_t trace_ = 0xcbf29ce484222325U;
};

} // namespace troupe::test

/// Simulated processes, each with a `greeter` and one `link` per peer.
///
/// Frames are encoded and sent over connections that split, delay and lose bytes.
/// Simulated actors send notes and requests, answer after a while, process messages
/// slowly, watch others and end. The guarantees of links are checked while the simulation
/// runs; the first violation is stored.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/plan/event_queue.hpp"
#include "cluster/link/framing.hpp"
#include "cluster/link/greeter.hpp"
#include "cluster/link/link.hpp"
#include "tests/simulation/byte_network.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace troupe::test {

class link_world {
public:
  struct options {
    std::uint64_t seed = 1;
    std::size_t process_count = 2;
    bool last_is_client = false; ///< It has no address, so it cannot be dialled.
  };

  /// How often each kind of event happened, to check that the run has tested it.
  using counters = std::map<std::string, std::uint64_t>;

  explicit link_world(const options& chosen);
  link_world(const link_world&) = delete;
  link_world& operator=(const link_world&) = delete;

  /// Runs the workload with faults for `length`.
  void disturb(duration length);
  /// Ends all faults, starts all processes and pins all links.
  void heal();
  void run_for(duration length) { queue_.run_until(queue_.now() + length); }

  /// Sends a note and a request on both lanes between all processes. Returns their numbers.
  std::vector<std::size_t> greet_all();
  /// Returns true if all messages arrived and the requests were answered.
  [[nodiscard]] bool delivered(const std::vector<std::size_t>& numbers) const;

  /// Checks that each pair of processes has one association, that both ends agree on it,
  /// and that there are no other connections. Returns a description of the error, or an
  /// empty string.
  [[nodiscard]] std::string disagreement() const;
  /// Returns all open ends.
  [[nodiscard]] std::vector<cluster::connection_id> open_ends() const;
  /// Removes the pins of all links.
  void unpin_all();
  /// Removes the pins of process `i`.
  void unpin(std::size_t i);
  /// Checks that no request or watch is overdue. Returns a description of the error, or
  /// an empty string.
  [[nodiscard]] std::string unfinished() const;
  [[nodiscard]] bool all_unused() const;

  /// Returns the first violated guarantee with its time, or an empty string.
  [[nodiscard]] const std::string& violation() const { return violation_; }
  [[nodiscard]] const counters& counts() const { return counts_; }
  /// Returns a hash of all events. Equal seeds must give equal hashes.
  [[nodiscard]] std::uint64_t trace() const { return trace_; }

  static cluster::link_config config();
  /// Returns the time within which two processes have an association after all faults
  /// have ended. The worst case is a stalled frame, a failed dial, the back-off and a
  /// successful dial, at both ends one after the other.
  static duration agreement_bound();

private:
  /// A message of the workload.
  struct sent_message {
    std::size_t from = 0;
    std::size_t to = 0;
    troupe::incarnation from_incarnation;
    troupe::incarnation to_incarnation; // 0 if it was unknown.
    actors::lane lane{};
    cluster::payload_kind kind{};
    time_point sent;
    bool arrived = false;
    bool undelivered = false;
    bool answer_sent = false;
    int answers = 0;
    int failures = 0;
  };

  /// An actor that is watched by other processes.
  struct mortal {
    std::size_t home = 0;
    troupe::incarnation incarnation; // The incarnation of its process.
    time_point dies;
    std::set<std::size_t> watchers;
  };

  /// The expected state of the link with a peer, according to its reports.
  struct peer_model {
    bool exists = false; // Between `up` and `down`.
    bool up = false;
    troupe::incarnation incarnation;
    std::uint64_t generation = 0; // How often it was down.
    std::map<std::pair<cluster::association_id, actors::lane>, std::uint64_t> unconsumed;
    std::map<std::pair<cluster::association_id, actors::lane>, std::size_t> last_message;
    std::map<std::uint64_t, std::size_t> calls; // Unanswered calls.
    std::map<std::string, time_point> watches;  // When each watch began.
  };

  struct open_connection {
    std::optional<std::size_t> peer; // None while the greeter has it.
    cluster::frame_reader reader;
    bool broken = false;
  };

  struct process {
    node_id id;
    troupe::incarnation incarnation;
    std::string address;
    bool running = false;
    bool leaving = false; // It has announced its leave.
    std::uint64_t next_call = 0;
    std::unique_ptr<cluster::greeter> greeter;
    std::map<std::size_t, cluster::link> links;
    std::map<std::size_t, peer_model> peers;
    std::map<cluster::connection_id, open_connection> connections;
    std::set<std::size_t> pinned;
  };

  // link_world.cpp: processes and connections.
  void start(std::size_t i);
  void stop(std::size_t i, bool silent);
  void leave(std::size_t i);
  void tick(std::size_t i, troupe::incarnation incarnation);
  void forget_unused(std::size_t i);
  cluster::link& link_to(std::size_t i, std::size_t peer);
  void received(cluster::connection_id at, const byte_buffer& bytes);
  void broke(cluster::connection_id at);
  bool take_frame(std::size_t i, cluster::connection_id at);
  void frame_error(std::size_t i, cluster::connection_id at, const error& why);
  void write(std::size_t i, cluster::connection_id at, const cluster::link_frame& frame);
  void close(std::size_t i, cluster::connection_id at);
  void perform(std::size_t i, const cluster::greeter::output& out);
  void perform(std::size_t i, std::size_t peer, cluster::link::output out);
  void dial(std::size_t i, const cluster::greeting_dial& what, const std::string& where);
  void dial_over(
    std::size_t i, troupe::incarnation incarnation, const cluster::greeting_dial& what,
    std::optional<std::size_t> target, troupe::incarnation target_incarnation);
  void dial_failed(std::size_t i, const cluster::greeting_dial& what, const error& why);
  [[nodiscard]] std::optional<std::size_t> process_at(const std::string& where) const;
  [[nodiscard]] std::size_t index_of(const node_id& id) const;
  template <class F>
  void later(std::size_t i, duration delay, F what);

  // link_workload.cpp: workload and faults.
  void plan_traffic(time_point end);
  void plan_faults(time_point end);
  void traffic(std::size_t i);
  void fault();
  void cut(std::size_t a, std::size_t b, bool both_ways, duration length);
  void disturb_one(cluster::connection_id end, duration length);
  void restart(std::size_t i);
  void start_again(std::size_t i);
  void accuse(std::size_t on, std::size_t peer);
  void seed_dials(std::size_t a, std::size_t b);
  void toggle_pin(std::size_t i, std::size_t peer);
  std::size_t
  send(std::size_t i, std::size_t peer, cluster::payload_kind kind, actors::lane lane);
  void post(std::size_t i, std::size_t peer, std::size_t number, cluster::payload what);
  void watch(std::size_t i, std::size_t peer);
  void answer(std::size_t i, std::size_t peer, const cluster::payload& request);

  // link_promises.cpp: checks.
  void on_arrival(std::size_t i, std::size_t peer, const cluster::link::arrival& x);
  void on_watch(std::size_t i, std::size_t peer, const cluster::link_target& target);
  void on_failure(
    std::size_t i, std::size_t peer, const cluster::link::failed_call& x, bool peer_left);
  void on_ended(std::size_t i, std::size_t peer, const cluster::ended& x);
  void on_undelivered(const cluster::payload& x);
  void on_news(std::size_t i, std::size_t peer, const cluster::link::news& x);
  void check_link(std::size_t i, std::size_t peer);
  void end_call(std::size_t i, std::size_t peer, std::uint64_t call, bool answered);
  void expect(bool condition, const std::string& promise);
  void fold(std::uint64_t x);
  void count(const std::string& what) { ++counts_[what]; }

  options options_;
  random_source random_;
  lab::event_queue queue_;
  byte_network network_;
  std::vector<process> processes_;
  std::map<cluster::connection_id, std::size_t> owners_;
  std::vector<sent_message> messages_;
  std::map<std::string, mortal> mortals_;
  bool disturbed_ = false;
  bool damaged_ = false; // A bit was flipped.
  std::string violation_;
  counters counts_;
  std::uint64_t trace_ = 0xcbf29ce484222325U;
};

template <class F>
void link_world::later(std::size_t i, duration delay, F what) {
  queue_.after(
    delay, [this, i, incarnation = processes_[i].incarnation, what = std::move(what)] {
      if (processes_[i].running && processes_[i].incarnation == incarnation)
        what();
    });
}

} // namespace troupe::test

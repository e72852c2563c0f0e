/// Clients that write and read the data of a simulated cluster, and record what they see.
/// Each client connects to a node, sends some operations at once, and waits for all answers.
/// Operations that failed for sure are not recorded; others without an answer may have happened. At
/// the end, the history of every key must be linearizable (design invariant I10). All operations
/// are valid, so an error or a malformed answer is a violation, which fails the run.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/check/ledger.hpp"
#include "apps/lab/check/linearizability.hpp"
#include "apps/lab/plan/run_trace.hpp"
#include "apps/lab/world/data_connection.hpp"
#include "apps/lab/world/machine.hpp"
#include "apps/lab/world/quiet_periods.hpp"
#include "apps/lab/world/replica_watch.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace troupe::lab {

struct world_clients_config {
  std::size_t client_count = 4;
  duration think_max = std::chrono::milliseconds{160}; ///< Longest pause between batches.
  /// Operations that a client sends at once.
  std::size_t pipeline_max = 4;
  /// After this time without an answer, the result of an operation is unknown.
  duration deadline = std::chrono::seconds{5};
  /// The fraction of reads that rely on the master's lease. The others use Raft's read index.
  double lease_read_ratio = 0.5;
  std::size_t shard_count = 1;
  std::size_t keys_per_shard = 3;
  /// Whether clients also append to ledgers (`ledger.hpp`), often with little time.
  bool keeps_ledgers = false;
  /// Whether dense work fills the few requests that a node accepts. A refused operation backs
  /// off, so it may then be slow without any fault.
  bool competes_for_room = false;
};

/// Call `start`, later `stop`, the checks once `idle`, and finally `judge`.
class world_clients {
public:
  struct environment : probe_environment {
    group_checks* groups = nullptr; ///< Checks acknowledged writes against the logs.
    run_trace* trace = nullptr;
    const quiet_periods* calm = nullptr; ///< Since when node pairs are free of faults.
  };

  world_clients(
    const environment& in, const world_clients_config& config, random_source random);

  void start();

  /// From now on, clients do not begin another operation.
  void stop() { stopped_ = true; }

  /// Whether all operations have ended.
  [[nodiscard]] bool idle() const { return under_way_ == 0; }

  /// Writes to each shard through each node, and reads the ledgers. All must succeed. Poll `idle`.
  /// @pre the cluster is idle, and no fault is left.
  void check();

  /// After `check`: writes large values to each shard through each node.
  void write_large_values();

  /// After `write_large_values`: reads such a value four times at once through each node. The
  /// answers fill small queues between nodes, and must not get stuck there.
  void check_large_answers();

  [[nodiscard]] std::uint64_t acked_count() const { return acked_count_; }
  [[nodiscard]] std::uint64_t unknown_count() const { return unknown_count_; }

  /// The number of writes that were sent again after their answer.
  [[nodiscard]] std::uint64_t repeat_count() const { return connecting_.repeat_count; }

  /// The shards that have acknowledged a write which began at or after `since`.
  [[nodiscard]] std::set<shard_id> shards_written_since(duration since) const;

  struct judgement {
    std::vector<std::string> violations;
    std::size_t judged = 0;    ///< Key histories checked.
    std::size_t undecided = 0; ///< Histories for which the search gave up.
  };
  /// Checks the history of each key for linearizability.
  [[nodiscard]] judgement judge() const;

private:
  enum class answers : std::uint8_t {
    quick_if_undisturbed,
    late, ///< Large writes take long over small windows.
    quick,
  };

  struct operation {
    std::size_t client = 0;
    std::size_t key = 0; ///< An index into `keys_`.
    std::size_t generation = 0;
    register_operation seen;
    std::shared_ptr<data_connection> through;
    duration begun{};
  };
  using operation_ptr = std::shared_ptr<operation>;

  /// The search for an order takes exponential time. So a key is replaced before its
  /// history becomes too long.
  struct key_state {
    std::string tag; ///< Decides on its slot.
    std::size_t generation = 0;
    std::size_t operations = 0;
    std::size_t unknown = 0;
    std::string last_seen{};
  };

  struct client_state {
    std::shared_ptr<data_connection> connection;
    std::size_t under_way = 0;
  };

  void for_each_pair(const std::function<void(std::size_t, std::size_t)>& begin);
  void think(std::size_t client);
  void begin(std::size_t client);
  void renew(std::size_t client, std::size_t key);
  void append_to_ledger(std::size_t client);
  void read_own_entry(
    const std::string& name, const std::string& text, const router::seen_record& seen);
  void
  check_ledger(const std::string& name, const std::shared_ptr<data_connection>& through);
  void begin_one(std::size_t client, std::size_t key, register_call what);
  [[nodiscard]] bool connect(client_state& x);
  [[nodiscard]] std::size_t pick_key();
  [[nodiscard]] std::string name_of(const operation& x) const;
  [[nodiscard]] key_state* present_key(const operation& x);
  void command(const operation_ptr& x);
  void write(const operation_ptr& x);
  void read(const operation_ptr& x);
  void answered(const operation_ptr& x, const router::data_reply& reply);
  void misanswered(const operation_ptr& x, const std::string& reply);
  void failed(const operation_ptr& x, const error& why);
  [[nodiscard]] bool undisturbed(const operation& x) const;
  [[nodiscard]] bool must_be_quick(const operation& x) const;
  void done(const operation_ptr& x, const std::string& how);
  [[nodiscard]] std::int64_t stamp();

  environment in_;
  world_clients_config config_;
  random_source random_;
  data_connection::environment connecting_;
  std::vector<client_state> clients_;
  std::vector<key_state> keys_;
  std::map<std::string, std::vector<register_operation>> histories_;
  std::map<std::string, std::vector<ledger_entry>> ledgers_;
  std::size_t ledger_entry_count_ = 0;
  std::map<shard_id, duration> last_begun_; // The last acknowledged write of each shard.
  std::uint64_t value_count_ = 0;
  std::int64_t stamp_ = 0;
  std::size_t under_way_ = 0;
  std::uint64_t acked_count_ = 0;
  std::uint64_t unknown_count_ = 0;
  bool stopped_ = false;
  bool checking_ = false;
  answers expected_ = answers::quick_if_undisturbed;
};

} // namespace troupe::lab

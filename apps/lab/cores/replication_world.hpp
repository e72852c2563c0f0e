/// A shard group in virtual time: hosts, a network, clients and a nemesis.
///
/// A run uses one seed, one thread and one queue of events. It has two phases. In the
/// first, faults strike, and every property is checked after every event. Then all
/// faults end, and the group must recover.
#pragma once

#include "apps/lab/cores/partner_shard.hpp"
#include "apps/lab/cores/replication_clients.hpp"
#include "apps/lab/cores/replication_host.hpp"
#include "apps/lab/cores/replication_members.hpp"
#include "apps/lab/cores/replication_nemesis.hpp"
#include "apps/lab/cores/replication_network.hpp"
#include "apps/lab/cores/replication_options.hpp"
#include "apps/lab/cores/slave_readers.hpp"
#include "apps/lab/cores/slot_movers.hpp"
#include "apps/lab/plan/simulation.hpp"

#include <functional>
#include <iosfwd>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::lab {

class replication_world {
public:
  /// Writes the trace to `trace`, too, unless that is null.
  replication_world(const replication_options& options, std::ostream* trace);

  /// Runs both phases, and checks the histories. With `until`, stops at that time
  /// without the last checks. Throws `property_violated`.
  void run(std::optional<duration> until);

  /// Stores counts, faults and trace in `result`.
  void tell(sim_result& result) const;

private:
  [[nodiscard]] storage::founding make_founding() const;
  void make_hosts();
  /// Without a founding, the replica joins the group.
  replication_host& add_host(std::optional<storage::founding> with);
  void make_members();
  void make_movers();
  void make_network();
  void make_nemesis();
  void make_clients();
  void make_readers();

  [[nodiscard]] replication_host& host_of(replica_id x);
  void client_write(std::size_t to, storage::write_request request);
  void client_read(std::size_t to, storage::read_request request);
  void arrived(std::size_t to, const storage::read_request& request);
  void mover_asks(shard_id shard, std::size_t to, storage::move_request request);
  /// Whether a client sends its request to the partner. Some clients have an old slot map.
  [[nodiscard]] bool goes_to_partner(slot in);
  void deliver(const storage::answer& x);
  void answer(const storage::answer& x, const replication_host& from);
  void count(const std::string& what) { ++counters_[what]; }

  void check_leases();
  void heal();
  void check_liveness();
  /// Runs until `done` returns true. Returns false when that has not happened before
  /// `end`.
  bool run_until(time_point end, const std::function<bool()>& done);
  [[nodiscard]] bool converged();
  [[nodiscard]] std::string describe_hosts() const;

  replication_options options_;
  event_queue events_;
  random_source random_;
  run_trace trace_;
  std::map<std::string, std::uint64_t> counters_;
  fault_counts faults_;
  replication_checker checker_;
  slot_checker slots_;
  std::vector<std::unique_ptr<replication_host>> hosts_;
  std::unique_ptr<replication_network> network_;
  std::unique_ptr<replication_nemesis> nemesis_;
  std::unique_ptr<replication_members> members_; ///< Null if they do not change.
  std::unique_ptr<partner_shard> partner_;       ///< Both null if no slots move.
  std::unique_ptr<slot_movers> movers_;
  std::unique_ptr<replication_clients> clients_;
  std::unique_ptr<slave_readers> readers_;
};

} // namespace troupe::lab

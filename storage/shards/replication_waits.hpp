/// Clients that wait until enough slaves have a record (the command WAIT).
#pragma once

#include "storage/replica/output.hpp"
#include "storage/replica/state.hpp"

#include <cstdint>
#include <map>
#include <vector>

namespace troupe::storage {

class replication_waits {
public:
  struct wait {
    position at; ///< All slaves have {0, 0}.
    std::uint32_t replica_count = 0;
    time_point deadline;
  };
  struct ended {
    ticket who;
    bool at_master = true;         ///< False if this replica is not the master.
    std::uint32_t replica_count{}; ///< Slaves that have the record.
  };

  void add(ticket who, const wait& x) { waits_.emplace(who, x); }

  /// Removes and returns the waits that have ended. O(waits * replicas).
  [[nodiscard]] std::vector<ended> take_ended(const replica_state& s, time_point now);

  [[nodiscard]] time_point next_deadline() const;

private:
  std::map<ticket, wait> waits_;
};

} // namespace troupe::storage

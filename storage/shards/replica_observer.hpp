/// Callbacks for all events of a shard's replica, whose Raft state machine is `core`. Simulations
/// check invariants with them; production records when a node leads (apps/node/masterships.hpp).
#pragma once

#include "actors/base/noncopyable.hpp"
#include "storage/replica/output.hpp"
#include "storage/shards/open_replica.hpp"

namespace troupe::storage {

class replica;

class replica_observer : public noncopyable {
public:
  virtual ~replica_observer() = default;

  /// A replica starts with the files in `found`. `core` has handled no event yet.
  virtual void started(const replica& core, const opened_replica& found) = 0;

  /// The core has handled an event. `out` will be performed.
  virtual void handled(const replica& core, const replica_output& out) = 0;

  /// The replica sends a message to another one.
  virtual void sending(const replica& core, const message& x) = 0;

  /// A peer's snapshot, `rows`, has replaced log and database. `core` still has the old state.
  virtual void store_replaced(const replica& core, const store& rows) = 0;

  /// The replica ends. `core` is destroyed afterwards.
  virtual void ended(const replica& core) = 0;
};

} // namespace troupe::storage

/// Reads pages of a shard's outbox as of the last commit. The *outbox* holds the messages that
/// entities (persistent actors) have yet to send. The shard's database (*store*) applies committed
/// log records up to half a second late, so this class keeps them and overlays them on its rows.
/// Not thread-safe. Cost: a page O(its slots + its rows + records that the store may lack).
#pragma once

#include "storage/shards/outbox_actor.hpp"

#include <deque>
#include <memory>
#include <vector>

namespace troupe::storage {

/// Whether the record changes outbox rows or drops hash slots, so that `add` must get it.
[[nodiscard]] bool concerns_outbox(const record& x);

class outbox_pages {
public:
  /// Sets the store and slots to read. Returns the slots that have arrived since the last call.
  std::vector<slot_range> open(const outbox_opened& x);

  /// Keeps newly committed records, and returns the outbox rows that they write.
  [[nodiscard]] std::vector<outbox_row> add(const outbox_committed& x);

  /// Reads a page. Throws `unreadable_row`, except for a damaged store, whose replica ends soon.
  /// @pre `open` was called.
  [[nodiscard]] outbox_page read(const read_outbox& what) const;

private:
  void forget_up_to(lsn applied);
  [[nodiscard]] bool is_losing_slots() const;

  std::shared_ptr<const store> rows_;
  std::vector<slot_range> slots_;
  std::deque<record_ptr> unapplied_;
};

} // namespace troupe::storage

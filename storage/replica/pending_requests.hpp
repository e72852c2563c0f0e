/// The requests whose records a master has appended, and that its store lacks. The
/// deduplication table learns of a request only when the store gets its record.
///
/// Cost: O(1) for a request with a higher number than all earlier ones of its client, which is
/// the usual case; else O(requests of the client). `stored` is O(requests).
#pragma once

#include "storage/model/record.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

#include <tsl/robin_map.h>

namespace troupe::storage {

class pending_requests {
public:
  /// @pre the request is not pending.
  void add(const request_id& request, lsn seq);

  /// Returns the record of the request; 0 if it is not pending.
  [[nodiscard]] lsn find(const request_id& request) const;

  /// The store has all records up to `last`.
  void stored(lsn last);

  [[nodiscard]] std::size_t client_count() const { return clients_.size(); }

private:
  struct entry {
    std::uint64_t number = 0;
    lsn seq;
  };

  struct of_client {
    // No entry has a higher number. Spares `find` a cache miss.
    std::uint64_t highest = 0;
    std::vector<entry> entries; // Ascending by number; not empty.
  };

  struct client_hash {
    std::size_t operator()(const client_id& x) const;
  };

  tsl::robin_map<client_id, of_client, client_hash> clients_;
};

} // namespace troupe::storage

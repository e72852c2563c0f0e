/// The client writes that a shard's Raft leader has logged but not applied yet. The leader detects
/// retries of them here, because its deduplication table learns only of applied requests.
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
  /// Notes that `request` was logged at the index `seq`. @pre the request is not pending.
  void add(const request_id& request, slot in, lsn seq);

  /// Returns the log index of the request; 0 if it is not pending.
  [[nodiscard]] lsn find(const request_id& request) const;

  /// Whether a later request of the same client to this slot is pending.
  [[nodiscard]] bool has_later(const request_id& request, slot in) const;

  /// Forgets the requests up to the log index `last`, which are now applied.
  void stored(lsn last);

  [[nodiscard]] std::size_t client_count() const { return clients_.size(); }

private:
  struct entry {
    std::uint64_t number = 0;
    lsn seq;
    slot in;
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

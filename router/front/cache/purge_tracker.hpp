/// Invalidates (*purges*) the response caches of all load balancers (*fronts*). On one node, it
/// writes purges to the catalog (the cluster's replicated metadata), applies those of others, and
/// says how long the cache may be trusted. Does no I/O; not thread-safe.
///
/// One record in the catalog has the latest purges, as *labels* (URLs or tags), and the fronts that
/// use a cache. A front trusts its cache for `lease` from the *beginning* of a read that lists it.
/// A purge is written into that record. It is complete when all fronts that the record lists have
/// confirmed it, or one `lease` after the write. Membership plays no part: a node that others take
/// for dead, or do not know yet, is in the record or has no lease.
///
/// A front that does not confirm is marked, and gets no lease from a record with its mark. A
/// living one removes the mark. Any node that has seen the same mark for `lease` removes the
/// front, so that later purges do not wait for it.
///
/// Invariant: after a purge has ended without failure, each node has removed its labels or does
/// not trust its cache. It needs linearizable reads, and clocks whose rates differ by under 5 %.
#pragma once

#include "actors/base/time.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace troupe::router::front {

struct purge_record {
  std::uint64_t last = 0;          ///< The sequence number of the last label.
  std::vector<std::string> labels; ///< The latest; the numbers have no gaps.

  /// Node id -> 0, or a mark if the front failed to confirm. Each record version uses a new mark.
  std::map<std::string, std::uint64_t> fronts;

  friend bool operator==(const purge_record&, const purge_record&) = default;
};

[[nodiscard]] std::string encode_purges(const purge_record& x);
[[nodiscard]] std::optional<purge_record> decode_purges(const std::string& bytes);

class purge_tracker {
public:
  static constexpr duration lease = std::chrono::seconds{2};
  static constexpr duration lease_wait = lease + lease / 20; ///< With clock drift.
  static constexpr duration read_interval = std::chrono::milliseconds{250};

  /// A request fails if the catalog has not answered it by then.
  static constexpr duration timeout = std::chrono::seconds{5};

  struct write {
    purge_record record;
    std::uint64_t expected = 0; ///< The version that it replaces; 0 for none.
  };

  /// Asks `node` to `confirm`. Report its success with `confirmed`.
  struct confirm_request {
    std::string node;
    std::uint64_t number = 0; ///< The last label that `node` must have removed.
  };

  struct ending { ///< The result of a `purge` or `confirm` request.
    std::uint64_t request = 0;
    bool has_failed = false;  ///< A purge may still take effect.
    std::uint64_t number = 0; ///< The sequence number of the last label covered.
    std::size_t confirmed_count = 0;
    std::size_t silent_count = 0; ///< Fronts whose leases have ended instead.
  };

  /// What the caller must do, in this order.
  struct output {
    std::vector<std::string> remove;       ///< Labels to remove from this node's cache.
    std::optional<time_point> trust_until; ///< The new end of this cache's lease.
    std::optional<write> put;              ///< Answer with `written` or `failed`.
    bool read = false; ///< Read the record. Answer with `seen` or `failed`.
    std::vector<confirm_request> confirm_requests;
    std::vector<ending> endings;
    time_point wake_at = time_point::max(); ///< When to call `tick`.
  };

  explicit purge_tracker(std::string self) : self_{std::move(self)} {}

  /// Sets whether any route has a cache. If not, only `purge` and `confirm` cause catalog reads.
  [[nodiscard]] output use_cache(bool is_used, time_point now);

  /// Purges `labels` on all nodes, retrying until written. `request` names the `ending`; 0: none.
  [[nodiscard]] output
  purge(std::uint64_t request, const std::vector<std::string>& labels, time_point now);

  /// Ends `request` when this node has removed the labels up to `number`.
  [[nodiscard]] output
  confirm(std::uint64_t request, std::uint64_t number, time_point now);
  [[nodiscard]] output confirmed(const confirm_request& x, time_point now);

  /// These report the result of `output::read` or `output::put`.
  [[nodiscard]] output seen(std::uint64_t version, const purge_record& x, time_point now);
  [[nodiscard]] output written(time_point now);
  [[nodiscard]] output failed(time_point now); ///< A conflict is a failure, too.
  [[nodiscard]] output tick(time_point now);

private:
  /// Purges that are written together.
  struct batch {
    std::set<std::string> labels;
    std::map<std::uint64_t, time_point> deadlines; // By request.
  };

  /// A batch that is written, and waits for confirmations.
  struct round {
    std::vector<std::uint64_t> requests;
    std::set<std::string> missing;
    std::size_t front_count = 0;
    time_point ends{};
  };

  struct sighting {
    std::uint64_t value = 0;
    time_point at{};
  };

  void adopt(const purge_record& x, time_point now, output& out);
  [[nodiscard]] purge_record
  changed(purge_record x, std::uint64_t version, time_point now);
  void add_labels(const std::set<std::string>& labels);
  void end_requests(time_point now, output& out);
  void end_rounds(time_point now, output& out);
  [[nodiscard]] time_point next_read() const;
  [[nodiscard]] output finish(output out, time_point now);

  std::string self_;
  bool is_used_ = false;
  std::optional<std::uint64_t> applied_; // None before the first read.

  bool is_busy_ = false; // A read or write of the catalog is under way.
  time_point began_ = time_point::min();
  time_point rests_until_ = time_point::min();
  time_point next_write_ = time_point::min();
  purge_record writing_;

  batch waiting_;
  batch sent_;
  std::map<std::uint64_t, round> rounds_;           // By number.
  std::map<std::uint64_t, sighting> confirmations_; // By request: number and deadline.
  std::set<std::string> silent_;                    // These fronts will be marked.
  std::map<std::string, sighting> marks_;           // When this node first saw each.
};

} // namespace troupe::router::front

/// The client with which `troupe redis` writes to the cluster. All functions block, and retry their
/// rpcs after transient errors, such as a failover, until the timeout.
#pragma once

#include "apps/base/admin_client.hpp"
#include "apps/redis/steps.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace troupe::apps::redis {

/// An encoded Redis command for the shard that owns the hash slot `in`.
struct slot_call {
  slot in;
  storage::command what;
  bool is_read = false;
};

/// Executes the calls, each possibly twice, and returns their RESP2 replies in the same order.
using call_sender
  = std::function<expected<std::vector<std::string>>(std::span<const slot_call>)>;

class target {
public:
  /// `client` must outlive this object.
  target(admin_client& client, duration timeout) : client_{&client}, timeout_{timeout} {}

  /// Connects to a node, and fetches `value_bytes_max`. Call this first.
  [[nodiscard]] error connect(const std::string& address);
  [[nodiscard]] std::size_t value_bytes_max() const { return value_bytes_max_; }

  /// Sets a callback that runs before each rpc. The callback must not send an rpc.
  void call_meanwhile(std::function<void()> x) { meanwhile_ = std::move(x); }

  /// Call before writing keys. The cluster groups its databases in named *sets*. Creates the set of
  /// the standalone (non-cluster) Redis port if that set is a target. Warns if keys go to the
  /// default ("common") set, which clients of that port's URL do not see.
  [[nodiscard]] error prepare(const database_map& databases);

  /// Looks up the id and the settings of the database `x`.
  [[nodiscard]] expected<target_database> open(const database_name& x);
  /// Marks `x` as replicating a Redis, which blocks client writes, or removes the mark.
  [[nodiscard]] error set_followed(const database_name& x, bool is_followed);
  /// Deletes all keys of `x`.
  [[nodiscard]] error flush(const database_name& x);

  /// Passes the keys to `each` in pages, which may be empty, until it returns an error.
  [[nodiscard]] error scan(
    const database_name& x,
    const std::function<error(const std::vector<std::string>&)>& each);

  /// See `call_sender`.
  [[nodiscard]] expected<std::vector<std::string>> send(std::span<const slot_call> calls);
  [[nodiscard]] call_sender sender() {
    return [this](std::span<const slot_call> calls) { return send(calls); };
  }

  /// Compare-and-swap of the import's progress record, from `present` to `next` (none: only read).
  /// Returns the record as stored afterwards. `database` is the `terms.id` that `open` returns.
  [[nodiscard]] expected<std::string> exchange_record(
    std::uint32_t database, const std::string& present,
    const std::optional<std::string>& next);

private:
  /// `accept` may find an error in the reply.
  template <class Query, class Accept>
  [[nodiscard]] error ask(const Query& query, Accept accept);

  admin_client* client_;
  duration timeout_;
  std::size_t value_bytes_max_ = 0;
  std::function<void()> meanwhile_;
};

} // namespace troupe::apps::redis

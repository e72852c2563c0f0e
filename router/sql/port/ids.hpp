/// Cluster-wide AUTO_INCREMENT values for sharded SQL tables, and LAST_INSERT_ID(). Nodes reserve
/// blocks at the *keeper*, a central coordinator. *Given* ids come from clients. A slot is a shard.
#pragma once

#include "actors/base/time.hpp"
#include "router/sql/map/map.hpp"
#include "router/sql/protocol/packet.hpp"

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

/// The ids of one table that this node has reserved. A block lasts a second. So a node that is cut
/// off soon stops using it, and ids stay dense while inserts are rare.
class id_block {
public:
  static constexpr auto life = duration{std::chrono::seconds{1}};

  /// Takes `count` consecutive ids above `above`, and returns the first. None: ask the keeper.
  [[nodiscard]] std::optional<std::uint64_t>
  take(std::uint64_t count, std::uint64_t above, time_point now);

  /// Returns how many ids to request from the keeper when a statement needs `count`.
  [[nodiscard]] std::uint64_t wanted(std::uint64_t count, time_point now) const;

  /// The keeper has reserved `count` from `first` on. The caller keeps the first `used`.
  /// `now` is the time of the query.
  void
  granted(std::uint64_t first, std::uint64_t count, std::uint64_t used, time_point now);

private:
  std::uint64_t next_ = 0;
  std::uint64_t end_ = 0; // The counter is at least this.
  std::uint64_t taken_ = 0;
  time_point since_;
};

/// The ids that a statement is about to write. No look-up finds their rows yet.
struct id_claim {
  slots_by_id given; ///< Maps each given id to the slot of its row.
  /// The ranges of generated ids: maps the last id of each range to the first.
  std::map<std::uint64_t, std::uint64_t> generated;

  /// Whether the statement may write one of these ids to another slot.
  [[nodiscard]] bool contests(const slots_by_id& ids) const;
};

/// What a node knows about the ids of one table.
struct table_ids {
  id_block block;
  std::uint64_t floor = 0;   ///< Clients may give ids up to here, so none is generated.
  std::uint64_t settled = 0; ///< Given ids up to this one need no check at `map_version`.
  std::uint64_t map_version = 0; ///< A version of the sharding map.
  std::vector<std::weak_ptr<const id_claim>> claims;

  /// Registers an empty claim, which counts as long as the caller keeps the pointer.
  [[nodiscard]] std::shared_ptr<id_claim> add_claim();
  [[nodiscard]] bool contests(const slots_by_id& ids) const; ///< Whether any claim does.
};

/// Builds the duplicate check: for each server group, a query that finds one of `ids` in a slot
/// other than its own. `index` is the id's unique index, and `lock` the locking clause.
[[nodiscard]] std::map<std::string, std::string> id_look_ups(
  const sharding_map& map, std::string_view database, std::string_view table,
  const slots_by_id& ids, std::string_view index, std::string_view lock);

[[nodiscard]] sql_error duplicate_id(std::string_view id, std::string_view index);

/// The ids that the answers of one server have had. An answer does not say whether its id was
/// generated, and only such an id changes LAST_INSERT_ID().
class id_history {
public:
  /// Records an answer's id. `stamp` is the statement's sequence number within the client.
  void add(std::uint64_t id, std::uint64_t stamp);

  /// Records a statement that may have changed the value without telling, such as CALL.
  void add_unknown(std::uint64_t stamp) { unknown_ = newest_ = stamp; }

  /// Returns the stamp of the statement that set the server's LAST_INSERT_ID() to `value`, or 0.
  [[nodiscard]] std::uint64_t stamp_of(std::uint64_t value) const;

  [[nodiscard]] std::uint64_t newest() const { return newest_; } ///< The highest stamp.

private:
  struct entry {
    std::uint64_t id = 0;
    std::uint64_t stamp = 0;
  };

  std::deque<entry> all_;
  std::uint64_t unknown_ = 0; // The last stamp whose id is not known, or not any more.
  std::uint64_t newest_ = 0;
};

} // namespace troupe::sql

/// The online migration of one SQL schema to another group (a master with its slaves), `sql move`:
/// its settings, and its state in the catalog, the cluster's metadata store.
#pragma once

#include "actors/base/config_key.hpp"
#include "actors/base/error.hpp"
#include "actors/base/time.hpp"
#include "router/sql/keeper/world.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

struct schema_move {
  enum class phase : std::uint8_t {
    waiting,
    copying,
    following, ///< The target gets the changes since the copy began.
    comparing, ///< Checksums verify the copy.
    switching, ///< The cutover, during which statements wait.
    cleaning,  ///< The map names the target. The source still has the schema.
    done,
    cancelled,
    refused,
  };

  std::uint64_t id = 0; ///< Later moves have higher ones.
  std::string schema{};
  std::string from{}; ///< The source group.
  std::string to{};   ///< The target group.
  phase now_in = phase::waiting;

  /// A fencing token: rises whenever a node takes the move up. A node with a lower one must stop.
  std::uint64_t claim = 0;

  /// The target had no such schema, so what it has now is a copy that may be dropped.
  bool has_begun = false;
  bool is_cancelled = false; ///< An operator has asked to cancel.
  bool is_refused = false;   ///< It ends as a cancelled one does. `failure` says why.

  std::uint32_t attempts = 0;
  std::string failure{};  ///< Why the last attempt has failed.
  std::uint64_t rows = 0; ///< Copied so far, like `bytes`.
  std::uint64_t bytes = 0;
  std::uint64_t behind_bytes = 0; ///< The part of the source's binlog that is left.
  duration pause{};               ///< The longest time for which the schema was paused.
  wall_point ended{};
  std::vector<std::string> events{}; ///< The SQL events that are enabled at the source.

  [[nodiscard]] bool has_ended() const { return now_in >= phase::done; }

  /// The database that has the old tables at the source, once the move is done.
  [[nodiscard]] std::string archive() const;
  bool operator==(const schema_move&) const = default;
};

inline constexpr auto archive_prefix = std::string_view{"troupe_moved_"};

[[nodiscard]] std::string_view to_string(schema_move::phase x);

// -- the entries `sql-move/<id>` of the catalog

[[nodiscard]] std::string move_key(std::uint64_t id);

/// These decode and encode an entry. `read_move` returns none if the value is malformed.
[[nodiscard]] std::optional<schema_move> read_move(std::string_view value);
[[nodiscard]] std::string print_move(const schema_move& x);

/// Reads all moves from the catalog, the oldest first. Throws ec::malformed.
[[nodiscard]] std::vector<schema_move> all_moves(sql::world& world);

/// Applies `change` to a move by compare-and-set. Throws ec::not_found if its entry is gone.
schema_move change_move(
  sql::world& world, std::uint64_t id, const std::function<void(schema_move&)>& change);

void forget_move(sql::world& world, std::uint64_t id); ///< Deletes the move's entry.

struct move_config {
  /// How long a move may pause statements before it gives up, to try again later.
  std::chrono::milliseconds move_pause_max{2'000};
  std::chrono::milliseconds keep_moved{86'400'000}; ///< How long the archive is kept.

  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::sql

/// The sharding map, by which the SQL proxy routes: which *group* (a master with its slaves) has
/// which schema. The catalog, the cluster's metadata store, keeps the map. A sharded database has a
/// *home* schema of its own name, and one schema for each *slot* (shard).
#pragma once

#include "router/sql/protocol/lexer.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

inline constexpr std::uint32_t slots_max = 256;

/// Maps the AUTO_INCREMENT ids that a client has supplied to their slots: `slots_max` if unknown.
/// A negative id is in two's complement.
using slots_by_id = std::map<std::uint64_t, std::uint32_t>;

/// A column, as far as routing depends on it.
struct table_column {
  enum class kind : std::uint8_t {
    other,
    integer,
    bytes, ///< VARBINARY.
    text,  ///< A text in utf8mb4, with a binary collation that does not pad.
  };

  std::string name{};
  kind what = kind::other;
  std::uint32_t size = 0; ///< Bits of an integer, bytes of bytes, characters of a text.
  bool is_unsigned = false;
  bool is_id = false;        ///< AUTO_INCREMENT.
  bool is_invisible = false; ///< `*` and an INSERT without names leave it out.

  /// Its default or ON UPDATE is nondeterministic, like UUID(). The current time does not count.
  bool has_varying_default = false;
  bool operator==(const table_column&) const = default;
};

/// How a table is distributed (`sql table`). Others are ordinary tables of the home schema.
struct table_layout {
  enum class kind : std::uint8_t {
    split,  ///< Each slot has the rows of its keys.
    global, ///< The home schema and each slot have all rows.
    apart,  ///< `schema` has all rows.
  };

  kind what = kind::split;
  std::string key{};    ///< The shard key column, which the table may lack so far.
  std::string schema{}; ///< Only `apart` uses it.
  std::vector<table_column> columns{}; ///< Empty: the table does not exist.

  /// Finds a column by name, ignoring case. Null if there is none.
  [[nodiscard]] const table_column* column(std::string_view name) const;
  [[nodiscard]] const table_column* id_column() const;
  bool operator==(const table_layout&) const = default;
};

struct sharded_database {
  std::uint32_t slots = 0;
  std::map<std::string, table_layout, std::less<>> tables{};

  /// The running job, such as DDL. 0: none. Meanwhile none of its schemas may be held.
  std::uint64_t job = 0;

  /// Increases when a job begins. A move that has begun before has to begin again.
  std::uint64_t jobs_begun = 0;
  bool operator==(const sharded_database&) const = default;
};

struct sharding_map {
  std::uint64_t version = 0; ///< Increases with each change.

  /// The group of each schema of a sharded database, and of each database that was placed or
  /// moved. Any other database belongs to the one group that has it.
  std::map<std::string, std::string, std::less<>> groups{};

  /// The names of sharded databases, and of their tables and keys, are ASCII.
  std::map<std::string, sharded_database, std::less<>> sharded{};

  /// Schemas in the cutover of a move to another group. New statements for them wait.
  std::set<std::string, std::less<>> held{};

  /// Returns null if the database is not sharded.
  [[nodiscard]] const sharded_database* find(std::string_view database) const;

  /// Null for an ordinary table.
  [[nodiscard]] const table_layout*
  find(std::string_view database, std::string_view table) const;

  /// Returns the group that has `schema`; empty if the map does not say.
  [[nodiscard]] std::string_view group_of(std::string_view schema) const;

  /// Returns "shop" for "shop__07" if "shop" is a sharded database. Otherwise empty.
  [[nodiscard]] std::string_view database_of(std::string_view schema) const;

  /// The slots of a sharded database in their order, and then the schemas of tables apart.
  [[nodiscard]] std::vector<std::string> schemas_of(std::string_view database) const;

  /// Returns the databases that are sharded, placed or moved.
  [[nodiscard]] std::vector<std::string> databases() const;

  /// Whether the group has a schema of the database.
  [[nodiscard]] bool uses(std::string_view database, std::string_view group) const;

  /// The schemas and tables of one database, without version, job and holds.
  [[nodiscard]] sharding_map part_of(const std::string& database) const;

  /// Whether a server's copy of the map (keeper/marks.hpp), of version `marked`, outdates this one.
  /// A copy in a `group` that the database does not use is ignored: it may be another cluster's.
  [[nodiscard]] bool lags(
    std::string_view database, std::uint64_t marked, std::string_view group = {}) const;

  bool operator==(const sharding_map&) const = default;
};

/// Returns a slot's schema name: "shop__07". All slots of a database have two digits, or all three.
[[nodiscard]] std::string
slot_schema(std::string_view database, std::uint32_t slot, std::uint32_t slots);

/// The schema in which a job's statement is tried first: "shop__try".
[[nodiscard]] std::string trial_schema(std::string_view database);

/// Whether a schema has the name that a slot of the database would have.
[[nodiscard]] bool
is_named_as_sql_slot(std::string_view schema, std::string_view database);

/// `CRC32(key) % slots`, as a server computes it. An integer is in its plain decimal form.
[[nodiscard]] std::uint32_t slot_of_key(std::string_view key, std::uint32_t slots);

/// Returns the error text for a database that is unusable because the map `lags`.
[[nodiscard]] std::string text_for_outdated(std::string_view database);

/// A name in backticks.
[[nodiscard]] std::string quoted_name(std::string_view name);

/// A statement template: `in` returns the statement with another slot's schema name filled in.
class slot_text {
public:
  slot_text() = default;

  /// @param text names `schema` in backticks, and with a dot behind it.
  slot_text(std::string text, std::string_view schema, const sql::syntax& syntax);

  [[nodiscard]] std::string in(std::string_view schema) const;

private:
  std::string text_;
  std::vector<std::size_t> names_; // Where the name begins, behind its backtick.
  std::size_t name_bytes_ = 0;
};

} // namespace troupe::sql

/// The SQL proxy's planner: decides from a statement and the sharding map which schemas run what.
/// A statement that is not understood is refused if it may name a table of the map, and passed on
/// otherwise. Plans name schemas; the proxy looks up their *groups* (master and slaves). A *slot*
/// is a schema with one shard of the rows. A *global* table has a copy in each slot and in the
/// *home* schema, which has the database's own name. An *id* is an AUTO_INCREMENT value.
#pragma once

#include "router/sql/map/map.hpp"
#include "router/sql/merge/merge.hpp"
#include "router/sql/protocol/lexer.hpp"
#include "router/sql/protocol/packet.hpp"
#include "router/sql/protocol/settings.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

struct plan_context {
  const sharding_map* map = nullptr;
  std::string_view database{}; ///< The current one. May be empty.
  sql::syntax syntax{};
  sql::settings settings{}; ///< The session's variables. May be empty.
  std::size_t merge_bytes_max = std::size_t{8} << 20; ///< Limits a merge's input.

  /// The client gets binary rows, with columns that a text would round.
  bool needs_all_bits = false;

  bool takes_many = false; ///< The client may send several statements in one text.
  bool is_whole = true;    ///< False: the text is only the beginning of a long one.

  /// `?` stands for some value, as in a statement that is prepared or comes from a log.
  bool has_parameters = false;
  bool has_set_insert_id = false; ///< See `plan::sets_insert_id`.

  std::optional<std::uint64_t> first_id{};  ///< See `plan::kind::needs_ids`.
  std::optional<std::uint64_t> insert_id{}; ///< See `plan::kind::needs_insert_id`.
};

/// What one schema executes. The text names its tables with their schema.
struct plan_piece {
  std::string schema;
  std::string text;
};

struct plan {
  enum class kind : std::uint8_t {
    plain,   ///< Goes unchanged to the group that has `databases`.
    refused, ///< See `why`.

    // These are unchanged, too. Other forms than the usual ones are refused, or plain.
    use,             ///< `name` is the database.
    create_database, ///< `name`
    drop_database,   ///< `name`
    show_databases,  ///< May have LIKE or WHERE.
    accounts, ///< Users, roles, rights. `name`: the one database whose rights change.
    set_role, ///< SET ROLE
    begin,    ///< See `takes_snapshot` and `is_read_only`.
    commit,   ///< See `chains`. Not with RELEASE.
    rollback, ///< Like `commit`.
    next_transaction, ///< SET TRANSACTION, without SESSION or GLOBAL.
    savepoint,        ///< `name`, in lower case. Likewise for the next two.
    release_savepoint,
    rollback_to_savepoint,
    unlock_tables,
    set_transactions, ///< SET @troupe_transactions. `name`: "one", "several", or empty.

    // These use tables of the map, all of the database `name`.
    one,    ///< The answer to the only piece is the client's.
    append, ///< Reads. The rows of the pieces follow each other.
    merge,  ///< `merge` reads the schemas of the pieces, which have no texts.
    write,  ///< All pieces take effect or none, and their counts are added.
    copies, ///< A `write` to a global table. The first piece, at home, gives the answer.
    each, ///< ANALYZE TABLE or the like. Executed without a transaction; answered as `append`.
    lock_tables, ///< Each text is a part of the list behind LOCK TABLES.
    define, ///< DDL on `tables`, run as a job. The only piece's text names no database.

    needs_ids, ///< Plan again, with `id_count` ids of `tables[0]` from `first_id` on.
    needs_insert_id, ///< Plan again, with the value of LAST_INSERT_ID() as `insert_id`.
  };

  kind what = kind::plain;

  /// The bytes of the text that belong to this statement, with its `;`. If only blanks and
  /// comments follow, or it is a compound statement, this is all of the text.
  std::size_t length = 0;

  sql_error why{};    ///< The error for `refused`.
  std::string name{}; ///< Depends on `what`; see `kind`.

  /// The databases whose tables or routines a plain statement uses, each once. A name without a
  /// database, and DATABASE(), count for the current one. Those of the server, such as `mysql`
  /// and `information_schema`, are left out.
  std::vector<std::string> databases{};

  /// Texts in a query of `information_schema` that may be names of databases.
  std::vector<std::string> mentioned{};

  std::vector<plan_piece> pieces{};
  std::shared_ptr<sql::merge> merge{};
  std::vector<std::string> tables{};

  /// For a `write` that assigns the key: the slot of that value. If it changes a row of another
  /// slot, it has to be undone and refused.
  std::string only_schema{};

  /// For `one`: only its server knows what LAST_INSERT_ID() is afterwards. Such a plan has
  /// `only_schema`, too, so it cannot become a part of a bulk write.
  bool assigns_insert_id = false;

  /// The statement for a slot, if it reads only global tables and any schema will do.
  std::optional<slot_text> in_any_slot{};

  std::uint64_t id_count = 0; ///< Counts the ids that troupe generates.
  /// The highest id that the client has given to a row of `tables[0]`.
  std::uint64_t highest_id = 0;
  slots_by_id given_ids{}; ///< The ids that the client has supplied, with their slots.

  bool writes = false;         ///< It may change rows.
  bool commits = false;        ///< A server commits the transaction before it.
  bool uses_variables = false; ///< It names a user variable, other than those of troupe.
  bool asks_last = false;      ///< FOUND_ROWS(), ROW_COUNT(), or warnings.
  bool asks_insert_id = false; ///< A plain statement has LAST_INSERT_ID() or the like.
  bool takes_snapshot = false; ///< WITH CONSISTENT SNAPSHOT
  bool is_read_only = false;
  bool chains = false; ///< AND CHAIN

  bool locks = false;   ///< FOR UPDATE and the like.
  bool may_end = false; ///< Its text does not show whether it commits or rolls back.
  bool enables_autocommit = false;
  bool calls_function = false; ///< Calls a stored function, which may write.
  bool sets_insert_id = false; ///< Sets the variable `insert_id`.
  bool is_by_id = false; ///< A `write` of the row with one id, in whichever slot it is.
  bool needs_one_slot = false;  ///< It has LIMIT or RETURNING, too.
  bool needs_gap_locks = false; ///< `copies` that depend on rows which they do not write.
  bool skips_errors = false;    ///< `copies` that change or delete rows with IGNORE.
  std::chrono::duration<double> time_max{}; ///< Limits all pieces together. 0: no limit.
};

/// The savepoint that undoes the pieces of a write within the client's transaction.
inline constexpr auto own_savepoint = std::string_view{"troupe_statement"};

/// Limits the pieces of one statement together, because each slot may get all of its text.
inline constexpr std::size_t pieces_bytes_max = std::size_t{64} << 20;
[[nodiscard]] sql_error pieces_too_long();

/// Plans the first statement of `text`. Cost: linear in its length and in the number of slots used.
[[nodiscard]] plan plan_sql(std::string_view text, const plan_context& context);

} // namespace troupe::sql

/// Decides from the words of a statement which server may execute it.
///
/// There is no parser, and mistakes do no harm: the slaves refuse whatever writes, with
/// error 1290. The master then gets the statement, and `sql_known_writes` remembers its
/// form.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_set>

namespace troupe::router {

/// Which connection of the session executes a statement.
enum class sql_place : std::uint8_t {
  reader,  ///< A slave, if there is one.
  writer,  ///< The master.
  last,    ///< The one that executed the statement before.
  current, ///< Any: it changes the session, and is repeated on the others.
};

/// Statements that have no effect outside of a transaction.
enum class sql_boundary : std::uint8_t { none, begin, commit, rollback };

struct sql_statement {
  sql_place place = sql_place::writer;

  /// The text has to be repeated on further connections of the session.
  bool is_setting = false;

  /// For a setting: what it sets. It replaces earlier settings with the same subject.
  /// Empty: it replaces none.
  std::string subject{};

  /// Its words say all that it changes in the session.
  bool is_clear = false;

  /// The connection has something that cannot be repeated elsewhere, such as a variable
  /// of the user or a lock. The session must keep it.
  bool keeps_connection = false;

  /// All further statements need the same connection.
  bool keeps_session = false;

  /// It is about the next transaction (SET TRANSACTION), which needs the same connection.
  bool is_for_next = false;

  /// Reads LAST_INSERT_ID().
  bool needs_insert_id = false;

  /// Reads FOUND_ROWS(), which only the connection of the statement before knows.
  bool needs_found_rows = false;

  /// Reads something else about the statement before, such as ROW_COUNT().
  bool is_about_last = false;

  /// KILL, which names a connection of troupe.
  bool is_kill = false;

  /// It certainly does not end a transaction.
  bool is_within_transaction = false;

  sql_boundary boundary = sql_boundary::none;

  /// It certainly writes nothing, even at the master.
  bool is_harmless = false;

  /// Equal for statements that differ in values only.
  std::uint64_t form = 0;

  bool operator==(const sql_statement&) const = default;
};

[[nodiscard]] sql_statement read_sql_statement(std::string_view text);

/// KILL [HARD | SOFT] [CONNECTION | QUERY] N
struct sql_kill {
  std::uint32_t connection = 0;
  bool is_query = false; ///< Ends the statement only.
};

/// None if it does not name a connection by its number.
[[nodiscard]] std::optional<sql_kill> read_sql_kill(std::string_view text);

/// Statements that look like reads, but that slaves have refused.
class sql_known_writes {
public:
  void add(std::uint64_t form) {
    if (forms_.size() >= forms_max) // They are soon learned again.
      forms_.clear();
    forms_.insert(form);
  }
  [[nodiscard]] bool has(std::uint64_t form) const { return forms_.contains(form); }

private:
  static constexpr std::size_t forms_max = 10'000;
  std::unordered_set<std::uint64_t> forms_;
};

} // namespace troupe::router

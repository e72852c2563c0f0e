/// Scans a MySQL server's answer while the SQL proxy streams it to the client. Rows and column
/// definitions are not parsed: only the first byte of each packet is read, to find the end. The end
/// has the server's status and its *reports* (session tracking data), of which the client gets only
/// those it asked for. Servers answer with CLIENT_SESSION_TRACK and without CLIENT_DEPRECATE_EOF.
#pragma once

#include "router/sql/protocol/packet.hpp"
#include "router/sql/protocol/settings.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::sql {

enum class answer_kind : std::uint8_t {
  none,     ///< The server does not answer.
  result,   ///< A statement has any number of results.
  rows,     ///< Further rows of a cursor.
  prepared, ///< The number of a prepared statement, and its parameters and columns.
  fields,   ///< Definitions of columns.
  single,   ///< One packet of any content.
};

/// What the end of an answer says.
struct answer_end {
  std::uint16_t status = 0;
  bool has_status = false;     ///< An error has none.
  std::uint16_t warnings = 0;  ///< Counts those of the last statement.
  std::int64_t row_count = -1; ///< The value of ROW_COUNT().
  std::uint64_t rows = 0;      ///< Counts the rows of the last result.
  std::vector<std::pair<std::string, std::string>> variables; ///< The changed variables.
  std::uint64_t insert_id = 0; ///< 0 if none was generated.
  std::string position;        ///< GTID of the transaction that has been committed.
  std::optional<std::string> database; ///< If it has changed.
  bool changed_session = false;        ///< Variables, temporary tables or the like.
  bool has_hidden_changes = false;     ///< The session has changed, but not said how.
  std::optional<sql_error> failure;
};

/// The reports about its session that a client gets.
struct reports {
  const tracking* wanted = nullptr; ///< Null: all that the server sends.
  bool is_understood = false;       ///< False: the client gets no reports.
};

/// The scanner. For each command, call `begin`, then `read` until `ended`, then `outcome`.
class sql_answer {
public:
  /// Expects the answer to a command whose last packet has the number `command`. The
  /// client gets `statement` as the number of a prepared statement.
  void begin(
    answer_kind kind, std::uint8_t command = 0, std::uint32_t statement = 0,
    sql::reports reports = {});

  /// Reads a part of the answer, and appends to `out` what the client gets of it.
  void read(std::string_view bytes, std::string& out);

  /// The client has sent the file that the server has asked for.
  void file_sent() { wants_file_ = false; }

  /// Forgets the `reports` of `begin`, which point into the session of a client that has left.
  void drop_reports() { reports_ = {}; }

  [[nodiscard]] bool ended() const { return phase_ == phase::end; }

  /// The server asks for a file of the client (LOAD DATA LOCAL).
  [[nodiscard]] bool wants_file() const { return wants_file_; }

  /// The server has sent what the protocol does not allow.
  [[nodiscard]] bool is_malformed() const { return malformed_; }

  [[nodiscard]] const answer_end& outcome() const { return outcome_; }

  /// The number that the server has given to the prepared statement.
  [[nodiscard]] std::uint32_t statement() const { return statement_; }
  [[nodiscard]] std::uint16_t parameter_count() const { return parameter_count_; }

  /// The number of the last packet that has begun.
  [[nodiscard]] std::uint8_t last_number() const { return last_number_; }

private:
  enum class phase : std::uint8_t { first, definitions, rows, end };

  [[nodiscard]] std::size_t wanted() const;
  [[nodiscard]] bool is_short_packet(std::size_t size, char first) const;
  [[nodiscard]] std::size_t pass_whole(std::string_view in);
  void passed(bool is_rest);
  void take(std::string& out);
  void take_ok(std::string_view payload, std::string& out);
  void take_prepared(std::string_view payload);
  void take_eof(std::string_view payload);
  /// Returns those for the client.
  std::string take_changes(std::string_view changes);

  answer_kind kind_ = answer_kind::none;
  phase phase_ = phase::end;
  std::string held_;            // The beginning of a packet, or a whole one.
  std::size_t passing_ = 0;     // Bytes of the present packet that pass unread.
  bool is_continued_ = false;   // The next packet belongs to the present one.
  std::size_t definitions_ = 0; // Groups of definitions that follow.
  std::uint8_t last_number_ = 0;
  bool awaits_ok_ = false; // After the parameters of a procedure.
  bool wants_file_ = false;
  bool malformed_ = false;
  sql::reports reports_;
  answer_end outcome_;
  std::uint32_t statement_ = 0;
  std::uint32_t client_statement_ = 0;
  std::uint16_t parameter_count_ = 0;
};

} // namespace troupe::sql

/// Turns the binlog of one server into statements that make the same changes to one schema at
/// another server, for online moves (`sql move`). It parses no rows: their events pass on in
/// `BINLOG` statements. The statements keep the order of changes, but not transaction boundaries.
/// Sources of the format: sql/log_event.h of MariaDB 10.11, and libbinlogevents of MySQL 8.0.
#pragma once

#include "actors/base/error.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

struct log_place {
  std::uint64_t file = 0; ///< The number at the end of its name.
  std::uint64_t offset = 0;
  auto operator<=>(const log_place&) const = default; // NOLINT(modernize-use-nullptr)
};

/// Returns the number of a binlog file: 7 for "binlog.000007".
[[nodiscard]] std::uint64_t log_number(std::string_view file);

struct log_statement {
  std::string text{};

  /// A format description event. Run it outside a transaction, and again on each new connection.
  bool is_format = false;
};

/// Pass each event to `take`, and execute the results of `take_statements` at the target.
class binlog_replayer {
public:
  /// @param from where the events begin, between two transactions.
  /// @param has_checksums whether the first event has one.
  binlog_replayer(std::string schema, log_place from, bool has_checksums);

  /// Translates the next event. Fails if the statements cannot keep the copy equal, as after DDL.
  /// @param event one whole event with its header, without the leading 0 byte of its packet.
  /// @param seconds the Unix time to stamp on it; the source's would look like lag at the target.
  [[nodiscard]] error take(std::string_view event, std::uint32_t seconds);

  /// Returns the binlog position after the last event taken.
  [[nodiscard]] const log_place& place() const { return place_; }

  /// The size of what `take_statements` would return, roughly.
  [[nodiscard]] std::size_t pending_bytes() const { return pending_bytes_; }
  [[nodiscard]] std::vector<log_statement> take_statements();

  /// Later statements may roll back to a savepoint, so a commit must wait.
  [[nodiscard]] bool has_savepoints() const { return set_savepoints_ > 0; }

  /// Announces a statement that the move itself runs at the source, so that `take` accepts it.
  void expect(std::string statement) { expected_ = std::move(statement); }

  /// Makes commits of unknown XA transactions fail. Call it once no checksum would reveal the loss.
  void reject_unknown_xa() { is_strict_ = true; }

private:
  struct piece {
    enum class kind : std::uint8_t { events, format, statement };
    kind what = kind::events;
    std::string bytes{};
  };

  void take_format(std::string_view event);
  [[nodiscard]] error take_table(std::string_view event);
  [[nodiscard]] error take_rows(std::string_view event, std::uint32_t seconds);
  [[nodiscard]] error take_query(std::string_view event, bool is_compressed);
  [[nodiscard]] error take_statement(std::string_view database, std::string_view text);
  [[nodiscard]] error take_xa(std::string_view text);
  [[nodiscard]] error take_savepoint(std::string_view name, bool rolls_back);
  void take_prepare(bool commits);
  void end_transaction();
  void add(piece x);
  void add_event(std::string event, std::uint32_t seconds, std::string& to) const;
  [[nodiscard]] bool names_schema(std::string_view text) const;

  std::string schema_;
  log_place place_;
  bool has_checksums_;
  bool is_strict_ = false;
  std::string expected_;
  std::string format_;
  std::vector<piece> pending_;
  std::size_t pending_bytes_ = 0;

  // The present statement's events that map the tables of the schema, by their ids.
  std::map<std::uint64_t, std::string> tables_;

  // The state of the present transaction.
  bool has_rows_ = false;
  std::vector<std::string> savepoints_;
  std::size_t set_savepoints_ = 0;       // The first ones, which rows have followed.
  std::optional<std::vector<piece>> xa_; // Its changes wait for its commit.
  std::string xid_;

  std::map<std::string, std::vector<piece>, std::less<>> prepared_; // By their xids.
  std::size_t xa_bytes_ = 0; // In `prepared_` and `xa_`.
};

} // namespace troupe::sql

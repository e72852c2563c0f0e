/// A client's transaction over several groups: what a group has to execute when it joins, and
/// where the transaction may write.
#pragma once

#include "router/sql/protocol/packet.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

/// Where a statement writes.
struct sql_write_target {
  std::string schema;
  std::string group;
  bool is_slot = false; ///< Or that of a table apart.
};

class sql_transaction {
public:
  /// BEGIN or START TRANSACTION, which each group executes when it joins.
  void begin(std::string text, bool is_read_only);

  /// SET TRANSACTION
  [[nodiscard]] std::optional<sql_error> set_next(std::string text);

  /// Names are in lower case.
  [[nodiscard]] std::optional<sql_error> save(const std::string& name, std::string text);
  void release(std::string_view name);
  void roll_back_to(std::string_view name);

  /// The statements for a group that joins.
  /// @param begins it needs a BEGIN even if the client has sent none.
  [[nodiscard]] std::vector<std::string> joining(bool begins) const;

  /// Notes the targets of a statement, unless it returns an error.
  [[nodiscard]] std::optional<sql_error>
  write(const std::vector<sql_write_target>& targets, bool allows_several);

  /// A statement has ended without a transaction.
  void forget_writes() { written_.clear(); }

  /// @param chains the next one begins at once, of the same kind.
  void end(bool chains = false);

  [[nodiscard]] bool has_begun() const { return !begin_.empty(); }
  [[nodiscard]] bool has_savepoints() const { return !savepoints_.empty(); }
  [[nodiscard]] bool is_read_only() const { return is_read_only_; }

private:
  struct savepoint {
    std::string name;
    std::string text;
  };

  std::string begin_;
  std::vector<std::string> next_;
  std::vector<savepoint> savepoints_;
  std::vector<sql_write_target> written_;
  bool is_read_only_ = false;
};

/// The error after the commits of some groups have succeeded, or may have.
[[nodiscard]] sql_error sql_partly_committed(
  const std::vector<std::string>& committed, const std::vector<std::string>& failed,
  const sql_error& why);

} // namespace troupe::router

/// The SQL proxy's rules for a transaction over several groups (each a master with its slaves): how
/// a group joins, where writes may go, and the commit order. No I/O. See
/// docs/internals/sql-port.md.
#pragma once

#include "router/sql/map/map.hpp"
#include "router/sql/protocol/packet.hpp"
#include "router/sql/protocol/settings.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

/// The statements that commit a transaction in its groups, and what their answers mean.
class commit_steps {
public:
  struct step {
    std::string group;
    std::string_view text;
    bool commits_writes = false;
  };

  /// Takes group names. The readers prove that they still have their locks, and keep them until the
  /// writers have committed, in the given order.
  /// @param callers readers in which a function may have written. They commit after the writers.
  commit_steps(
    const std::vector<std::string>& writers, const std::vector<std::string>& readers,
    const std::vector<std::string>& callers = {});

  /// To be executed one after the other.
  [[nodiscard]] const std::vector<step>& steps() const { return steps_; }

  /// Takes the answer to a step. An error ends the commit, and the other groups must roll back.
  [[nodiscard]] std::optional<sql_error>
  take(std::size_t index, const std::optional<sql_error>& failure);

  /// After the last step: the error if perhaps only some writers have committed.
  [[nodiscard]] std::optional<sql_error> partial_failure() const;

private:
  std::vector<step> steps_;
  std::size_t writer_count_;
  std::vector<std::string> committed_;
  std::vector<std::string> failed_;
  std::string cause_;
};

/// What a statement does in one schema.
struct sql_access {
  enum class kind : std::uint8_t {
    read,
    serializable_read, ///< A plain read that locks only because of the isolation level.
    lock,              ///< A locking read.
    search, ///< A write without the sharding key, which may change nothing there.
    call,   ///< A call of a function that may write.
    write,
    original, ///< A write to the original of a *global* table, which all shards copy.
    copy,     ///< A write to a shard's copy of a global table.
  };

  kind what = kind::read;
  std::string_view schema;
  std::string_view group;
};

class sql_transaction {
public:
  /// Records the client's BEGIN or START TRANSACTION, which each group executes when it joins.
  void begin(std::string text, bool is_read_only);

  /// Records a SET TRANSACTION for the next transaction. Fails beyond 1 KiB, or 100 distinct ones.
  [[nodiscard]] std::optional<sql_error> set_next(std::string text);

  /// These record SAVEPOINT, RELEASE and ROLLBACK TO. Names must be in lower case. `save` fails
  /// beyond 10,000 savepoints or 1 KiB of name. The other two ignore unknown names.
  [[nodiscard]] std::optional<sql_error> save(const std::string& name);
  void release(std::string_view name);
  void roll_back_to(std::string_view name);

  /// The statements for a group that joins.
  /// @param begins whether to include a BEGIN even if the client has sent none.
  [[nodiscard]] std::vector<std::string> joining(bool begins) const;

  /// Records that the transaction has begun in a group. A repeated call changes nothing.
  /// @param number the transaction's number in the group's session. Not 0.
  /// @param map the current map. The group's snapshot may lack schemas that move there later.
  void join(
    const std::string& group, std::uint64_t number,
    const std::shared_ptr<const sharding_map>& map, const sql::settings& settings);

  /// Returns an error if these accesses would break atomicity. Otherwise, `note` each of them.
  /// @param allows_several refuse only if a lock would end before the writes that it protects,
  ///   and they were read without locks.
  [[nodiscard]] std::optional<sql_error>
  check(std::span<const sql_access> all, bool allows_several = false) const;
  void note(const sql_access& x);

  [[nodiscard]] commit_steps commit() const; ///< Returns the statements that commit it.

  void forget_accesses(); ///< Call it when a statement ends outside a transaction.

  /// Ends the transaction. With `chains` (AND CHAIN), another of the same kind begins at once.
  void end(bool chains = false);

  [[nodiscard]] bool has_joined(std::string_view group) const {
    return part_in(group).number != 0;
  }

  /// Whether a group other than this one has joined.
  [[nodiscard]] bool is_beyond(std::string_view group) const {
    return joined_count_ > (has_joined(group) ? 1U : 0U);
  }

  /// Whether the transaction has ended in a group that has joined.
  /// @param number as for `join`, or 0 if the session has no transaction.
  [[nodiscard]] bool has_ended_in(std::string_view group, std::uint64_t number) const {
    return has_joined(group) && part_in(group).number != number;
  }

  /// Whether the schema has come to this group during the transaction.
  [[nodiscard]] bool
  is_newer_than_snapshot(std::string_view schema, std::string_view group) const;

  /// Whether its isolation level certainly is REPEATABLE READ or SERIALIZABLE.
  [[nodiscard]] bool locks_gaps(const sql::settings& settings) const;

  /// Whether it may be SERIALIZABLE, where each read locks.
  [[nodiscard]] bool locks_reads(const sql::settings& settings) const;

  [[nodiscard]] bool has_written(std::string_view group) const {
    return part_in(group).is_written();
  }

  /// The databases whose global tables it has written.
  [[nodiscard]] const std::set<std::string>& with_copies() const { return with_copies_; }
  [[nodiscard]] bool has_begun() const { return !begin_.empty(); }
  [[nodiscard]] bool is_open() const { return has_begun() || joined_count_ > 0; }
  [[nodiscard]] bool has_savepoints() const { return !savepoints_.empty(); }
  [[nodiscard]] bool is_read_only() const { return is_read_only_; }

private:
  /// What the transaction has in one group.
  struct part {
    std::uint64_t number = 0; ///< 0: the group has not joined.
    std::shared_ptr<const sharding_map> map;
    std::uint32_t accesses = 0; ///< A bit for each kind.
    std::string written;        ///< A schema.
    std::size_t lock_rank = 0;  ///< 1 for the first group with locks. 0: it has none.
    bool is_guarded = false;    ///< It had a plain read after another group was locked.
    std::set<std::string, std::less<>> locked; ///< The schemas with locking reads.

    /// The groups that had locking reads when it read a schema in which it had none.
    std::set<std::string> guards;

    [[nodiscard]] bool has(sql_access::kind x) const {
      return (accesses >> static_cast<int>(x) & 1U) != 0;
    }
    [[nodiscard]] bool has_locking_reads() const {
      return has(sql_access::kind::lock) || has(sql_access::kind::search);
    }
    [[nodiscard]] bool locks_at_any_level() const {
      using kind = sql_access::kind;
      return has_locking_reads() || is_written() || has(kind::call) || has(kind::copy);
    }
    [[nodiscard]] bool is_written() const {
      return has(sql_access::kind::write) || has(sql_access::kind::original);
    }
  };

  [[nodiscard]] const part& part_in(std::string_view group) const;
  [[nodiscard]] std::string level(const sql::settings& settings) const;
  [[nodiscard]] std::vector<std::string> commit_order() const;
  [[nodiscard]] std::optional<sql_error> check_guards() const;

  std::string begin_;
  std::vector<std::string> next_;
  std::vector<std::string> savepoints_;
  std::map<std::string, part, std::less<>> parts_; // By group.
  std::set<std::string> with_copies_;
  std::size_t joined_count_ = 0;
  std::size_t locked_count_ = 0;
  bool is_read_only_ = false;
  bool lacks_gap_locks_ = false;
  bool locks_reads_ = false;
};

} // namespace troupe::sql

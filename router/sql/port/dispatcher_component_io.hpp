/// The base class and shared state of the components of a `dispatcher`, which runs one client's
/// statements in the SQL proxy. A *branch* is the client's session in one group of servers.
/// A function that takes a `step` calls it when it is done. If it fails, it answers the client
/// instead. Components are members of the dispatcher, and so are the branches. So a callback for a
/// branch may capture `this`; any other callback needs `dispatcher::guarded`.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "router/sql/plan/plan.hpp"
#include "router/sql/port/branch_io.hpp"
#include "router/sql/port/groups_io.hpp"
#include "router/sql/port/statements.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::sql {

class branch_set;
class statement_router;
class transaction_coordinator;

/// The command of the MySQL protocol that is being executed. It may have several statements.
struct current_command {
  command kind = command::ping;
  std::string payload;  ///< Only the beginning of a long command.
  std::size_t size = 0; ///< The length of the whole command.
  prepared_statements::entry* prepared = nullptr; ///< The statement that it names.
  bool is_interrupted = false;                    ///< KILL has hit the command.

  [[nodiscard]] bool is_whole() const { return size == payload.size(); }
};

struct current_statement {
  std::string_view text{};                  ///< Includes the statements that follow.
  bool is_payload = false;                  ///< The command can be forwarded as it is.
  time_point since{};                       ///< When the statement began.
  std::size_t touched_before = 0;           ///< Counts the transaction's earlier schemas.
  std::optional<std::uint64_t> first_id{};  ///< The first reserved AUTO_INCREMENT id.
  std::optional<std::uint64_t> insert_id{}; ///< LAST_INSERT_ID(), once looked up.
  std::shared_ptr<id_claim> claim{};        ///< The ids that it is about to write.
  slots_by_id admitted_ids{};               ///< Client-supplied ids that proved unique.
  bool has_listed = false;   ///< The groups have been asked for their schemas.
  bool has_sent = false;     ///< The client has a part of the answer.
  bool uses_relay = false;   ///< The answer is rewritten on its way to the client.
  bool holds_answer = false; ///< The answer waits until later steps have succeeded.
  std::optional<sql_error> swallowed{}; ///< An error that the client has not got yet.
  command_ending ending{};              ///< The error code and insert id from the server.
  query_result warnings{};
  /// The server's counters of writes before the call of a stored function.
  std::optional<std::vector<sql_values>> write_counts{};

  /// Returns the answer to SHOW WARNINGS, or an empty text if there are none.
  [[nodiscard]] std::string saved_warnings() const {
    return warnings.rows.empty() ? std::string{} : print_result(warnings);
  }
};

class dispatcher_component : public noncopyable {
public:
  using step = std::function<void()>;
  using outcome_step = std::function<void(const std::optional<sql_error>&)>;
  using result_step = std::function<void(query_result)>;

  /// A schema that the statement uses.
  struct target {
    std::string schema;
    sql::branch* branch = nullptr; ///< Null: no group has the schema.
  };

  /// A statement whose answer the client does not get.
  struct branch_query {
    sql::branch* branch = nullptr;
    std::string text;
  };

  /// Queries that `branch_set::run` executes as one unit.
  struct batch {
    std::vector<branch_query> queries{};
    bool is_parallel = false;  ///< Only the queries of one branch wait for each other.
    bool is_of_client = false; ///< KILL ends the batch, and its warnings count.
    std::size_t bytes_max = std::size_t{16} << 20; ///< The limit for all results.
    /// Takes each result. An error ends the batch. Empty: the first error of a server does.
    std::function<std::optional<sql_error>(std::size_t, query_result)> take{};
    std::function<bool(std::size_t)> skips{}; ///< Whether to omit the query at an index.
  };

  explicit dispatcher_component(dispatcher& owner);

protected:
  using kind = plan::kind;

  /// Plans and starts the statement again.
  void route();
  void answer(query_result x);     ///< Ends the statement, and sends `x` to the client.
  void fail(const sql_error& why); ///< Ends the statement with an error.

  /// Returns a callback that fails the statement after an error, and otherwise calls `then`.
  [[nodiscard]] auto or_fail(auto then) {
    return [this, then = std::move(then)](const std::optional<sql_error>& why) {
      return why ? fail(*why) : then();
    };
  }

  [[nodiscard]] client_session& session() const;
  [[nodiscard]] bool in_transaction() const;
  [[nodiscard]] bool is_autocommit() const {
    return (session().status() & status_autocommit) != 0;
  }
  /// Returns the current statement without those that follow it in the command.
  [[nodiscard]] auto own_text() const { return current_.text.substr(0, plan_.length); }

  dispatcher& owner_;
  port_groups& groups_;
  current_command& command_;
  current_statement& current_;
  plan& plan_;
  std::vector<target>& targets_;
  branch_set& branches_;
  transaction_coordinator& coordinator_;
  statement_router& router_;
};

} // namespace troupe::sql

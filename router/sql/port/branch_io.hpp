/// A *branch* is the session of a SQL proxy client in one group (master and slaves). It collects
/// answers, or passes them to the `dispatcher`, which routes statements. Runs on the proxy's loop.
#pragma once

#include "router/sql/port/executor_io.hpp"
#include "router/sql/port/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::sql {

class dispatcher;

/// What a client's session in any group begins with.
struct login_info {
  sql::credentials credentials;
  std::string host;         ///< The client's IP address.
  bool uses_slaves = false; ///< Reads may go to slaves.
  session_start start;      ///< The connection id, initial database and options.
};

/// Runs one command at a time: begin the next only after `done`, or after `client.executed()`.
class branch final : public executor_owner {
public:
  /// Receives the raw answer; none if the answer exceeded `bytes_max`.
  using answer_callback = std::function<void(std::optional<std::string>)>;

  /// @pre `dispatcher` and `servers` outlive the branch; `client` lives until `executor().leave()`.
  branch(
    sql::dispatcher& dispatcher, executor_owner& client, sql::servers& servers,
    std::string group, const login_info& login);

  /// Executes a command of `size` bytes, of which `payload` may be only the beginning. The answer
  /// goes to the client unchanged, and bypasses the dispatcher. Send any rest with
  /// `executor().upload`.
  void pass_directly(std::string_view payload, std::size_t size);

  /// Like `pass_directly`, but the answer goes to `dispatcher::take_answer`.
  void pass(std::string_view payload, std::size_t size, std::function<void()> done);

  /// Executes a command, and passes an answer of up to `bytes_max` to `done`, not to the client. A
  /// longer answer interrupts the command.
  /// @param is_of_client whether KILL may end the command. KILL must not end a ROLLBACK.
  void ask(
    std::string_view payload, std::size_t bytes_max, answer_callback done,
    bool is_of_client = false);

  /// Serves KILL QUERY, or KILL CONNECTION: ends the client's current statement with an error.
  void interrupt(bool with_connection);

  /// The session's number of its transaction. 0: it has none.
  [[nodiscard]] std::uint64_t transaction() const {
    return session().in_transaction() ? session().transaction_number() : 0;
  }

  [[nodiscard]] const std::string& group() const { return group_; }
  [[nodiscard]] sql::servers& servers() const { return servers_; }
  [[nodiscard]] sql::executor& executor() const { return *executor_; }
  [[nodiscard]] client_session& session() const { return executor_->session(); }

  id_history ids; ///< The insert ids in this group's answers, for LAST_INSERT_ID().
  std::uint64_t insert_id_at = 0; ///< Its LAST_INSERT_ID() was up to date at this stamp.
  std::string role;               ///< The last SET ROLE that it has executed.

private:
  enum class mode : std::uint8_t { direct, passing, asking };

  void reply(std::string_view bytes) override;
  [[nodiscard]] std::size_t unsent_bytes() const override {
    return mode_ == mode::asking ? 0 : client_.unsent_bytes();
  }
  void executed() override;
  void opened(const sql_error* why) override { client_.opened(why); }
  void wants_upload() override { client_.wants_upload(); }
  [[nodiscard]] std::uint32_t number() const override { return client_.number(); }
  void kill(
    const kill_request& x,
    std::function<void(const std::optional<sql_error>&)> done) override {
    client_.kill(x, std::move(done));
  }
  void list_clients(bool only_locking, std::function<void(process_list)> done) override {
    client_.list_clients(only_locking, std::move(done));
  }
  void end(const sql_error* why) override;

  sql::dispatcher& dispatcher_;
  executor_owner& client_;
  sql::servers& servers_;
  std::string group_;
  std::shared_ptr<sql::executor> executor_;
  mode mode_ = mode::direct;
  std::function<void()> passed_;
  answer_callback answered_;
  std::optional<std::string> answer_;
  std::size_t bytes_max_ = 0;
  bool is_of_client_ = false;
};

} // namespace troupe::sql

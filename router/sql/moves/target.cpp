#include "router/sql/moves/target.hpp"

#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

constexpr auto writer_lock = std::string_view{"troupe_move_rows"};

// Of a second each.
constexpr auto slave_waits_max = 3600;

bool is_replicating(channel& slave) {
  slave.send_query(slave.server().is_mysql ? "SHOW REPLICA STATUS" : "SHOW SLAVE STATUS");
  const auto status = slave.receive_well(statement_deadline);
  for (auto i = std::size_t{0}; i < status.columns.size() && !status.rows.empty(); ++i)
    if (
      status.columns[i].name.ends_with("_Running") && status.rows.front().at(i) != "Yes")
      return false;
  return !status.rows.empty();
}

void await_position(channel& slave, const std::string& position) {
  const auto query = fmt::format(
    "SELECT {}({}, 1)",
    slave.server().is_mysql ? "WAIT_FOR_EXECUTED_GTID_SET" : "MASTER_GTID_WAIT",
    quoted_text(position));
  for (auto i = 0; i < slave_waits_max; ++i)
    if (!is_replicating(slave) || slave.value(query) == "0")
      return;
  sql_throw(
    ec::deadline_exceeded, "the slave {} does not catch up",
    to_string(slave.server().address));
}

/// Returns false if the server is out of reach or refuses. Other failures are not the slave's.
bool with_slave(const std::function<void()>& what) {
  const auto why = sql_attempt(what);
  if (why && why != ec::link_lost && why != ec::wrong_state)
    throw known_failure{why};
  return !why;
}

} // namespace

move_target::move_target(connector connect)
    : connect_{std::move(connect)}, control_{connect_(std::nullopt)} {
  control_->seize(move_lock);
  open_writer();
}

/// If `control_` still has its lock afterwards, a successor will end this connection too.
void move_target::open_writer() {
  writer_ = connect_(std::nullopt);
  writer_->seize(writer_lock);
  if (writer_->server().epoch != control_->server().epoch)
    sql_throw(ec::link_lost, "the target has got another master");
  control_->run("DO 1");
  statement_bytes_max_ = count_in(writer_->value("SELECT @@max_allowed_packet")) - 16;
}

/// A connection keeps the limit that the server had when it began.
void move_target::widen_writer() {
  const auto was_in_transaction = is_in_transaction_;
  commit();
  const auto usual = count_in(control_->value("SELECT @@global.max_allowed_packet"));
  control_->run("SET GLOBAL max_allowed_packet = 1073741824");
  const auto why = sql_attempt([this] { open_writer(); });
  control_->run(fmt::format("SET GLOBAL max_allowed_packet = {}", usual));
  throw_if(why);
  describe_events();
  if (was_in_transaction)
    writer_->run("BEGIN");
  is_in_transaction_ = was_in_transaction;
}

void move_target::write(const std::string& statement) {
  if (statement.size() > statement_bytes_max_)
    widen_writer();
  writer_->run(statement, long_deadline);
}

void move_target::apply(const std::vector<log_statement>& statements, bool commits) {
  for (const auto& x : statements) {
    if (x.is_format) {
      commit();
      format_ = x.text;
      describe_events();
      continue;
    }
    if (!std::exchange(is_in_transaction_, true))
      writer_->run("BEGIN");
    write(x.text);
  }
  if (commits)
    commit();
}

/// After it, MySQL expects the events to bring their GTIDs.
void move_target::describe_events() {
  if (format_.empty())
    return;
  writer_->run(format_);
  if (writer_->server().is_mysql)
    writer_->run("SET gtid_next = 'AUTOMATIC'");
}

void move_target::commit() {
  if (std::exchange(is_in_transaction_, false))
    writer_->run("COMMIT", long_deadline);
}

void move_target::meet_slaves(const std::vector<actors::address>& slaves) {
  for (const auto& x : slaves)
    if (auto entry = slaves_.try_emplace(to_string(x)); entry.second)
      with_slave([&] { entry.first->second = connect_(x); });
}

void move_target::await_slaves() {
  const auto position = control_->value(
    control_->server().is_mysql ? "SELECT @@global.gtid_executed"
                                : "SELECT @@global.gtid_binlog_pos");
  for (auto& x : slaves_)
    if (x.second && !with_slave([&] { await_position(*x.second, position); }))
      x.second = nullptr;
}

} // namespace troupe::sql

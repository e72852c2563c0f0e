#include "router/sql/supervisor/control_io.hpp"

#include "actors/base/containers.hpp"
#include "actors/net/asio_name_lookup.hpp"
#include "router/sql/protocol/packet.hpp"
#include "router/sql/protocol/result.hpp"

#include <chrono>
#include <cstddef>
#include <utility>

#include <boost/asio/post.hpp>
#include <fmt/format.h>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;
using boost::asio::ip::tcp;

constexpr auto sweep_interval = 50ms;
constexpr auto connect_interval = 200ms;

// Longer than any command of a healthy server, even if it stops a large transaction.
constexpr auto command_deadline = duration{30s};

// The server goes on with the commit. Later heartbeats wait for its lock, and fail.
constexpr auto heartbeat_deadline = duration{1min};

// CLIENT_MULTI_RESULTS. Without it, a server refuses compound statements with EXECUTE.
constexpr auto many_results = std::uint64_t{1} << 17;

constexpr auto charset = std::uint8_t{45}; // utf8mb4

const auto lock_name = quote_text(control_lock);

bool may_fail(const std::string& statement) {
  return statement.starts_with("KILL ") || statement.starts_with(may_fail_mark);
}

/// An error ends the whole text, and only the first result of a text is read.
bool is_sent_alone(const std::string& statement) {
  return may_fail(statement) || statement.starts_with("SELECT ");
}

} // namespace

/// A statement that may wait as long as commits do. It has a connection of its own, so that
/// checks and commands go on.
class control::side_query final : public connection_user {
public:
  side_query(control& all, std::function<void(const expected<sql_row>&)> done)
      : all_{all}, done_{std::move(done)} {}
  ~side_query() { close(); }

  [[nodiscard]] bool is_running() const { return deadline_ != time_point::max(); }

  /// Whether the last statement of the present connection has changed a row.
  [[nodiscard]] bool has_written() const { return connection_ && has_written_; }

  void begin(const tcp::endpoint& where, const std::string& host, std::string text) {
    text_ = std::move(text);
    deadline_ = all_.now() + heartbeat_deadline;
    if (connection_)
      return write();
    connection_ = all_.make_connection(host);
    connection_->connect(
      where, all_.credentials(), time_point::max(),
      [this](const std::optional<sql_error>& why) {
        if (why)
          return end(why->text, why->code);
        connection_->use(this);
        write();
      });
  }

  void sweep(time_point now) {
    if (now >= deadline_)
      end("it has not ended within a minute");
  }

  /// Closes an idle connection so that the server does not log it as aborted.
  void quit() {
    if (connection_)
      static_cast<void>(connection_->send(sql_packet(0, command_payload(command::quit))));
    close();
  }

  /// Without a call of `done`.
  void close() {
    deadline_ = time_point::max();
    if (const auto x = std::exchange(connection_, nullptr))
      x->close();
  }

private:
  void write() {
    const auto connection = connection_; // The callback may drop the member.
    connection->ask(
      query_payload(text_), answer_kind::result,
      [this](const sql_answer& answer, const std::string& bytes) {
        if (const auto& failure = answer.outcome().failure)
          return end(failure->text, failure->code);
        has_written_ = answer.outcome().row_count > 0;
        deadline_ = time_point::max();
        const auto rows = read_sql_rows(bytes);
        done_(rows && !rows->empty() ? rows->front() : sql_row{});
      });
  }

  /// The end of the connection rolls back what has been begun.
  void end(std::string why, std::uint16_t code = 0) {
    const auto was_running = is_running();
    close();
    if (was_running)
      done_(troupe::fail(
        is_account_error(code) ? ec::unauthorized : ec::wrong_state, std::move(why)));
  }

  void connection_lost(server_connection&, const sql_error& why) override {
    end(why.text);
  }

  control& all_;
  std::function<void(const expected<sql_row>&)> done_;
  std::string text_;
  bool has_written_ = false;
  std::shared_ptr<server_connection> connection_; // Null while there is none.
  time_point deadline_ = time_point::max();       // Of the statement in progress.
};

// -- one server

class control::link final : public connection_user,
                            public std::enable_shared_from_this<link> {
public:
  using rows_callback = std::function<void(const std::vector<sql_row>& rows)>;

  link(control& all, member_id id, actors::address where)
      : all_{all}, id_{id}, where_{std::move(where)}, name_{*all.environment_.context},
        heartbeat_{
          all, [this](const auto& x) { tell(beat_done{x ? error{} : x.error()}); }},
        binlog_query_{
          all,
          [this](const auto& x) {
            knows_binlog_ = !!x;
            if (x)
              binlog_ = *x;
          }},
        audit_{all, [this](const auto& x) { audited(x); }} {}

  [[nodiscard]] const actors::address& where() const { return where_; }

  void sweep(time_point now) {
    heartbeat_.sweep(now);
    binlog_query_.sweep(now);
    audit_.sweep(now);
    if (now >= deadline_)
      fail(false, "it does not answer");
    else if (!connection_ && !name_.is_pending() && now >= connect_at_)
      look_up(now);
  }

  void check() {
    deadline_ = all_.now() + all_.environment_.silent_max;
    if (!audit_.is_running() && all_.now() >= audit_at_)
      audit_.begin(
        endpoint_, where_.host, audit_query(all_.dialect_, all_.environment_.user));
    ask(all_.queries_.variables, [this](const std::vector<sql_row>& rows) {
      const auto variables = rows.empty() ? sql_row{} : rows.front();
      if (knows_binlog_)
        binlog_query_.close();
      else if (!binlog_query_.is_running())
        binlog_query_.begin(
          endpoint_, where_.host,
          binlog_query(all_.dialect_, value_of(variables, "version")));
      ask(all_.queries_.slave, [this, variables](const auto& slave) {
        deadline_ = time_point::max();
        tell(read_info(
          all_.dialect_, variables, slave.empty() ? sql_row{} : slave.front(), binlog_));
      });
    });
  }

  void run(command_script script) {
    deadline_ = all_.now() + command_deadline;
    script_ = std::move(script);
    next_statement_ = 0;
    run_next();
  }

  void beat() {
    if (connection_)
      heartbeat_.begin(
        endpoint_, where_.host,
        all_.queries_.settings + "; "
          + (heartbeat_.has_written() ? all_.queries_.next_heartbeat : all_.queries_.heartbeat));
  }

  void close() {
    is_closed_ = true;
    audit_.close();
    binlog_query_.close();
    heartbeat_.close();
    name_.cancel();
    if (const auto x = std::exchange(connection_, nullptr))
      x->close();
  }

private:
  void tell(decltype(server_event::what) what) {
    if (!is_closed_)
      all_.environment_.tell({id_, std::move(what)});
  }

  void audited(const expected<sql_row>& row) {
    audit_.quit();
    audit_at_ = all_.now() + audit_interval;
    if (row)
      tell(read_audit(*row));
    else if (row.error() == ec::unauthorized)
      tell(server_audit{.is_denied = true});
  }

  void look_for_denial(const sql_error& why) {
    if (is_account_error(why.code))
      tell(server_audit{.is_denied = true});
  }

  void look_up(time_point now) {
    deadline_ = now + all_.environment_.silent_max;
    connect_at_ = now + connect_interval;
    name_.find(
      where_.host, all_.environment_.silent_max,
      [self = shared_from_this()](const actors::lookup_result& found) {
        if (self->is_closed_)
          return;
        if (found.timed_out)
          self->fail(false, "it does not answer");
        else if (found.addresses.empty())
          self->fail(false, "its name cannot be looked up: " + found.code.message());
        else
          self->connect({found.addresses.front(), self->where_.port});
      });
  }

  void connect(const tcp::endpoint& where) {
    endpoint_ = where;
    connection_ = all_.make_connection(where_.host);
    connection_->connect(
      where, all_.credentials(), time_point::max(),
      [self = shared_from_this()](const std::optional<sql_error>& why) {
        if (self->is_closed_)
          return;
        if (why)
          self->look_for_denial(*why);
        if (!why && self->connection_->dialect() != self->all_.dialect_)
          self->fail(
            false,
            fmt::format(
              "it is {}, but its group has {} servers",
              to_string(self->connection_->dialect()), to_string(self->all_.dialect_)));
        else if (!why)
          self->take_control();
        else if (why->code == sql_unreachable)
          self->fail(true, why->text);
        else
          self->fail(false, "it refuses the login of sql.user: " + why->text);
      });
  }

  void take_control() {
    connection_->use(this);
    ask(all_.queries_.settings, [this](const auto&) { take_lock(); });
  }

  void take_lock() {
    ask("SELECT IS_USED_LOCK(" + lock_name + ") AS owner", [this](const auto& rows) {
      const auto owner = rows.empty() ? std::string{} : value_of(rows.front(), "owner");
      const auto lock = [this](const auto&) {
        ask("SELECT GET_LOCK(" + lock_name + ", 1) AS locked", [this](const auto& found) {
          if (found.empty() || value_of(found.front(), "locked") != "1")
            return fail(false, "another supervisor has not released it yet");
          deadline_ = time_point::max();
          tell(controlled{});
        });
      };
      if (owner.empty())
        return lock(rows);
      may_fail_ = true; // It may have ended meanwhile.
      ask("KILL " + owner, lock);
    });
  }

  /// Sends several statements at once, because clients may wait for their end.
  void run_next() {
    const auto& all = script_.statements;
    if (next_statement_ < all.size()) {
      auto text = all[next_statement_++];
      may_fail_ = may_fail(text);
      const auto is_alone = is_sent_alone(text);
      while (!is_alone && next_statement_ < all.size()
             && !is_sent_alone(all[next_statement_]))
        text += "; " + all[next_statement_++];
      return ask(text, [this](const auto& rows) {
        insert_statements(rows);
        run_next();
      });
    }
    if (!script_.last_command.empty())
      return send_last_command();
    if (script_.until_zero.empty())
      return end_command({});
    may_fail_ = false;
    ask(script_.until_zero, [this](const auto& rows) {
      if (!rows.empty() && value_of(rows.front(), "count") != "0")
        run_next();
      else
        end_command({});
    });
  }

  void insert_statements(const std::vector<sql_row>& rows) {
    auto found = std::vector<std::string>{};
    for (const auto& row : rows)
      if (const auto text = value_of(row, "statement"); !text.empty())
        found.push_back(fmt::format("{}{}", may_fail_mark, text));
    auto& all = script_.statements;
    all.insert(
      all.begin() + static_cast<std::ptrdiff_t>(next_statement_), found.begin(),
      found.end());
  }

  void send_last_command() {
    if (const auto x = connection_)
      x->ask(
        script_.last_command, answer_kind::result,
        [self = shared_from_this()](const sql_answer&, const std::string&) {
          self->fail(false, "the supervisor connects again");
        });
  }

  void end_command(error why) {
    deadline_ = time_point::max();
    may_fail_ = false;
    script_ = {};
    tell(command_done{std::move(why)});
  }

  /// An error ends the command, or the connection if there is none.
  void ask(const std::string& statement, rows_callback done) {
    if (!connection_)
      return;
    connection_->ask(
      query_payload(statement), answer_kind::result,
      [self = shared_from_this(),
       done = std::move(done)](const sql_answer& answer, const std::string& bytes) {
        const auto& failure = answer.outcome().failure;
        if (failure && !std::exchange(self->may_fail_, false))
          self->refused(*failure);
        else
          done(read_sql_rows(bytes).value_or(std::vector<sql_row>{}));
      });
  }

  void refused(const sql_error& why) {
    look_for_denial(why);
    if (script_.statements.empty())
      fail(false, why.text);
    else
      end_command(troupe::fail(ec::wrong_state, why.text));
  }

  void connection_lost(server_connection&, const sql_error& why) override {
    fail(false, why.text);
  }

  void fail(bool is_refused, const std::string& why) {
    deadline_ = time_point::max();
    may_fail_ = false;
    script_ = {};
    heartbeat_.close();
    binlog_query_.close();
    audit_.close();
    knows_binlog_ = false;
    name_.cancel();
    if (const auto x = std::exchange(connection_, nullptr))
      x->close();
    tell(uncontrolled{is_refused, why});
  }

  control& all_;
  member_id id_;
  actors::address where_;
  actors::name_query name_;
  side_query heartbeat_;
  side_query binlog_query_;
  side_query audit_;
  time_point audit_at_{};
  sql_row binlog_;
  bool knows_binlog_ = false;                     // Only a restart changes its filters.
  tcp::endpoint endpoint_;                        // As it was looked up last.
  std::shared_ptr<server_connection> connection_; // Null while there is none.
  command_script script_; // Empty unless a command is in progress.
  std::size_t next_statement_ = 0;
  time_point deadline_ = time_point::max();
  time_point connect_at_{};
  bool may_fail_ = false; // The present statement.
  bool is_closed_ = false;
};

// -- all servers

control::control(control_environment environment)
    : environment_{std::move(environment)}, poller_{*environment_.context},
      timer_{*environment_.context} {}

control::~control() {
  release();
  poller_.close();
}

void control::attach(const record& group) {
  const auto had_none = links_.empty();
  if (had_none) {
    dialect_ = group.dialect;
    queries_ = queries_of(dialect_);
  }
  std::erase_if(links_, [&](const auto& x) {
    const auto* member = group.find(x.first);
    const auto is_gone = member == nullptr || member->address != x.second->where();
    if (is_gone)
      x.second->close();
    return is_gone;
  });
  for (const auto& x : group.members)
    if (!links_.contains(x.id))
      links_.emplace(x.id, std::make_shared<link>(*this, x.id, x.address));
  if (had_none && !links_.empty())
    sweep();
}

void control::release() {
  timer_.cancel();
  for (const auto& [_, x] : std::exchange(links_, {}))
    x->close();
}

void control::send(const server_command& x, const record& group) {
  const auto* found = find_or_null(links_, x.to);
  if (found == nullptr)
    return;
  if (x.what == command_kind::check)
    (*found)->check();
  else
    (*found)->run(script_of(
      x, {&group, environment_.user, environment_.password, environment_.drain_max,
          environment_.tls != nullptr}));
}

void control::beat(member_id id) {
  if (const auto* found = find_or_null(links_, id); found != nullptr)
    (*found)->beat();
}

std::shared_ptr<server_connection> control::make_connection(const std::string& host) {
  auto result = std::make_shared<server_connection>(
    *environment_.context, poller_, 0, ++last_number_, [](const server_connection&) {});
  if (environment_.tls)
    result->secure(environment_.tls, host, true);
  return result;
}

sql::credentials control::credentials() const {
  auto result = sql::credentials{
    environment_.user, {}, feature_many_statements | many_results, charset};
  result.set_password(environment_.password);
  return result;
}

void control::sweep() {
  const auto at = now();
  for (const auto& [_, x] : std::map{links_})
    x->sweep(at);
  if (links_.empty())
    return;
  timer_.expires_after(sweep_interval);
  // Cancelling does not stop a timer that has expired already, so it can outlive this object.
  timer_.async_wait(
    [this, alive = std::weak_ptr{alive_}](boost::system::error_code cancelled) {
      if (!cancelled && !alive.expired())
        sweep();
    });
}

} // namespace troupe::sql

#include "router/sql/port/executor_io.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/text.hpp"
#include "router/sql/port/errors.hpp"
#include "router/sql/protocol/failures.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace troupe::sql {

namespace {

// An idle client keeps a buffer of this size for its next command.
constexpr std::size_t kept_payload_max = 1'024;

constexpr auto refuses_writes = std::uint16_t{1290};

} // namespace

executor::executor(
  sql::servers& servers, executor_owner& client, sql::credentials credentials,
  bool uses_slaves, client_session session)
    : servers_{servers}, client_{&client},
      uses_slaves_{uses_slaves || servers.group().stops_administrators()},
      session_{std::move(session)}, wish_{.credentials = std::move(credentials)} {}

// -- a command

void executor::begin() {
  ++commands_;
  since_ = servers_.now();
  is_busy_ = is_small_ = true;
  is_interrupted_ = use_master_ = knows_writes_ = has_stepped_ = false;
  awaits_rest_ = relayed_ = sent_ = false;
  guess_ = guess::right;
  lost_at_.reset();
  ending_ = {};
}

void executor::open(bool omits_init_connect) {
  begin();
  omits_init_connect_ = omits_init_connect && servers_.defaults().has_init_connect;
  opening_ = true;
  request_ = {};
  work();
}

void executor::reset() {
  pending_.reset();
  is_resetting_ = true;
  open(true);
}

void executor::execute(std::string_view payload, std::size_t size) {
  begin();
  payload_ = payload;
  size_ = size;
  awaits_rest_ = size > payload_.size();
  request_.command
    = sql::command::quit; // It is read when the chores have found the syntax.
  work();
}

/// Takes the next step towards the execution. Called again after each one.
void executor::work() {
  if (has_left())
    return;
  is_deferred_ = reader_.has_chore || writer_.has_chore;
  if (is_deferred_ || answers_without_server())
    return;
  if (
    session_.syntax().is_mysql != servers_.is_mysql()
    && !servers_.group().version().empty())
    return refuse(other_dialect(servers_.group().dialect()));
  auto* chosen = choose();
  if (chosen == nullptr)
    return;
  // The last step may have shown that the other one is needed.
  if (auto* former = std::exchange(active_, nullptr);
      former != nullptr && former != chosen)
    rest(*former);
  if (!chosen->connection)
    return seek(chosen == &writer_);
  active_ = chosen;
  auto& connection = active();
  servers_.busy(connection);
  session_.adopt(connection.state);
  if (omits_init_connect_ && (connection.state.is_new || connection.state.needs_reset)) {
    connection.state.needs_reset = true;
    connection.state.login_results.clear();
  }
  if (is_unfit()) {
    discard(*chosen);
    return work();
  }
  if (since_ - connection.rights_since >= servers_.config().accounts_interval) {
    connection.rights_since = since_;
    connection.state.has_old_rights = true;
  }
  if (chosen == &reader_ && place_ != sql_place::either && prepares_slave())
    return;
  if (const auto step = session_.next_step(request_, connection.state, chosen->side))
    take_step(*step);
  else
    forward();
}

/// Returns true if the command is answered, or waits for something else than a server.
bool executor::answers_without_server() {
  if (opening_) {
    if (is_resetting_ && !has_stepped_) {
      use_master_ = writer_.connection != nullptr; // That ends its locks.
      release(reader_);
      session_.reset();
      has_stepped_ = true;
    }
    return false;
  }
  if (request_.command == sql::command::quit) {
    request_ = session_.read(payload_, !awaits_rest_);
    if (request_.what.verb == sql::verb::rollback)
      pending_.reset(); // The client expects nothing else.
    if (request_.command == sql::command::close_statement) {
      close_statement();
      return true;
    }
    if (request_.command == sql::command::ping && !session_.keeps_writer()) {
      session_.answered_itself();
      client_->reply(ok_packet(1, session_.status()));
      conclude();
      return true;
    }
    if (request_.executes() && request_.what.verb == sql::verb::kill && !pending_) {
      const auto target = read_sql_kill(
        session_.text_of(request_, payload_), session_.syntax(), client_->number());
      // Lower numbers are those of the master's own connections.
      if (target && (target->number == 0 || target->number >= first_number)) {
        kill(*target);
        return true;
      }
    }
  }
  if (pending_ && request_.answer != answer_kind::none) {
    refuse(*std::exchange(pending_, std::nullopt));
    return true;
  }
  if (is_interrupted_ && request_.executes()) {
    refuse(sql_interrupted());
    return true;
  }
  if (reader_.connection && session_.needs_saved_reader(request_)) {
    reader_.saved = [this](bool) { rest(reader_); };
    is_deferred_ = true;
    do_chores(reader_);
    return true;
  }
  if (const auto why = session_.refusal(request_)) {
    refuse(*why);
    return true;
  }
  if (const auto answer = session_.saved_answer(request_)) {
    client_->reply(*answer);
    conclude();
    return true;
  }
  if (
    !request_.executes() || !request_.what.has(sql_asks_clients | sql_asks_owner)
    || request_.clients)
    return false;
  client_->list_clients(
    !request_.what.has(sql_asks_clients), [self = shared_from_this()](process_list x) {
      self->request_.clients = std::move(x);
      self->work();
    });
  return true;
}

void executor::kill(const sql_kill& x) {
  client_->kill(
    x, [self = shared_from_this(),
        of_user = x.number == 0](const std::optional<sql_error>& why) {
      if (self->has_left())
        return;
      if (why && why->code != unknown_thread)
        return self->refuse(*why);
      // The master may have other connections of the user, and says in the client's language
      // that it does not know a number.
      if (why || of_user || self->is_interrupted_)
        return self->work();
      self->session_.answered_itself();
      self->client_->reply(ok_packet(1, self->session_.status()));
      self->conclude();
    });
}

void executor::forward() {
  if (opening_)
    return finish();
  auto& connection = active();
  const auto changed = session_.payload_there(request_, payload_, connection.state);
  const auto payload = std::string_view{changed ? *changed : payload_};
  connection.begin(
    request_.answer, 0, session_.next_prepared(), session_.reports_for(connection.state));
  sent_ = true;
  auto bytes = std::string{};
  if (request_.is_whole) {
    bytes = sql_packet(0, payload);
  } else {
    const auto size = size_ + payload.size() - payload_.size();
    if (size != size_ && size >= sql_payload_max)
      return end(sql_too_long());
    auto header = std::string{};
    append_little_endian(header, size, sql_header_bytes);
    upload_.begin(sql::upload::ending::short_packet, 0);
    static_cast<void>(upload_.take(header.append(payload), bytes));
  }
  if (!connection.send(bytes))
    connection.fail("the connection is broken");
  else if (!upload_.ended())
    client_->wants_upload();
  else if (request_.answer == answer_kind::none)
    finish();
}

// Each connection may have prepared it. No server answers this.
void executor::close_statement() {
  for (const auto& x : {reader_.connection, writer_.connection})
    if (x && x->state.statements.contains(request_.prepared)) {
      const auto payload = session_.payload_there(request_, payload_, x->state);
      x->state.statements.erase(request_.prepared);
      x->begin(answer_kind::none, 0, 0);
      if (payload && !x->send(sql_packet(0, *payload)))
        x->fail("the connection is broken");
    }
  session_.closed_statement(request_.prepared);
  conclude();
}

std::size_t executor::upload(std::string_view bytes) {
  if (active_ == nullptr || active().unsent_bytes() > unsent_max)
    return 0;
  auto numbered = std::string{};
  const auto count = upload_.take(bytes, numbered);
  if (!active().send(numbered)) {
    active().fail("the connection is broken");
    return count;
  }
  if (!upload_.ended())
    return count;
  awaits_rest_ = false;
  if (active().answer().wants_file())
    active().file_sent();
  else if (request_.answer == answer_kind::none)
    finish();
  return count;
}

void executor::command_moved(client_connection& from) {
  if (active_ != nullptr && &from == &active() && !upload_.ended())
    client_->wants_upload();
}

// -- the answer

void executor::answer_moved(client_connection& from) {
  const auto self = shared_from_this();
  if (active_ == nullptr || &from != &active() || !sent_)
    return;
  const auto& answer = from.answer();
  auto& out = from.output();
  if (waits_for_check())
    return;
  if (!relayed_ && answer.ended() && try_elsewhere(answer.outcome()))
    return;
  const auto may_repeat = active_ == &reader_ && !relayed_ && !answer.ended();
  if (may_repeat && out.size() < servers_.config().answer_buffer.bytes)
    return;
  is_small_ = is_small_ && answer.ended();
  relayed_ = relayed_ || !out.empty();
  client_->reply(out);
  out.clear();
  if (has_left() || active_ == nullptr)
    return;
  if (answer.ended())
    return finish();
  if (answer.wants_file()) {
    upload_.begin(
      sql::upload::ending::empty_packet,
      static_cast<std::uint8_t>(answer.last_number() + 1));
    client_->wants_upload();
  } else if (client_->unsent_bytes() > unsent_max) {
    from.pause();
  }
}

void executor::go_on() {
  if (active_ != nullptr && client_->unsent_bytes() <= unsent_max)
    active().go_on();
}

/// Lets the master execute what a slave or a former master cannot.
bool executor::try_elsewhere(const sql_outcome& x) {
  if (active_ == &writer_) {
    const auto is_refused = x.failure && x.failure->code == refuses_writes
                            && has_substring(x.failure->text, "read-only");
    if (is_refused)
      master_is_gone();
    return is_refused;
  }
  if (place_ == sql_place::snapshot || client_session::is_final(x))
    return false;
  use_master_ = true;
  // Otherwise it has a setting that the session will not know, or a transaction.
  drop_answer(x.failure && (session_.status() & sql_autocommit) != 0);
  return true;
}

/// Drops the answer of the slave, and begins the command again.
void executor::drop_answer(bool keeps_reader) {
  sent_ = false;
  active().state.interrupt();
  active().state.has_warnings = true;
  if (!keeps_reader)
    discard(reader_);
  work();
}

/// The server has refused the statement because it is not the master any more.
void executor::master_is_gone() {
  const auto server = active().server();
  const auto how = std::exchange(sent_, false)
                     ? session_.after_read_only(request_, active().answer().outcome())
                     : session_.after_loss(request_, false, sql::side::writer);
  discard(writer_);
  if (how == recovery::unknown_outcome)
    session_.lost(sql::side::writer, true);
  // Not before: it may choose another master, and end the connections to this one.
  servers_.master_refuses(server);
  if (!has_left())
    recover(how, "the server has become read-only");
}

void executor::finish() {
  if (std::exchange(sent_, false)) {
    const auto& what = request_.what;
    const auto& out = active().answer().outcome();
    const auto is_of_transaction
      = what.verb == sql::verb::begin || what.verb == sql::verb::savepoint;
    ending_ = {
      out.failure ? out.failure->code : std::uint16_t{0}, out.insert_id,
      request_.executes() && !what.is_harmless() && !is_of_transaction};
    session_.answered(
      request_, payload_, active().answer(), active().state, active_->side, is_small_);
    if (what.has(sql_defines))
      servers_.known_tables().forget();
    auto& metrics = servers_.metrics_of(active().server());
    (what.is_harmless() ? metrics.read_seconds : metrics.write_seconds)
      .record(servers_.now() - since_);
  }
  conclude();
}

/// Answers the command with an error. The session does not change.
void executor::refuse(const sql_error& why) {
  const auto self = shared_from_this();
  if (awaits_rest_ || (opening_ && is_resetting_))
    return client_->end(&why);
  if (opening_)
    return client_->opened(&why);
  sent_ = false;
  ending_.error = why.code;
  servers_.refusals().add();
  session_.refused(request_);
  if (request_.answer != answer_kind::none)
    client_->reply(error_packet(1, why));
  conclude();
}

/// The client has its answer.
void executor::conclude() {
  const auto self = shared_from_this();
  active_ = nullptr;
  is_busy_ = is_resetting_ = omits_init_connect_ = false;
  request_.clients.reset();
  if (payload_.capacity() > kept_payload_max)
    std::string{}.swap(payload_);
  for (auto* x : {&writer_, &reader_})
    if (x->connection && !x->has_chore)
      do_chores(*x);
  if (has_left())
    return;
  if (std::exchange(opening_, false))
    client_->opened(nullptr);
  else
    client_->executed();
}

// -- for other clients

// By another connection of the same user. Meanwhile the statement may end, and another client
// may get the connection.
void executor::interrupt(bool with_connection) {
  is_interrupted_ = is_busy_;
  if (active_ == nullptr || !sent_)
    return;
  servers_.kill(
    active(), credentials(), with_connection,
    [self = shared_from_this(), with_connection, command = commands_] {
      return with_connection || (self->sent_ && self->commands_ == command);
    });
}

void executor::describe(client_row& row) const {
  row.user = credentials().user;
  row.database = session_.database();
  row.is_executing = is_busy_;
  row.milliseconds = static_cast<std::uint64_t>(to_milliseconds(servers_.now() - since_));
  if (is_busy_ && !opening_)
    row.statement = session_.text_of(request_, payload_).substr(0, listed_bytes_max);
  if (writer_.connection)
    row.thread = writer_.connection->greeting().connection;
  if (active_ == &reader_)
    row.slave = servers_.metrics_of(active().server()).name;
}

} // namespace troupe::sql

#include "router/sql/port/executor_io.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/text.hpp"
#include "router/sql/port/errors.hpp"
#include "router/sql/protocol/failures.hpp"

namespace troupe::sql {

namespace {

// An idle client keeps a buffer of this size for its next command.
constexpr std::size_t kept_payload_max = 1'024;

constexpr auto refuses_writes = std::uint16_t{1290};
constexpr auto unknown_database = std::uint16_t{1049};

} // namespace

executor::executor(
  sql::servers& servers, executor_owner& client, sql::credentials credentials,
  bool uses_slaves, client_session session)
    : servers_{servers}, client_{&client},

      session_{std::move(session)}, needs_{.credentials = std::move(credentials)},
      chooser_{*this, servers, pair_, request_, needs_, uses_slaves} {}

// -- a command

void executor::begin() {
  ++commands_;
  since_ = servers_.now();
  is_busy_ = true;
  progress_ = {};
  chooser_.next_command();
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
  progress_.awaits_rest = size > payload_.size();
  request_.command
    = sql::command::quit; // It is read when the chores have found the syntax.
  work();
}

/// Takes the next step towards the execution. Called again after each one.
void executor::work() {
  if (has_left())
    return;
  pair_.defers_command = has_chores();
  if (pair_.defers_command || answers_without_server())
    return;
  if (
    session_.syntax().is_mysql != servers_.is_mysql()
    && !servers_.group().version().empty())
    return refuse(other_dialect(servers_.group().dialect()));
  auto* chosen = chooser_.choose();
  if (chosen == nullptr)
    return;
  // The last step may have shown that the other one is needed.
  if (auto* former = std::exchange(pair_.active, nullptr);
      former != nullptr && former != chosen)
    pair_.rest(*former);
  if (!chosen->connection)
    return seek(chosen == &pair_.writer);
  pair_.active = chosen;
  auto& connection = active();
  servers_.busy(connection);
  session_.adopt(connection.state);
  if (omits_init_connect_ && (connection.state.is_new || connection.state.needs_reset)) {
    connection.state.needs_reset = true;
    connection.state.login_results.clear();
  }
  if (is_unfit()) {
    pair_.discard(*chosen);
    return work();
  }
  if (since_ - connection.rights_since >= servers_.config().accounts_interval) {
    connection.rights_since = since_;
    connection.state.has_old_rights = true;
  }
  if (
    chosen == &pair_.reader && chooser_.place() != destination::either
    && chooser_.prepares_slave())
    return;
  if (const auto step = session_.next_step(request_, connection.state, chosen->side))
    return take_step(*step);
  if (opening_ || !guard_.must_compute())
    return forward();
  if (const auto step = session_.step_before_select())
    return take_step(*step);
  guard_.compute(connection);
}

/// Returns true if the command is answered, or waits for something else than a server.
bool executor::answers_without_server() {
  if (opening_) {
    if (is_resetting_ && !progress_.has_stepped) {
      chooser_.use_master = pair_.writer.connection != nullptr; // That ends its locks.
      pair_.release(pair_.reader);
      session_.reset();
      progress_.has_stepped = true;
    }
    return false;
  }
  if (request_.command == sql::command::quit) {
    request_ = session_.read(payload_, !progress_.awaits_rest);
    if (guard_.begin(request_, payload_))
      request_ = session_.read(payload_);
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
    if (kills_client())
      return true;
  }
  if (pending_ && request_.answer != answer_kind::none) {
    refuse(*std::exchange(pending_, std::nullopt));
    return true;
  }
  if (progress_.is_interrupted && request_.executes()) {
    refuse(query_interrupted());
    return true;
  }
  if (pair_.reader.connection && session_.needs_saved_reader(request_)) {
    pair_.reader.saved = [this](bool) { pair_.rest(pair_.reader); };
    pair_.defers_command = true;
    pair_.do_chores(pair_.reader);
    return true;
  }
  if (const auto why = session_.refusal(request_)) {
    refuse(*why);
    return true;
  }
  if (guard_.holds_command())
    return true;
  if (const auto answer = session_.saved_answer(request_)) {
    client_->reply(*answer);
    conclude();
    return true;
  }
  if (
    !request_.executes() || !request_.what.has(trait_asks_clients | trait_asks_owner)
    || request_.clients)
    return false;
  client_->list_clients(
    !request_.what.has(trait_asks_clients), [self = shared_from_this()](process_list x) {
      self->request_.clients = std::move(x);
      self->work();
    });
  return true;
}

/// Executes a `KILL` whose target is a client of a SQL port. Returns false for any other command.
bool executor::kills_client() {
  if (!request_.executes() || request_.what.verb != sql::verb::kill || pending_)
    return false;
  const auto target = read_kill(
    session_.text_of(request_, payload_), session_.syntax(), client_->number());
  // The database server owns the numbers below `first_number`, and executes such a KILL itself.
  if (!target || (target->number != 0 && target->number < first_number))
    return false;
  kill(*target);
  return true;
}

void executor::kill(const kill_request& x) {
  client_->kill(
    x, [self = shared_from_this(),
        of_user = x.number == 0](const std::optional<sql_error>& why) {
      if (self->has_left())
        return;
      if (why && why->code != unknown_thread)
        return self->refuse(*why);
      // The master may have other connections of the user, and says in the client's language
      // that it does not know a number.
      if (why || of_user || self->progress_.is_interrupted)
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
  progress_.sent = true;
  auto bytes = std::string{};
  if (request_.is_whole) {
    bytes = sql_packet(0, payload);
  } else {
    const auto size = size_ + payload.size() - payload_.size();
    if (size != size_ && size >= sql_payload_max)
      return end(statement_too_long());
    auto header = std::string{};
    append_little_endian(header, size, sql_header_bytes);
    upload_.begin(sql::upload::ending::short_packet, 0);
    static_cast<void>(upload_.take(header.append(payload), bytes));
    const auto has_text = request_.command == sql::command::query
                          || request_.command == sql::command::prepare;
    if (has_text && (session_.takes_many() || needs_guard(request_.what)))
      stream_guard_ = std::make_unique<stream_guard>(session_.syntax());
    if (!admits_upload(bytes))
      return;
  }
  if (!bytes.empty() && !connection.send(bytes))
    connection.fail("the connection is broken");
  else if (!upload_.ended())
    client_->wants_upload();
  else if (request_.answer == answer_kind::none)
    finish();
}

/// Leaves in `bytes` what the server may get. False: the client has been ended.
bool executor::admits_upload(std::string& bytes) {
  if (!stream_guard_)
    return true;
  const auto why = stream_guard_->pass(bytes, upload_.ended());
  if (why) // The client reads the error only after it has sent all.
    bytes.clear();
  if (!upload_.ended())
    return true;
  stream_guard_.reset();
  if (!why)
    return true;
  // Only the end of the connection makes the server drop the part that it has.
  const auto self = shared_from_this();
  servers_.refusals().add();
  end(*why);
  return false;
}

// Each connection may have prepared it. No server answers this.
void executor::close_statement() {
  for (const auto& x : {pair_.reader.connection, pair_.writer.connection})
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
  if (pair_.active == nullptr || active().unsent_bytes() > unsent_max)
    return 0;
  auto numbered = std::string{};
  const auto count = upload_.take(bytes, numbered);
  if (!admits_upload(numbered))
    return count;
  if (!numbered.empty() && !active().send(numbered)) {
    active().fail("the connection is broken");
    return count;
  }
  if (!upload_.ended())
    return count;
  progress_.awaits_rest = false;
  if (active().answer().wants_file())
    active().file_sent();
  else if (request_.answer == answer_kind::none)
    finish();
  return count;
}

void executor::command_moved(server_connection& from) {
  if (pair_.active != nullptr && &from == &active() && !upload_.ended())
    client_->wants_upload();
}

// -- the answer

void executor::answer_moved(server_connection& from) {
  const auto self = shared_from_this();
  if (pair_.active == nullptr || &from != &active() || !progress_.sent)
    return;
  const auto& answer = from.answer();
  auto& out = from.output();
  if (chooser_.waits_for_check())
    return;
  if (!progress_.relayed && answer.ended() && try_elsewhere(answer.outcome()))
    return;
  if (const auto why = answer.ended() ? guard_.judge(answer.outcome()) : std::nullopt)
    return end(*why);
  const auto may_repeat
    = pair_.active == &pair_.reader && !progress_.relayed && !answer.ended();
  if (may_repeat && out.size() < servers_.config().answer_buffer.bytes)
    return;
  progress_.is_small = progress_.is_small && answer.ended();
  progress_.relayed = progress_.relayed || !out.empty();
  client_->reply(out);
  out.clear();
  if (has_left() || pair_.active == nullptr)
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
  if (pair_.active != nullptr && client_->unsent_bytes() <= unsent_max)
    active().go_on();
}

/// Lets the master execute what a slave or a former master cannot.
bool executor::try_elsewhere(const answer_end& x) {
  if (pair_.active == &pair_.writer) {
    const auto is_refused = x.failure && x.failure->code == refuses_writes
                            && has_substring(x.failure->text, "read-only");
    if (is_refused)
      master_is_gone();
    return is_refused;
  }
  if (chooser_.place() == destination::snapshot || client_session::is_final(x))
    return false;
  chooser_.use_master = true;
  // Otherwise it has a setting that the session will not know, or a transaction.
  drop_answer(x.failure && (session_.status() & status_autocommit) != 0);
  return true;
}

/// Drops the answer of the slave, and begins the command again.
void executor::drop_answer(bool keeps_reader) {
  progress_.sent = false;
  active().state.interrupt();
  active().state.has_warnings = true;
  if (!keeps_reader)
    pair_.discard(pair_.reader);
  work();
}

/// The server has refused the statement because it is not the master any more.
void executor::master_is_gone() {
  const auto server = active().server();
  const auto how = std::exchange(progress_.sent, false)
                     ? session_.after_read_only(request_, active().answer().outcome())
                     : session_.after_loss(request_, false, sql::side::writer);
  pair_.discard(pair_.writer);
  if (how == recovery::unknown_outcome)
    session_.lost(sql::side::writer, true);
  // Not before: it may choose another master, and end the connections to this one.
  servers_.master_refuses(server);
  if (!has_left())
    recover(how, "the server has become read-only");
}

void executor::finish() {
  if (std::exchange(progress_.sent, false)) {
    const auto& what = request_.what;
    const auto& out = active().answer().outcome();
    const auto is_of_transaction
      = what.verb == sql::verb::begin || what.verb == sql::verb::savepoint;
    ending_ = {
      out.failure ? out.failure->code : std::uint16_t{0}, out.insert_id,
      request_.executes() && !what.is_harmless() && !is_of_transaction};
    session_.answered(
      request_, payload_, active().answer(), active().state, pair_.active->side,
      progress_.is_small);
    if (what.has(trait_defines))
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
  if (progress_.awaits_rest || (opening_ && is_resetting_))
    return client_->end(&why);
  if (opening_)
    return client_->opened(&why);
  progress_.sent = false;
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
  pair_.active = nullptr;
  is_busy_ = is_resetting_ = omits_init_connect_ = false;
  request_.clients.reset();
  if (payload_.capacity() > kept_payload_max)
    std::string{}.swap(payload_);
  for (auto* x : {&pair_.writer, &pair_.reader})
    if (x->connection && !x->has_chore)
      pair_.do_chores(*x);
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
  progress_.is_interrupted = is_busy_;
  if (pair_.active == nullptr || !progress_.sent)
    return;
  servers_.kill(
    active(), credentials(), with_connection,
    [self = shared_from_this(), with_connection, command = commands_] {
      return with_connection || (self->progress_.sent && self->commands_ == command);
    });
}

void executor::describe(client_row& row) const {
  row.user = credentials().user;
  row.database = session_.database();
  row.is_executing = is_busy_;
  row.milliseconds = static_cast<std::uint64_t>(to_milliseconds(servers_.now() - since_));
  if (is_busy_ && !opening_)
    row.statement = session_.text_of(request_, payload_).substr(0, listed_bytes_max);
  if (pair_.writer.connection)
    row.thread = pair_.writer.connection->greeting().connection;
  if (pair_.active == &pair_.reader)
    row.slave = servers_.metrics_of(active().server()).name;
}

// -- getting and setting up a connection

/// Whether no step can make the connection fit. No command leaves a database, and a reset
/// would undo `init_connect`.
bool executor::is_unfit() const {
  const auto& there = active().state;
  if (pair_.keeps(*pair_.active) || is_resetting_ || omits_init_connect_)
    return false;
  if (there.needs_reset && servers_.defaults().has_init_connect)
    return true;
  return !progress_.has_stepped && session_.database().empty() && !there.database.empty();
}

void executor::seek(bool of_master) {
  needs_.of_master = of_master;
  needs_.has_database = !session_.database().empty() && !request_.lacks_database;
  needs_.deadline = since_ + servers_.config().wait_max;
  servers_.seek(shared_from_this());
}

void executor::found(std::shared_ptr<server_connection> x) {
  const auto is_master = x->server() == servers_.group().roles().master;
  auto& to = needs_.of_master || is_master ? pair_.writer : pair_.reader;
  chooser_.use_master = chooser_.use_master || is_master;
  if (
    to.connection) { // The last slave has failed meanwhile, and the master is connected.
    servers_.idle(*x);
  } else {
    to.connection = std::move(x);
    to.connection->use(this);
    pair_.active = &to;
  }
  work();
}

void executor::not_found(const sql_error& why) {
  if (needs_.of_master)
    return refuse(why);
  chooser_.use_master = true; // A slave may lack a new account or password yet.
  work();
}

void executor::take_step(const setup_step& x) {
  progress_.has_stepped = true;
  active().ask(
    x.payload, x.answer,
    [this, self = shared_from_this(),
     x](const sql_answer& answer, const std::string& bytes) {
      if (const auto& why = answer.outcome().failure)
        return step_failed(x, *why);
      session_.stepped(x, answer, bytes, active().state, pair_.active->side);
      if (x.what == setup_step::kind::check_role && !active().state.is_writable)
        return master_is_gone();
      work();
    });
}

void executor::step_failed(const setup_step& x, const sql_error& why) {
  auto& there = active().state;
  there.interrupt();
  there.has_warnings = true;
  const auto is_dropped = x.what == setup_step::kind::use_database && !opening_
                          && why.code == unknown_database && pair_.active == &pair_.writer
                          && x.payload.substr(1) == session_.database();
  // A direct connection goes on in a database that somebody has dropped.
  if (is_dropped && there.database == session_.database()) {
    there.has_old_rights = false;
    return work();
  }
  if (is_dropped && (there.database.empty() || !pair_.keeps(pair_.writer))) {
    request_.lacks_database = true;
    if (!there.database.empty())
      pair_.discard(pair_.writer);
    return work();
  }
  if (
    x.what != setup_step::kind::use_database && x.what != setup_step::kind::prepare
    && !pair_.keeps(*pair_.active))
    pair_.discard(*pair_.active);
  if (
    chooser_.place() == destination::writer || chooser_.place() == destination::snapshot
    || chooser_.use_master)
    return refuse(why);
  chooser_.use_master = true;
  work();
}

// -- connections that are lost

void executor::connection_lost(server_connection& x, const sql_error& why) {
  const auto self = shared_from_this();
  auto& from = pair_.slot_of(x);
  const auto was_active = &from == pair_.active;
  const auto sent = was_active && std::exchange(progress_.sent, false);
  const auto how = session_.after_loss(is_busy_ ? request_ : request{}, sent, from.side);
  const auto kept = pair_.keeps(from);
  if (was_active)
    pair_.active = nullptr;
  from.connection.reset();
  session_.lost(from.side, sent);
  const auto is_given_up = sent && chooser_.take_wrong_guess();
  const auto is_second = sent && progress_.lost_at.value_or(x.server()) != x.server();
  if (is_given_up) {
    // Otherwise the slave would go on with a long read.
    servers_.kill(x, credentials(), true);
  } else if (sent) {
    progress_.lost_at = x.server();
    servers_.metrics_of(x.server()).failures.add();
  }
  if (was_active && (progress_.relayed || !upload_.ended()))
    client_->end(nullptr); // It is in the middle of an answer or a command.
  else if (was_active && is_second && how == recovery::repeat)
    refuse(lost_two_servers()); // Otherwise it could end them one after the other.
  else if (
    (was_active && !pair_.defers_command) || (kept && how == recovery::lost_session))
    recover(how, why.text);
  else if (kept && how != recovery::repeat)
    pending_ = transaction_lost(why.text);
  if (from.has_chore && !from.connection)
    pair_.end_chores(from);
  // The other one may have a part of the transaction.
  auto& other = &from == &pair_.writer ? pair_.reader : pair_.writer;
  if (!is_busy_ && other.connection && !other.has_chore)
    pair_.do_chores(other);
}

void executor::recover(recovery how, const std::string& why) {
  switch (how) {
    case recovery::repeat:
      return work();
    case recovery::lost_transaction:
      return refuse(transaction_lost(why));
    case recovery::unknown_outcome:
      return refuse(outcome_unknown(why));
    case recovery::lost_session:
      return end(session_lost(why));
  }
}

/// Ends the connection of the client, with an error if it can still receive one.
void executor::end(const sql_error& why) {
  client_->end(pair_.active != nullptr && progress_.relayed ? nullptr : &why);
}

void executor::leave(std::shared_ptr<const void> token) {
  const auto self = shared_from_this();
  client_ = nullptr;
  if (
    token && progress_.sent && pair_.active == &pair_.writer
    && !active().answer().ended()) {
    pair_.active = nullptr;
    servers_.abandon(*std::exchange(pair_.writer.connection, nullptr), std::move(token));
  }
  pair_.release_all();
}

} // namespace troupe::sql

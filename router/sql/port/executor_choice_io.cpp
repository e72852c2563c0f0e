// Chooses the server for a command, and sets up its connection. Part of `executor`.
#include "router/sql/port/executor_io.hpp"
#include "router/sql/protocol/failures.hpp"
#include "router/sql/protocol/queries.hpp"

#include <utility>

namespace troupe::sql {

namespace {

constexpr auto unknown_database = std::uint16_t{1049};

} // namespace

/// Chooses between master and slave, and leaves connections to servers whose role has
/// changed. Null: `work` is called again later, or the command is refused.
executor::slot* executor::choose() {
  if (
    writer_.connection && !session_.keeps_writer()
    && writer_.connection->server() != servers_.group().roles().master)
    release(writer_);
  place_ = uses_slaves_ ? session_.place_of(request_) : sql_place::writer;
  if (place_ == sql_place::conflict || (place_ == sql_place::snapshot && use_master_)) {
    servers_.keep_transactions(credentials().user);
    session_.abort_transaction();
    refuse(lost_snapshot());
    return nullptr;
  }
  if (place_ == sql_place::snapshot)
    return &reader_;
  if (place_ == sql_place::writer || use_master_)
    return &writer_;
  if (place_ == sql_place::either) {
    if (active_ != nullptr)
      return active_;
    if (writer_.connection || !servers_.is_master_busy())
      return &writer_;
    wish_.own = {};
    return choose_reader();
  }
  const auto is_of_transaction
    = session_.in_transaction() || (session_.status() & sql_autocommit) == 0;
  const auto tables = servers_.known_tables().judge(
    credentials().user, session_.database_of(request_), request_.what.tables);
  request_.has_plain_tables = tables.is_safe && !tables.missing;
  if (
    !tables.is_safe || servers_.group().roles().readers.empty()
    || (is_of_transaction && servers_.keeps_transactions(credentials().user)))
    return &writer_;
  if (writer_.connection && active_ != &writer_ && session_.asks_for_late_reports()) {
    is_deferred_ = true;
    do_chores(writer_);
    return nullptr;
  }
  return knows_needed_writes(!tables.missing) ? choose_reader() : nullptr;
}

executor::slot* executor::choose_reader() {
  const auto* present = reader_.connection.get();
  const auto reader = servers_.reader_for(wish_.own, present);
  if (reader && present != nullptr && present->server() != *reader)
    release(reader_);
  return reader ? &reader_ : &writer_;
}

/// Puts the writes that the read must see into `wish_`. False: the master is asked for them.
bool executor::knows_needed_writes(bool may_guess) {
  if (std::exchange(knows_writes_, true))
    return true;
  const auto level = session_.reads_of(request_, servers_.config().reads);
  if (
    level == sql_reads::any
    || (level == sql_reads::own && session_.position() != nullptr)) {
    wish_.own = level == sql_reads::any ? sql::position{} : *session_.position();
    return true;
  }
  if (may_guess && guesses_needed_writes())
    return true;
  servers_.ask_newest([self = shared_from_this()](const sql::position* newest) {
    self->take_newest(newest);
    self->work();
  });
  return false;
}

/// While writes are rare, a slave executes the read while the master is asked. The client gets
/// the answer only if the master has had no write that the slave might have lacked.
bool executor::guesses_needed_writes() {
  const auto* last = servers_.steady_position();
  if (
    last == nullptr || session_.in_transaction()
    || (session_.status() & sql_autocommit) == 0)
    return false;
  wish_.own = *last;
  guess_ = guess::unchecked;
  servers_.ask_newest(
    [self = shared_from_this(), command = commands_](const position* newest) {
      if (self->commands_ == command && self->is_busy_ && !self->has_left())
        self->check_guess(newest);
    });
  return true;
}

void executor::check_guess(const position* newest) {
  const auto is_right = newest != nullptr && wish_.own.covers(*newest);
  const auto is_at_slave = active_ == &reader_ && sent_;
  guess_ = is_right || !is_at_slave ? guess::right : guess::wrong;
  take_newest(newest);
  if (!is_at_slave)
    return;
  const auto connection = reader_.connection;
  if (!is_right) // A short read is worth the wait, because then the connection can stay.
    connection->end_by(
      servers_.now() + servers_.config().own_writes_wait, "the read lacks a write");
  connection->go_on();
  answer_moved(*connection);
}

void executor::take_newest(const position* newest) {
  if (newest != nullptr) {
    wish_.own = *newest;
    session_.has_seen(*newest);
  } else {
    use_master_ = true;
  }
}

/// Holds the answer of a slave back until the guess has proved right. If it was wrong, the read
/// is repeated.
bool executor::waits_for_check() {
  if (guess_ == guess::right || active_ != &reader_)
    return false;
  auto& connection = active();
  const auto has_ended = connection.answer().ended();
  const auto is_large
    = connection.output().size() >= servers_.config().answer_buffer.bytes;
  if (guess_ == guess::wrong && (has_ended || is_large)) {
    guess_ = guess::right;
    connection.end_by(time_point::max(), {});
    drop_answer(has_ended && client_session::is_final(connection.answer().outcome()));
  } else if (is_large && !has_ended) {
    connection.pause();
  }
  return true;
}

/// Lets the slave catch up, and looks up the tables. Returns false if both are done.
bool executor::prepares_slave() {
  const auto server = active().server();
  const auto is_late
    = place_ == sql_place::reader && !servers_.group().position(server).covers(wish_.own);
  const auto tables = servers_.known_tables().judge(
    credentials().user, session_.database_of(request_), request_.what.tables);
  if (!is_late && tables.is_safe && !tables.missing)
    return false;
  // What a slave says of a table counts only if it has all writes.
  if (!tables.is_safe || (tables.missing && guess_ == guess::unchecked)) {
    use_master_ = true;
    work();
    return true;
  }
  const auto text
    = is_late
        ? wait_query(active().dialect(), wish_.own, servers_.config().own_writes_wait)
        : sql::known_tables::query_for(*tables.missing);
  active().state.interrupt();
  active().ask(
    query_payload(text), answer_kind::result,
    [this, self = shared_from_this(), server, is_late, awaited = wish_.own,
     table = tables.missing](const sql_answer&, const std::string& bytes) {
      const auto rows = read_sql_rows(bytes);
      if (!is_late)
        servers_.known_tables().learn(
          credentials().user, *table, rows, servers_.is_mysql());
      else if (rows && !rows->empty() && value_of(rows->front(), "late") == "0")
        servers_.group().learned(server, awaited);
      else
        servers_.group().is_slow(server);
      work();
    });
  return true;
}

/// Whether no step can make the connection fit. No command leaves a database, and a reset
/// would undo `init_connect`.
bool executor::is_unfit() const {
  const auto& there = active().state;
  if (keeps(*active_) || is_resetting_ || omits_init_connect_)
    return false;
  if (there.needs_reset && servers_.defaults().has_init_connect)
    return true;
  return !has_stepped_ && session_.database().empty() && !there.database.empty();
}

void executor::seek(bool of_master) {
  wish_.of_master = of_master;
  wish_.has_database = !session_.database().empty() && !request_.lacks_database;
  wish_.deadline = since_ + servers_.config().wait_max;
  servers_.seek(shared_from_this());
}

void executor::found(std::shared_ptr<client_connection> x) {
  const auto is_master = x->server() == servers_.group().roles().master;
  auto& to = wish_.of_master || is_master ? writer_ : reader_;
  use_master_ = use_master_ || is_master;
  if (
    to.connection) { // The last slave has failed meanwhile, and the master is connected.
    servers_.idle(*x);
  } else {
    to.connection = std::move(x);
    to.connection->use(this);
    active_ = &to;
  }
  work();
}

void executor::not_found(const sql_error& why) {
  if (wish_.of_master)
    return refuse(why);
  use_master_ = true; // A slave may lack a new account or password yet.
  work();
}

void executor::take_step(const sql_step& x) {
  has_stepped_ = true;
  active().ask(
    x.payload, x.answer,
    [this, self = shared_from_this(),
     x](const sql_answer& answer, const std::string& bytes) {
      if (const auto& why = answer.outcome().failure)
        return step_failed(x, *why);
      session_.stepped(x, answer, bytes, active().state, active_->side);
      if (x.what == sql_step::kind::check_role && !active().state.is_writable)
        return master_is_gone();
      work();
    });
}

void executor::step_failed(const sql_step& x, const sql_error& why) {
  auto& there = active().state;
  there.interrupt();
  there.has_warnings = true;
  const auto is_dropped = x.what == sql_step::kind::use_database && !opening_
                          && why.code == unknown_database && active_ == &writer_
                          && x.payload.substr(1) == session_.database();
  // A direct connection goes on in a database that somebody has dropped.
  if (is_dropped && there.database == session_.database()) {
    there.has_old_rights = false;
    return work();
  }
  if (is_dropped && (there.database.empty() || !keeps(writer_))) {
    request_.lacks_database = true;
    if (!there.database.empty())
      discard(writer_);
    return work();
  }
  if (
    x.what != sql_step::kind::use_database && x.what != sql_step::kind::prepare
    && !keeps(*active_))
    discard(*active_);
  if (place_ == sql_place::writer || place_ == sql_place::snapshot || use_master_)
    return refuse(why);
  use_master_ = true;
  work();
}

} // namespace troupe::sql

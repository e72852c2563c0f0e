#include "router/sql/port/client_servers_io.hpp"

#include "router/sql/port/executor_io.hpp"
#include "router/sql/protocol/failures.hpp"
#include "router/sql/protocol/queries.hpp"

namespace troupe::sql {

bool connection_pair::must_save(const server_connection& x) const {
  const auto& from = &x == writer.connection.get() ? writer : reader;
  return keeps(from) || session_.next_chore(x.state, from.side, true).has_value();
}

void connection_pair::save(server_connection& x, const std::function<void(bool)>& done) {
  auto& from = slot_of(x);
  from.saved = done;
  from.has_chore = true;
  const auto go = [this, self = owner_.shared_from_this(), &from,
                   number = x.number()](bool may_hide = false) {
    if (!from.connection || from.connection->number() != number)
      return;
    if (
      may_hide
      || (&from == &writer && servers_.known_tables().may_lock(session_.routines())))
      session_.pin();
    do_chores(from);
  };
  const auto is_mysql = x.dialect() == sql_dialect::mysql;
  if (is_mysql && &from == &writer && session_.may_hide_state())
    return servers_.ask_at(
      x.server(), mysql_hidden_query(x.greeting().connection),
      [go](const auto& rows) { go(!has_nothing_hidden(rows)); });
  if (
    &from == &reader || is_mysql || session_.routines().empty()
    || servers_.known_tables().knows_locking())
    return go();
  servers_.ask(sql::known_tables::locking_query(), [this, go](const auto& rows) {
    if (rows)
      servers_.known_tables().learn_locking(*rows);
    go();
  });
}

void connection_pair::do_chores(slot& x) {
  const auto chore = session_.next_chore(x.connection->state, x.side, bool{x.saved});
  if (!chore)
    return end_chores(x);
  x.has_chore = true;
  servers_.busy(*x.connection);
  x.connection->ask(
    chore->payload, chore->answer,
    [this, self = owner_.shared_from_this(), &x,
     step = *chore](const sql_answer& answer, const std::string& bytes) {
      session_.stepped(step, answer, bytes, x.connection->state, x.side);
      if (session_.has_lost_lock())
        return owner_.end(session_lost(
          "another client needed it; a trigger, view or routine had left a lock there"));
      do_chores(x);
    });
}

void connection_pair::end_chores(slot& x) {
  x.has_chore = false;
  if (const auto saved = std::exchange(x.saved, {}))
    saved(x.connection && !keeps(x));
  else
    rest(x);
  if (defers_command)
    owner_.work();
  else if (after_chores_ && !has_chores())
    std::exchange(after_chores_, {})();
}

bool connection_pair::keeps(const slot& x) const {
  return x.side == sql::side::writer ? session_.keeps_writer()
                                     : x.connection->state.transaction != 0;
}

void connection_pair::rest(slot& x) {
  if (x.connection && !keeps(x) && active != &x && servers_.is_busy(*x.connection))
    servers_.idle(*x.connection, &x == &writer && session_.is_attached());
}

void connection_pair::connection_taken(server_connection& x) {
  auto& from = slot_of(x);
  from.connection.reset();
  session_.gave_up(from.side);
}

void connection_pair::release(slot& x) {
  if (active == &x)
    active = nullptr;
  if (const auto connection = std::exchange(x.connection, nullptr)) {
    session_.lost(x.side, false);
    servers_.clean(connection);
  }
}

void connection_pair::discard(slot& x) {
  x.connection->state.is_spoiled = true;
  release(x);
}

void connection_pair::release_all() {
  after_chores_ = {};
  for (auto* x : {&writer, &reader}) {
    if (x->connection && (x == active || x->has_chore || keeps(*x)))
      discard(*x);
    release(*x);
    if (x->has_chore)
      end_chores(*x);
  }
}

// -- master or slave

server_chooser::server_chooser(
  executor& owner, servers& group, connection_pair& pair, request& current,
  connection_needs& wanted, bool uses_slaves)
    : owner_{owner}, servers_{group}, session_{owner.session()}, pair_{pair},
      request_{current}, needs_{wanted},
      uses_slaves_(uses_slaves || group.group().stops_administrators()) {}

server_chooser::slot* server_chooser::choose() {
  if (
    pair_.writer.connection && !session_.keeps_writer()
    && pair_.writer.connection->server() != servers_.group().roles().master)
    pair_.release(pair_.writer);
  place_ = uses_slaves_ ? session_.place_of(request_) : destination::writer;
  if (
    place_ == destination::conflict || (place_ == destination::snapshot && use_master)) {
    servers_.keep_transactions(owner_.credentials().user);
    session_.abort_transaction();
    owner_.refuse(lost_snapshot());
    return nullptr;
  }
  if (place_ == destination::snapshot)
    return &pair_.reader;
  if (place_ == destination::writer || use_master)
    return &pair_.writer;
  if (place_ == destination::either) {
    if (pair_.active != nullptr)
      return pair_.active;
    if (pair_.writer.connection || !servers_.is_master_busy())
      return &pair_.writer;
    needs_.own = {};
    return choose_reader();
  }
  const auto is_of_transaction
    = session_.in_transaction() || (session_.status() & status_autocommit) == 0;
  const auto tables = servers_.known_tables().judge(
    owner_.credentials().user, session_.database_of(request_), request_.what.tables);
  request_.has_plain_tables = tables.is_safe && !tables.missing;
  if (
    !tables.is_safe || servers_.group().roles().readers.empty()
    || (is_of_transaction && servers_.keeps_transactions(owner_.credentials().user)))
    return &pair_.writer;
  if (
    pair_.writer.connection && pair_.active != &pair_.writer
    && session_.asks_for_late_reports()) {
    pair_.defers_command = true;
    pair_.do_chores(pair_.writer);
    return nullptr;
  }
  return knows_needed_writes(!tables.missing) ? choose_reader() : nullptr;
}

server_chooser::slot* server_chooser::choose_reader() {
  const auto* present = pair_.reader.connection.get();
  const auto reader = servers_.reader_for(needs_.own, present);
  if (reader && present != nullptr && present->server() != *reader)
    pair_.release(pair_.reader);
  return reader ? &pair_.reader : &pair_.writer;
}

/// Puts the writes that the read must see into `needs_`. False: the master is asked for them.
bool server_chooser::knows_needed_writes(bool may_guess) {
  if (std::exchange(knows_writes_, true))
    return true;
  const auto level = session_.reads_of(request_, servers_.config().reads);
  if (
    level == read_freshness::any
    || (level == read_freshness::own && session_.position() != nullptr)) {
    needs_.own = level == read_freshness::any ? sql::position{} : *session_.position();
    return true;
  }
  if (may_guess && guesses_needed_writes())
    return true;
  servers_.ask_newest(
    [this, self = owner_.shared_from_this()](const sql::position* newest) {
      take_newest(newest);
      self->work();
    });
  return false;
}

/// While writes are rare, a slave executes the read while the master is asked. The client gets
/// the answer only if the master has had no write that the slave might have lacked.
bool server_chooser::guesses_needed_writes() {
  const auto* last = servers_.steady_position();
  if (
    last == nullptr || session_.in_transaction()
    || (session_.status() & status_autocommit) == 0)
    return false;
  needs_.own = *last;
  guess_ = guess::unchecked;
  servers_.ask_newest([this, self = owner_.shared_from_this(),
                       command = owner_.command_number()](const position* newest) {
    if (self->still_executes(command))
      check_guess(newest);
  });
  return true;
}

void server_chooser::check_guess(const position* newest) {
  const auto is_right = newest != nullptr && needs_.own.covers(*newest);
  const auto is_at_slave = pair_.active == &pair_.reader && owner_.has_sent();
  guess_ = is_right || !is_at_slave ? guess::right : guess::wrong;
  take_newest(newest);
  if (!is_at_slave)
    return;
  const auto connection = pair_.reader.connection;
  if (!is_right) // A short read is worth the wait, because then the connection can stay.
    connection->end_by(
      servers_.now() + servers_.config().own_writes_wait, "the read lacks a write");
  connection->go_on();
  owner_.answer_moved(*connection);
}

void server_chooser::take_newest(const position* newest) {
  if (newest != nullptr) {
    needs_.own = *newest;
    session_.has_seen(*newest);
  } else {
    use_master = true;
  }
}

bool server_chooser::waits_for_check() {
  if (guess_ == guess::right || pair_.active != &pair_.reader)
    return false;
  auto& connection = active();
  const auto has_ended = connection.answer().ended();
  const auto is_large
    = connection.output().size() >= servers_.config().answer_buffer.bytes;
  if (guess_ == guess::wrong && (has_ended || is_large)) {
    guess_ = guess::right;
    connection.end_by(time_point::max(), {});
    owner_.drop_answer(
      has_ended && client_session::is_final(connection.answer().outcome()));
  } else if (is_large && !has_ended) {
    connection.pause();
  }
  return true;
}

bool server_chooser::prepares_slave() {
  const auto server = active().server();
  const auto is_late = place_ == destination::reader
                       && !servers_.group().position(server).covers(needs_.own);
  const auto tables = servers_.known_tables().judge(
    owner_.credentials().user, session_.database_of(request_), request_.what.tables);
  if (!is_late && tables.is_safe && !tables.missing)
    return false;
  // What a slave says of a table counts only if it has all writes.
  if (!tables.is_safe || (tables.missing && guess_ == guess::unchecked)) {
    use_master = true;
    owner_.work();
    return true;
  }
  const auto text
    = is_late
        ? wait_query(active().dialect(), needs_.own, servers_.config().own_writes_wait)
        : sql::known_tables::query_for(*tables.missing);
  active().state.interrupt();
  active().ask(
    query_payload(text), answer_kind::result,
    [this, self = owner_.shared_from_this(), server, is_late, awaited = needs_.own,
     table = tables.missing](const sql_answer&, const std::string& bytes) {
      const auto rows = read_sql_rows(bytes);
      if (!is_late)
        servers_.known_tables().learn(
          owner_.credentials().user, *table, rows, servers_.is_mysql());
      else if (rows && !rows->empty() && value_of(rows->front(), "late") == "0")
        servers_.group().learned(server, awaited);
      else
        servers_.group().is_slow(server);
      owner_.work();
    });
  return true;
}

bool server_chooser::take_wrong_guess() {
  if (guess_ != guess::wrong)
    return false;
  guess_ = guess::right;
  return true;
}

} // namespace troupe::sql

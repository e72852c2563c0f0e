// Keeps, gives up and loses the two connections of a client. Part of `executor`.
#include "router/sql/port/executor_io.hpp"
#include "router/sql/protocol/failures.hpp"
#include "router/sql/protocol/queries.hpp"

#include <utility>

namespace troupe::sql {

// -- between two commands

bool executor::must_save(const client_connection& x) const {
  const auto& from = &x == writer_.connection.get() ? writer_ : reader_;
  return keeps(from) || session_.next_chore(x.state, from.side, true).has_value();
}

void executor::save(client_connection& x, const std::function<void(bool)>& done) {
  auto& from = slot_of(x);
  from.saved = done;
  from.has_chore = true;
  const auto go = [this, self = shared_from_this(), &from,
                   number = x.number()](bool may_hide = false) {
    if (!from.connection || from.connection->number() != number)
      return;
    if (
      may_hide
      || (&from == &writer_ && servers_.known_tables().may_lock(session_.routines())))
      session_.pin();
    do_chores(from);
  };
  const auto is_mysql = x.dialect() == sql_dialect::mysql;
  if (is_mysql && &from == &writer_ && session_.may_hide_state())
    return servers_.ask_at(
      x.server(), mysql_hidden_query(x.greeting().connection),
      [go](const auto& rows) { go(!has_nothing_hidden(rows)); });
  if (
    &from == &reader_ || is_mysql || session_.routines().empty()
    || servers_.known_tables().knows_locking())
    return go();
  servers_.ask(sql::known_tables::locking_query(), [this, go](const auto& rows) {
    if (rows)
      servers_.known_tables().learn_locking(*rows);
    go();
  });
}

void executor::do_chores(slot& x) {
  const auto chore = session_.next_chore(x.connection->state, x.side, bool{x.saved});
  if (!chore)
    return end_chores(x);
  x.has_chore = true;
  servers_.busy(*x.connection);
  x.connection->ask(
    chore->payload, chore->answer,
    [this, self = shared_from_this(), &x,
     step = *chore](const sql_answer& answer, const std::string& bytes) {
      session_.stepped(step, answer, bytes, x.connection->state, x.side);
      if (session_.has_lost_lock())
        return end(sql_lost_session(
          "another client needed it; a trigger, view or routine had left a lock there"));
      do_chores(x);
    });
}

void executor::end_chores(slot& x) {
  x.has_chore = false;
  if (const auto saved = std::exchange(x.saved, {}))
    saved(x.connection && !keeps(x));
  else
    rest(x);
  if (is_deferred_)
    work();
  else if (after_chores_ && !has_chores())
    std::exchange(after_chores_, {})();
}

/// Whether the session needs this very connection.
bool executor::keeps(const slot& x) const {
  return x.side == sql::side::writer ? session_.keeps_writer()
                                     : x.connection->state.transaction != 0;
}

/// Lets others take the connection, if the session can do without it.
void executor::rest(slot& x) {
  if (x.connection && !keeps(x) && active_ != &x && servers_.is_busy(*x.connection))
    servers_.idle(*x.connection, &x == &writer_ && session_.is_attached());
}

// -- connections that are lost

void executor::connection_taken(client_connection& x) {
  auto& from = slot_of(x);
  from.connection.reset();
  session_.gave_up(from.side);
}

void executor::connection_lost(client_connection& x, const sql_error& why) {
  const auto self = shared_from_this();
  auto& from = slot_of(x);
  const auto was_active = &from == active_;
  const auto sent = was_active && std::exchange(sent_, false);
  const auto how = session_.after_loss(is_busy_ ? request_ : request{}, sent, from.side);
  const auto kept = keeps(from);
  if (was_active)
    active_ = nullptr;
  from.connection.reset();
  session_.lost(from.side, sent);
  const auto is_given_up = sent && guess_ == guess::wrong;
  const auto is_second = sent && lost_at_.value_or(x.server()) != x.server();
  if (is_given_up) {
    guess_ = guess::right;
    // Otherwise the slave would go on with a long read.
    servers_.kill(x, credentials(), true);
  } else if (sent) {
    lost_at_ = x.server();
    servers_.metrics_of(x.server()).failures.add();
  }
  if (was_active && (relayed_ || !upload_.ended()))
    client_->end(nullptr); // It is in the middle of an answer or a command.
  else if (was_active && is_second && how == recovery::repeat)
    refuse(lost_two_servers()); // Otherwise it could end them one after the other.
  else if ((was_active && !is_deferred_) || (kept && how == recovery::lost_session))
    recover(how, why.text);
  else if (kept && how != recovery::repeat)
    pending_ = sql_lost_transaction(why.text);
  if (from.has_chore && !from.connection)
    end_chores(from);
  // The other one may have a part of the transaction.
  auto& other = &from == &writer_ ? reader_ : writer_;
  if (!is_busy_ && other.connection && !other.has_chore)
    do_chores(other);
}

void executor::recover(recovery how, const std::string& why) {
  switch (how) {
    case recovery::repeat:
      return work();
    case recovery::lost_transaction:
      return refuse(sql_lost_transaction(why));
    case recovery::unknown_outcome:
      return refuse(sql_unknown_outcome(why));
    case recovery::lost_session:
      return end(sql_lost_session(why));
  }
}

/// Ends the connection of the client, with an error if it can still receive one.
void executor::end(const sql_error& why) {
  client_->end(active_ != nullptr && relayed_ ? nullptr : &why);
}

/// Leaves the connection to others.
void executor::release(slot& x) {
  if (active_ == &x)
    active_ = nullptr;
  if (const auto connection = std::exchange(x.connection, nullptr)) {
    session_.lost(x.side, false);
    servers_.clean(connection);
  }
}

void executor::discard(slot& x) {
  x.connection->state.is_spoiled = true;
  release(x);
}

void executor::leave() {
  const auto self = shared_from_this();
  client_ = nullptr;
  after_chores_ = {};
  for (auto* x : {&writer_, &reader_}) {
    if (x->connection && (x == active_ || x->has_chore || keeps(*x)))
      discard(*x);
    release(*x);
    if (x->has_chore)
      end_chores(*x);
  }
}

} // namespace troupe::sql

#include "router/sql/port/executor_io.hpp"

#include "router/sql/protocol/failures.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace troupe::router {

namespace {

// Output that a client or server has not accepted. Beyond it, the other side waits.
constexpr std::size_t unsent_max = std::size_t{256} << 10;

constexpr auto read_only = std::uint16_t{1290};

// The master may answer otherwise: it may have tables and rights that a slave lacks yet,
// and temporary tables of a procedure.
constexpr auto may_differ
  = std::array<std::uint16_t, 8>{1044, 1049, 1053, 1054, 1142, 1143, 1146, 1305};

} // namespace

sql_executor::sql_executor(
  sql_servers& servers, sql_executor_owner& client, sql_credentials credentials,
  bool uses_slaves, sql_session session)
    : servers_{servers}, client_{&client}, uses_slaves_{uses_slaves},
      session_{std::move(session)}, wish_{.credentials = std::move(credentials)} {}

// -- a command

void sql_executor::open() {
  opening_ = true;
  since_ = servers_.now();
  request_.what.place = sql_place::current;
  work();
}

void sql_executor::execute(std::string payload, std::size_t size) {
  payload_ = std::move(payload);
  size_ = size;
  since_ = servers_.now();
  request_ = session_.read(payload_);
  use_master_ = size > payload_.size();
  relayed_ = sent_ = false;
  lost_at_.reset();
  request_.is_whole = !use_master_;
  awaits_rest_ = use_master_;
  if (use_master_ && request_.command == sql_command::prepare)
    return end(sql_too_long());
  if (use_master_ && request_.what.is_setting) { // It cannot be repeated.
    request_.what.is_setting = false;
    request_.what.keeps_session = true;
  }
  if (request_.what.boundary == sql_boundary::rollback)
    pending_.reset(); // The client expects nothing else.
  if (pending_ && request_.answer != sql_answer_kind::none)
    return refuse(*std::exchange(pending_, std::nullopt));
  if (request_.command == sql_command::close_statement)
    return close_statement();
  if (session_.is_unknown(request_))
    return refuse(sql_unknown_statement());
  if (request_.what.is_kill)
    return client_->kill(std::string_view{payload_}.substr(1));
  work();
}

/// Takes the next step towards the execution. Called again after each one.
void sql_executor::work() {
  if (has_lost_last())
    return refuse(sql_lost_last());
  const auto of_master = needs_master();
  const auto& connection = of_master ? writer_ : reader_;
  // The last step may have shown that another one is needed.
  if (
    active_ && active_ != connection && (active_ != writer_ || !session_.keeps_writer()))
    servers_.idle(*active_);
  active_ = connection;
  if (!active_)
    return seek(of_master);
  servers_.busy(*active_);
  session_.adopt(active_->state);
  if (servers_.now() - active_->rights_since >= servers_.config().accounts_interval) {
    active_->rights_since = servers_.now();
    active_->state.has_old_rights = true;
  }
  const auto must_be_fresh = !of_master && request_.what.place == sql_place::reader;
  const auto* has
    = must_be_fresh ? &servers_.group().position(active_->server()) : nullptr;
  const auto step = session_.next_step(
    request_, active_->state, has, servers_.config().own_writes_wait);
  if (step)
    take_step(*step);
  else
    forward();
}

bool sql_executor::has_lost_last() const {
  const auto& what = request_.what;
  if (what.place != sql_place::last && !what.needs_found_rows)
    return false;
  return last_ == side::reader ? !reader_ || what.place == sql_place::writer
                               : last_ == side::writer && !writer_;
}

/// Chooses between master and slave, and leaves connections to servers whose role has
/// changed.
bool sql_executor::needs_master() {
  if (
    writer_ && !session_.keeps_writer()
    && writer_->server() != servers_.group().roles().master)
    release(writer_);
  if (!uses_slaves_ || use_master_)
    return true;
  const auto place = session_.place_of(request_, servers_.known_writes());
  if (place == sql_place::writer)
    return true;
  if (place != sql_place::reader && last_ == side::writer && writer_)
    return true;
  if (place != sql_place::reader && last_ == side::reader && reader_)
    return false;
  const auto reader = servers_.reader_for(session_.position(), reader_.get());
  if (reader && reader_ && reader_->server() != *reader)
    release(reader_);
  return !reader;
}

void sql_executor::seek(bool of_master) {
  wish_.of_master = of_master;
  wish_.own = session_.position();
  wish_.has_database = !session_.database().empty();
  wish_.deadline = since_ + servers_.config().wait_max;
  servers_.seek(shared_from_this());
}

void sql_executor::found(std::shared_ptr<sql_connection> x) {
  const auto is_master = x->server() == servers_.group().roles().master;
  auto& slot = wish_.of_master || is_master ? writer_ : reader_;
  if (slot) { // The last slave has failed meanwhile, and the master is connected already.
    servers_.idle(*x);
  } else {
    slot = std::move(x);
    slot->use(this);
  }
  work();
}

void sql_executor::not_found(const sql_error& why) {
  if (wish_.of_master)
    return refuse(why);
  use_master_ = true; // A slave may lack a new account or password yet.
  work();
}

void sql_executor::take_step(const sql_step& x) {
  active_->ask(
    x.payload, x.answer,
    [self = shared_from_this(), x](const sql_answer& answer, const std::string& bytes) {
      self->stepped(x, answer, bytes);
    });
}

void sql_executor::stepped(
  const sql_step& x, const sql_answer& answer, const std::string& bytes) {
  auto& group = servers_.group();
  if (x.what == sql_step::kind::own_writes) {
    const auto rows = read_sql_rows(bytes);
    if (rows && !rows->empty() && value_of(rows->front(), "late") == "0")
      group.learned(active_->server(), session_.position());
    else
      group.is_slow(active_->server());
    return work();
  }
  const auto& failure = answer.outcome().failure;
  if (!failure) {
    session_.stepped(x, answer, active_->state);
    return work();
  }
  if (is_on_slave() || !session_.keeps_writer()) // A reset would end a transaction.
    active_->state.needs_reset = true;
  if (!is_on_slave())
    return refuse(*failure);
  use_master_ = true;
  work();
}

void sql_executor::forward() {
  if (std::exchange(opening_, false))
    return finish();
  const auto payload = session_.payload_there(request_, payload_, active_->state);
  active_->begin(request_.answer, 0, session_.next_prepared());
  sent_ = true;
  auto bytes = std::string{};
  if (size_ == payload_.size()) {
    bytes = sql_packet(0, payload);
  } else {
    if (payload.size() != payload_.size())
      return end(sql_too_long());
    put_sql_integer(bytes, size_, 3);
    bytes += '\0' + payload;
    upload_.begin(sql_upload::ending::short_packet);
    static_cast<void>(upload_.take(bytes));
  }
  if (!active_->send(bytes))
    active_->fail("the connection is broken");
  else if (!upload_.ended())
    client_->wants_upload();
  else if (request_.answer == sql_answer_kind::none)
    finish();
}

// Each connection may have prepared it. No server answers this.
void sql_executor::close_statement() {
  auto nowhere = sql_connection_state{};
  for (const auto& x : {reader_, writer_})
    if (x && x->state.statements.contains(request_.prepared)) {
      x->begin(sql_answer_kind::none, 0, 0);
      if (!x->send(sql_packet(0, session_.payload_there(request_, payload_, x->state))))
        x->fail("the connection is broken");
      x->state.statements.erase(request_.prepared);
    }
  session_.answered(request_, payload_, {}, nowhere, false);
  client_->executed();
}

std::size_t sql_executor::upload(std::string_view bytes) {
  if (!active_ || active_->unsent_bytes() > unsent_max)
    return 0;
  const auto count = upload_.take(bytes);
  if (!active_->send(bytes.substr(0, count))) {
    active_->fail("the connection is broken");
    return count;
  }
  if (!upload_.ended())
    return count;
  awaits_rest_ = false;
  if (active_->answer().wants_file())
    active_->file_sent();
  else if (request_.answer == sql_answer_kind::none)
    finish();
  return count;
}

void sql_executor::command_moved(sql_connection& from) {
  if (&from == active_.get() && !upload_.ended())
    client_->wants_upload();
}

// -- the answer

void sql_executor::answer_moved(sql_connection& from) {
  const auto self = shared_from_this();
  if (&from != active_.get() || !sent_)
    return;
  const auto& answer = from.answer();
  auto& out = from.output();
  const auto& failure = answer.outcome().failure;
  if (!relayed_ && failure && try_elsewhere(*failure))
    return;
  const auto may_repeat = is_on_slave() && !relayed_ && !answer.ended();
  if (may_repeat && out.size() < servers_.config().answer_buffer.bytes)
    return;
  relayed_ = relayed_ || !out.empty();
  client_->reply(out);
  out.clear();
  if (has_left() || !active_)
    return;
  if (answer.ended())
    return finish();
  if (answer.wants_file()) {
    upload_.begin(sql_upload::ending::empty_packet);
    client_->wants_upload();
  } else if (client_->unsent_bytes() > unsent_max) {
    from.pause();
  }
}

void sql_executor::go_on() {
  if (active_ && client_->unsent_bytes() <= unsent_max)
    active_->go_on();
}

/// Lets the master execute what a slave cannot.
bool sql_executor::try_elsewhere(const sql_error& why) {
  if (!is_on_slave())
    return master_is_gone(why);
  if (why.code == read_only)
    servers_.known_writes().add(request_.what.form);
  else if (std::ranges::find(may_differ, why.code) == may_differ.end())
    return false;
  use_master_ = true;
  sent_ = false;
  work();
  return true;
}

/// Whether the server has refused the statement because it is not the master any more.
bool sql_executor::master_is_gone(const sql_error& why) {
  if (why.code != read_only || why.text.find("read-only") == why.text.npos)
    return false;
  servers_.master_refuses(active_->server());
  sent_ = false;
  // The client has sent all of a long statement already, and will not do so again.
  const auto how = request_.is_whole ? session_.after_loss(request_, false, true)
                                     : sql_recovery::lost_transaction;
  if (session_.keeps_writer()) {
    session_.lost_writer(false);
    std::exchange(writer_, nullptr)->close();
    active_.reset();
  }
  recover(how, "the server has become read-only");
  return true;
}

void sql_executor::finish() {
  const auto by_writer = active_ == writer_;
  last_ = by_writer ? side::writer : side::reader;
  if (sent_) {
    session_.answered(request_, payload_, active_->answer(), active_->state, by_writer);
    auto& metrics = servers_.metrics_of(active_->server());
    const auto is_read = request_.what.place != sql_place::writer
                         && !servers_.known_writes().has(request_.what.form);
    (is_read ? metrics.read_seconds : metrics.write_seconds)
      .record(servers_.now() - since_);
  }
  sent_ = false;
  const auto connection = std::exchange(active_, nullptr);
  if (!by_writer || !session_.keeps_writer())
    servers_.idle(*connection);
  client_->executed();
}

/// Answers the command with an error. The session does not change.
void sql_executor::refuse(const sql_error& why) {
  if (std::exchange(opening_, false) || awaits_rest_)
    return client_->end(&why);
  if (const auto connection = std::exchange(active_, nullptr))
    if (connection != writer_ || !session_.keeps_writer())
      servers_.idle(*connection);
  sent_ = false;
  if (request_.answer != sql_answer_kind::none)
    client_->reply(sql_error_packet(1, why));
  if (!has_left())
    client_->executed();
}

// -- connections that are lost

void sql_executor::connection_taken(sql_connection& x) {
  (&x == writer_.get() ? writer_ : reader_).reset();
}

void sql_executor::connection_lost(sql_connection& x, const sql_error& why) {
  const auto self = shared_from_this();
  const auto by_writer = &x == writer_.get();
  const auto was_active = &x == active_.get();
  const auto sent = was_active && std::exchange(sent_, false);
  const auto kept = by_writer && session_.keeps_writer();
  const auto how = session_.after_loss(request_, sent, by_writer);
  if (was_active)
    active_.reset();
  (by_writer ? writer_ : reader_).reset();
  if (by_writer)
    session_.lost_writer(sent);
  const auto is_second = sent && lost_at_.value_or(x.server()) != x.server();
  if (sent) {
    lost_at_ = x.server();
    servers_.metrics_of(x.server()).failures.add();
  }
  if (was_active && (relayed_ || !upload_.ended()))
    client_->end(nullptr); // It is in the middle of an answer or a command.
  else if (was_active && is_second && how == sql_recovery::repeat)
    refuse(sql_lost_two_servers()); // Otherwise it could end them one after the other.
  else if (was_active || (kept && how == sql_recovery::lost_session))
    recover(how, why.text);
  else if (kept)
    pending_ = sql_lost_transaction(why.text);
}

void sql_executor::recover(sql_recovery how, const std::string& why) {
  switch (how) {
    case sql_recovery::repeat:
      return work();
    case sql_recovery::lost_transaction:
      return refuse(sql_lost_transaction(why));
    case sql_recovery::unknown_outcome:
      return refuse(sql_unknown_outcome(why));
    case sql_recovery::lost_session:
      return end(sql_lost_session(why));
  }
}

/// Ends the connection of the client, with an error if it can still receive one.
void sql_executor::end(const sql_error& why) {
  client_->end(active_ && relayed_ ? nullptr : &why);
}

void sql_executor::reset() {
  pending_.reset();
  session_.reset();
}

/// Leaves the connection to others.
void sql_executor::release(std::shared_ptr<sql_connection>& slot) {
  if (const auto x = std::exchange(slot, nullptr)) {
    x->use(nullptr);
    x->state.session = 0; // The next session of the same client has the same number.
    servers_.idle(*x);
  }
}

void sql_executor::leave() {
  client_ = nullptr;
  const auto kept = session_.keeps_writer() ? writer_ : nullptr;
  for (const auto& x : {std::exchange(active_, nullptr), kept})
    if (x) {
      (x == writer_ ? writer_ : reader_).reset();
      x->close();
    }
  release(reader_);
  release(writer_);
}

} // namespace troupe::router

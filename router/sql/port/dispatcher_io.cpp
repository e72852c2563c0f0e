// Takes a command apart, and sends its answer. Part of `dispatcher`.
#include "router/sql/port/dispatcher_io.hpp"

#include "actors/base/bytes.hpp"
#include "router/sql/port/errors.hpp"
#include "router/sql/protocol/failures.hpp"

#include <algorithm>
#include <chrono>

#include <boost/asio/post.hpp>

namespace troupe::sql {

namespace {

// An idle client keeps buffers of this size for its next command.
constexpr std::size_t kept_buffer_max = 1'024;

// A longer answer is sent although what follows the statement may still fail.
constexpr std::size_t held_answer_max = std::size_t{64} << 10;

constexpr auto transaction_bits = std::uint16_t{sql_in_transaction | sql_in_read_only};

void shrink_buffer(std::string& x) {
  if (x.capacity() > kept_buffer_max)
    std::string{}.swap(x);
}

} // namespace

dispatcher::dispatcher(
  port_groups& groups, sql::servers& servers, executor_owner& client, login_info login)
    : groups_{groups}, login_servers_{&servers}, client_{&client}, login_{
                                                                     std::move(login)} {
  branches_.push_back(std::make_unique<sql::branch>(
    *this, client, servers, std::string{groups.name_of(servers)}, login_));
  leader_ = branches_.front().get();
  login_.start.database.clear(); // Other groups may lack it.
}

// -- for the client

void dispatcher::reset() {
  if (!is_direct_) {
    auto& kept = home();
    kept.session().follow(session());
    kept.session().use(database_);
    leader_ = &kept;
  }
  std::erase_if(branches_, [this](const auto& x) {
    if (x.get() != leader_)
      x->executor().leave();
    return x.get() != leader_;
  });
  leader_->ids = {};
  is_direct_ = true;
  home_ = variables_at_ = active_ = nullptr;
  transactions_.reset();
  statements_ = {};
  has_set_insert_id_ = false;
  insert_id_ = insert_id_stamp_ = 0;
  transaction_.end();
  touched_.clear();
  pending_.reset();
  has_replied_ = false;
  leader_->executor().reset();
}

void dispatcher::execute(std::string_view payload, std::size_t size) {
  if (is_direct_ && !groups_.needs_plans()) {
    active_ = leader_;
    return leader_->pass_directly(payload, size);
  }
  const auto self = shared_from_this();
  active_ = nullptr;
  is_busy_ = true;
  has_replied_ = is_interrupted_ = false;
  command_ = static_cast<command>(payload.front());
  payload_ = payload;
  size_ = size;
  uploaded_ = 0;
  now_ = {.since = groups_.now()};
  relay_.begin_command();
  settle([this] { take_command(); });
}

bool dispatcher::expects_upload() const {
  return !upload_.ended() || (active_ != nullptr && active_->executor().expects_upload());
}

std::size_t dispatcher::upload(std::string_view bytes) {
  if (upload_.ended())
    return active_->executor().upload(bytes);
  const auto self = shared_from_this();
  auto taken = std::string{};
  const auto count = upload_.take(bytes, taken);
  uploaded_ += count;
  if (!now_.swallowed)
    payload_ += taken;
  if (!upload_.ended())
    return count;
  if (!now_.swallowed) {
    take_command();
    return count;
  }
  const auto packets
    = (payload_.size() + uploaded_) / (sql_payload_max + sql_header_bytes);
  if (command_ != command::long_data)
    deliver(error_packet(static_cast<std::uint8_t>(packets + 1), *now_.swallowed));
  conclude(true);
  return count;
}

void dispatcher::go_on() {
  const auto self = shared_from_this();
  if (active_ != nullptr)
    active_->executor().go_on();
  else if (with_room_)
    with_room(std::exchange(with_room_, {}));
}

void dispatcher::interrupt(bool with_connection) {
  is_interrupted_ = is_busy_;
  for (const auto& x : branches_)
    x->interrupt(with_connection);
}

void dispatcher::leave() {
  client_ = nullptr;
  if (committing_) // Otherwise locks would end early, or only some groups commit.
    return;
  for (const auto& x : branches_)
    x->executor().leave();
}

void dispatcher::describe(client_row& row) const {
  leader_->executor().describe(row);
  row.database = database();
  if (!is_busy_)
    return;
  row.is_executing = true;
  row.statement = now_.text.substr(0, listed_bytes_max);
  row.milliseconds
    = static_cast<std::uint64_t>(to_milliseconds(groups_.now() - now_.since));
}

std::size_t dispatcher::held_bytes() const {
  auto result = payload_.capacity() + statements_.held_bytes();
  for (const auto& x : branches_)
    result += x->executor().held_bytes();
  return result;
}

bool dispatcher::in_transaction() const {
  return is_direct_ ? session().in_transaction() : transaction_.is_open();
}

std::uint16_t dispatcher::status() const {
  auto result = static_cast<std::uint16_t>(session().status() & ~transaction_bits);
  if (!in_transaction())
    return result;
  result |= sql_in_transaction;
  if (transaction_.is_read_only())
    result |= sql_in_read_only;
  for (const auto& x : branches_)
    result |= static_cast<std::uint16_t>(x->session().status() & transaction_bits);
  return result;
}

bool dispatcher::may_have_lock() const {
  return std::ranges::any_of(branches_, [](const auto& x) {
    return x->session().keeps_state() || !x->session().routines().empty();
  });
}

// -- a command

void dispatcher::take_command() {
  if (std::exchange(is_direct_, false)) {
    database_ = session().database();
    static_cast<void>(home());
    last_at_ = leader_;
    last_ = session().last_answer();
    note_joined(*leader_);
    if (in_transaction())
      transaction_.note({sql_access::kind::write, database_, leader_->group()});
  }
  prepared_ = nullptr;
  worker_text_.reset();
  switch (command_) {
    case command::query:
    case command::prepare:
      // The rest may name a split table, whose model would take the statement.
      if (size_ > payload_.size() && !groups_.map().sharded.empty()) {
        if (size_ < sql_payload_max)
          return take_rest(std::nullopt);
        if (groups_.map().find(database_) != nullptr)
          return take_rest(sql_refusal(
            "In a sharded database, a statement must have less than 16 MiB",
            "Send fewer rows at a time, or a long value as a parameter"));
      }
      [[fallthrough]];
    case command::use_database:
      return begin_statement(std::string_view{payload_}.substr(1), true);
    case command::execute:
    case command::execute_bulk:
    case command::long_data:
    case command::close_statement:
    case command::reset_statement:
    case command::fetch:
      return take_prepared_command();
    default:
      return begin_statement({}, true);
  }
}

/// Reads the rest of a long command. Then it begins again as a whole, or gets the error: a client
/// reads nothing before it has sent all.
void dispatcher::take_rest(std::optional<sql_error> why) {
  now_.swallowed = std::move(why);
  now_.uses_relay = false;
  now_.text = {};
  auto header = std::string{};
  append_little_endian(header, size_, sql_header_bytes);
  upload_.begin(sql::upload::ending::short_packet, 0);
  auto ignored = std::string{};
  static_cast<void>(upload_.take(header.append(payload_), ignored));
  client_->wants_upload();
}

void dispatcher::begin_statement(std::string_view text, bool is_payload) {
  ++stamp_;
  now_ = {
    .text = text,
    .is_payload = is_payload,
    .since = groups_.now(),
    .touched_before = touched_.size()};
  review(false, nullptr, [this](const auto&) { route(); });
}

plan_context dispatcher::context() const {
  return {
    .map = &groups_.map(),
    .database = prepared_ != nullptr ? prepared_->database : database_,
    .syntax = session().syntax(),
    .settings = session().settings(),
    .merge_bytes_max = groups_.config().merge_max.bytes,
    .needs_all_bits = prepared_ != nullptr && !prepared_->columns.is_exact_as_text,
    .takes_many = command_ == command::query && session().takes_many(),
    .is_whole = prepared_ != nullptr || size_ == payload_.size(),
    .has_parameters = now_.is_payload && command_ != command::query,
    .has_set_insert_id = has_set_insert_id_,
    .first_id = now_.first_id,
    .insert_id = now_.insert_id};
}

/// Begins the statement, or begins it again.
void dispatcher::route() {
  touched_.resize(std::min(touched_.size(), now_.touched_before));
  targets_.clear();
  merged_values_ = 0;
  now_.swallowed.reset();
  now_.warnings = {};
  if (is_interrupted_)
    return fail(sql_interrupted());
  if (texts_.size() > 1)
    return plan_bulk();
  if (command_ == command::use_database)
    plan_
      = {.what = kind::use, .length = now_.text.size(), .name = std::string{now_.text}};
  else if (now_.text.empty())
    plan_ = {};
  else if (is_long_work())
    return plan_in_worker();
  else
    plan_ = plan_sql(now_.text, context());
  follow_plan();
}

void dispatcher::follow_plan() {
  if (command_ == command::prepare)
    return prepare();
  if (prepared_ != nullptr && now_.is_payload && plan_.what != kind::plain)
    return put_parameters();
  now_.is_payload = now_.is_payload && !has_more();
  if (pending_ && plan_.what != kind::rollback && command_ != command::ping)
    return fail(*std::exchange(pending_, std::nullopt));
  if (has_values(plan_, [this] { route(); }))
    execute_plan();
}

void dispatcher::execute_plan() {
  switch (plan_.what) {
    case kind::refused:
      return fail(plan_.why);
    case kind::begin:
      return begin_transaction();
    case kind::commit:
    case kind::rollback:
      return end_transaction();
    case kind::next_transaction:
      if (in_transaction()) // A server has the error.
        return pass_plain(joined().empty() ? home() : *joined().front());
      if (const auto why = transaction_.set_next(std::string{own_text()}))
        return fail(*why);
      return answer({});
    case kind::savepoint:
    case kind::release_savepoint:
    case kind::rollback_to_savepoint:
      return pass_savepoint();
    case kind::unlock_tables:
      // It also ends FLUSH TABLES WITH READ LOCK.
      return has_table_locks() ? unlock_all([this] { answer({}); }) : pass_plain(home());
    case kind::set_transactions:
      transactions_ = plan_.name.empty() ? std::nullopt
                      : plan_.name == "several"
                        ? std::optional{sql::transactions::several}
                        : std::optional{sql::transactions::one};
      return answer({});
    case kind::create_database:
      return commit_implicitly(home(), [this] { create_database({}); });
    case kind::drop_database:
      return commit_implicitly(home(), [this] { drop_database(); });
    case kind::show_databases:
      return show_databases();
    case kind::accounts:
      return commit_implicitly(home(), [this] { change_accounts(); });
    case kind::define:
      return commit_implicitly(home(), [this] { define(); });
    case kind::plain:
    case kind::use:
    case kind::set_role:
      return execute_plain();
    default:
      return execute_pieces();
  }
}

// -- the answer

sql_relay_part dispatcher::relay_part() const {
  const auto is_text_for_binary = prepared_ != nullptr && !now_.is_payload;
  const auto has_names = is_text_for_binary && !prepared_->columns.names.empty();
  return {
    .has_more = has_more(),
    .to_binary = is_text_for_binary,
    .names = has_names ? &prepared_->columns.names : nullptr,
    .status = status(),
    .status_mask = in_transaction() && !session().in_transaction() ? transaction_bits
                                                                   : std::uint16_t{0}};
}

void dispatcher::take_answer(std::string_view bytes) {
  const auto is_error
    = bytes.size() > sql_header_bytes && bytes[sql_header_bytes] == '\xff';
  if (is_error && !now_.has_sent && held_.empty() && size_ == payload_.size()) {
    auto why = read_sql_error(bytes.substr(sql_header_bytes));
    if (is_sql_missing_schema(why.code)) {
      now_.swallowed = std::move(why);
      return;
    }
  }
  if (!now_.holds_answer)
    return deliver(bytes);
  const auto asks_for_file = held_.empty() && bytes.size() > sql_header_bytes
                             && bytes[sql_header_bytes] == '\xfb';
  held_ += bytes;
  if (asks_for_file || (held_.size() > held_answer_max && command_ != command::prepare)) {
    now_.holds_answer = false;
    deliver(std::exchange(held_, {}));
  }
}

void dispatcher::deliver(std::string_view bytes) {
  if (bytes.empty() || client_ == nullptr)
    return;
  if (now_.uses_relay) {
    out_.clear();
    relay_.read(bytes, out_);
    bytes = out_;
  }
  now_.has_sent = has_replied_ = true;
  client_->reply(bytes);
}

/// Answers with a result that no server has sent as it is.
void dispatcher::answer(query_result x) {
  const auto has_rows = !x.columns.empty();
  x.status = status();
  last_.row_count = has_rows ? -1 : static_cast<std::int64_t>(x.affected);
  if (
    !targets_.empty()
    || !now_.warnings.rows.empty()) // Otherwise a server keeps them, too.
    last_.warnings
      = now_.warnings.rows.empty() ? std::string{} : print_sql_result(now_.warnings);
  last_at_ = nullptr;
  now_.is_payload = false;
  now_.uses_relay = true;
  auto part = relay_part();
  part.database
    = groups_.map().find(plan_.name) != nullptr ? plan_.name : std::string_view{};
  relay_.begin_part(part);
  deliver(print_sql_result(x));
  conclude(false);
}

void dispatcher::fail(const sql_error& why) {
  if (client_ == nullptr)
    return;
  held_.clear();
  if (command_ == sql::command::prepare)
    session().refused({.command = command_});
  if (size_ > payload_.size() + uploaded_ && !now_.has_sent)
    return take_rest(
      why.code == not_supported && size_ < sql_payload_max ? std::nullopt
                                                           : std::optional{why});
  if (now_.has_sent && !now_.uses_relay)
    return end(nullptr);
  if (why.code == not_supported)
    groups_.base().refusals().add();
  if (!now_.warnings.rows.empty()) {
    last_ = {-1, last_.found_rows, print_sql_result(now_.warnings)};
    last_at_ = nullptr;
  }
  auto shown = why;
  if (groups_.map().find(plan_.name) != nullptr && why.code != not_supported)
    shown.text = without_slots(why.text, plan_.name);
  out_.clear();
  relay_.fail(shown, out_);
  if (command_ != sql::command::long_data)
    client_->reply(out_);
  conclude(true);
}

void dispatcher::conclude(bool has_failed) {
  if (client_ == nullptr)
    return;
  if (!in_transaction())
    transaction_.forget_accesses();
  if (!in_transaction() && !touched_.empty()) {
    if (command_ != command::prepare) // It does not use up SET TRANSACTION.
      transaction_.end();
    if (!has_table_locks())
      touched_.clear();
  }
  targets_.clear();
  results_ = {};
  now_.claim.reset();
  now_.admitted_ids.clear();
  if (!has_failed && command_ == command::query && has_more()) {
    // Not at once: troupe may answer thousands of them itself.
    return boost::asio::post(
      groups_.base().poller().executor(), guarded([this] {
        with_room([this] { begin_statement(now_.text.substr(plan_.length), false); });
      }));
  }
  is_busy_ = has_replied_ = false;
  now_.text = {};
  plan_ = {};
  if (bulk_.bytes > 0)
    bulk_ = {};
  texts_ = {};
  worker_text_.reset();
  shrink_buffer(payload_);
  shrink_buffer(out_);
  client_->executed();
}

/// Waits until the client has received enough.
void dispatcher::with_room(step then) {
  if (client_ == nullptr)
    return;
  if (client_->unsent_bytes() > unsent_max)
    with_room_ = std::move(then);
  else
    then();
}

void dispatcher::end(const sql_error* why, bool is_unanswered) {
  const auto stuck = is_unanswered ? std::exchange(committing_, nullptr) : nullptr;
  if (client_ != nullptr)
    client_->end(has_replied_ ? nullptr : why);
  else if (stuck)
    leave();
}

} // namespace troupe::sql

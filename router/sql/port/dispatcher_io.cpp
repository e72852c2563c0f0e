#include "router/sql/port/dispatcher_io.hpp"

#include "actors/base/bytes.hpp"
#include "actors/net/connection_failure.hpp"
#include "router/sql/port/errors.hpp"
#include "router/sql/protocol/failures.hpp"

#include <algorithm>

#include <boost/asio/post.hpp>

namespace troupe::sql {

namespace {

// An idle client keeps buffers of this size for its next command.
constexpr std::size_t kept_buffer_max = 1'024;

// A longer answer is sent although what follows the statement may still fail.
constexpr std::size_t held_answer_max = std::size_t{64} << 10;

constexpr auto transaction_bits
  = std::uint16_t{status_in_transaction | status_in_read_only};

void shrink_buffer(std::string& x) {
  if (x.capacity() > kept_buffer_max)
    std::string{}.swap(x);
}

} // namespace

// The components are not all constructed yet, so this may only bind references.
dispatcher_component::dispatcher_component(dispatcher& owner)
    : owner_{owner}, groups_{owner.groups_}, command_{owner.command_},
      current_{owner.current_}, plan_{owner.plan_}, targets_{owner.targets_},
      branches_{owner.branches_}, coordinator_{owner.coordinator_},
      router_(owner.router_) {}

void dispatcher_component::route() { owner_.route(); }
void dispatcher_component::answer(query_result x) { owner_.answer(std::move(x)); }
void dispatcher_component::fail(const sql_error& why) { owner_.fail(why); }
client_session& dispatcher_component::session() const { return owner_.session(); }
bool dispatcher_component::in_transaction() const { return owner_.in_transaction(); }

dispatcher::dispatcher(
  port_groups& groups, sql::servers& servers, executor_owner& client, login_info login)
    : groups_{groups}, login_servers_{&servers}, client_{&client},
      branches_(*this, servers, std::move(login)) {}

// -- for the client

void dispatcher::reset() {
  if (!is_direct_)
    branches_.lead_from_home();
  branches_.keep_only_leader();
  is_direct_ = true;
  active_ = nullptr;
  router_.reset();
  prepared_.reset();
  ids_.reset();
  coordinator_.reset();
  has_replied_ = false;
  branches_.leader()->executor().reset();
}

void dispatcher::execute(std::string_view payload, std::size_t size) {
  const auto needs_steps = [&] {
    return static_cast<command>(payload.front()) == command::query
           && size == payload.size() && session().takes_many()
           && needs_single_steps(payload.substr(1), session().syntax());
  };
  if (is_direct_ && !groups_.needs_plans() && !needs_steps()) {
    active_ = branches_.leader();
    return branches_.leader()->pass_directly(payload, size);
  }
  const auto self = shared_from_this();
  active_ = nullptr;
  is_busy_ = true;
  has_replied_ = command_.is_interrupted = false;
  command_.kind = static_cast<command>(payload.front());
  command_.payload = payload;
  command_.size = size;
  uploaded_ = 0;
  current_ = {.since = groups_.now()};
  relay_.begin_command();
  branches_.settle([this] { take_command(); });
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
  if (!current_.swallowed)
    command_.payload += taken;
  if (!upload_.ended())
    return count;
  if (!current_.swallowed) {
    take_command();
    return count;
  }
  const auto packets
    = (command_.payload.size() + uploaded_) / (sql_payload_max + sql_header_bytes);
  if (command_.kind != command::long_data)
    deliver(error_packet(static_cast<std::uint8_t>(packets + 1), *current_.swallowed));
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
  command_.is_interrupted = is_busy_;
  for (const auto& x : branches_.all())
    x->interrupt(with_connection);
}

void dispatcher::leave() {
  client_ = nullptr;
  // A commit goes on, or locks would end early and only some groups commit.
  if (coordinator_.is_committing())
    return;
  // No look-up finds the ids of an INSERT that still waits at a server.
  for (const auto& x : branches_.all())
    x->executor().leave(current_.claim);
}

void dispatcher::describe(client_row& row) const {
  branches_.leader()->executor().describe(row);
  row.database = database();
  if (!is_busy_)
    return;
  row.is_executing = true;
  row.statement = current_.text.substr(0, listed_bytes_max);
  row.milliseconds
    = static_cast<std::uint64_t>(to_milliseconds(groups_.now() - current_.since));
}

std::size_t dispatcher::held_bytes() const {
  auto result = command_.payload.capacity() + prepared_.held_bytes();
  for (const auto& x : branches_.all())
    result += x->executor().held_bytes();
  return result;
}

bool dispatcher::in_transaction() const {
  return is_direct_ ? session().in_transaction() : coordinator_.state().is_open();
}

std::uint16_t dispatcher::status() const {
  auto result = static_cast<std::uint16_t>(session().status() & ~transaction_bits);
  if (!in_transaction())
    return result;
  result |= status_in_transaction;
  if (coordinator_.state().is_read_only())
    result |= status_in_read_only;
  for (const auto& x : branches_.all())
    result |= static_cast<std::uint16_t>(x->session().status() & transaction_bits);
  return result;
}

bool dispatcher::may_have_lock() const {
  return std::ranges::any_of(branches_.all(), [](const auto& x) {
    return x->session().keeps_state() || !x->session().routines().empty();
  });
}

void dispatcher::map_changed() {
  const auto* former = is_direct_ ? branches_.leader() : branches_.former_home();
  const auto group = groups_.map().group_of(database());
  if (former == nullptr || group.empty() || group == former->group())
    return;
  if (!former->session().keeps_state())
    return static_cast<void>(branches_.home());
  const auto self = shared_from_this();
  const auto why = session_lost("the database has moved to another group");
  end(&why);
}

// -- a command

void dispatcher::take_command() {
  if (std::exchange(is_direct_, false)) {
    branches_.database = session().database();
    static_cast<void>(branches_.home());
    branches_.last_at = branches_.leader();
    branches_.last = session().last_answer();
    coordinator_.note_joined(*branches_.leader());
    if (in_transaction())
      coordinator_.state().note(
        {sql_access::kind::write, branches_.database, branches_.leader()->group()});
  }
  command_.prepared = nullptr;
  worker_text_.reset();
  switch (command_.kind) {
    case command::query:
    case command::prepare:
      // The rest may name a split table, whose model would take the statement.
      if (!command_.is_whole() && !groups_.map().sharded.empty()) {
        if (command_.size < sql_payload_max)
          return take_rest(std::nullopt);
        if (groups_.map().find(branches_.database) != nullptr)
          return take_rest(sql_refusal(
            "In a sharded database, a statement must have less than 16 MiB",
            "Send fewer rows at a time, or a long value as a parameter"));
      }
      [[fallthrough]];
    case command::use_database:
      return begin_statement(std::string_view{command_.payload}.substr(1), true);
    case command::execute:
    case command::execute_bulk:
    case command::long_data:
    case command::close_statement:
    case command::reset_statement:
    case command::fetch:
      return prepared_.take_prepared_command();
    default:
      return begin_statement({}, true);
  }
}

/// Reads the rest of a long command. Then it begins again as a whole, or gets the error: a client
/// reads nothing before it has sent all.
void dispatcher::take_rest(std::optional<sql_error> why) {
  current_.swallowed = std::move(why);
  current_.uses_relay = false;
  current_.text = {};
  auto header = std::string{};
  append_little_endian(header, command_.size, sql_header_bytes);
  upload_.begin(sql::upload::ending::short_packet, 0);
  auto ignored = std::string{};
  static_cast<void>(upload_.take(header.append(command_.payload), ignored));
  client_->wants_upload();
}

void dispatcher::begin_statement(std::string_view text, bool is_payload) {
  ids_.next_statement();
  current_ = {
    .text = text,
    .is_payload = is_payload,
    .since = groups_.now(),
    .touched_before = coordinator_.touched_count()};
  coordinator_.review(false, nullptr, [this](const auto&) { route(); });
}

plan_context dispatcher::context() const {
  return {
    .map = &groups_.map(),
    .database
    = command_.prepared != nullptr ? command_.prepared->database : branches_.database,
    .syntax = session().syntax(),
    .settings = session().settings(),
    .merge_bytes_max = groups_.config().merge_max.bytes,
    .needs_all_bits
    = command_.prepared != nullptr && !command_.prepared->columns.is_exact_as_text,
    .takes_many = command_.kind == command::query && session().takes_many(),
    .is_whole = command_.prepared != nullptr || command_.is_whole(),
    .has_parameters = current_.is_payload && command_.kind != command::query,
    .has_set_insert_id = ids_.has_set_insert_id(),
    .first_id = current_.first_id,
    .insert_id = current_.insert_id};
}

/// Begins the statement, or begins it again.
void dispatcher::route() {
  coordinator_.untouch();
  targets_.clear();
  pieces_.restart();
  current_.swallowed.reset();
  current_.warnings = {};
  if (command_.is_interrupted)
    return fail(query_interrupted());
  if (prepared_.is_bulk())
    return prepared_.plan_bulk();
  if (command_.kind == command::use_database)
    plan_ = {
      .what = kind::use,
      .length = current_.text.size(),
      .name = std::string{current_.text}};
  else if (current_.text.empty())
    plan_ = {};
  else if (is_long_work())
    return plan_in_worker();
  else
    plan_ = plan_sql(current_.text, context());
  follow_plan();
}

void dispatcher::follow_plan() {
  if (command_.kind == command::prepare)
    return prepared_.prepare();
  if (command_.prepared != nullptr && current_.is_payload && plan_.what != kind::plain)
    return prepared_.put_parameters();
  current_.is_payload = current_.is_payload && !has_more();
  if (
    coordinator_.is_lost() && plan_.what != kind::rollback
    && command_.kind != command::ping)
    return fail(coordinator_.take_loss());
  if (ids_.has_values(plan_, [this] { route(); }))
    execute_plan();
}

void dispatcher::execute_plan() {
  const auto after_commit = [this](step then) {
    coordinator_.commit_implicitly(branches_.home(), std::move(then));
  };
  switch (plan_.what) {
    case kind::refused:
      return fail(plan_.why);
    case kind::begin:
      return coordinator_.begin_transaction();
    case kind::commit:
    case kind::rollback:
      return coordinator_.end_transaction();
    case kind::next_transaction:
      return coordinator_.set_next_transaction();
    case kind::savepoint:
    case kind::release_savepoint:
    case kind::rollback_to_savepoint:
      return coordinator_.pass_savepoint();
    case kind::unlock_tables:
      // It also ends FLUSH TABLES WITH READ LOCK.
      return branches_.has_table_locks() ? coordinator_.unlock_all([this] { answer({}); })
                                         : router_.pass_plain(branches_.home());
    case kind::set_transactions:
      return coordinator_.set_write_scope();
    case kind::create_database:
      return after_commit([this] { ddl_.create_database({}); });
    case kind::drop_database:
      return after_commit([this] { ddl_.drop_database(); });
    case kind::show_databases:
      return ddl_.show_databases();
    case kind::accounts:
      return after_commit([this] { ddl_.change_accounts(); });
    case kind::define:
      return after_commit([this] { ddl_.define(); });
    case kind::plain:
    case kind::use:
    case kind::set_role:
      return router_.execute_plain();
    default:
      return pieces_.execute_pieces();
  }
}

// -- the answer

relay_options dispatcher::relay_part() const {
  const auto is_text_for_binary = command_.prepared != nullptr && !current_.is_payload;
  const auto has_names = is_text_for_binary && !command_.prepared->columns.names.empty();
  return {
    .has_more = has_more(),
    .to_binary = is_text_for_binary,
    .names = has_names ? &command_.prepared->columns.names : nullptr,
    .status = status(),
    .status_mask = in_transaction() && !session().in_transaction() ? transaction_bits
                                                                   : std::uint16_t{0}};
}

void dispatcher::pass(branch& to, std::string_view payload, step then) {
  if (branches_.last_at != &to)
    to.session().take_over(branches_.last);
  active_ = branches_.last_at = &to;
  after_pass_ = std::move(then);
  to.pass(
    payload, payload.data() == command_.payload.data() ? command_.size : payload.size(),
    [this] {
      uploaded_ = command_.size - command_.payload.size();
      current_.ending = active_->executor().ending();
      // The relay may have refused the answer.
      if (current_.uses_relay && relay_.failure())
        current_.ending.error = relay_.failure()->code;
      branches_.last = std::exchange(active_, nullptr)->session().last_answer();
      std::exchange(after_pass_, {})();
    });
}

void dispatcher::passed() {
  coordinator_.review(
    current_.ending.error != 0, branches_.leader(),
    [this](const std::optional<sql_error>& why) {
      if (why)
        return current_.has_sent ? end(nullptr) : fail(*why);
      if (current_.swallowed)
        return router_.repeat_or_fail(*current_.swallowed);
      if (command_.kind == command::prepare && current_.ending.error == 0)
        prepared_.note_prepared(held_);
      deliver(std::exchange(held_, {}));
      conclude(current_.ending.error != 0);
    });
}

void dispatcher::take_answer(std::string_view bytes) {
  const auto is_error
    = bytes.size() > sql_header_bytes && bytes[sql_header_bytes] == '\xff';
  if (is_error && !current_.has_sent && held_.empty() && command_.is_whole()) {
    auto why = read_sql_error(bytes.substr(sql_header_bytes));
    if (is_missing_schema(why.code)) {
      current_.swallowed = std::move(why);
      return;
    }
  }
  if (!current_.holds_answer)
    return deliver(bytes);
  const auto asks_for_file = held_.empty() && bytes.size() > sql_header_bytes
                             && bytes[sql_header_bytes] == '\xfb';
  held_ += bytes;
  if (
    asks_for_file
    || (held_.size() > held_answer_max && command_.kind != command::prepare)) {
    current_.holds_answer = false;
    deliver(std::exchange(held_, {}));
  }
}

void dispatcher::deliver(std::string_view bytes) {
  if (bytes.empty() || client_ == nullptr)
    return;
  if (current_.uses_relay) {
    out_.clear();
    relay_.read(bytes, out_);
    bytes = out_;
  }
  current_.has_sent = has_replied_ = true;
  client_->reply(bytes);
}

/// Answers with a result that no server has sent as it is.
void dispatcher::answer(query_result x) {
  const auto has_rows = !x.columns.empty();
  x.status = status();
  branches_.last.row_count = has_rows ? -1 : static_cast<std::int64_t>(x.affected);
  // As in a server, a statement without tables or warnings keeps the former warnings.
  if (!targets_.empty() || !current_.warnings.rows.empty())
    branches_.last.warnings = current_.saved_warnings();
  branches_.last_at = nullptr;
  current_.is_payload = false;
  current_.uses_relay = true;
  auto part = relay_part();
  part.database
    = groups_.map().find(plan_.name) != nullptr ? plan_.name : std::string_view{};
  relay_.begin_part(part);
  deliver(print_result(x));
  conclude(false);
}

void dispatcher::fail(const sql_error& why) {
  if (client_ == nullptr)
    return;
  held_.clear();
  if (command_.kind == sql::command::prepare)
    session().refused({.command = command_.kind});
  if (command_.size > command_.payload.size() + uploaded_ && !current_.has_sent)
    return take_rest(
      why.code == not_supported && command_.size < sql_payload_max ? std::nullopt
                                                                   : std::optional{why});
  if (current_.has_sent && !current_.uses_relay)
    return end(nullptr);
  if (why.code == not_supported)
    groups_.base().refusals().add();
  if (!current_.warnings.rows.empty()) {
    branches_.last = {-1, branches_.last.found_rows, print_result(current_.warnings)};
    branches_.last_at = nullptr;
  }
  auto shown = why;
  if (groups_.map().find(plan_.name) != nullptr && why.code != not_supported)
    shown.text = without_slots(why.text, plan_.name);
  out_.clear();
  relay_.fail(shown, out_);
  if (command_.kind != sql::command::long_data)
    client_->reply(out_);
  conclude(true);
}

void dispatcher::conclude(bool has_failed) {
  if (client_ == nullptr)
    return;
  coordinator_.statement_ended();
  targets_.clear();
  pieces_.drop_results();
  current_.claim.reset();
  current_.admitted_ids.clear();
  if (!has_failed && command_.kind == command::query && has_more()) {
    // Not at once: troupe may answer thousands of them itself.
    return boost::asio::post(
      groups_.base().poller().executor(), guarded([this] {
        with_room([this] { begin_statement(current_.text.substr(plan_.length), false); });
      }));
  }
  is_busy_ = has_replied_ = false;
  current_.text = {};
  plan_ = {};
  prepared_.command_ended();
  worker_text_.reset();
  shrink_buffer(command_.payload);
  shrink_buffer(out_);
  client_->executed();
}

void dispatcher::with_room(step then) {
  if (client_ == nullptr)
    return;
  if (client_->unsent_bytes() > unsent_max)
    with_room_ = std::move(then);
  else
    then();
}

void dispatcher::end(const sql_error* why, bool is_unanswered) {
  const auto stuck = is_unanswered ? coordinator_.abandon_commit() : nullptr;
  if (client_ != nullptr)
    client_->end(has_replied_ ? nullptr : why);
  else if (stuck)
    leave();
}

// -- work that is too long for the loop

bool dispatcher::is_long_work() const {
  constexpr auto text_bytes_max = std::size_t{32} << 10;
  constexpr auto values_max = std::size_t{10'000};
  return (current_.text.size() > text_bytes_max || pieces_.merged_values() > values_max)
         && groups_.in_worker;
}

void dispatcher::in_worker(std::function<void()> work, step then) {
  groups_.in_worker(
    std::move(work), [weak = weak_from_this(), then = std::move(then)](bool has_run) {
      const auto self = weak.lock();
      if (!self || self->client_ == nullptr)
        return;
      if (!has_run)
        self->fail(
          {1041, "HY000", "The node lacks the resources for this long statement"});
      else if (!actors::survives(then))
        self->end(nullptr);
    });
}

void dispatcher::plan_in_worker() {
  // The statements of one query share a copy.
  if (!worker_text_ || command_.kind != command::query)
    worker_text_ = std::make_shared<const std::string>(current_.text);
  const auto made = std::make_shared<plan>();
  const auto map = groups_.places().map();
  in_worker(
    [made, map, text = worker_text_, size = current_.text.size(), terms = context(),
     database = std::string{context().database}]() mutable {
      terms.database = database;
      *made = plan_sql(std::string_view{*text}.substr(text->size() - size), terms);
    },
    [this, made, map] {
      if (command_.is_interrupted || map != groups_.places().map())
        return route();
      plan_ = std::move(*made);
      follow_plan();
    });
}

} // namespace troupe::sql

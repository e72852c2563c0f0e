#include "router/sql/port/client_io.hpp"

#include "router/sql/port/clients_io.hpp"
#include "router/sql/protocol/command.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

namespace troupe::router {

namespace {

constexpr std::size_t login_bytes_max = std::size_t{64} << 10;

const auto malformed_login = sql_error{
  1043, "08S01", "Bad handshake: this port needs the protocol of MySQL 4.1 or later"};

const auto needs_tls = sql_error{
  3159, "08004",
  "This port accepts TLS only. Connect with --ssl, or as your driver calls it, or set "
  "sql.require_tls to false"};

sql_error unknown_command(sql_command x) {
  return {
    1047, "08S01",
    "troupe does not support command " + std::to_string(static_cast<int>(x))
      + " of the MySQL protocol; connect to a database server for it"};
}

/// Whether the executor handles it.
bool needs_server(sql_command x) {
  switch (x) {
    case sql_command::use_database:
    case sql_command::query:
    case sql_command::list_fields:
    case sql_command::statistics:
    case sql_command::prepare:
    case sql_command::execute:
    case sql_command::long_data:
    case sql_command::close_statement:
    case sql_command::reset_statement:
    case sql_command::fetch:
      return true;
    default:
      return false;
  }
}

} // namespace

sql_client::sql_client(sql_clients& all, std::uint32_t number, std::string address)
    : all_{all}, number_{number}, address_{std::move(address)},
      stream_{all.servers().poller(), *this}, login_{all.random()} {}

void sql_client::start(boost::asio::ip::tcp::socket socket) {
  moved_at_ = all_.servers().now();
  const auto& version = all_.servers().group().version();
  if (version.empty())
    return refuse(
      std::move(socket),
      {1105, "08S01",
       "None of the database servers has answered yet; 'sql status' in the troupe shell "
       "says why"});
  if (!stream_.open(std::move(socket)))
    return close();
  certificates_ = all_.certificates();
  may_ask_for_tls_ = certificates_ != nullptr;
  reply(login_.greeting(version, number_, may_ask_for_tls_));
  if (phase_ != phase::closed)
    stream_.await_input();
}

void sql_client::refuse(boost::asio::ip::tcp::socket socket, const sql_error& why) {
  if (stream_.open(std::move(socket)))
    static_cast<void>(stream_.send(sql_error_packet(0, why), {}));
  close();
}

// -- input

/// Begins TLS if the client asks for it. What follows its request is encrypted already, so
/// both must not be read together. Returns false if it logs in without TLS.
bool sql_client::look_for_tls() {
  const auto in = stream_.peek();
  if (in.end != socket_stream::ending::none) {
    close();
    return true;
  }
  const auto wants_tls = wants_sql_tls(in.bytes);
  may_ask_for_tls_ = !wants_tls;
  if (wants_tls == false)
    return false;
  if (wants_tls) {
    stream_.skip(sql_tls_request_bytes);
    stream_.encrypt(certificates_);
  }
  stream_.await_input();
  return true;
}

void sql_client::readable() {
  const auto self = shared_from_this();
  if (may_ask_for_tls_ && look_for_tls())
    return;
  const auto in = stream_.read();
  if (in.end != socket_stream::ending::none)
    return close();
  if (phase_ != phase::login) // A slow login must not extend its time limit.
    moved_at_ = all_.servers().now();
  input_.add(in.bytes);
  process();
}

/// Takes as much input as possible, and then awaits more if there is room for it.
void sql_client::process() {
  const auto self = shared_from_this();
  if (std::exchange(is_processing_, true))
    return;
  while (phase_ != phase::closed && take_some()) {
  }
  is_processing_ = false;
  const auto payload_max
    = executor_ ? all_.servers().config().statement_buffer.bytes : login_bytes_max;
  if (phase_ != phase::closed && input_.view().size() <= sql_header_bytes + payload_max)
    stream_.await_input();
}

/// Returns false if nothing can be taken before something else happens.
bool sql_client::take_some() {
  if (phase_ == phase::executing && executor_->expects_upload())
    return upload();
  const auto input = input_.view();
  const auto is_login = phase_ == phase::login;
  if ((!is_login && phase_ != phase::ready) || input.size() < sql_header_bytes)
    return false;
  const auto size = sql_payload_bytes(input);
  const auto buffered = std::min(size, all_.servers().config().statement_buffer.bytes);
  if (size > login_bytes_max && is_login) {
    close();
    return false;
  }
  if (input.size() < sql_header_bytes + buffered)
    return false;
  last_number_ = static_cast<std::uint8_t>(input[sql_header_bytes - 1]);
  auto payload = std::string{input.substr(sql_header_bytes, buffered)};
  input_.take(sql_header_bytes + buffered);
  if (is_login)
    take_login(payload);
  else
    take_command(std::move(payload), size);
  return true;
}

bool sql_client::upload() {
  const auto count = input_.view().empty() ? 0 : executor_->upload(input_.view());
  if (phase_ != phase::closed)
    input_.take(count);
  return count > 0;
}

// -- login

void sql_client::take_login(std::string_view payload) {
  const auto question = login_.received(payload, last_number_);
  if (login_.is_malformed())
    return end(&malformed_login);
  if (certificates_ && !stream_.is_encrypted() && all_.servers().config().require_tls)
    return end(&needs_tls);
  if (question)
    reply(*question);
  else
    look_up_account(false);
}

void sql_client::look_up_account(bool must_be_new) {
  phase_ = phase::checking;
  all_.find_account(
    login_.login().user, must_be_new,
    [weak = weak_from_this(), must_be_new](const std::optional<sql_account>& found) {
      const auto self = weak.lock();
      if (!self || self->phase_ != phase::checking)
        return;
      const auto why = sql_error{
        1105, "08S01",
        "No database server answers, so nobody can log in; 'sql status' in "
        "the troupe shell says why"};
      if (found)
        self->take_account(*found, must_be_new);
      else
        self->end(&why);
    });
}

void sql_client::take_account(const sql_account& x, bool is_new) {
  auto checked = login_.check(x, address_);
  if (auto* credentials = std::get_if<sql_credentials>(&checked))
    return begin_session(std::move(*credentials), !x.ignores_read_only);
  if (!is_new) // The password may have been changed.
    return look_up_account(true);
  all_.metrics().refused_logins.add();
  end(&std::get<sql_error>(checked));
}

void sql_client::begin_session(sql_credentials credentials, bool uses_slaves) {
  if (executor_)
    executor_->leave();
  const auto& login = login_.login();
  executor_ = std::make_shared<sql_executor>(
    all_.servers(), *this, std::move(credentials), uses_slaves,
    sql_session{number_, login.database, (login.features & sql_many_statements) != 0});
  is_logged_in_ = false;
  phase_ = phase::executing;
  executor_->open();
}

// -- commands

void sql_client::take_command(std::string payload, std::size_t size) {
  if (payload.empty())
    return close();
  const auto command = static_cast<sql_command>(payload.front());
  auto& session = executor_->session();
  phase_ = phase::executing;
  if (needs_server(command) || (command == sql_command::reset && session.keeps_writer()))
    return executor_->execute(std::move(payload), size);
  switch (command) {
    case sql_command::quit:
      return close();
    case sql_command::kill: {
      auto in = sql_reader{std::string_view{payload}.substr(1)};
      return kill("KILL " + std::to_string(in.integer(4)));
    }
    case sql_command::change_user:
      phase_ = phase::login;
      if (const auto question = login_.change_user(payload, last_number_))
        return reply(*question);
      return end(&malformed_login);
    case sql_command::set_option:
      session.set_takes_many(payload.size() > 1 && payload[1] == '\0');
      reply(sql_eof_packet(1, session.status()));
      return executed();
    case sql_command::reset:
      executor_->reset();
      return reply_ok();
    case sql_command::ping:
      return reply_ok();
    default:
      reply(sql_error_packet(1, unknown_command(command)));
      executed();
  }
}

void sql_client::reply_ok() {
  const auto number = static_cast<std::uint8_t>(last_number_ + 1);
  reply(sql_ok_packet(number, executor_->session().status()));
  executed();
}

void sql_client::kill(std::string_view statement) {
  const auto target = read_sql_kill(statement);
  auto why = std::optional<sql_error>{sql_error{
    1094, "HY000",
    "Through troupe, KILL takes the number of a connection of this port. Connect to a "
    "database server for others"}};
  if (target)
    why = all_.kill(*this, *target);
  if (phase_ == phase::closed) // It was its own.
    return;
  if (!why)
    return reply_ok();
  reply(sql_error_packet(1, *why));
  executed();
}

void sql_client::executed() {
  if (phase_ == phase::closed)
    return;
  phase_ = phase::ready;
  if (!std::exchange(is_logged_in_, true))
    return reply_ok();
  if (is_leaving_)
    leave();
  process();
}

// -- output

void sql_client::reply(std::string_view bytes) {
  if (phase_ == phase::closed || bytes.empty())
    return;
  moved_at_ = all_.servers().now();
  if (!stream_.send(bytes, {}))
    close();
}

void sql_client::output_moved() {
  moved_at_ = all_.servers().now();
  if (executor_ && phase_ == phase::executing)
    executor_->go_on();
}

// -- the end

void sql_client::end(const sql_error* why) {
  const auto self = shared_from_this();
  if (phase_ == phase::ready)
    last_number_ = 0; // It will be the answer to the next command.
  if (why != nullptr)
    reply(sql_error_packet(static_cast<std::uint8_t>(last_number_ + 1), *why));
  close();
}

void sql_client::leave() {
  is_leaving_ = true;
  const auto is_idle = phase_ == phase::ready && !executor_->session().in_transaction();
  if (is_idle || phase_ == phase::login)
    close();
}

void sql_client::check(time_point now) {
  const auto& config = all_.servers().config();
  const auto is_idle = phase_ == phase::ready && input_.view().empty();
  const auto is_client_late = phase_ != phase::executing || stream_.unsent_bytes() > 0
                              || (executor_ && executor_->expects_upload());
  const auto limit = is_idle ? config.idle_max : config.client_deadline;
  if (is_client_late && now - moved_at_ >= limit)
    close();
}

void sql_client::close() {
  if (std::exchange(phase_, phase::closed) == phase::closed)
    return;
  const auto self = shared_from_this();
  if (executor_)
    executor_->leave();
  stream_.close();
  all_.forget(*this);
}

} // namespace troupe::router

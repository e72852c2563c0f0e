#include "router/sql/port/connection_io.hpp"

#include "router/sql/protocol/login.hpp"

#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

constexpr auto error_mark = '\xff';

sql_error unreachable(const std::string& why) { return {sql_unreachable, "08S01", why}; }

/// Tells the server whose connection it is. Source: the PROXY protocol, version 1.
std::string proxy_header(const std::string& client) {
  return client.find(':') == std::string::npos
           ? fmt::format("PROXY TCP4 {} 0.0.0.0 0 0\r\n", client)
           : fmt::format("PROXY TCP6 {} :: 0 0\r\n", client);
}

} // namespace

server_connection::server_connection(
  boost::asio::io_context& context, actors::socket_poller& poller, std::size_t server,
  std::uint64_t number, closed_callback closed)
    : server_{server}, number_{number}, closed_{std::move(closed)}, socket_{context},
      stream_{poller, *this} {}

// -- login

void server_connection::secure(
  std::shared_ptr<const server_tls> tls, std::string host, bool is_required) {
  tls_ = std::move(tls);
  host_ = std::move(host);
  requires_tls_ = is_required;
}

void server_connection::connect(
  const boost::asio::ip::tcp::endpoint& where, sql::credentials credentials,
  time_point deadline, connect_callback done) {
  credentials_ = std::move(credentials);
  end_by(deadline, "it does not answer");
  connect_done_ = std::move(done);
  socket_.async_connect(
    where, [self = shared_from_this()](boost::system::error_code failure) {
      if (self->phase_ != phase::connecting)
        return;
      if (failure)
        return self->fail(failure.message());
      self->own_address_ = self->socket_.local_endpoint(failure).address();
      self->connected(self->stream_.open(std::move(self->socket_)));
    });
}

void server_connection::connected(bool success) {
  if (!success)
    return fail("the connection is broken");
  phase_ = phase::greeting;
  stream_.await_input();
}

void server_connection::take_login_packets(std::string_view bytes) {
  login_input_ += bytes;
  while (phase_ == phase::greeting || phase_ == phase::login) {
    if (login_input_.size() < sql_header_bytes)
      return;
    const auto size = payload_bytes(login_input_);
    if (login_input_.size() < sql_header_bytes + size)
      return;
    const auto number = static_cast<std::uint8_t>(login_input_[sql_header_bytes - 1]);
    const auto payload = login_input_.substr(sql_header_bytes, size);
    login_input_.erase(0, sql_header_bytes + size);
    if (payload.starts_with(error_mark))
      finish_connect(read_sql_error(payload));
    else if (phase_ == phase::greeting)
      take_greeting(payload, number);
    else
      take_login_reply(payload, number);
  }
}

void server_connection::take_greeting(std::string_view payload, std::uint8_t number) {
  auto greeting = read_sql_greeting(payload);
  if (!greeting)
    return fail("it is neither a MariaDB nor a MySQL server");
  greeting_ = std::move(*greeting);
  if (const auto why = version_failure(dialect(), greeting_.version); !why.empty())
    return fail(why);
  if (requires_tls_ && !greeting_.offers_tls)
    return finish_connect(sql_error{
      2026, "HY000",
      "The server offers no TLS. Give it a certificate (ssl_cert), or change "
      "sql.server_tls"});
  login_number_ = number;
  const auto uses_tls = tls_ && greeting_.offers_tls;
  login_.emplace(credentials_, greeting_, uses_tls);
  // One send: a server that refuses the header closes the connection at once.
  // MySQL knows none; there the node has checked the address.
  const auto has_header
    = !credentials_.address.empty() && dialect() == sql_dialect::mariadb;
  const auto header = has_header ? proxy_header(credentials_.address) : std::string{};
  if (!uses_tls)
    return send_login(header);
  phase_ = phase::handshake;
  if (!send(header + sql_packet(++login_number_, tls_request_payload(login_->login()))))
    return fail("the connection is broken");
  handshake_ = tls_->begin(host_);
  stream_.encrypt_as_client(handshake_);
  // This read starts the handshake, and may finish it. The login must then follow at once.
  readable();
}

void server_connection::send_login(const std::string& header) {
  const auto payload = login_payload(login_->login());
  phase_ = phase::login;
  if (!send(header + sql_packet(++login_number_, payload)))
    fail("the connection is broken");
}

void server_connection::take_login_reply(std::string_view payload, std::uint8_t number) {
  const auto next = login_->received(payload);
  if (next.is_done || next.failure)
    finish_connect(next.failure);
  else if (
    next.payload
    && !send(sql_packet(static_cast<std::uint8_t>(number + 1), *next.payload)))
    fail("the connection is broken");
}

void server_connection::finish_connect(const std::optional<sql_error>& why) {
  const auto self = shared_from_this();
  const auto done = std::exchange(connect_done_, {});
  deadline_ = time_point::max();
  state.takes_many = (credentials_.features & feature_many_statements) != 0;
  if (why)
    close();
  else
    phase_ = phase::ready;
  if (done)
    done(why);
}

// -- commands

void server_connection::ask(
  std::string_view payload, answer_kind kind, answer_callback done) {
  answer_done_ = std::move(done);
  begin(kind, 0, 0);
  if (!send(sql_packet(0, payload)))
    fail("the connection is broken");
  else if (kind == answer_kind::none)
    deliver();
}

void server_connection::begin(
  answer_kind kind, std::uint8_t last_number, std::uint32_t statement,
  sql::reports reports) {
  output_.clear();
  answer_.begin(kind, last_number, statement, reports);
}

void server_connection::readable() {
  const auto self = shared_from_this(); // Its user may leave it.
  if (paused_)
    return;
  const auto in = stream_.read();
  if (in.end != actors::socket_stream::ending::none && phase_ == phase::handshake)
    return fail("TLS fails; its certificate must fit its host and sql.server_ca");
  if (in.end != actors::socket_stream::ending::none)
    return fail("the server has closed the connection");
  if (phase_ == phase::handshake) {
    if (server_tls::is_established(handshake_))
      send_login({});
  } else if (phase_ != phase::ready) {
    take_login_packets(in.bytes);
  } else if (!in.bytes.empty()) {
    answer_.read(in.bytes, output_);
    if (answer_.is_malformed()) // Also the farewell of a server that shuts down.
      return fail("the server has ended the connection");
    deliver();
  }
  if (stream_.is_open() && !paused_)
    stream_.await_input();
}

void server_connection::deliver() {
  if (!answer_done_) {
    if (user_ != nullptr)
      user_->answer_moved(*this);
  } else if (answer_.ended()) {
    const auto done = std::exchange(answer_done_, {});
    const auto answer = std::exchange(answer_, {}); // `done` may ask again.
    const auto bytes = std::exchange(output_, {});
    done(answer, bytes);
  }
}

void server_connection::close_after_answer(std::shared_ptr<const void> token) {
  user_ = nullptr;
  answer_.drop_reports();
  answer_done_ = [this, token = std::move(token)](const auto&, const auto&) { close(); };
  go_on();
}

void server_connection::go_on() {
  if (std::exchange(paused_, false) && stream_.is_open())
    stream_.await_input();
}

void server_connection::output_moved() {
  if (user_ != nullptr)
    user_->command_moved(*this);
}

// -- the end

void server_connection::end_by(time_point deadline, std::string why) {
  deadline_ = deadline;
  deadline_reason_ = std::move(why);
}

void server_connection::check(time_point now) {
  if (now >= deadline_)
    fail(deadline_reason_);
}

void server_connection::fail(const std::string& why) {
  const auto self = shared_from_this();
  const auto done = std::exchange(connect_done_, {});
  auto* user = std::exchange(user_, nullptr);
  if (phase_ == phase::closed)
    return;
  close();
  if (done)
    done(unreachable(why));
  else if (user != nullptr)
    user->connection_lost(*this, unreachable(why));
}

void server_connection::close() {
  if (std::exchange(phase_, phase::closed) == phase::closed)
    return;
  const auto self = shared_from_this();
  user_ = nullptr;
  connect_done_ = {};
  answer_done_ = {};
  auto ignored = boost::system::error_code{}; // The descriptor is closed in any case.
  socket_.close(ignored);
  stream_.close();
  closed_(*this);
}

} // namespace troupe::sql

#include "router/sql/keeper/link_io.hpp"

#include "actors/base/containers.hpp"
#include "actors/net/asio_name_lookup.hpp"
#include "router/sql/port/connection_io.hpp"
#include "router/sql/protocol/packet.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;

constexpr auto channel_deadline = duration{5s};
constexpr auto channel_charset = std::uint8_t{45}; // utf8mb4
constexpr auto read_ahead_bytes = std::size_t{1} << 20;
constexpr auto answer_bytes_max = std::size_t{1} << 30;
constexpr auto check_in_interval = duration{20ms};

constexpr auto link_settings = std::string_view{
  "SET NAMES utf8mb4, sql_mode = '', time_zone = '+00:00', autocommit = 1, "
  "sql_safe_updates = 0, completion_type = 'NO_CHAIN', sql_quote_show_create = 1, "
  "lock_wait_timeout = 10, sql_select_limit = 18446744073709551615, "
  "max_join_size = 18446744073709551615, "};

class socket_channel final : public channel, public connection_user {
public:
  socket_channel(
    const link_environment& environment, linked_server where,
    std::function<void()> check_in)
      : environment_{environment}, server_{std::move(where)},
        master_{environment.roles->at(server_.group).master}, check_in_{
                                                                std::move(check_in)} {}

  ~socket_channel() override {
    // Otherwise the server logs an aborted connection.
    if (is_connected_ && lost_.empty() && connection_->answer().ended())
      static_cast<void>(
        connection_->send(sql_packet(0, std::string{static_cast<char>(command::quit)})));
    if (connection_)
      connection_->close();
  }

  [[nodiscard]] const linked_server& server() const override { return server_; }

  void open() {
    const auto& in = environment_;
    wake_ = in.waker();
    const auto endpoint = look_up();
    connection_ = std::make_shared<server_connection>(
      *in.sockets, *in.poller, 0, 0, [](const server_connection&) {});
    if (in.tls)
      connection_->secure(in.tls, server_.address.host, true);
    auto credentials = sql::credentials{in.user, {}, 0, channel_charset};
    credentials.set_password(in.password);
    connection_->connect(
      endpoint, std::move(credentials), time_point::max(),
      [this](const std::optional<sql_error>& why) {
        is_connected_ = true;
        if (why)
          lost_ = why->text;
        else
          connection_->use(this);
        wake_();
      });
    require([this] { return is_connected_; }, channel_deadline);
    server_.version = connection_->greeting().version;
    server_.is_mysql = connection_->dialect() == sql_dialect::mysql;
  }

  void send(std::string_view payload, answer_kind kind) override {
    check_server();
    input_ = {};
    taken_ = 0;
    connection_->begin(kind, 0, 0);
    connection_->go_on();
    if (!connection_->send(sql_packet(0, payload)))
      give_up("the connection is broken");
  }

  bool has_answered(duration timeout) override {
    return await(
      [this] {
        fetch(answer_bytes_max);
        return connection_->answer().ended();
      },
      timeout);
  }

  query_result receive(duration deadline) override {
    if (!has_answered(deadline))
      give_up("it has not answered in time");
    auto result = read_sql_result(input_);
    if (!result)
      give_up("its answer is malformed");
    return std::move(*result);
  }

  std::optional<std::string> next_packet(duration deadline) override {
    auto result = std::string{};
    auto is_complete = false;
    const auto has_enough = [&] {
      is_complete = take_packets(result);
      if (!is_complete) {
        fetch(move_packet_max);
        is_complete = take_packets(result);
      }
      return is_complete || connection_->answer().ended();
    };
    if (!has_enough())
      require(has_enough, deadline);
    if (!is_complete)
      return std::nullopt;
    if (result.starts_with('\xff'))
      throw_error(read_sql_error(result));
    return result;
  }

private:
  boost::asio::ip::tcp::endpoint look_up() {
    auto found = std::optional<actors::lookup_result>{};
    auto query = actors::name_query{*environment_.sockets};
    query.find(
      server_.address.host, channel_deadline,
      [this, &found](const actors::lookup_result& x) {
        found = x;
        wake_();
      });
    require([&found] { return found.has_value(); }, channel_deadline);
    if (found->addresses.empty())
      give_up("its name cannot be looked up");
    return {found->addresses.front(), server_.address.port};
  }

  void fetch(std::size_t bytes_max) {
    auto& output = connection_->output();
    if (output.empty())
      return;
    input_.erase(0, std::exchange(taken_, 0));
    input_ += output;
    output.clear();
    if (input_.size() > bytes_max)
      give_up("its answer is too large");
    connection_->go_on();
  }

  /// Appends the packets that have arrived. Returns true after the last one of a payload.
  bool take_packets(std::string& payload) {
    for (;;) {
      const auto rest = std::string_view{input_}.substr(taken_);
      if (rest.size() < sql_header_bytes)
        return false;
      const auto size = payload_bytes(rest);
      if (rest.size() < sql_header_bytes + size)
        return false;
      if (payload.size() + size > move_packet_max)
        fail_task(ec::too_large, "a row or a change of one has more than 256 MiB");
      payload += rest.substr(sql_header_bytes, size);
      taken_ += sql_header_bytes + size;
      if (size < sql_payload_max)
        return true;
    }
  }

  void check_server() {
    if (!lost_.empty())
      give_up(lost_);
    const auto roles = environment_.roles->find(server_.group);
    if (
      roles == environment_.roles->end() || roles->second.epoch != server_.epoch
      || roles->second.master != master_)
      give_up("the master changes");
  }

  bool await(const std::function<bool()>& is_done, duration timeout) {
    wake_ = environment_.waker();
    const auto is_ready = [&] {
      check_server();
      return is_done();
    };
    for (const auto end = environment_.world->now() + timeout; !is_ready();) {
      const auto left = end - environment_.world->now();
      if (left <= duration{0})
        return false;
      if (check_in_)
        check_in_();
      if (environment_.wait(
            is_ready, check_in_ ? std::min(left, check_in_interval) : left))
        break;
    }
    return true;
  }

  void require(const std::function<bool()>& is_done, duration deadline) {
    if (!await(is_done, deadline))
      give_up("it has not answered in time");
  }

  [[noreturn]] void give_up(const std::string& why) {
    lost_ = why;
    if (connection_)
      connection_->close();
    fail_task(
      ec::link_lost, "the server {} of {} is out of reach: {}",
      to_string(server_.address), server_.group, lost_);
  }

  void answer_moved(server_connection& from) override {
    if (from.output().size() >= read_ahead_bytes)
      from.pause();
    wake_();
  }

  void connection_lost(server_connection&, const sql_error& why) override {
    lost_ = why.text;
    wake_();
  }

  const link_environment& environment_;
  linked_server server_;
  std::optional<actors::address> master_;
  std::function<void()> wake_;
  std::function<void()> check_in_;
  std::shared_ptr<server_connection> connection_; // Calls nothing after it is closed.
  bool is_connected_ = false;
  std::string lost_; // Why. Empty: it is not.
  std::string input_;
  std::size_t taken_ = 0; // Of `input_`.
};

} // namespace

std::unique_ptr<channel> connect_channel(
  const link_environment& environment, const std::string& group,
  const std::optional<actors::address>& slave, std::function<void()> check_in) {
  const auto& roles = *environment.roles;
  const auto has_master = [&] {
    const auto* found = find_or_null(roles, group);
    return found != nullptr && found->master.has_value();
  };
  if (!environment.wait(has_master, channel_deadline))
    fail_task(
      ec::unreachable, "the group {} has no master at the moment; see 'sql status'",
      group);
  const auto& present = roles.at(group);
  auto result = std::make_unique<socket_channel>(
    environment,
    linked_server{
      group, slave.value_or(*present.master), present.epoch, {}, false, environment.user},
    std::move(check_in));
  result->open();
  // The account of troupe may write despite `read_only`, so the server would not refuse it.
  if (!slave && result->value("SELECT @@global.read_only IN ('0', 'OFF') LIMIT 1") != "1")
    fail_task(ec::unreachable, "the master of {} is read-only", group);
  return result;
}

std::unique_ptr<server_link>
connect_link(const link_environment& environment, const std::string& group) {
  require_group(*environment.roles, group);
  auto result = std::unique_ptr<server_link>{};
  const auto why = try_call([&] {
    result = connect_channel(environment, group, {}, {});
    result->run(std::string{link_settings}.append(
      result->server().is_mysql
        ? "max_execution_time = 0, information_schema_stats_expiry = 0, "
          "print_identified_with_as_hex = 1"
        : "max_statement_time = 0"));
    result->run("SET SESSION TRANSACTION READ WRITE");
  });
  if (why)
    fail_task(ec::unreachable, sentence_of(why));
  return result;
}

} // namespace troupe::sql

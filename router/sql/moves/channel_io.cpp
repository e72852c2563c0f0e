#include "router/sql/moves/channel_io.hpp"

#include "actors/net/asio_name_lookup.hpp"
#include "router/sql/moves/binlog.hpp"
#include "router/sql/port/connection_io.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

namespace troupe::router {

namespace {

using namespace std::chrono_literals;

constexpr auto channel_deadline = duration{5s};
constexpr auto channel_charset = std::uint8_t{45}; // utf8mb4
constexpr auto read_ahead_bytes = std::size_t{1} << 20;
constexpr auto answer_bytes_max = std::size_t{64} << 20;

class socket_channel final : public sql_channel, public sql_connection_user {
public:
  socket_channel(
    sql_world& world, boost::asio::io_context& sockets, sql_linked_server where,
    std::function<void()> check_in)
      : world_{world}, sockets_{sockets}, poller_{sockets}, server_{std::move(where)},
        check_in_{std::move(check_in)} {}

  ~socket_channel() override {
    if (connection_)
      connection_->close();
    poller_.close();
  }

  [[nodiscard]] const sql_linked_server& server() const override { return server_; }

  void open(const sql_channel_environment& in) {
    const auto endpoint = look_up();
    connection_ = std::make_shared<sql_connection>(
      sockets_, poller_, 0, 0, [](const sql_connection&) {});
    if (in.tls)
      connection_->secure(in.tls, server_.address.host, true);
    auto credentials = sql_credentials{in.user, {}, 0, channel_charset};
    credentials.set_password(in.password);
    connection_->connect(
      endpoint, std::move(credentials), time_point::max(),
      [this](const std::optional<sql_error>& why) {
        is_connected_ = true;
        if (why)
          lost_ = why->text;
        else
          connection_->use(this);
      });
    require([this] { return is_connected_; }, channel_deadline);
    server_.version = connection_->greeting().version;
    server_.is_mysql = connection_->dialect() == sql_dialect::mysql;
    reset_settings();
  }

  void send(std::string_view payload, sql_answer_kind kind) override {
    if (!lost_.empty())
      give_up(lost_);
    input_ = {};
    taken_ = 0;
    connection_->begin(kind, 0, 0);
    connection_->go_on();
    if (!connection_->send(sql_packet(0, payload)))
      give_up("the connection is broken");
  }

  bool has_answered(duration patience) override {
    return await(
      [this] {
        fetch(answer_bytes_max);
        return connection_->answer().ended();
      },
      patience);
  }

  sql_result receive(duration deadline) override {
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
        fetch(sql_move_packet_max);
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
    auto query = actors::name_query{sockets_};
    query.find(
      server_.address.host, channel_deadline,
      [&found](const actors::lookup_result& x) { found = x; });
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
    has_moved_ = true;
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
      const auto size = sql_payload_bytes(rest);
      if (rest.size() < sql_header_bytes + size)
        return false;
      if (payload.size() + size > sql_move_packet_max)
        sql_throw(ec::too_large, "a row or a change of one has more than 256 MiB");
      payload += rest.substr(sql_header_bytes, size);
      taken_ += sql_header_bytes + size;
      if (size < sql_payload_max)
        return true;
    }
  }

  /// Looks less often the longer nothing arrives.
  bool await(const std::function<bool()>& is_done, duration patience) {
    const auto began = world_.now();
    for (auto quiet_since = began;;) {
      if (!lost_.empty())
        give_up(lost_);
      if (is_done())
        return true;
      if (world_.now() - began >= patience)
        return false;
      const auto groups = world_.groups();
      const auto roles = groups.find(server_.group);
      if (
        roles == groups.end() || roles->second.epoch != server_.epoch
        || !roles->second.master)
        give_up("the master changes");
      check_in_();
      if (std::exchange(has_moved_, false))
        quiet_since = world_.now();
      world_.sleep(std::clamp<duration>((world_.now() - quiet_since) / 8, 200us, 20ms));
    }
  }

  void require(const std::function<bool()>& is_done, duration deadline) {
    if (!await(is_done, deadline))
      give_up("it has not answered in time");
  }

  [[noreturn]] void give_up(const std::string& why) {
    lost_ = why;
    if (connection_)
      connection_->close();
    sql_throw(
      ec::link_lost, fmt::format(
                       "the server {} of {} is out of reach: {}",
                       to_string(server_.address), server_.group, lost_));
  }

  void answer_moved(sql_connection& from) override {
    if (from.output().size() >= read_ahead_bytes)
      from.pause();
  }

  void connection_lost(sql_connection&, const sql_error& why) override {
    lost_ = why.text;
  }

  sql_world& world_;
  boost::asio::io_context& sockets_;
  socket_poller poller_;
  sql_linked_server server_;
  std::function<void()> check_in_;
  std::shared_ptr<sql_connection> connection_; // Calls nothing after it is closed.
  bool is_connected_ = false;
  bool has_moved_ = false; // Input has arrived since the last sleep.
  std::string lost_;       // Why. Empty: it is not.
  std::string input_;
  std::size_t taken_ = 0; // Of `input_`.
};

sql_published_roles roles_with_master(sql_world& world, const std::string& group) {
  for (const auto until = world.now() + channel_deadline; world.now() < until;
       world.sleep(20ms)) {
    const auto groups = world.groups();
    if (const auto x = groups.find(group); x != groups.end() && x->second.master)
      return x->second;
  }
  sql_throw(
    ec::unreachable,
    fmt::format("the group {} has no master at the moment; see 'sql status'", group));
}

} // namespace

sql_channel_opener sql_socket_channels(sql_channel_environment environment) {
  return [in = std::move(environment)](
           sql_world& world, const std::string& group,
           const std::optional<actors::address>& slave,
           std::function<void()> check_in) -> std::unique_ptr<sql_channel> {
    const auto roles = roles_with_master(world, group);
    auto result = std::make_unique<socket_channel>(
      world, *in.sockets,
      sql_linked_server{
        group, slave.value_or(*roles.master), roles.epoch, {}, false, in.user},
      std::move(check_in));
    result->open(in);
    // The setting would not stop troupe's account from writing.
    if (!slave && result->value("SELECT @@global.read_only IN ('0', 'OFF')") != "1")
      sql_throw(ec::unreachable, fmt::format("the master of {} is read-only", group));
    return result;
  };
}

} // namespace troupe::router

#include "router/grpc/client/channel_io.hpp"

#include "actors/engine/asio_loop.hpp"
#include "actors/net/asio_name_lookup.hpp"
#include "actors/net/socket_stream_io.hpp"
#include "router/grpc/client/nghttp2_client.hpp"
#include "router/http/networks_io.hpp"

#include <utility>

#include <boost/asio/connect.hpp>
#include <boost/asio/post.hpp>
#include <fmt/format.h>

namespace troupe::router::grpc {

namespace {

using boost::asio::ip::tcp;

constexpr auto requests_bytes_max = std::size_t{128} << 10U; // Of one write.

// Each GOAWAY leaves a connection behind, until its last stream ends.
constexpr auto channel_connections_max = std::size_t{32};

/// What the channels of a node share.
struct channel_tools {
  actors::event_loop& loop;
  const actors::node_clock& clock;
  channel_options options;
  std::weak_ptr<actors::socket_poller> shared_poller{};

  std::shared_ptr<actors::socket_poller> poller() {
    auto result = shared_poller.lock();
    if (!result)
      result.reset(
        new actors::socket_poller{loop.sockets()}, [](actors::socket_poller* x) {
          x->close(); // It must outlive the handlers that it has posted.
          boost::asio::post(
            x->executor(), [owned = std::unique_ptr<actors::socket_poller>{x}] {});
        });
    shared_poller = result;
    return result;
  }
};

class server_connection final : public actors::socket_stream_owner,
                                public std::enable_shared_from_this<server_connection> {
public:
  server_connection(
    const std::shared_ptr<channel_tools>& tools, const actors::address& to,
    std::weak_ptr<grpc::channel> owner, std::shared_ptr<bool> has_greeted)
      : tools_{tools}, to_{to}, owner_{std::move(owner)},
        has_greeted_{std::move(has_greeted)}, poller_{tools->poller()},
        query_{tools->loop.sockets()}, socket_{tools->loop.sockets()},
        stream_{*poller_, *this}, heard_at_{tools->clock.now()},
        answer_by_{heard_at_ + tools->options.silence_max},
        session_{grpc_session::make(
          to_string(to), tools->options.message_bytes_max, [this] { wake(); })} {}

  [[nodiscard]] grpc_session& session() { return *session_; }
  [[nodiscard]] bool is_closed() const { return is_closed_; }

  void open() {
    query_.find(
      to_.host, actors::lookup_deadline,
      [self = shared_from_this()](const actors::lookup_result& x) { self->connect(x); });
  }

  void tick(time_point now) {
    if (now >= answer_by_)
      close("it does not answer");
    session_->tick(now);
  }

  bool suspect(time_point now) {
    const auto is_silent = now - heard_at_ >= tools_->options.silence_max;
    if (is_silent && session_->is_greeted() && session_->ping())
      answer_by_ = now + tools_->options.silence_max;
    return is_silent;
  }

  void close(std::string_view cause) {
    if (std::exchange(is_closed_, true))
      return;
    const auto self = shared_from_this();
    const auto is_foreign = stream_.is_open() && !*has_greeted_;
    const auto why = fmt::format(
      "the connection to {} has failed: {}{}", to_string(to_), cause,
      is_foreign ? "; is it a gRPC server without TLS?" : "");
    auto ignored = boost::system::error_code{};
    query_.cancel();
    socket_.close(ignored);
    stream_.close();
    session_->lost(why);
    if (const auto channel = owner_.lock();
        channel && channel->broken && !session_->is_retired())
      channel->broken(why);
  }

private:
  void connect(const actors::lookup_result& found) {
    auto why = found.failure;
    auto allowed = std::vector<tcp::endpoint>{};
    for (const auto& x : found.endpoints(to_.port))
      if (
        const auto refused
        = check_server_host(x.address().to_string(), tools_->options.networks))
        why = sentence_of(refused);
      else
        allowed.push_back(x);
    if (allowed.empty())
      return close(why);
    boost::asio::async_connect(
      socket_, allowed,
      [this, self = shared_from_this()](
        boost::system::error_code failure, const tcp::endpoint&) {
        if (failure || is_closed_ || !stream_.open(std::move(socket_)))
          return close(failure.message());
        stream_.await_input();
        wake();
      });
  }

  void readable() override {
    const auto self = shared_from_this();
    const auto in = stream_.read();
    if (in.end != actors::socket_stream::ending::none)
      return broken();
    stream_.await_input();
    if (in.bytes.empty())
      return;
    heard_at_ = tools_->clock.now();
    session_->receive(in.bytes);
    if (session_->is_greeted()) {
      answer_by_ = time_point::max();
      *has_greeted_ = true;
    }
  }

  void output_moved() override { wake(); }
  void broken() override { close("the server has closed it"); }

  void wake() {
    if (!std::exchange(is_woken_, true))
      tools_->loop.at_turn_end([weak = weak_from_this()] {
        if (const auto self = weak.lock())
          self->flush();
      });
  }

  void flush() {
    is_woken_ = false;
    if (!stream_.is_open() || stream_.unsent_bytes() > 0)
      return;
    thread_local auto text = std::string{}; // Keeps its memory.
    text.clear();
    session_->take_output(requests_bytes_max, text);
    if (!text.empty() && !stream_.send(text, {}))
      broken();
    else if (session_->is_over())
      close("an error of HTTP/2");
  }

  std::shared_ptr<channel_tools> tools_;
  actors::address to_;
  std::weak_ptr<grpc::channel> owner_;
  std::shared_ptr<bool> has_greeted_; // The server, on any connection of the channel.
  std::shared_ptr<actors::socket_poller> poller_;
  actors::name_query query_;
  tcp::socket socket_; // Until it is connected.
  actors::socket_stream stream_;
  time_point heard_at_;
  time_point answer_by_;
  bool is_woken_ = false;
  bool is_closed_ = false;
  std::unique_ptr<grpc_session> session_;
};

class tcp_channel final : public channel,
                          public std::enable_shared_from_this<tcp_channel> {
public:
  tcp_channel(std::shared_ptr<channel_tools> tools, actors::address to)
      : tools_{std::move(tools)}, to_{std::move(to)} {}

  ~tcp_channel() override {
    for (const auto& x : connections_)
      x->close("the server is no provider any more");
  }

  void start(std::shared_ptr<call> x) override {
    choose().start(std::move(x), tools_->clock.now());
  }

  [[nodiscard]] std::size_t connection_count() const override { return opened_; }

  void tick() override {
    std::erase_if(connections_, [](const auto& x) { return x->is_closed(); });
    auto left = connections_.size();
    for (const auto& x : std::vector{connections_})
      if (left-- > channel_connections_max)
        x->close("the server has ended too many connections that still have calls");
      else
        x->tick(tools_->clock.now());
  }

  bool suspect() override {
    auto is_silent = true;
    for (const auto& x : connections_)
      is_silent = x->suspect(tools_->clock.now()) && is_silent;
    return is_silent;
  }

private:
  grpc_session& choose() {
    auto* full = static_cast<grpc_session*>(nullptr);
    for (const auto& x : connections_)
      if (auto& session = x->session(); session.takes_calls()) {
        if (session.has_room())
          return session;
        full = &session;
      }
    if (full != nullptr && connections_.size() >= channel_connections_max / 2)
      return *full;
    ++opened_;
    connections_
      .emplace_back(
        std::make_shared<server_connection>(tools_, to_, weak_from_this(), has_greeted_))
      ->open();
    return connections_.back()->session();
  }

  std::shared_ptr<channel_tools> tools_;
  actors::address to_;
  std::size_t opened_ = 0;
  std::shared_ptr<bool> has_greeted_ = std::make_shared<bool>(false);
  std::vector<std::shared_ptr<server_connection>> connections_;
};

expected<network_set> networks_of(const std::vector<std::string>& texts) {
  auto result = network_set{};
  for (const auto& x : texts)
    if (auto why = result.add(x))
      return why;
  return result;
}

} // namespace

error check_networks(const std::vector<std::string>& networks) {
  const auto found = networks_of(networks);
  return found ? error{} : found.error();
}

error check_server_host(
  const std::string& host, const std::vector<std::string>& networks) {
  auto is_name = boost::system::error_code{};
  boost::asio::ip::make_address(host, is_name);
  const auto allowed = networks_of(networks);
  if (is_name || (allowed && allowed->contains(host)))
    return {};
  return fail(
    ec::unauthorized, fmt::format("{} is not in the setting provider.networks", host));
}

channel_maker tcp_channels(
  actors::event_loops& loops, const actors::node_clock& clock, channel_options options) {
  return [tools = std::make_shared<channel_tools>(channel_tools{
            loops.of_node(), clock, std::move(options)})](const actors::address& to) {
    return std::make_shared<tcp_channel>(tools, to);
  };
}

} // namespace troupe::router::grpc

#include "router/http/webhook_io.hpp"

#include "actors/net/asio_name_lookup.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <chrono>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/buffer.hpp>
#include <boost/asio/connect.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>

namespace troupe::router {

struct webhook_trust {
  boost::asio::ssl::context context{boost::asio::ssl::context::tls_client};
};

namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

constexpr auto status_bytes_max = std::size_t{4'096};

/// Some servers choose a site by the exact text, and expect none of the usual ports in it.
std::string host_header_of(const webhook_url& to) {
  const auto text = to_string(to.server);
  return to.server.port == (to.is_secure ? 443 : 80) ? text.substr(0, text.rfind(':'))
                                                     : text;
}

std::string text_of(const webhook_request& x, const webhook_url& to) {
  auto result = x.method + " " + to.target + " HTTP/1.1\r\n";
  const auto add_usual = [&](const std::string& name, const std::string& value) {
    if (!value.empty() && !has_header(x.headers, name))
      result += name + ": " + value + "\r\n";
  };
  add_usual("Host", host_header_of(to));
  add_usual("User-Agent", "troupe");
  add_usual("Authorization", to.authorization);
  add_usual("Idempotency-Key", x.id);
  if (!x.json.empty() || x.method != "GET") {
    add_usual("Content-Type", "application/json");
    add_usual("Content-Length", std::to_string(x.json.size()));
  }
  for (const auto& [name, value] : x.headers)
    result.append(name).append(": ").append(value).append("\r\n");
  return result + "Connection: close\r\n\r\n" + x.json;
}

/// Reading the machine's authorities takes some 50 ms, so it is done once, and only for HTTPS.
std::shared_ptr<webhook_trust>
trust_for(const webhook_request& x, const webhook_url& to) {
  if (!to.is_secure) {
    static const auto nobody = std::make_shared<webhook_trust>();
    return nobody;
  }
  if (x.trust)
    return x.trust;
  static const auto of_machine = *load_webhook_trust({});
  return of_machine;
}

} // namespace

expected<std::shared_ptr<webhook_trust>> load_webhook_trust(const std::string& ca_file) {
  auto result = std::make_shared<webhook_trust>();
  auto failure = error_code{};
  if (ca_file.empty()) {
    result->context.set_default_verify_paths(failure); // With none, each handshake fails.
    return result;
  }
  result->context.load_verify_file(ca_file, failure);
  if (failure)
    return fail(ec::invalid_config, ca_file + " has no certificate in the form PEM");
  return result;
}

bool has_header(const webhook_headers& all, std::string_view name) {
  const auto lower = [](char c) { return std::tolower(static_cast<unsigned char>(c)); };
  return std::ranges::any_of(all, [&](const auto& x) {
    return std::ranges::equal(x.first, name, {}, lower, lower);
  });
}

/// One request and its answer. Its handlers keep it alive.
class webhook_exchange final : public std::enable_shared_from_this<webhook_exchange> {
  /// Calls `then` with the result of an operation, or ends with its error.
  /// @tparam Results What it has besides an error.
  template <class... Results, class Then>
  auto next(Then then) {
    return [self = shared_from_this(),
            then = std::move(then)](const error_code& why, const Results&... result) {
      if (why)
        self->end(fail(self->is_sent_ ? ec::link_lost : ec::unreachable, why.message()));
      else if (self->done_)
        then(result...);
    };
  }

public:
  webhook_exchange(
    asio::io_context& sockets, webhook_url to, std::string request,
    std::shared_ptr<webhook_trust> trust, webhook_post::callback done)
      : to_{std::move(to)}, request_{std::move(request)}, done_{std::move(done)},
        name_{sockets}, timer_{sockets}, trust_{std::move(trust)}, stream_{
                                                                     sockets,
                                                                     trust_->context} {}

  void start(duration deadline) {
    timer_.expires_after(deadline);
    timer_.async_wait([self = shared_from_this()](const error_code& cancelled) {
      if (!cancelled)
        self->end(fail(
          self->is_sent_ ? ec::deadline_exceeded : ec::unreachable,
          "it has not answered in time"));
    });
    name_.find(
      to_.server.host, deadline,
      [self = shared_from_this()](const actors::lookup_result& found) {
        if (found.addresses.empty())
          self->end(fail(ec::unreachable, found.code.message()));
        else
          self->connect(found.endpoints(self->to_.server.port));
      });
  }

  void cancel() {
    done_ = nullptr;
    stop();
  }

private:
  void connect(const std::vector<tcp::endpoint>& found) {
    asio::async_connect(
      stream_.next_layer(), found, next<tcp::endpoint>([this](const tcp::endpoint&) {
        if (to_.is_secure)
          shake_hands();
        else
          send(stream_.next_layer());
      }));
  }

  void shake_hands() {
    auto failure = error_code{};
    stream_.set_verify_mode(asio::ssl::verify_peer, failure);
    stream_.set_verify_callback(
      asio::ssl::host_name_verification{to_.server.host}, failure);
    asio::ip::make_address(to_.server.host, failure);
    if (failure) // RFC 6066 allows only names here.
      SSL_set_tlsext_host_name(stream_.native_handle(), to_.server.host.c_str());
    stream_.async_handshake(
      asio::ssl::stream_base::client, next([this] { send(stream_); }));
  }

  template <class Stream>
  void send(Stream& stream) {
    is_sent_ = true;
    asio::async_write(
      stream, asio::buffer(request_),
      next<std::size_t>([this, &stream](std::size_t) { receive(stream); }));
  }

  template <class Stream>
  void receive(Stream& stream) {
    stream.async_read_some(
      asio::buffer(buffer_), next<std::size_t>([this, &stream](std::size_t count) {
        answer_.append(buffer_.data(), count);
        const auto line = std::string_view{answer_}.substr(0, answer_.find("\r\n"));
        if (line.size() == answer_.size() && answer_.size() < status_bytes_max)
          return receive(stream);
        // "HTTP/1.1 204 No Content"
        const auto space = line.find(' ');
        const auto accepted = line.starts_with("HTTP/1.") && space != line.npos
                              && line.substr(space + 1).starts_with('2');
        end(
          accepted
            ? error{}
            : fail(ec::wrong_state, "it answered " + std::string{line.substr(0, 80)}));
      }));
  }

  void end(const error& why) {
    if (!done_)
      return;
    stop();
    std::exchange(done_, nullptr)(why);
  }

  void stop() {
    auto ignored = error_code{};
    stream_.next_layer().close(ignored);
    name_.cancel();
    timer_.cancel();
  }

  webhook_url to_;
  std::string request_;
  bool is_sent_ = false;        // At least a part of it.
  webhook_post::callback done_; // Null after the end.
  actors::name_query name_;
  asio::steady_timer timer_;
  std::shared_ptr<webhook_trust> trust_;
  asio::ssl::stream<tcp::socket> stream_;
  std::array<char, 1'024> buffer_{};
  std::string answer_;
};

webhook_post::webhook_post(
  asio::io_context& sockets, const webhook_url& to, const webhook_request& what,
  duration deadline, callback done)
    : exchange_{std::make_shared<webhook_exchange>(
      sockets, to, text_of(what, to), trust_for(what, to), std::move(done))} {
  exchange_->start(deadline);
}

webhook_post::~webhook_post() { exchange_->cancel(); }

} // namespace troupe::router

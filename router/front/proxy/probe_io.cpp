#include "router/front/proxy/probe_io.hpp"

#include "router/http/response.hpp"

#include <string>
#include <string_view>
#include <utility>

namespace troupe::router::front {

/// The probes of one server.
class prober::probe final : public front_server_user {
public:
  probe(front_servers& servers, std::size_t server)
      : servers_{servers}, server_{server} {}
  ~probe() { stop(); }

  void sweep(time_point now) {
    if (connection_ != nullptr && now >= deadline_)
      fail("no answer within probe_deadline");
    const auto is_due = servers_.config().probe != probe_kind::none && now >= next_;
    if (connection_ == nullptr && is_due)
      start(now);
  }

  void hurry() { next_ = {}; }

  void verify(time_point now) {
    verifies_ = true;
    if (connection_ == nullptr)
      start(now);
  }

  void connected() override {
    if (servers_.config().probe != probe_kind::http)
      return end(true, {});
    const auto& config = servers_.config();
    auto text = "GET " + config.probe_path + " HTTP/1.1\r\n";
    append_field("Host", host(), text);
    text += "User-Agent: troupe-probe\r\nConnection: close\r\n\r\n";
    if (!connection_->send(text, true))
      server_ended();
  }

  void received(std::string_view bytes) override {
    answer_ += bytes;
    auto head = response_head{};
    const auto parsed = parse_response(answer_, {}, "GET", head);
    if (parsed.is == head_result::state::rejected)
      return fail(servers_.cause_of(server_, server_failure::malformed));
    if (parsed.is != head_result::state::complete)
      return;
    if (head.status >= 200 && head.status < 400)
      return end(true, {});
    fail("status " + std::to_string(head.status));
  }

  void request_moved() override {}
  void server_ended() override {
    fail(servers_.cause_of(server_, server_failure::broken));
  }
  void server_failed(server_failure why) override {
    connection_ = nullptr;
    if (why == server_failure::no_descriptor)
      stop();
    else
      fail(servers_.cause_of(server_, why));
  }

private:
  [[nodiscard]] std::string host() const {
    const auto& config = servers_.config();
    const auto& server = config.servers[server_];
    if (!config.probe_host.empty())
      return config.probe_host;
    if (config.tls && !config.tls_name.empty())
      return config.tls_name;
    return server.socket_path().empty() ? to_string(server.address) : "localhost";
  }

  void start(time_point now) {
    const auto& config = servers_.config();
    if (config.servers[server_].is_unusable)
      return;
    next_ = now + config.probe_interval;
    deadline_ = now + config.probe_deadline;
    connection_ = servers_.connect(server_, *this);
  }

  void stop() {
    answer_.clear();
    if (const auto connection = std::exchange(connection_, nullptr))
      connection->release(false);
  }

  void fail(std::string_view cause) { end(false, "probe: " + std::string{cause}); }

  void end(bool passed, std::string_view cause) {
    stop();
    if (std::exchange(verifies_, false) && !passed)
      return servers_.pool().confirmed_down(server_);
    if (servers_.config().probe != probe_kind::none)
      servers_.pool().probed(server_, passed, cause);
  }

  front_servers& servers_;
  std::size_t server_;
  std::shared_ptr<front_connection> connection_; // Of the present probe, or null.
  std::string answer_;
  time_point next_{};
  time_point deadline_{};
  bool verifies_ = false; // What another front has found.
};

prober::prober(front_servers& servers) {
  for (std::size_t i = 0; i < servers.config().servers.size(); ++i)
    all_.push_back(std::make_unique<probe>(servers, i));
}

prober::~prober() = default;

void prober::sweep(time_point now) {
  for (const auto& x : all_)
    x->sweep(now);
}

void prober::probe_soon(std::size_t server) { all_[server]->hurry(); }

void prober::verify(std::size_t server, time_point now) { all_[server]->verify(now); }

} // namespace troupe::router::front

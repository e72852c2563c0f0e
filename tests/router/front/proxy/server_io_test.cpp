#include "tests/router/front/proxy/fixture.hpp"

#include <optional>

#include <sys/resource.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

class set_clock final : public actors::node_clock {
public:
  [[nodiscard]] time_point now() const override { return at; }
  [[nodiscard]] wall_point wall_time() const override { return {}; }
  void schedule(caf::strong_actor_ptr, duration, caf::message) override {
    FAIL("the front has no actors");
  }

  time_point at{1h};
};

/// Uses one server as an exchange does, on the thread of the test.
class server_user : public connection_user {
public:
  server_user() {
    auto config = group_config{};
    config.servers.push_back({.address = {"127.0.0.1", peer.port()}, .ip = "127.0.0.1"});
    group = std::make_shared<upstream>(
      thread, std::make_shared<server_pool>(pools, "a", config, nullptr, 1, nullptr));
  }
  virtual ~server_user() {
    group->close();
    thread.poller.close();
    context.poll();
  }

  void connected() override { is_connected = true; }
  void received(std::string_view bytes) override { input += bytes; }
  void request_moved() override {}
  void server_ended() override { connection->release(false); }
  void server_failed(server_failure why) override {
    failure = why;
    group->log_failure(0, why, "GET /page");
    group->ended(std::move(asked), server_group::outcome::failed);
  }

  void run_until(const std::function<bool()>& holds) {
    while (!holds())
      REQUIRE(context.run_one_for(timeout) > 0);
  }

  void begin_request() {
    is_connected = false;
    asked = group->pick({}).request;
    connection = group->connect(0, *this);
  }

  [[nodiscard]] tcp_peer connect() {
    begin_request();
    run_until([this] { return is_connected; });
    return peer.accept();
  }

  plain_server peer;
  boost::asio::io_context context;
  set_clock clock;
  metrics_registry metrics;
  std::vector<std::string> lines;
  log_sink sink{
    {},
    [] { return wall_point{}; },
    [this](std::string_view x) { lines.emplace_back(x); }};
  pool_environment pools{clock, metrics, {&sink, "n1", "front"}, {}};
  front::environment thread{
    .context = context, .clock = clock, .metrics = metrics, .is_sweeping = true};
  std::shared_ptr<upstream> group;
  std::shared_ptr<server_connection> connection;
  server_request asked;
  bool is_connected = false;
  std::string input;
  std::optional<server_failure> failure;
};

constexpr auto too_large = std::string_view{"HTTP/1.1 413 \r\nContent-Length: 0\r\n\r\n"};

TEST_CASE_FIXTURE(
  server_user, "front_connection: a response is read after a failed write") {
  auto accepted = connect();
  connection->pause();
  REQUIRE(accepted.send(too_large));
  SUBCASE("of new output") {
    accepted.reset();
    for (auto i = 0; i < 100; ++i, std::this_thread::sleep_for(1ms))
      CHECK(connection->send("more", false));
  }
  SUBCASE("of output that had to wait") {
    while (connection->unsent_bytes() == 0)
      REQUIRE(connection->send(std::string(std::size_t{1} << 20, 'x'), false));
    accepted.reset();
    run_until([this] { return connection->unsent_bytes() == 0; });
  }
  connection->go_on();
  run_until([this] { return !input.empty() || failure; });
  CHECK(input == too_large);
  CHECK_FALSE(failure);
  connection->release(true);
  CHECK_FALSE(group->take_idle(0, *this));
}

TEST_CASE_FIXTURE(
  server_user, "front_connection: it is dropped before the announced time") {
  const auto accepted = connect();
  connection->keep_at_most(5s);
  connection->release(true);
  clock.at += 3'999ms;
  CHECK(group->sweep());
  REQUIRE(group->take_idle(0, *this) == connection);
  connection->keep_at_most(5s);
  connection->release(true);
  clock.at += 4s;
  SUBCASE("by a sweep") { group->sweep(); }
  SUBCASE("by the next request") { CHECK_FALSE(group->take_idle(0, *this)); }
  CHECK(accepted.receive_all().empty());
  CHECK(group->pool().idle_count(0) == 0);
  CHECK(lines.empty());
}

TEST_CASE_FIXTURE(server_user, "front_connection: an idle one needs no sweeps") {
  const auto accepted = connect();
  REQUIRE(connection->send("GET", true));
  CHECK(group->sweep());
  connection->release(true);
  CHECK_FALSE(group->sweep());
}

TEST_CASE_FIXTURE(server_user, "front_servers: failures are logged at a limited rate") {
  connect().reset();
  run_until([this] { return failure.has_value(); });
  REQUIRE(lines.size() == 2);
  CHECK(says(lines[0], "server=127.0.0.1:" + std::to_string(peer.port())));
  CHECK(says(lines[0], "Connection reset by peer"));
  CHECK(says(lines[0], "GET /page"));
  CHECK(says(lines[1], "a server is down"));
  for (auto i = 0; i < 100; ++i)
    group->log_failure(0, server_failure::malformed, "GET /");
  CHECK(lines.size() == 11);
  clock.at += 1min;
  group->log_failure(0, server_failure::malformed, "GET /");
  CHECK(says(lines.back(), "not valid HTTP"));
  CHECK(says(lines.back(), "suppressed=91"));
}

TEST_CASE_FIXTURE(
  server_user, "front_servers: a lack of descriptors takes no server down") {
  auto limits = rlimit{};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &limits) == 0);
  const auto none = rlimit{0, limits.rlim_max};
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &none) == 0);
  begin_request();
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &limits) == 0);
  run_until([this] { return failure.has_value(); });
  CHECK(failure == server_failure::no_descriptor);
  CHECK(group->pool().is_up(0));
}

TEST_CASE_FIXTURE(server_user, "server_pool: the receiver of its news can use it") {
  auto seen = std::vector<bool>{};
  pools.health_changed
    = [&](const server_health_news&) { seen.push_back(group->pool().is_up(0)); };
  group->ended(group->pick({}).request, server_group::outcome::failed);
  CHECK(seen == std::vector{false});
}

} // namespace
} // namespace troupe::router

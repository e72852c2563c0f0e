#include "tests/router/front/proxy/fixture.hpp"

#include <map>
#include <mutex>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

/// What the name server says of "app", and what the front reports. Thread-safe.
struct name_info {
  std::mutex mutex;
  std::vector<std::string> addresses;
  std::map<std::string, std::string> failures;
};

/// Group a has the server "app", which listens at 127.0.0.1 only.
struct named_server : front_fixture {
  named_server() {
    thread_count = 2;
    lookup = std::make_shared<actors::name_lookup>([all = info](const std::string&) {
      const auto lock = std::lock_guard{all->mutex};
      auto result
        = actors::lookup_result{{}, "unknown", boost::asio::error::host_not_found};
      for (const auto& x : all->addresses)
        result.addresses.push_back(boost::asio::ip::make_address(x));
      return result;
    });
    callbacks.name_failed
      = [all = info](const std::string& name, const std::string& why) {
          const auto lock = std::lock_guard{all->mutex};
          all->failures[name] = why;
        };
    add("a", port);
    rules.groups["a"].servers[0].address.host = "app";
    rules.groups["a"].lookup_interval = 100ms;
  }

  void addresses_are(std::vector<std::string> all) const {
    const auto lock = std::lock_guard{info->mutex};
    info->addresses = std::move(all);
  }

  [[nodiscard]] std::string failure() const {
    const auto lock = std::lock_guard{info->mutex};
    return info->failures["app"];
  }

  std::shared_ptr<name_info> info = std::make_shared<name_info>();
  std::uint16_t port = start_server("one");
};

TEST_CASE_FIXTURE(named_server, "front names: all addresses of a name are used") {
  addresses_are({"127.0.0.2", "127.0.0.1"});
  open();
  for (auto i = 0; i < 4; ++i)
    CHECK(says(exchange(ask("/a/")), "one/a/"));
  const auto rows = listening->servers();
  REQUIRE(rows.size() == 2);
  CHECK(rows[0].server == "app:" + std::to_string(port) + "/127.0.0.1");
  CHECK(rows[0].state == "ready");
  CHECK(rows[1].state == "down");
}

TEST_CASE_FIXTURE(
  named_server, "front names: an unknown name takes only its server down") {
  add("b", start_server("two"));
  CHECK_FALSE(check_rules(rules, rules_origin::proposed, lookup));
  origin = rules_origin::stored;
  open();
  CHECK(says(exchange(ask("/b/")), "two/b/"));
  CHECK(says(exchange(ask("/a/")), " 503 "));
  CHECK(listening->servers()[0].state == "down");
  CHECK_FALSE(failure().empty());
  addresses_are({"127.0.0.1"});
  wait_until([&] { return failure().empty(); });
  CHECK(says(exchange(ask("/a/")), "one/a/"));
  CHECK(listening->servers()[0].server == "app:" + std::to_string(port));
}

TEST_CASE_FIXTURE(named_server, "front names: a name is looked up regularly") {
  addresses_are({"127.0.0.1"});
  open();
  addresses_are({"127.0.0.1", "127.0.0.2"});
  wait_until([&] { return listening->servers().size() == 2; });
}

TEST_CASE_FIXTURE(named_server, "front names: a name is looked up soon after a failure") {
  rules.groups["a"].lookup_interval = 24h;
  addresses_are({"127.0.0.2"});
  open();
  addresses_are({"127.0.0.1"});
  CHECK(says(exchange(ask("/a/")), " 502 "));
  wait_until([&] { return listening->servers()[0].state == "ready"; });
  CHECK(says(exchange(ask("/a/")), "one/a/"));
}

TEST_CASE_FIXTURE(named_server, "front names: more names than look-ups at a time") {
  addresses_are({"127.0.0.1"});
  auto& all = rules.groups["a"].servers;
  while (all.size() < server_names::lookups_max + 5)
    all.push_back({.address = {"s" + std::to_string(all.size()), port}});
  const auto checked = check_rules(rules, rules_origin::proposed, lookup);
  REQUIRE(checked);
  CHECK((*checked)->names.size() == all.size());
}

} // namespace
} // namespace troupe::router

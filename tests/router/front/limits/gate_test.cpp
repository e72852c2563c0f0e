#include "router/front/limits/gate_io.hpp"
#include "router/front/limits/key_io.hpp"
#include "router/front/routes/front_file.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

using namespace std::chrono_literals;

struct sent_request {
  std::vector<std::pair<std::string, std::string>> fields{};
  std::string query{};
  std::string client = "10.0.0.1";

  template <class Use>
  auto with_info(Use use) const { // NOLINT(modernize-use-nodiscard): may be void.
    auto head = request_head{};
    for (const auto& [name, value] : fields)
      head.fields.push_back({{}, name, value, {}});
    return use(request_info{.head = &head, .client = client, .query = query});
  }
};

std::string text_for(const std::string& key, const sent_request& x) {
  auto rule = limit_rule{};
  REQUIRE_FALSE(read_value(key, *rule.key));
  return x.with_info([&](const request_info& y) { return *counted_as(rule, y); });
}

sent_request with_cookie(const std::string& text) {
  return {.fields = {{"Cookie", text}}};
}

TEST_CASE("limit key: the spelling of a value does not matter") {
  const auto cookie = text_for("cookie s", with_cookie("s=ab"));
  for (const auto* text :
       {"x=1; s=ab", "s=\"ab\"", "s = ab ;", "s=%61b", "s=ab; s=ab", "s=ab\t; x=1",
        "x=1;\tS=ab"})
    CHECK(text_for("cookie s", with_cookie(text)) == cookie);
  CHECK(text_for("cookie s", with_cookie("s=ac")) != cookie);
  CHECK(
    text_for("argument id", {.query = "x=1&%69d=a+b"})
    == text_for("argument id", {.query = "id=a%20b"}));
  CHECK(
    text_for("argument id", {.query = "id=1"})
    != text_for("argument id", {.query = "id=2"}));
  CHECK(text_for("header k", {.fields = {{"K", "1"}}}) != text_for("header k", {}));
}

TEST_CASE("limit key: a request without one clear value counts by its address") {
  const auto address = text_for("address", {});
  for (const auto* text : {"", "s", "s=", "t=1", "s=1; s=2", "s=; s=1", "s=1; s=2; s=1"})
    CHECK(text_for("cookie s", with_cookie(text)) == address);
  CHECK(text_for("header k", {.fields = {{"k", "1"}, {"K", "2"}}}) == address);
  CHECK(text_for("argument id", {.query = "id=1&id=2"}) == address);
  CHECK(text_for("cookie s", {.client = "10.0.0.2"}) != address);
  CHECK(text_for("cookie s", with_cookie("s=10.0.0.1")) != address);
}

TEST_CASE("limit key: the addresses of a network of IPv6 count together") {
  const auto one = text_for("address", {.client = "2001:db8::1"});
  CHECK(text_for("address", {.client = "2001:db8::2"}) == one);
  CHECK(text_for("address", {.client = "2001:db8:0:1::1"}) != one);
}

/// A gate, whose questions go to a second one when the test says so.
struct two_gates {
  two_gates() {
    const auto cluster = cluster_id{uuid{0, 9}};
    gate.join(own_id, cluster, [this](const limits_output& x) {
      questions.insert(questions.end(), x.questions.begin(), x.questions.end());
      wake_at = std::min(wake_at, x.wake_at);
    });
    other.join(other_id, cluster, [](const limits_output&) {});
    use("5/min");
    for (auto* x : {&gate, &other})
      x->fronts_are({{"user", {own_id, other_id}}, {"host", {own_id, other_id}}});
  }

  void use(const std::string& rate_of_user) {
    const auto parsed = front::parse_front_rules(
      "limits.user = {key = 'cookie s', rate = '" + rate_of_user
        + "'}\nlimits.host.rate = '20/h'\n"
          "routes = [{prefix = '/', text = '', limits = ['user', 'host']}]",
      "f");
    REQUIRE_MESSAGE(parsed, render(parsed.error()));
    rules = *parsed;
    gate.rules_are(rules);
    other.rules_are(rules);
  }

  void send(const sent_request& x) {
    const auto note = [this](gate_verdict y) { verdicts.push_back(std::move(y)); };
    x.with_info([&](const request_info& info) {
      const auto wait = [&] { return gate_reply{note}; };
      if (const auto verdict = gate.check({rules, rules.routes.at(0), info, now, wait}))
        note(*verdict);
    });
  }

  void deliver() {
    while (!questions.empty())
      for (const auto& x : std::exchange(questions, {}))
        gate.answered(other_id, *other.asked(x.second));
  }

  /// Sends requests of new clients until one waits. Returns how many have a verdict.
  std::size_t make_one_wait() {
    while (questions.empty() && verdicts.size() < 250)
      send({.client = "10.0.1." + std::to_string(verdicts.size())});
    REQUIRE_FALSE(questions.empty());
    return verdicts.size();
  }

  [[nodiscard]] std::ptrdiff_t admitted() const {
    return std::ranges::count(verdicts, 0U, &gate_verdict::status);
  }

  node_id own_id{uuid{0, 1}};
  node_id other_id{uuid{0, 2}};
  time_point now{1h};
  metrics_registry metrics;
  metrics_registry other_metrics;
  limits_gate gate{[this] { return now; }, metrics};
  limits_gate other{[this] { return now; }, other_metrics};
  front::rules rules;
  std::vector<std::pair<node_id, token_request>> questions;
  time_point wake_at = time_point::max();
  std::vector<gate_verdict> verdicts;
};

TEST_CASE_FIXTURE(two_gates, "limits gate: refuses with 429, and rounds Retry-After up") {
  for (auto i = 0; i < 6; ++i, now += 100ms) {
    send(with_cookie("s=1"));
    deliver();
  }
  CHECK(admitted() == 5);
  CHECK(verdicts.at(5).status == 429);
  CHECK(verdicts.at(5).fields == "Retry-After: 12\r\n");
}

TEST_CASE_FIXTURE(
  two_gates, "limits gate: what one limit refuses costs the others nothing") {
  for (auto i = 0; i < 500; ++i) {
    send(with_cookie("s=" + std::to_string(i)));
    deliver();
  }
  CHECK(verdicts.size() == 500);
  CHECK(admitted() == 10);
  const auto rows = gate.rows();
  CHECK(rows.at(0).counts.refused == 490);
  CHECK(rows.at(1).counts.admitted == 10);
  CHECK(rows.at(1).counts.questions <= 10);
}

TEST_CASE_FIXTURE(two_gates, "limits gate: needs a timer only while a request waits") {
  CHECK(wake_at == time_point::max());
  const auto before = make_one_wait();
  CHECK(wake_at == now + 20ms);
  for (auto i = 0; i < 2 && wake_at != time_point::max(); ++i) {
    now = wake_at;
    wake_at = gate.tick();
  }
  CHECK(verdicts.size() == before + 1);
  CHECK(wake_at == time_point::max());
}

TEST_CASE_FIXTURE(
  two_gates, "limits gate: a request gets its verdict when its limit is removed") {
  const auto before = make_one_wait();
  gate.rules_are({});
  CHECK(gate.shared_names().empty());
  now += 20ms;
  CHECK(gate.tick() == time_point::max());
  CHECK(verdicts.size() == before + 1);
  CHECK_FALSE(gate.asked({"user", 1, 1, 1, 0}));
}

TEST_CASE_FIXTURE(
  two_gates, "limits gate: new rules reset only a limit that has changed") {
  for (const auto* rate : {"5/min", "5/min", "2/min"}) {
    use(rate);
    for (auto i = 0; i < 6; ++i) {
      send(with_cookie("s=1"));
      deliver();
    }
  }
  CHECK(admitted() == 5 + 2);
  CHECK(gate.rows().at(1).counts.admitted == 5 + 2);
}

TEST_CASE_FIXTURE(
  two_gates,
  "limits gate: each request of several threads gets one verdict while the rules change") {
  constexpr auto thread_count = 3;
  constexpr auto request_count = 2'000;
  gate.join(
    own_id, cluster_id{uuid{0, 9}}, [](const limits_output&) {}); // Nobody answers.
  const auto first_rules = rules;
  auto verdict_count = std::atomic<int>{0};
  auto running_count = std::atomic<int>{thread_count};
  const auto wait
    = [&] { return gate_reply{[&](const gate_verdict&) { ++verdict_count; }}; };
  const auto ask = [&](const request_info& x) {
    if (gate.check({first_rules, first_rules.routes.at(0), x, now, wait}))
      ++verdict_count;
  };
  auto threads = std::vector<std::thread>{};
  threads.reserve(thread_count);
  for (auto i = 0; i < thread_count; ++i)
    threads.emplace_back([&] {
      for (auto j = 0; j < request_count; ++j)
        sent_request{.client = "10.0.2." + std::to_string(j % 250)}.with_info(ask);
      --running_count;
    });
  while (running_count > 0) {
    for (auto& each : rules.limits)
      each.second.burst ^= 16U;
    gate.rules_are(rules);
    std::this_thread::yield();
  }
  for (auto& x : threads)
    x.join();
  gate.rules_are({});
  CHECK(verdict_count == thread_count * request_count);
}

/// The gates with other rules, and a verdict for each request.
struct ruled_gates : two_gates {
  void read(const std::string& text) {
    const auto parsed = front::parse_front_rules(text, "f");
    REQUIRE_MESSAGE(parsed, render(parsed.error()));
    rules = *parsed;
    gate.rules_are(rules);
    other.rules_are(rules);
  }

  void read_limit(const std::string& keys) {
    read(
      "limits.user = {" + keys
      + "}\n[[sites]]\nroutes = [{prefix = '/', text = '', limits = 'user'}]");
  }

  gate_verdict ask(const std::string& path = "/", const sent_request& x = {}) {
    const auto& route = *std::ranges::find(rules.routes, path, &front::route::location);
    auto result = std::optional<gate_verdict>{};
    const auto wait
      = [&] { return gate_reply{[&](gate_verdict y) { result = std::move(y); }}; };
    x.with_info([&](const request_info& info) {
      result
        = gate.check({rules, route, info, now, wait, denial, met_limits, carried_limits});
    });
    deliver();
    return result.value();
  }

  int passed_of_20(const std::string& path = "/", const sent_request& x = {}) {
    auto result = 0;
    for (auto i = 0; i < 20; ++i)
      result += ask(path, x).status == 0 ? 1 : 0;
    return result;
  }

  unsigned denial = 0;
  unsigned met_limits = 0;
  std::vector<std::string> carried_limits;
};

TEST_CASE_FIXTURE(ruled_gates, "limits gate: rate_max counts for each address and node") {
  read("routes = [{prefix = '/', text = '', rate_max = 10, burst_max = 2},"
       "{prefix = '/big', text = '', rate_max = 4294967295, burst_max = 4294967295}]");
  CHECK(passed_of_20() == 3);
  CHECK(passed_of_20("/", {.client = "10.0.0.2"}) == 3);
  now += 99ms;
  CHECK(passed_of_20() == 0);
  now += 1ms;
  CHECK(passed_of_20() == 1);
  now += 10s;
  CHECK(passed_of_20() == 3);
  CHECK(passed_of_20("/big") == 20);
  denial = 403;
  CHECK(ask().status == 429);
  CHECK(gate.shared_names().empty());
  CHECK(gate.rows().empty());
}

TEST_CASE_FIXTURE(ruled_gates, "limits gate: the routes of a site share its active_max") {
  const auto* text
    = "[[sites]]\nactive_max = 1\nroutes = [{prefix = '/a', text = ''},"
      "{prefix = '/b', text = ''}, {prefix = '/c', text = '', active_max = 1}]";
  read(text);
  auto first = ask("/a");
  read(text);
  CHECK(ask("/b").status == 429);
  CHECK(ask("/b", {.client = "10.0.0.2"}).status == 0);
  CHECK(ask("/c").status == 0);
  first = {};
  CHECK(passed_of_20("/b") == 20);
}

TEST_CASE_FIXTURE(ruled_gates, "limits gate: delay_after slows a burst, at any owner") {
  read_limit("rate = '5/min', burst = 4, delay_after = 2, status = 503");
  for (auto i = 0; i < 10; ++i) {
    const auto x = sent_request{.client = "10.0.3." + std::to_string(i)};
    for (const auto delay : {0s, 0s, 12s, 24s})
      CHECK(ask("/", x).delay == delay);
    CHECK(ask("/", x).status == 503);
    now += 15s;
    CHECK(ask("/", x).delay == 21s);
  }
  CHECK(gate.rows().at(0).counts.questions > 0);
}

TEST_CASE_FIXTURE(ruled_gates, "limits gate: count_empty skips no key that is there") {
  read_limit("rate = '2/h', key = '{cookie.s}{query}', count_empty = false");
  CHECK(passed_of_20() == 20);
  CHECK(passed_of_20("/", with_cookie("s=1")) == 2);
  CHECK(passed_of_20("/", {.query = "2"}) == 2);
  read_limit("rate = '2/h', key = 'cookie s', count_empty = false");
  CHECK(passed_of_20("/", with_cookie("s=; s=2")) == 2);
  CHECK(passed_of_20() == 20);
}

TEST_CASE_FIXTURE(
  ruled_gates, "limits gate: a denied request counts only if that is wanted") {
  for (const std::string counts : {"false", "true"}) {
    read_limit("rate = '2/h', count_denied = " + counts);
    denial = 403;
    CHECK(ask().status == 403);
    denial = 0;
    CHECK(passed_of_20() == (counts == "true" ? 1 : 2));
  }
}

TEST_CASE_FIXTURE(ruled_gates, "limits gate: a request meets each kind of limit once") {
  read("limits = {user.rate = '2/h', active = {active_max = 9, scope = 'node'}}\n"
       "routes = [{prefix = '/a', text = '', limits = 'active', rate_max = 1},"
       "{prefix = '/', text = '', limits = 'user'}]");
  met_limits = ask("/a").met_limits;
  CHECK(passed_of_20("/a") == 20);
  CHECK(passed_of_20() == 2);
  met_limits |= ask().met_limits;
  CHECK(passed_of_20() == 20);
}

TEST_CASE_FIXTURE(
  ruled_gates, "limits gate: a carried limit counts once, and replaces no other") {
  read("limits = {user.rate = '3/h', other.rate = '3/h'}\n"
       "routes = [{prefix = '/a', text = ''},"
       "{prefix = '/', text = '', limits = ['user', 'other']}]");
  carried_limits = {"user"};
  met_limits = ask("/a").met_limits;
  CHECK(ask().status == 0);
  for (const auto& x : gate.rows())
    CHECK(x.counts.admitted == 1);
  met_limits = 0;
  CHECK(ask().status == 0);
  CHECK(passed_of_20("/a") == 1);
}

TEST_CASE_FIXTURE(
  ruled_gates, "limits gate: two nodes halve the active_max of a cluster") {
  read_limit("active_max = 5, scope = 'cluster'");
  const auto held = std::vector{ask(), ask(), ask()};
  CHECK(held[1].status == 0);
  CHECK(held[2].status == 429);
  gate.has_moving_address();
  gate.rules_are(rules);
  CHECK(ask().status == 0);
}

} // namespace
} // namespace troupe::router

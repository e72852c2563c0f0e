#include "monitor/alerts/alert_rules.hpp"
#include "monitor/alerts/alert_tracker.hpp"
#include "monitor/alerts/alerts_wire.hpp"
#include "monitor/alerts/cluster_news.hpp"
#include "router/http/webhook_url.hpp"

#include <chrono>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::monitor {

namespace {

using namespace std::chrono_literals;
using cluster::member_state;

const auto dead_node = finding{alert_condition::node_dead, "n1", "n1 is dead"};

alerts_config config() {
  auto result = alerts_config{};
  result.node_after = 10s;
  result.end_after = 30s;
  return result;
}

/// The cluster as its masters see it. The state is that which they have stored.
struct watched_cluster {
  /// Returns how many alerts there are.
  std::size_t check(duration at, const std::vector<finding>& met) {
    state = book.checked(state, met, time_point{at}, wall_point{1h + at});
    return state.alerts.size();
  }

  alert_tracker book{config()};
  alert_state state;
};

node_id node(std::uint64_t x) { return node_id{uuid{0, x}}; }

known_cluster one_member(member_state state, std::uint64_t incarnation, int refutation) {
  auto result = known_cluster{};
  result.members[node(1)]
    = {"n1", incarnation, static_cast<std::uint64_t>(refutation), state, {}};
  return result;
}

std::vector<event_kind> kinds_of(const std::vector<journal_event>& events) {
  auto result = std::vector<event_kind>{};
  for (const auto& x : events)
    result.push_back(x.kind);
  return result;
}

} // namespace

TEST_CASE("alert_book: a condition raises an alert when it has lasted") {
  auto x = watched_cluster{};
  CHECK(x.check(0s, {dead_node}) == 0);
  CHECK(x.check(9'999ms, {dead_node}) == 0);
  REQUIRE(x.check(10s, {dead_node}) == 1);
  CHECK(x.state.alerts[0] == alert{1, dead_node, wall_point{1h}, {}});
  CHECK(
    x.state.notices
    == std::vector{notice{x.state.alerts[0], false, wall_point{1h + 10s}}});
  CHECK(x.check(20s, {dead_node}) == 1);
  CHECK(x.state.notices.size() == 1);
}

TEST_CASE("alert_book: a condition that comes and goes raises one alert") {
  auto x = watched_cluster{};
  for (auto at = 0s; at < 100s; at += 5s) // Never for long enough.
    CHECK(
      x.check(at, at % 10s == 0s ? std::vector{dead_node} : std::vector<finding>{}) == 0);
  x.check(100s, {dead_node});
  CHECK(x.check(110s, {dead_node}) == 1);
  for (auto at = 115s; at < 200s; at += 5s)
    CHECK(
      x.check(at, at % 10s == 0s ? std::vector{dead_node} : std::vector<finding>{}) == 1);
  CHECK(x.state.notices.size() == 1);
}

TEST_CASE("alert_book: a condition that holds most of the time raises one alert") {
  auto x = watched_cluster{};
  for (auto at = 0s; at < 100s;
       at += 2s) { // Met at four of five checks, for 6 s in a row.
    const auto count
      = x.check(at, at % 10s < 8s ? std::vector{dead_node} : std::vector<finding>{});
    CHECK(count == (at < 14s ? 0 : 1));
  }
  CHECK(x.state.alerts.at(0).since == wall_point{1h});
  CHECK(x.state.notices.size() == 1);
}

TEST_CASE("alert_book: short conditions with longer pauses do not add up") {
  auto x = watched_cluster{};
  for (auto at = 0s; at < 220s; at += 2s) {
    CHECK(
      x.check(at, at % 22s < 10s ? std::vector{dead_node} : std::vector<finding>{}) == 0);
    CHECK(x.book.is_watching() == (at % 22s < 18s));
  }
}

TEST_CASE(
  "alert_book: the text of an alert follows the facts, slowly and without notices") {
  auto x = watched_cluster{};
  const auto text_after = [&x](duration at, const std::string& text) {
    REQUIRE(x.check(at, {{alert_condition::job_failed, "clean", text}}) == 1);
    return x.state.alerts[0].what.text;
  };
  CHECK(text_after(0s, "first") == "first");
  x.state.alerts[0].acknowledged_by = "ann";
  CHECK(text_after(2s, "second") == "second");
  CHECK(text_after(10s, "third") == "second");
  CHECK(text_after(12s, "third") == "third");
  CHECK(x.state.alerts[0].id == 1);
  CHECK(x.state.alerts[0].acknowledged_by == "ann");
  REQUIRE(x.state.notices.size() == 1);
  CHECK(x.state.notices[0].about.what.text == "first"); // A retried post stays the same.
}

TEST_CASE("alert_book: an alert ends when its condition has been absent for a while") {
  auto x = watched_cluster{};
  x.check(0s, {dead_node});
  x.check(10s, {dead_node});
  CHECK(x.check(20s, {}) == 1);
  CHECK(x.check(49'999ms, {}) == 1);
  CHECK(x.check(50s, {}) == 0);
  REQUIRE(x.state.notices.size() == 2);
  CHECK(x.state.notices[1].has_ended);
  x.check(60s, {dead_node});
  x.check(70s, {dead_node});
  CHECK(x.state.alerts.at(0).id == 2);
}

TEST_CASE("alert_book: a new master keeps the alerts, with their ids") {
  auto x = watched_cluster{};
  x.check(0s, {dead_node});
  x.check(10s, {dead_node});
  const auto before = x.state;
  x.book = alert_tracker{config()};
  x.check(11s, {dead_node});
  CHECK(x.state == before);
  x.book = alert_tracker{config()};
  CHECK(x.check(20s, {}) == 1); // It has not seen for how long it is absent.
  CHECK(x.check(50s, {}) == 0);
}

TEST_CASE("alert_book: repeats a change that could not be stored") {
  auto x = watched_cluster{};
  x.check(0s, {dead_node});
  const auto stored = x.state;
  x.check(10s, {dead_node});
  const auto lost = std::exchange(x.state, stored);
  x.check(10s, {dead_node});
  CHECK(x.state == lost);
  x.check(20s, {});
  CHECK(x.check(50s, {}) == 0);
  x.state = lost;
  CHECK(x.check(52s, {}) == 0);
}

TEST_CASE("alert_rules: finds nothing in a healthy cluster") {
  const auto healthy = cluster_info{
    {{1, true, {{"n1", false, 0}, {"n2", false, 9}}}},
    {},
    {{"n1", {{"shop.Cart", 1'000, 50}, {"rare", 19, 19}}, disk_info{1'000, 100}, {}}}};
  CHECK(find_conditions(healthy, {}).empty());
}

TEST_CASE("alert_rules: finds each condition") {
  auto info = cluster_info{
    {{1, false, {{"n1", false, 0}, {"n2", true, 0}, {"n3", false, 10'001}}}},
    {"n2"},
    {{"n1", {{"shop.Cart", 600, 30}}, disk_info{1'000, 99}, {}},
     {"n3",
      {{"shop.Cart", 400, 21}},
      {},
      {{"shop.pem", 24h}},
      {3, {{"clean", "it answered 500"}}}}}};
  const auto found = find_conditions(info, {});
  auto subjects = std::vector<std::string>{};
  for (const auto& x : found)
    subjects.push_back(std::string{to_string(x.condition)} + ": " + x.subject);
  CHECK(
    subjects
    == std::vector<std::string>{
      "shard_without_master: shard 1", "replicas_missing: n2", "replicas_missing: n3",
      "node_dead: n2", "error_rate: shop.Cart", "disk_full: n1",
      "certificate_expires: shop.pem on n3", "job_failed: clean",
      "job_failed: other jobs"});
  CHECK(found.back().text == "2 more jobs have failed. 'jobs' lists them.");
  CHECK(found[0].text.starts_with("shard 1 has no master"));
}

TEST_CASE("alert_rules: a database without a slave for reads raises one alert") {
  const auto found_with = [](const std::vector<database_info>& servers) {
    auto info = cluster_info{};
    for (const auto* name : {"n1", "n2"})
      info.nodes.push_back({name, {}, {}, {}, {}, servers});
    return find_conditions(info, {});
  };
  CHECK(found_with({{"a:1", "master"}}).empty());
  CHECK(found_with({{"a:1", "master", "g1"}, {"b:1", "master", "g2"}}).empty());
  CHECK(
    found_with({{"a:1", "master", "g1"},
                {"b:1", "slave", "g1"},
                {"c:1", "master", "g2"},
                {"d:1", "down", "g2"}})
      .size()
    == 1);
  CHECK(found_with({{"a:1", "master"}, {"b:1", "late"}, {"c:1", "slave"}}).empty());
  const auto found = found_with({{"a:1", "master"}, {"b:1", "late"}, {"c:1", "down"}});
  REQUIRE(found.size() == 1);
  CHECK(found[0].condition == alert_condition::slaves_behind);
  CHECK(found[0].subject == "database a:1");
  CHECK(found[0].text.find(": b:1 is late, c:1 is down.") != std::string::npos);
}

TEST_CASE("alert_rules: the last slave that can answer reads is missed") {
  const auto master = replica_info{"n1", false, 0, true};
  const auto recent = replica_info{"n2", false, 0, false, 900ms};
  const auto old = replica_info{"n3", false, 0, false, 1'100ms};
  const auto unsure = replica_info{"n4", false, 0};
  const auto is_found = [](std::vector<replica_info> replicas) {
    auto info = cluster_info{{{1, true, std::move(replicas)}}, {}, {}, 1s};
    const auto found = find_conditions(info, {});
    info.read_lag_max = 0s; // No client reads from slaves.
    CHECK(find_conditions(info, {}).empty());
    return found.size() == 1 && found[0].condition == alert_condition::slaves_behind
           && found[0].subject == "shard 1";
  };
  CHECK(is_found({master, old, unsure}));
  CHECK_FALSE(is_found({master, recent, old}));
  CHECK_FALSE(is_found({master}));
}

TEST_CASE("cluster_news: reports each change of a member once") {
  auto known = known_cluster{};
  const auto kinds = [&](const known_cluster& now) {
    auto result = kinds_of(news_of(known, now));
    CHECK(news_of(known, now).empty());
    return result;
  };
  using list = std::vector<event_kind>;
  CHECK(kinds(one_member(member_state::alive, 1, 0)) == list{event_kind::joined});
  CHECK(kinds(one_member(member_state::suspect, 1, 0)) == list{event_kind::suspect});
  CHECK(kinds(one_member(member_state::alive, 1, 1)) == list{event_kind::alive});
  CHECK(kinds(one_member(member_state::alive, 1, 2)).empty()); // Its own data.
  CHECK(kinds(one_member(member_state::dead, 1, 2)) == list{event_kind::dead});
  CHECK(kinds(one_member(member_state::alive, 1, 2)).empty()); // An old claim.
  CHECK(kinds(one_member(member_state::alive, 2, 0)) == list{event_kind::started});
  CHECK(kinds(one_member(member_state::left, 2, 0)) == list{event_kind::left});
}

TEST_CASE("cluster_news: what a node does not know yet is no change") {
  auto known = one_member(member_state::alive, 1, 0);
  known.masters[shard_id{2}].epoch = 5;
  known.server_is_down["a:80"] = true;
  const auto before = known;
  CHECK(news_of(known, {}).empty());
  CHECK(known == before);
  auto now = known_cluster{};
  now.masters[shard_id{2}] = {6, "n2", {}};
  now.server_is_down["a:80"] = false;
  const auto news = news_of(known, now);
  CHECK(kinds_of(news) == std::vector{event_kind::master, event_kind::server_up});
  CHECK(news[0].text == "n2 is the new master of shard 2, epoch 6");
}

TEST_CASE("alerts_wire: reads what it has written") {
  auto x = watch_state{{}, one_member(member_state::dead, 3, 4)};
  x.known.masters[shard_id{2}].epoch = 5;
  x.known.server_is_down["a:80"] = true;
  const auto raised = alert{7, dead_node, wall_point{5s}, "ann@desk"};
  x.alerts = {7, {raised}, {{raised, true, wall_point{6s}}}};
  const auto read = decode_watch_state(encode(x));
  REQUIRE(read);
  CHECK(*read == x);
  CHECK(decode_watch_state("\xff") == ec::corrupt);
}

TEST_CASE("webhook_url: reads what a webhook needs, and refuses the rest") {
  const auto plain = router::webhook_url::parse("http://localhost:8080/a?b=c");
  REQUIRE(plain);
  CHECK(plain->server == actors::address{"localhost", 8080});
  CHECK(plain->target == "/a?b=c");
  CHECK_FALSE(plain->is_secure);
  const auto secure = router::webhook_url::parse("https://[::1]");
  REQUIRE(secure);
  CHECK(secure->server == actors::address{"::1", 443});
  CHECK(secure->target == "/");
  CHECK(secure->is_secure);
  for (const auto* wrong :
       {"", "localhost/a", "ftp://a/", "http:///a", "http://a:b/", "http://me:you@a/",
        "http://a/\r\nX: y", "http://a/ b"}) {
    CAPTURE(wrong);
    CHECK(router::webhook_url::parse(wrong) == ec::invalid_argument);
  }
}

} // namespace troupe::monitor

// Groups of servers that crash, stop and lose their network, with supervisors that do the
// same.

#include "tests/router/sql/supervisor/group_fixture.hpp"

#include <algorithm>
#include <string>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

using namespace std::chrono_literals;
using state = sql::record::state;

TEST_CASE("sql supervisor: no acknowledged write is lost, whatever fails") {
  const auto dialect = each_dialect();
  const auto first = number_from("SQL_SEED", 1);
  const auto count = number_from("SQL_SEEDS", 20);
  for (auto seed = first; seed < first + count; ++seed) {
    CAPTURE(seed);
    auto world = group_world{seed, 2 + seed % 3, dialect};
    world.run(5s);
    world.suffer(60s);
    CHECK(world.recover(120s));
    check(world);
    CHECK(world.acknowledged_count() > 100);
  }
}

TEST_CASE_FIXTURE(three_servers, "sql supervisor: both slaves can replace the master") {
  CHECK(world.record().what == state::serving);
  CHECK(world.record().master == 1);
  CHECK(world.record().holders == server_ids{2, 3});
}

TEST_CASE_FIXTURE(three_servers, "sql supervisor: a dead master is replaced at once") {
  world.crash(1);
  world.run(1s);
  CHECK(world.record().what == state::serving);
  CHECK(world.record().master != 1);
  world.run(10s);
  CHECK(world.record().holders.contains(1)); // It has returned by itself.
  world.check_writes();
  check(world);
}

TEST_CASE("sql supervisor: a new one waits for the server that it reaches last") {
  const auto dialect = each_dialect();
  for (const auto slow : {member_id{1}, member_id{2}})
    for (const auto catalog_delay : {0s, 3s}) {
      CAPTURE(slow);
      CAPTURE(catalog_delay.count());
      auto world = group_world{1, 3, dialect};
      world.run(10s);
      const auto before = world.record();
      world.login_times[slow] = 1s;
      world.catalog_delay = catalog_delay;
      for (auto change = 0; change < 3; ++change) {
        world.change_supervisor();
        for (auto step = 0; step < 2'000; ++step) {
          world.run(10ms);
          REQUIRE(world.record().epoch == before.epoch);
          // A slow catalog delays the checks of a slave, which may then drop out of the holders.
          if (catalog_delay == 0s)
            REQUIRE(world.record().holders == before.holders);
        }
      }
      CHECK(world.record().term > before.term + 2);
      check(world);
    }
}

TEST_CASE_FIXTURE(
  three_servers, "sql supervisor: one that returns waits for the master") {
  const auto before = world.record();
  world.login_times[1] = 1s;
  world.catalog_delay = 3s;
  world.displace_supervisor();
  world.run(2s);
  world.catalog_delay = 0s;
  world.run(15s);
  CHECK(world.record().supervisor == before.supervisor);
  CHECK(world.record().epoch == before.epoch);
  check(world);
}

TEST_CASE_FIXTURE(
  three_servers, "sql supervisor: a replaced supervisor that reaches no server returns") {
  world.overtake_supervisor();
  for (const auto id : {member_id{1}, member_id{2}, member_id{3}})
    world.server(id).lose_accounts();
  world.run(30s);
  const auto before = world.acknowledged_count();
  world.run(1s);
  CHECK(world.acknowledged_count() > before);
  CHECK(world.record().supervisor != "release");
  world.check_writes();
  check(world);
}

TEST_CASE_FIXTURE(
  three_servers,
  "sql supervisor: its term catches up with that of a server's former group") {
  const auto before = world.record();
  world.server(2).newest_term = before.term + 3;
  world.crash(2);
  world.run(40s);
  CHECK(world.server(2).is_connected());
  CHECK(world.record().term == before.term + 3);
  CHECK(world.record().epoch == before.epoch);
  check(world);
}

TEST_CASE("sql supervisor: a new one admits a holder that was locked out") {
  auto world = group_world{1, 2, each_dialect()};
  world.run(10s);
  REQUIRE(world.record().holders == server_ids{2});
  REQUIRE(
    world.server(1).execute({.to = 1, .what = command_kind::admit}, world.record()));
  world.change_supervisor();
  world.run(3s);
  const auto before = world.acknowledged_count();
  world.run(1s);
  CHECK(world.acknowledged_count() > before);
  CHECK_FALSE(world.record().is_alone);
  world.check_writes();
  check(world);
}

TEST_CASE_FIXTURE(three_servers, "sql supervisor: a new one replaces a silent master") {
  world.server(1).is_isolated = true;
  world.login_times[1] = 1h;
  world.change_supervisor();
  world.run(4s);
  CHECK(world.record().what == state::serving);
  CHECK(world.record().master != 1);
  world.check_writes();
}

TEST_CASE_FIXTURE(
  three_servers, "sql supervisor: without an operator, no older server is chosen") {
  world.server(2).is_isolated = true;
  world.server(1).is_isolated = true;
  world.run(4s);
  CHECK(world.record().what == state::lost);
  CHECK(world.record().failure.find("10.0.0.3:3306 has 0") != std::string::npos);
  const auto refused = world.ask({.server = 3}, 5s);
  CHECK(refused.failure == ec::wrong_state);
  const auto accepted = world.ask({.server = 3, .accepts_loss = true}, 10s);
  CHECK_FALSE(accepted.failure);
  CHECK(world.record().master == 3);
}

TEST_CASE_FIXTURE(
  three_servers, "sql supervisor: an operator may choose a server that was long gone") {
  world.server(3).is_isolated = true;
  world.run(15s);
  REQUIRE_FALSE(world.record().holders.contains(3));
  world.server(1).is_isolated = world.server(2).is_isolated = true;
  world.run(5s);
  world.server(3).is_isolated = false;
  world.run(5s);
  CHECK(world.record().what == state::lost);
  CHECK(world.record().failure.find("10.0.0.3:3306 has 0") != std::string::npos);
  CHECK_FALSE(world.ask({.server = 3, .accepts_loss = true}, 10s).failure);
  CHECK(world.record().master == 3);
}

TEST_CASE_FIXTURE(three_servers, "sql supervisor: an operator chooses the master") {
  const auto answer = world.ask({.server = 3}, 10s);
  CHECK_FALSE(answer.failure);
  CHECK(answer.text == "10.0.0.3:3306 is the master");
  world.run(5s);
  CHECK(world.record().holders == server_ids{1, 2});
  world.check_writes();
  check(world);
}

TEST_CASE_FIXTURE(
  three_servers, "sql supervisor: a slave with room replaces a master without") {
  world.server(1).disk_free_bytes = world.server(2).disk_free_bytes = 99;
  world.run(20s);
  CHECK(world.record().master == 3);
  world.server(3).disk_free_bytes = 99; // Now nobody has room.
  world.run(20s);
  CHECK(world.record().master == 3);
  world.check_writes();
  check(world);
}

TEST_CASE("sql supervisor: a master is replaced while a commit waits for its disk") {
  auto world = group_world{1, 3, sql_dialect::mariadb};
  world.run(15s);
  world.server(1).awaits_disk = true;
  world.run(4s); // The slaves seem to receive nothing before the disk is measured.
  world.server(1).disk_free_bytes = 0;
  world.run(30s);
  CHECK(world.record().what == state::serving);
  CHECK(world.record().master != 1);
  world.check_writes();
  check(world);
}

TEST_CASE_FIXTURE(three_servers, "sql supervisor: a removed slave follows nobody") {
  for (const auto id : {2U, 3U}) {
    CHECK_FALSE(
      world.ask({.what = group_change::kind::remove, .server = id}, 5s).failure);
    world.run(3s);
    CHECK(world.record().find(id) == nullptr);
    CHECK(world.server(id).master() == 0);
  }
  const auto before = world.acknowledged_count();
  world.run(1s);
  CHECK(world.acknowledged_count() > before); // The master is the only one left.
  check(world);
}

TEST_CASE("sql supervisor: a removed slave that does not answer is locked out") {
  auto world = group_world{1, 2, each_dialect()};
  world.run(10s);
  world.server(2).is_isolated = true;
  CHECK_FALSE(world.ask({.what = group_change::kind::remove, .server = 2}, 5s).failure);
  world.run(20s);
  CHECK(world.record().find(2) == nullptr);
  CHECK_FALSE(world.server(1).admits(2));
  check(world);
}

TEST_CASE("sql supervisor: a first server that answers early opens after its restart") {
  const auto dialect = each_dialect();
  for (auto seed = 1U; seed <= 10; ++seed) {
    auto world = group_world{seed, 1, dialect};
    auto first = world.record();
    first.members.front().task = member_task::install;
    first.is_alone = true;
    world.set_back(first, false);
    world.run(10s);
    CHECK(world.record().what == state::serving);
    CHECK(world.record().epoch == 1); // The restart is no failover.
    check(world);
  }
}

TEST_CASE_FIXTURE(three_servers, "sql supervisor: a member is not added again") {
  auto again = *world.record().find(1);
  again.id = 4;
  const auto answer = world.ask({.what = group_change::kind::add, .member = again}, 5s);
  CHECK(answer.failure == ec::already_exists);
  CHECK(world.record().members.size() == 3);
}

TEST_CASE_FIXTURE(
  three_servers, "sql supervisor: a stopped slave is reported until it runs") {
  world.stopped = {3};
  world.crash(3);
  world.run(5s);
  CHECK(world.outages().empty());
  world.run(10s);
  const auto outages = world.outages();
  REQUIRE(outages.size() == 1);
  CHECK(outages[0].condition == "sql_server_down");
  CHECK(outages[0].subject == "10.0.0.3:3306");
  CHECK(world.remedy(3) == "somebody has stopped it");
  world.start(3);
  world.run(10s);
  CHECK(world.outages().empty());
  CHECK(world.remedy(3).empty());
}

TEST_CASE("sql supervisor: a group without a master is reported") {
  const auto dialect = each_dialect();
  // With a server that answers, the state is `lost`. With none, it stays `serving`.
  for (const auto gone : {2U, 3U}) {
    CAPTURE(gone);
    auto world = group_world{1, 3, dialect};
    world.run(10s);
    for (auto id = 1U; id <= gone; ++id)
      world.server(id).is_isolated = true;
    world.run(15s);
    const auto outages = world.outages();
    REQUIRE(outages.size() == 1 + gone);
    CHECK(outages[0].condition == "sql_group_down");
    CHECK(outages[0].is_critical);
    for (auto id = 1U; id <= gone; ++id)
      world.server(id).is_isolated = false;
    world.run(15s);
    CHECK(world.outages().empty());
  }
}

TEST_CASE("sql supervisor: a group whose only server is silent is reported") {
  auto world = group_world{1, 1, each_dialect()};
  world.run(10s);
  CHECK(world.outages().empty());
  world.server(1).is_isolated = true;
  world.run(15s);
  const auto outages = world.outages();
  REQUIRE(outages.size() == 2);
  CHECK(outages[0].condition == "sql_group_down");
}

TEST_CASE_FIXTURE(three_servers, "sql supervisor: an ordinary switch is no outage") {
  auto count = std::size_t{0};
  for (auto at = duration{0}; at < 40s; at += 50ms)
    world.after(at, [&] { count += world.outages().size(); });
  CHECK_FALSE(world.ask({.server = 3}, 10s).failure);
  world.run(15s);
  world.crash(3);
  world.run(25s);
  CHECK(world.record().master != 3);
  CHECK(count == 0);
}

TEST_CASE("sql supervisor: a master goes on without slaves after a while") {
  const auto dialect = each_dialect();
  auto world = group_world{1, 2, dialect};
  world.run(5s);
  world.server(2).is_isolated = true;
  world.run(5s);
  const auto before = world.acknowledged_count();
  world.run(2s);
  CHECK(world.acknowledged_count() == before);
  world.run(10s);
  CHECK(world.acknowledged_count() > before);
  CHECK(world.record().is_alone);
  world.server(2).is_isolated = false;
  world.run(10s);
  CHECK_FALSE(world.record().is_alone);
  CHECK(world.record().holders == server_ids{2});
}

TEST_CASE_FIXTURE(three_servers, "sql supervisor: a lost answer refuses no switchover") {
  for (auto i = 0; i < 6; ++i) {
    const auto epoch = world.record().epoch;
    world.lost_writes = 1;
    world.after(40ms, [this] { world.lost_writes = 0; });
    CHECK_FALSE(world.ask({}, 20s).failure);
    CHECK(world.record().epoch == epoch + 1);
    world.run(5s);
  }
}

TEST_CASE_FIXTURE(three_servers, "sql supervisor: a request ends with its supervisor") {
  world.lost_writes = 1;
  world.catalog_delay = 5s;
  world.after(100ms, [this] { world.change_supervisor(); });
  const auto why = world.ask({}, 4s).failure;
  CHECK(why == ec::wrong_state);
  CHECK(sentence_of(why).contains("may still carry out this request"));
}

TEST_CASE("sql supervisor: switchovers lose no commit of an administrator") {
  const auto dialect = each_dialect();
  for (const auto servers : {2U, 3U, 4U}) {
    CAPTURE(servers);
    auto world = group_world{servers, servers, dialect};
    world.run(10s);
    for (auto i = 0; i < 5; ++i) {
      const auto former = world.record().master;
      CHECK_FALSE(world.ask({}, 20s).failure);
      CHECK(world.record().master != former);
      world.run(10s);
      CHECK(world.record().find(former)->task == member_task::none);
    }
    world.check_writes();
    check(world);
  }
}

TEST_CASE("sql supervisor: writes go on when the only slave has returned") {
  const auto dialect = each_dialect();
  for (const auto crashes : {false, true}) {
    CAPTURE(crashes);
    auto world = group_world{1, 2, dialect};
    world.run(10s);
    if (crashes)
      world.crash(1);
    else
      CHECK_FALSE(world.ask({}, 10s).failure);
    world.run(dialect == sql_dialect::mysql ? 8s : 5s); // It may need a copy.
    const auto before = world.acknowledged_count();
    world.run(1s);
    CHECK(world.acknowledged_count() > before);
    CHECK_FALSE(world.record().is_alone);
    CHECK_FALSE(world.commit_wait());
    world.check_writes();
    check(world);
  }
}

TEST_CASE("sql supervisor: a slave that receives nothing counts as none") {
  const auto dialect = each_dialect();
  auto world = group_world{1, 2, dialect};
  world.run(10s);
  world.server(2).is_deaf = true;
  world.run(5s);
  const auto wait = world.commit_wait();
  CHECK(wait.value_or(sql::commit_wait{}).why.starts_with("no slave confirms them"));
  world.run(10s);
  CHECK(world.record().is_alone);
  CHECK_FALSE(world.commit_wait());
  world.server(2).is_deaf = false;
  world.run(10s);
  CHECK_FALSE(world.record().is_alone);
}

TEST_CASE_FIXTURE(
  three_servers, "sql supervisor: checks find a master that does not commit") {
  world.has_clients = false;
  world.run(5s);
  CHECK_FALSE(world.commit_wait());
  world.server(1).is_locked = true;
  world.run(4s);
  const auto wait = world.commit_wait().value_or(sql::commit_wait{});
  CHECK(wait.time >= 2s);
  CHECK(wait.why.starts_with("a lock"));
  world.server(1).is_locked = false;
  world.run(1s);
  CHECK_FALSE(world.commit_wait());
}

TEST_CASE("sql supervisor: no lock is blamed for a dead master") {
  auto world = group_world{1, 1, each_dialect()};
  world.run(10s);
  world.server(1).is_locked = true;
  world.run(4s);
  REQUIRE(world.commit_wait());
  world.stopped = {1};
  world.crash(1);
  world.run(5s);
  const auto wait = world.commit_wait().value_or(sql::commit_wait{});
  CHECK(wait.why == "it does not answer; start it if it is down");
}

TEST_CASE_FIXTURE(three_servers, "sql supervisor: a switch waits for a transaction") {
  auto& master = world.server(1);
  auto was_open = false;
  auto is_closed = false;
  world.after(100ms, [&] { master.transactions = 1; }); // The ports do not know yet.
  world.after(1500ms, [&] {
    was_open = !master.is_read_only();
    master.transactions = 0;
  });
  world.after(2500ms, [&] { is_closed = master.is_read_only(); }); // Before drain_max.
  (void)world.ask({.server = 3}, 0ms);
  world.run(10s);
  CHECK(was_open);
  CHECK(is_closed);
  CHECK(world.record().master == 3);
}

TEST_CASE_FIXTURE(
  three_servers, "sql supervisor: a transaction cannot prevent a switch") {
  world.server(1).transactions = 1;
  CHECK_FALSE(world.ask({.server = 3}, 6s).failure);
}

TEST_CASE_FIXTURE(three_servers, "sql supervisor: only the master runs events") {
  world.server(1).runs_events = world.server(2).runs_events = true;
  world.run(2s);
  CHECK(world.server(1).runs_events);
  CHECK_FALSE(world.server(2).runs_events);
  CHECK_FALSE(world.ask({.server = 3}, 10s).failure);
  CHECK(world.server(3).runs_events);
  CHECK_FALSE(world.server(1).runs_events);
}

TEST_CASE_FIXTURE(
  three_servers,
  "sql supervisor: slaves repeat changes of global settings, and no more") {
  world.server(2).globals["sql_mode"] = "ANSI";
  world.server(1).globals["time_zone"] = "+08:00";
  world.run(2s);
  CHECK(
    world.server(2).globals
    == global_values{{"sql_mode", "ANSI"}, {"time_zone", "+08:00"}});
  CHECK(world.server(3).globals == world.server(1).globals);
}

void check_domain(group_world& world) {
  CHECK(world.record().domain == own_domain.domain);
  CHECK(world.server(world.record().master).log().back().domain == own_domain.domain);
  for (const auto& x : world.record().members) {
    CHECK(world.server(x.id).domain == own_domain.domain);
    CHECK(world.server(x.id).domain_in_options == own_domain.domain);
  }
  world.check_writes();
  check(world);
}

TEST_CASE("sql supervisor: a group takes a domain, and keeps its master and slaves") {
  for (const auto servers : {1U, 2U, 3U}) {
    CAPTURE(servers);
    auto world = group_world{servers, servers};
    world.run(10s);
    const auto holders = world.record().holders;
    CHECK(world.ask(own_domain, 10s).text == "shop has the domain 1007");
    world.run(3s);
    const auto before = world.acknowledged_count();
    world.run(500ms);
    CHECK(world.acknowledged_count() > before);
    world.run(5s);
    CHECK(world.record().master == 1);
    CHECK(world.record().holders == holders);
    check_domain(world);
    CHECK(world.ask(own_domain, 10s).failure == ec::wrong_state);
  }
}

TEST_CASE("sql supervisor: a new domain survives a crash of the master at any moment") {
  for (auto at = duration{0}; at < 1200ms; at += 100ms) {
    CAPTURE(at.count());
    auto world = group_world{1, 3};
    world.run(5s);
    world.after(at, [&] { world.crash(1); });
    (void)world.ask(own_domain, 10s);
    CHECK(world.recover(30s));
    check_domain(world);
  }
}

TEST_CASE("sql supervisor: a release does not undo a domain") {
  auto world = group_world{1, 3};
  world.run(10s);
  CHECK_FALSE(world.ask(own_domain, 10s).failure);
  world.run(3s);
  world.visit_of_release();
  world.run(10s);
  check_domain(world);
}

TEST_CASE_FIXTURE(three_servers, "sql supervisor: all servers log whole rows") {
  world.server(1).conforms = world.server(2).conforms = false;
  world.run(2s);
  CHECK(world.server(1).conforms);
  CHECK(world.server(2).conforms);
}

bool has_alert(const group_world& world, const std::string& condition) {
  return std::ranges::count(world.outages(), condition, &outage::condition) > 0;
}

TEST_CASE_FIXTURE(
  three_servers,
  "sql supervisor: a wrong setting is reported, also for a minute after its end") {
  world.has_clients = false;
  world.server(2).wrong_settings = {binlog_filter};
  world.run(1s);
  CHECK(world.outages().at(0).is_critical);
  CHECK(world.outages().at(0).subject == "10.0.0.2:3306 binlog_do_db");
  CHECK(world.outages().at(0).text.find("binlog_do_db = app") != std::string::npos);
  world.server(2).wrong_settings.clear();
  world.run(1s);
  CHECK_FALSE(world.outages().at(0).is_critical);
  world.run(60s);
  CHECK(world.outages().empty());
}

TEST_CASE_FIXTURE(
  three_servers,
  "sql supervisor: a master with commits that no slave has confirmed is not replaced") {
  world.server(2).is_deaf = world.server(3).is_deaf = true;
  world.server(1).time_out();
  world.run(1500ms);
  CHECK(has_alert(world, "sql_commit_unconfirmed"));
  CHECK(world.server(1).has_waiting_commits());
  world.stopped = {1};
  world.crash(1);
  world.server(2).is_deaf = world.server(3).is_deaf = false;
  world.run(3s);
  CHECK(world.record().what == state::lost);
  CHECK(world.recover(30s));
  CHECK(world.record().holders == server_ids{2, 3});
  check(world);
}

TEST_CASE_FIXTURE(
  three_servers,
  "sql supervisor: a master is a holder while a slave confirms that is no member") {
  world.server(1).strangers = 1;
  world.run(12s);
  CHECK(has_alert(world, "sql_commit_unconfirmed"));
  CHECK(world.record().holders.contains(1));
  world.server(1).strangers = 0;
  world.run(5s);
  CHECK_FALSE(world.record().holders.contains(1));
}

} // namespace
} // namespace troupe::router

/// The actor that runs jobs, with a disk that does not answer at first.
#include "router/actors/jobs/jobs_actor.hpp"
#include "router/actors/outbox/outbox_keys.hpp"
#include "router/actors/timers/timer_rows.hpp"
#include "storage/model/row_scan.hpp"
#include "tests/support/deterministic_system.hpp"
#include "tests/support/test_context.hpp"

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <caf/actor_cast.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <doctest/doctest.h>

namespace troupe::test {

using namespace std::chrono_literals;

/// A shard with two jobs, which its reader returns one by one.
struct stored_jobs {
  int failures = 0; ///< How many of the next rpcs it fails.
  int asked = 0;

  expected<storage::outbox_page> read(const storage::outbox_place& from) {
    ++asked;
    if (failures > 0) {
      --failures;
      return fail(ec::deadline_exceeded, "the disk is slow");
    }
    const auto name = std::string{from.key.empty() ? "a" : "b"};
    auto what = jobs::job{};
    what.spec.cron = "0 0 1 1 *";
    what.next = wall_point{std::chrono::hours{24 * 365 * 200}};
    auto page
      = storage::outbox_page{{{{}, router::job_mark + name, encode(what), 1}}, {}};
    if (name == "a")
      page.next = storage::outbox_place{{}, "jb"};
    return page;
  }
};

struct jobs_world {
  jobs_world() {
    environment.context = &context;
    environment.note = [](const std::string&) {};
    actor = system.spawn(jobs::make_jobs, &environment, random_source{1});
    reader = system.spawn([this](storage::outbox_reader::pointer) {
      return storage::outbox_reader::behavior_type{
        [this](const storage::read_outbox& x) -> caf::result<storage::outbox_page> {
          auto page = rows.read(x.from);
          if (!page)
            return page.error();
          return std::move(*page);
        }};
    });
  }

  void become_master(bool owned = true) {
    system.self()->send(actor, storage::outbox_owned{shard_id{1}, owned, reader});
    system.settle();
  }

  /// Shard 1 has all slots.
  void announce(std::optional<node_id> master) {
    auto slots = storage::slot_map{};
    slots.ranges.push_back({{slot{0}, slot{storage::slot_count - 1}}, shard_id{1}});
    auto now = std::make_shared<router::data_snapshot>();
    now->map = std::make_shared<router::data_map>(
      router::data_map{1, slots, {{shard_id{1}, {{}, master, {}}}}, {}});
    system.self()->send(actor, router::data_changed{now});
  }

  /// The answer goes to `listed`.
  void ask_for_list(duration timeout) {
    listed.reset();
    system.spawn([this, timeout](caf::event_based_actor* self) {
      self->request(actor, caf::infinite, jobs::list_jobs{{}, 100, timeout})
        .then([this](const jobs::job_list& x) { listed = x; });
    });
    system.settle();
  }

  std::size_t job_count() {
    ask_for_list({});
    return listed.value().jobs.size();
  }

  std::optional<jobs::job_list> listed;
  deterministic_system system;
  test_context context{system};
  jobs::jobs_environment environment;
  stored_jobs rows;
  jobs::jobs_actor actor;
  storage::outbox_reader reader;
};

TEST_CASE("jobs_actor: jobs that could not be read are read again") {
  auto x = jobs_world{};
  x.rows.failures = 2;
  x.become_master();
  CHECK(x.job_count() == 0);
  x.system.advance(5s);
  CHECK(x.job_count() == 2);
  CHECK(x.rows.asked == 4);
}

TEST_CASE("jobs_actor: a list waits until a new master has read its jobs") {
  auto x = jobs_world{};
  x.ask_for_list(60s);
  CHECK(!x.listed);
  x.announce(x.environment.self);
  x.system.settle();
  CHECK(!x.listed);
  x.rows.failures = 1;
  x.become_master();
  CHECK(!x.listed);
  x.system.advance(5s);
  CHECK(x.listed.value().jobs.size() == 2);
  CHECK(x.listed.value().missing.empty());
}

TEST_CASE("jobs_actor: a list that cannot wait longer names the shards that it lacks") {
  auto x = jobs_world{};
  SUBCASE("no master") { x.announce(std::nullopt); }
  SUBCASE("a disk that fails") {
    x.rows.failures = 100;
    x.become_master();
  }
  x.ask_for_list(1s);
  CHECK(!x.listed);
  x.system.advance(1s);
  CHECK(x.listed.value().missing == std::set{shard_id{1}});
}

TEST_CASE("jobs_actor: a node that is no longer the master does not read on") {
  auto x = jobs_world{};
  x.rows.failures = 100;
  x.become_master();
  const auto asked = x.rows.asked;
  x.become_master(false);
  x.system.advance(10s);
  CHECK(x.rows.asked == asked);
}

TEST_CASE("jobs_actor: timers fire no faster than the dispatcher answers") {
  auto x = jobs_world{};
  const auto due = storage::scan_place{slot{1}, router::first_timer_key(0)};
  auto firing_count = 0;
  x.environment.data = caf::actor_cast<router::data_client_actor>(
    x.system.spawn([&](caf::event_based_actor*) -> caf::behavior {
      return {
        [&](const router::data_read_request&) {
          auto page = storage::row_page{};
          if (firing_count < 3)
            page = {{{due, storage::row{}}}, due, true};
          return router::data_reply{shard_id{1}, encode(page), {}};
        },
        [&](const router::data_write_request& asked) {
          firing_count += asked.in == due.in ? 1 : 0; // The others are those of the jobs.
          return router::data_reply{shard_id{1}, std::string{router::write_done}, {}};
        }};
    }));
  auto asked = std::vector<caf::response_promise>{};
  x.environment.dispatcher = caf::actor_cast<router::dispatcher_actor>(
    x.system.spawn([&](caf::event_based_actor* self) -> caf::behavior {
      return {
        [](const router::subscribe_jobs&) {},
        [&asked, self](const router::list_outbox&) {
          return asked.emplace_back(self->make_response_promise());
        },
        [&asked](bool succeeds) {
          if (succeeds)
            asked.back().deliver(router::outbox_list{});
          else
            asked.back().deliver(error{fail(ec::stopping, "the dispatcher restarts")});
        }};
    }));
  const auto let_answer = [&x](bool succeeds) {
    caf::anon_send(caf::actor_cast<caf::actor>(x.environment.dispatcher), succeeds);
    x.system.advance(5s);
  };
  x.become_master();
  x.system.self()->send(
    x.actor, storage::outbox_grew{shard_id{1}, {{due.in, due.key, {}, 1}}});
  x.system.advance(5s);
  CHECK(firing_count == 1);
  REQUIRE(asked.size() == 1);
  let_answer(true);
  CHECK(firing_count == 2);
  let_answer(false);
  CHECK(firing_count == 3);
  x.system.end_actors();
}

} // namespace troupe::test

/// The actor that runs jobs, with a disk that does not answer at first.
#include "router/entities/outbox_keys.hpp"
#include "router/jobs/jobs_actor.hpp"
#include "tests/support/deterministic_system.hpp"
#include "tests/support/test_context.hpp"

#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::test {

using namespace std::chrono_literals;

/// A shard with two jobs, which its reader returns one by one.
struct stored_jobs {
  int failures = 0; ///< How many of the next questions it fails.
  int asked = 0;

  expected<storage::outbox_page> read(const storage::outbox_place& from) {
    ++asked;
    if (failures > 0) {
      --failures;
      return fail(ec::deadline_exceeded, "the disk is slow");
    }
    const auto name = std::string{from.key.empty() ? "a" : "b"};
    auto what = jobs::job{};
    what.order.cron = "0 0 1 1 *";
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

  std::size_t job_count() {
    auto answer = system.self()->request(actor, caf::infinite, jobs::list_jobs{{}, 100});
    system.settle();
    auto result = std::size_t{0};
    answer.receive(
      [&](const jobs::job_list& x) { result = x.jobs.size(); },
      [](const error& why) { FAIL(render(why)); });
    return result;
  }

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

TEST_CASE("jobs_actor: a node that is no longer the master does not read on") {
  auto x = jobs_world{};
  x.rows.failures = 100;
  x.become_master();
  const auto asked = x.rows.asked;
  x.become_master(false);
  x.system.advance(10s);
  CHECK(x.rows.asked == asked);
}

} // namespace troupe::test

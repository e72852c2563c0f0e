/// The actor that looks after the database servers of a machine.
#include "router/sql/supervisor/agent_actor.hpp"
#include "tests/support/deterministic_system.hpp"
#include "tests/support/test_context.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>

#include <caf/send.hpp>
#include <doctest/doctest.h>

namespace troupe::test {

using namespace std::chrono_literals;

TEST_CASE("sql agent: it outlives the worker of a copy that nobody reads any more") {
  auto environment
    = sql::agent_environment{.owner = {}, .read_part = {}, .has_threads = false};
  auto system = deterministic_system{};
  auto context = test_context{system};
  environment.context = &context;
  const auto agent = system.spawn(sql::make_agent, &environment);
  const auto running = [&system] { return system.engine().registry().running(); };
  // Only part 0 starts a program.
  const auto read_part = [&] {
    auto answer
      = system.self()->request(agent, caf::infinite, sql::copy_read{"a/1", 1, {}});
    system.settle();
    answer.receive(
      [](const sql::copy_part&) { FAIL("expected an error"); },
      [](const caf::error& why) { CHECK(why == ec::wrong_state); });
  };
  system.settle();
  const auto before = running();
  read_part();
  system.advance(9min);
  read_part();
  system.advance(9min);
  CHECK(running() == before + 1);
  system.advance(24h);
  CHECK(running() == before);
  CHECK(system.timer_count() == 0);
}

TEST_CASE("sql agent: the next one knows the term and the work of one that has ended") {
  auto environment = sql::agent_environment{
    .owner = {}, .read_part = [](auto&&...) {}, .has_threads = false};
  auto system = deterministic_system{};
  auto context = test_context{system};
  environment.context = &context;
  auto agent = system.spawn(sql::make_agent, &environment);
  const auto failure_of = [&](const char* ticket, std::uint64_t term) {
    auto work = sql::work_request{ticket, term, sql::server_job_kind::copy};
    work.on.process.dialect = sql::sql_dialect::mysql; // It first waits for the source.
    auto answer = system.self()->request(agent, caf::infinite, work);
    system.settle();
    auto result = error{};
    answer.receive([](sql::work_state) {}, [&](const error& why) { result = why; });
    return result;
  };
  CHECK_FALSE(failure_of("a", 2));
  caf::anon_send_exit(agent, caf::exit_reason::kill);
  system.settle();
  agent = system.spawn(sql::make_agent, &environment);
  CHECK(failure_of("b", 1) == ec::stale_incarnation);
  CHECK(failure_of("a", 2) == ec::stopping);
  CHECK_FALSE(failure_of("c", 2));
  caf::anon_send_exit(agent, caf::exit_reason::kill);
  system.settle();
}

} // namespace troupe::test

#include "actors/os/posix_program.hpp"

#include <array>
#include <chrono>
#include <csignal>
#include <string>

#include <doctest/doctest.h>
#include <fcntl.h>
#include <unistd.h>

namespace troupe::actors {
namespace {

using namespace std::chrono_literals;

/// A pipe whose other end nobody serves, unless the test does.
struct idle_pipe {
  idle_pipe() { REQUIRE(::pipe2(ends.data(), O_CLOEXEC) == 0); }
  idle_pipe(const idle_pipe&) = delete;
  idle_pipe& operator=(const idle_pipe&) = delete;
  ~idle_pipe() {
    for (const auto x : ends)
      ::close(x);
  }

  void close(std::size_t which) {
    ::close(ends.at(which));
    ends.at(which) = -1;
  }

  std::array<int, 2> ends{-1, -1};
};

TEST_CASE("posix_program: a program gets its input and folder, and returns its output") {
  const auto output
    = run_program({.command = {"sh", "-c", "cat; pwd -P"}, .folder = "/"}, "in ", 1min);
  REQUIRE(output);
  CHECK(*output == "in /\n");
}

TEST_CASE("posix_program: a failure has the program's own words") {
  const auto failed
    = run_program({.command = {"sh", "-c", "echo no >&2; exit 1"}}, {}, 1min);
  REQUIRE_FALSE(failed);
  CHECK(sentence_of(failed.error()) == "sh: no");
  const auto missing = run_program({.command = {"/no/such/program"}}, {}, 1min);
  REQUIRE_FALSE(missing);
  CHECK(sentence_of(missing.error()).ends_with("is its package installed?"));
}

TEST_CASE("posix_program: a program is killed at its deadline") {
  const auto child = launch({.command = {"sleep", "60"}});
  REQUIRE(child);
  CHECK(code_of(await_program(*child, -1, 20ms)) == ec::deadline_exceeded);
  CHECK(::kill(*child, 0) != 0);
}

TEST_CASE("posix_program: reading from a silent program ends at the deadline") {
  auto pipe = idle_pipe{};
  REQUIRE_FALSE(write_to_program(pipe.ends[1], "abc", 1min));
  const auto part = read_from_program(pipe.ends[0], 2, 1min);
  REQUIRE(part);
  CHECK(*part == "ab");
  const auto rest = read_from_program(pipe.ends[0], 2, 20ms);
  REQUIRE_FALSE(rest);
  CHECK(code_of(rest.error()) == ec::deadline_exceeded);
}

TEST_CASE("posix_program: writing to a program that does not read ends at the deadline") {
  const auto pipe = idle_pipe{};
  const auto why = write_to_program(pipe.ends[1], std::string(4 << 20, 'x'), 20ms);
  CHECK(code_of(why) == ec::deadline_exceeded);
}

TEST_CASE("posix_program: more than fits into a pipe passes through a program") {
  auto in = idle_pipe{};
  auto out = idle_pipe{};
  const auto child
    = launch({.command = {"wc", "-c"}, .input = in.ends[0], .output = out.ends[1]});
  REQUIRE(child);
  out.close(1);
  CHECK_FALSE(write_to_program(in.ends[1], std::string(4'000'000, 'x'), 1min));
  in.close(1);
  const auto counted = read_from_program(out.ends[0], 100, 1min);
  CHECK_FALSE(await_program(*child, -1, 1min));
  REQUIRE(counted);
  CHECK(*counted == "4000000\n");
}

} // namespace
} // namespace troupe::actors

#include "apps/node/service_manager.hpp"
#include "tests/support/temporary_directory.hpp"

#include <array>
#include <chrono>
#include <cstdlib>
#include <string>

#include <doctest/doctest.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace troupe::apps {

namespace {

using namespace std::chrono_literals;

struct notify_fixture {
  notify_fixture() {
    auto own = sockaddr_un{};
    own.sun_family = AF_UNIX;
    path.copy(own.sun_path, sizeof own.sun_path - 1);
    REQUIRE(::bind(end, reinterpret_cast<const sockaddr*>(&own), sizeof own) == 0);
  }
  notify_fixture(const notify_fixture&) = delete;
  notify_fixture& operator=(const notify_fixture&) = delete;
  ~notify_fixture() { ::close(end); }

  /// Empty if nothing has arrived.
  [[nodiscard]] std::string next() const {
    auto buffer = std::array<char, 8'192>{};
    const auto size = ::recv(end, buffer.data(), buffer.size(), MSG_DONTWAIT);
    return {buffer.data(), size < 0 ? 0 : static_cast<std::size_t>(size)};
  }

  test::temporary_directory folder;
  std::string path = folder.path() + "/notify";
  int end = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  service_manager manager{path};
};

} // namespace

TEST_CASE_FIXTURE(notify_fixture, "service_manager: each change is sent once") {
  for (const auto* phase : {"founding", "founding", "ready"})
    CHECK_FALSE(manager.ready(phase));
  CHECK_FALSE(manager.stopping("leaving", 40s));
  CHECK_FALSE(manager.stopping("leaving", 40s));
  CHECK(next() == "READY=1\nSTATUS=founding\n");
  CHECK(next() == "STATUS=ready\n");
  CHECK(next() == "STOPPING=1\nEXTEND_TIMEOUT_USEC=40000000\nSTATUS=leaving\n");
  CHECK(next().empty());
}

TEST_CASE_FIXTURE(
  notify_fixture, "service_manager: a status is one short line of UTF-8") {
  CHECK_FALSE(manager.show("/d\xff\nREADY=1"));
  CHECK(next() == "STATUS=/d  READY=1\n");
  CHECK_FALSE(manager.show(std::string(5'000, 'x')));
  CHECK(next().size() < 4'096);
}

TEST_CASE_FIXTURE(notify_fixture, "service_manager: children do not inherit the socket") {
  REQUIRE(::setenv("NOTIFY_SOCKET", path.c_str(), 1) == 0);
  auto inherited = service_manager::of_environment();
  CHECK(std::getenv("NOTIFY_SOCKET") == nullptr);
  CHECK_FALSE(inherited.show_progress("migrating", 1s));
  CHECK(next() == "EXTEND_TIMEOUT_USEC=1000000\nSTATUS=migrating\n");
}

TEST_CASE_FIXTURE(notify_fixture, "service_manager: a socket that is none is an error") {
  for (const auto& name :
       {path + "-not", std::string{"relative"}, path + std::string(200, 'x')})
    CHECK(
      sentence_of(service_manager{name}.ready("ready")).find(name) != std::string::npos);
  CHECK_FALSE(service_manager{""}.ready("ready"));
}

} // namespace troupe::apps

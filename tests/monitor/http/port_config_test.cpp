#include "monitor/http/port_config.hpp"

#include <chrono>
#include <string>

#include <doctest/doctest.h>

namespace troupe::monitor {
namespace {

using namespace std::chrono_literals;

TEST_CASE("http_port_config: a value out of its range is named") {
  CHECK_FALSE(validate_config(http_port_config{}));
  CHECK(
    render(validate_config(http_port_config{.connections_max = 0}))
      .find("http.connections_max")
    != std::string::npos);
  CHECK(
    render(validate_config(http_port_config{.client_deadline = 99ms}))
      .find("http.client_deadline")
    != std::string::npos);
  CHECK(
    render(validate_config(http_port_config{.header_max = mib(2)}))
      .find("http.header_max")
    != std::string::npos);
}

} // namespace
} // namespace troupe::monitor

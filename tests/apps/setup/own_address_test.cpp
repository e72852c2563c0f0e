#include "apps/setup/own_address.hpp"

#include <doctest/doctest.h>

namespace troupe::apps {

TEST_CASE("own_address: the default route with the lowest metric counts") {
  CHECK(
    default_device_in(
      "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n"
      "wlan0\t00000000\t0100A8C0\t0003\t0\t0\t600\t00000000\t0\t0\t0\n"
      "eth0\t00000000\t0100000A\t0003\t0\t0\t100\t00000000\t0\t0\t0\n"
      "tun0\t00000000\t0100080A\t0003\t0\t0\t0\t00000080\t0\t0\t0\n")
    == "eth0");
  CHECK(default_device_in("").empty());
}

TEST_CASE("own_address: ports listen for IPv6 if both the name and the machine have it") {
  const auto v4 = interface_address{"eth0", "10.0.0.1"};
  const auto v6 = interface_address{"eth0", "fd00::1"};
  CHECK(choose_wildcard({v6.host}, {v4, v6}) == "::");
  CHECK(choose_wildcard({v4.host, v6.host}, {v4, v6}) == "::");
  CHECK(choose_wildcard({v4.host, v6.host}, {v4}) == "0.0.0.0");
  CHECK(choose_wildcard({v4.host}, {v4, v6}) == "0.0.0.0");
  CHECK(wildcard_for(v6.host) == "::");
  CHECK(wildcard_for(v4.host) == "0.0.0.0");
}

TEST_CASE("own_address: without a default route, only a single address is chosen") {
  const auto v6 = interface_address{"eth0", "fd00::1"};
  const auto v4 = interface_address{"eth0", "10.0.0.1"};
  const auto bridge = interface_address{"docker0", "172.17.0.1"};
  CHECK(*choose_address({bridge, v6, v4}, "eth0") == v4.host);
  CHECK(*choose_address({v6, v4}, "") == v4.host);
  CHECK(*choose_address({v6}, "") == v6.host);
  CHECK(choose_address({bridge, v4}, "").error() == ec::invalid_argument);
  CHECK(choose_address({}, "").error() == ec::not_found);
}

} // namespace troupe::apps

#include "router/calls/outside_attachments.hpp"

#include <chrono>
#include <string>

#include <doctest/doctest.h>

namespace troupe::router {

TEST_CASE("outside_attachments: clients cannot set those that nodes trust") {
  for (const std::string name :
       {"caller", "Caller", "job-run", "client_address", "entity shop.Item 7", "troupe-x",
        "troupe.x", "", "a\n", "\xff"}) {
    CAPTURE(name);
    CHECK(check_outside_attachments({{name, "x"}}) == ec::invalid_argument);
  }
  CHECK_FALSE(
    check_outside_attachments({{"dubbo.tag", "gr\xc3\xbcn"}, {"Tenant_1", ""}}));
  CHECK(check_outside_attachments({{"a", "gr\xfcn"}}) == ec::invalid_argument);
}

TEST_CASE("outside_attachments: their number and size are limited") {
  auto many = attachments{};
  while (many.size() < attachments_max)
    many.emplace("a" + std::to_string(many.size()), "x");
  CHECK_FALSE(check_outside_attachments(many));
  many.emplace("b", "x");
  CHECK(check_outside_attachments(many) == ec::too_large);
  const auto value = std::string(attachments_bytes_max - 1, 'x');
  CHECK_FALSE(check_outside_attachments({{"a", value}}));
  CHECK(check_outside_attachments({{"ab", value}}) == ec::too_large);
}

TEST_CASE("outside_attachments: the shell writes them with commas") {
  const auto found = parse_attachments("tenant=acme,ids=1,2,sum=a=b");
  REQUIRE(found);
  CHECK(*found == attachments{{"tenant", "acme"}, {"ids", "1,2"}, {"sum", "a=b"}});
  CHECK_FALSE(parse_attachments("acme"));
  CHECK_FALSE(parse_attachments("a=1,a=2"));
}

TEST_CASE("outside_attachments: a deadline is a number of milliseconds above zero") {
  CHECK(*parse_deadline_ms("4000", "it") == std::chrono::seconds{4});
  CHECK(parse_deadline_ms("9999999999", "it"));
  for (const auto* wrong : {"", "0", "-1", "4s", "1.5", "10000000000"})
    CHECK_FALSE(parse_deadline_ms(wrong, "it"));
}

} // namespace troupe::router

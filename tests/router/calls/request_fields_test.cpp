#include "router/calls/request_fields_wire.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using registry::field_kind;

namespace {

const auto wanted = std::vector<registry::routable_field>{
  {"Greet", "user", 1, field_kind::text},
  {"Greet", "age", 2, field_kind::number},
  {"Greet", "vip", 3, field_kind::truth},
  {"Leave", "user", 4, field_kind::text}};

std::string text_of(const request_fields& x) {
  auto result = std::string{};
  for (const auto& field : x.all())
    result += std::string{field.name} + '=' + std::string{field.value} + ' ';
  return result;
}

} // namespace

TEST_CASE("request_fields: texts, numbers and truth values are read") {
  // user "ann", field 9 is unknown, age -1, vip true.
  const auto content = std::string{"\x0a\x03"
                                   "ann\x4a\x01x\x10"}
                       + std::string(9, '\xff') + "\x01\x18\x01";
  const auto x = request_fields{"Greet", content, wanted};
  CHECK(text_of(x) == "user=ann age=-1 vip=true ");
  CHECK(x.joined("user") == "ann\n");
  CHECK(x.joined("") == "ann\n-1\ntrue\n");
}

TEST_CASE("request_fields: what a message does not contain is empty, 0 or false") {
  CHECK(text_of({"Greet", "", wanted}) == "age=0 vip=false ");
  CHECK(text_of({"Stay", "\x0a\x01x", wanted}).empty());
}

TEST_CASE("request_fields: damaged requests are read up to the damage") {
  CHECK(text_of({"Greet", "\x18\x01\x0a\x7fx", wanted}).ends_with("age=0 vip=true "));
  CHECK(text_of({"Greet", "\xff\xff", wanted}) == "age=0 vip=false ");
}

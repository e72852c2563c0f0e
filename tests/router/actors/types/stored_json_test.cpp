#include "router/actors/types/type_record.hpp"
#include "tests/router/actors/types/proto_text.hpp"

#include <string>

#include <doctest/doctest.h>
#include <google/protobuf/timestamp.pb.h>

namespace troupe::router {

namespace {

std::string json_or_why(const expected<std::string>& x) {
  return x ? *x : std::string{to_string(code_of(x.error()))};
}

TEST_CASE("stored_json: a state looks like a reply of call") {
  const auto types = test::program_types{R"(
    enum E { NEW = 0; PAID = 1; LOST = -1; }
    message S {
      int64 big_number = 1; string text = 2; E e = 3; E unset = 4; repeated int32 list = 5;
      map<string, bool> flags = 6; S inner = 7; oneof o { int32 absent = 8; }
    })"};
  const auto bytes = types.bytes(
    R"(big_number: 7 text: "<\"" e: PAID list: [1, 2] flags { key: "k" value: true })");
  CHECK(
    json_or_why(state_to_json(types.record(), bytes))
    == R"({"big_number":"7","text":"\u003c\"","e":"PAID","unset":"NEW","list":[1,2],)"
       R"("flags":{"k":true}})");
}

TEST_CASE("stored_json: a timestamp is a text") {
  auto time = google::protobuf::Timestamp{};
  time.set_seconds(60);
  const auto record = declare_types({{std::nullopt, time.GetDescriptor()}});
  CHECK(
    json_or_why(state_to_json(record, time.SerializeAsString()))
    == R"("1970-01-01T00:01:00Z")");
}

TEST_CASE("stored_json: a removed field is shown if the data has it") {
  const auto first = test::program_types{"message S { int32 a = 1; int32 b = 2; }"};
  const auto record
    = compare_types(first.record(), test::state_with("int32 a = 1;")).merged;
  CHECK(json_or_why(state_to_json(record, first.bytes("b: 2"))) == R"({"a":0,"b":2})");
  CHECK(json_or_why(state_to_json(record, "")) == R"({"a":0})");
}

TEST_CASE("stored_json: a row has the type of its name") {
  const auto types = test::program_types{"message S {} message R { int32 n = 1; }"};
  const auto bytes = types.bytes("n: 3", "R");
  CHECK(json_or_why(row_to_json(types.record(), "order/a/b", bytes)) == R"({"n":3})");
  CHECK(json_or_why(row_to_json(types.record(), "orders/a", bytes)) == "not_found");
}

TEST_CASE("stored_json: damage is an error") {
  CHECK(json_or_why(state_to_json("\xff", "")) == "malformed");
  CHECK(json_or_why(state_to_json("", "")) == "not_found");
}

} // namespace

} // namespace troupe::router

#include "router/actors/types/record.pb.h"
#include "router/actors/types/type_record.hpp"
#include "tests/router/actors/types/proto_text.hpp"

#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {

namespace {

using test::program_types;
using test::state_with;

/// Starts programs with these records in turn. Returns the problems of the last one.
std::string problems_of(const std::vector<std::string>& programs) {
  auto verdict = type_verdict{};
  for (const auto& x : programs) {
    REQUIRE(verdict.problems.empty());
    verdict = compare_types(verdict.merged, x);
    const auto again = compare_types(verdict.merged, x);
    CHECK(again.problems.empty());
    CHECK(again.merged == verdict.merged);
    CHECK_FALSE(again.adds);
  }
  auto result = std::string{};
  for (const auto& x : verdict.problems)
    result += (result.empty() ? "" : "\n") + x;
  return result;
}

std::string after_states(const std::vector<std::string>& states) {
  auto records = std::vector<std::string>{};
  records.reserve(states.size());
  for (const auto& x : states)
    records.push_back(state_with(x));
  return problems_of(records);
}

TEST_CASE("type_record: a scalar may change only to a type that reads its extremes") {
  const auto extremes = std::map<std::string, std::vector<std::string>>{
    {"bool", {"1"}},
    {"int32", {"-2147483648", "2147483647"}},
    {"int64", {"-9223372036854775808", "9223372036854775807"}},
    {"uint32", {"4294967295"}},
    {"uint64", {"18446744073709551615"}},
    {"sint32", {"-2147483648", "2147483647"}},
    {"sint64", {"-9223372036854775808", "9223372036854775807"}},
    {"fixed32", {"4294967295"}},
    {"sfixed32", {"-2147483648"}},
    {"fixed64", {"18446744073709551615"}},
    {"sfixed64", {"-9223372036854775808"}},
    {"float", {"1.5"}},
    {"double", {"1.5"}},
    {"string", {R"("x")"}},
    {"bytes", {R"("\377")"}}};
  auto allowed = 0;
  for (const auto& from : extremes)
    for (const auto& to : extremes) {
      const auto writer = program_types{"message S {" + from.first + " x = 1; }"};
      const auto reader = program_types{"message S {" + to.first + " x = 1; }"};
      auto is_exact = true;
      for (const auto& value : from.second) {
        const auto seen = reader.read(writer.bytes("x: " + value));
        is_exact
          = is_exact && (seen == "x: " + value || (value == "1" && seen == "x: true"));
      }
      INFO((from.first + " to " + to.first));
      CHECK(problems_of({writer.record(), reader.record()}).empty() == is_exact);
      allowed += is_exact && from.first != to.first ? 1 : 0;
    }
  CHECK(allowed == 9);
}

TEST_CASE("type_record: fields may be added, removed, renamed and repeated") {
  CHECK(after_states({"int64 a = 1;", "int64 a = 1; string b = 2;"}).empty());
  CHECK(after_states({"int64 a = 1; string b = 2;", "int64 a = 1;"}).empty());
  CHECK(after_states({"int64 a = 1;", "int64 b = 1;", "optional int64 c = 1;"}).empty());
  CHECK(after_states({"string a = 1;", "repeated string a = 1;"}).empty());
  CHECK(after_states({"message M {} M a = 1;", "bytes a = 1;"}).empty());
  CHECK(after_states({"enum E { A = 0; } E a = 1;", "int32 a = 1;"}).empty());
  CHECK(after_states({"map<string, int64> a = 1;",
                      "message E { string k = 1; int64 v = 2; } repeated E a = 1;"})
          .empty());
}

TEST_CASE("type_record: a problem names the field and both declarations") {
  CHECK(
    after_states(
      {"message Money { int64 cents = 1; } Money balance = 1;", "int64 cents = 1;"})
    == "field 1 of S is stored as 'S.Money balance', but the program declares 'int64 cents'");
  CHECK(
    after_states({"int64 a = 1;", "repeated int64 a = 1;"})
    == "field 1 of S is stored as 'int64 a', but the program declares 'repeated int64 a'");
  CHECK_FALSE(after_states({"repeated string a = 1;", "string a = 1;"}).empty());
}

TEST_CASE(
  "type_record: nested types are compared by structure, also in maps and cycles") {
  CHECK(after_states({"message A { int64 n = 1; S s = 2; } A a = 1;",
                      "message B { int64 n = 1; S s = 2; B next = 3; } B a = 1;"})
          .empty());
  CHECK(
    after_states(
      {"message A { int64 n = 1; } repeated A a = 1;",
       "message B { string n = 1; } repeated B a = 1;"})
    == "field 1 of S.B is stored as 'int64 n', but the program declares 'string n'");
  CHECK(after_states({"map<string, int64> a = 1;", "map<string, double> a = 1;"})
          .starts_with("field 2 of S.AEntry"));
}

TEST_CASE("type_record: the number of a removed field cannot be used again") {
  CHECK(
    after_states(
      {"int64 a = 1; int64 b = 2;", "int64 a = 1;", "int64 a = 1; int64 c = 2;"})
    == "field 2 of S was 'b' until it was removed, and the program uses the number for 'c'");
  CHECK_FALSE(after_states({"int64 b = 2;", "", "string b = 2;"}).empty());
  CHECK(after_states({"int64 b = 2;", "", "int64 b = 2;"}).empty());
}

TEST_CASE("type_record: a field keeps its number, unless the former one stays") {
  CHECK(
    after_states({"int64 a = 1;", "int64 a = 2;"})
    == "field 2 of S is 'a', which is stored as field 1");
  CHECK_FALSE(
    after_states({"int64 a = 1; int64 b = 2;", "int64 b = 1; int64 a = 2;"}).empty());
  CHECK(
    after_states({"string a = 1;", "string former_a = 1; int64 a = 2;", "int64 a = 2;"})
      .empty());
}

TEST_CASE("type_record: each former program can return") {
  const auto first = std::string{"int32 a = 1; string b = 2;"};
  const auto second = std::string{"int64 a = 1; string former_b = 2; int64 b = 3;"};
  CHECK(after_states({first, second, first, second, first}).empty());
  CHECK_FALSE(after_states({second, "int32 a = 1;"}).empty());
}

TEST_CASE("type_record: a value of an enum keeps its number") {
  const auto first = std::string{"enum E { NEW = 0; PAID = 1; } E e = 1;"};
  CHECK(
    after_states({first, "enum F { OPEN = 0; PAID = 1; SENT = 2; } F e = 1;"}).empty());
  CHECK(
    after_states({first, "enum E { NEW = 0; HELD = 1; PAID = 2; } E e = 1;"})
    == "field 1 of S ('e') stores PAID as 1, but the program declares it as 2");
}

TEST_CASE("type_record: fields that can be stored together cannot share a oneof") {
  CHECK(
    after_states({"int64 a = 1;", "oneof o { int64 a = 1; int64 b = 2; }",
                  "oneof p { int64 a = 1; int64 b = 2; int64 c = 3; }", "int64 a = 1;"})
      .empty());
  CHECK(after_states({"oneof o { int64 a = 1; } int64 b = 2;",
                      "oneof o { int64 a = 1; int64 b = 2; }"})
          .starts_with("field 2 of S ('b') can be stored beside 'a'"));
}

TEST_CASE("type_record: proto2 can add no required field and change no default") {
  const auto proto2 = [](const std::string& fields) {
    return program_types{"message S {" + fields + "}", "proto2"}.record();
  };
  CHECK(
    problems_of({proto2(""), proto2("required int64 a = 1;")})
    == "field 1 of S is new, but 'a' is required");
  CHECK_FALSE(problems_of({proto2("optional int64 a = 1;"),
                           proto2("optional int64 a = 1 [default = 5];")})
                .empty());
}

TEST_CASE("type_record: rows and the number of the key are compared, too") {
  const auto with_rows = [](const std::string& fields) {
    return program_types{"message S {} message R {" + fields + "}"};
  };
  CHECK(problems_of({with_rows("int64 a = 1;").record(), state_with(""),
                     with_rows("string a = 1;").record()})
          .starts_with("field 1 of R"));
  CHECK(
    problems_of({with_rows("").record(1), with_rows("").record(2)})
    == "the key is field 1 of the stored requests, but field 2 in the program");
}

TEST_CASE("type_record: after an allowed change, the former program is refused") {
  const auto forced
    = compare_types(state_with("int64 a = 1;"), state_with("string a = 1;")).merged;
  CHECK(compare_types(forced, state_with("string a = 1;")).problems.empty());
  CHECK(compare_types(forced, state_with("int64 a = 1;")).problems.size() == 1);
}

TEST_CASE("type_record: a damaged record is a problem") {
  auto dangling = v1::TypeRecord{};
  dangling.add_roots()->set_message(7);
  for (const auto& stored : {std::string{"\xff"}, dangling.SerializeAsString()})
    CHECK(compare_types(stored, state_with("")).problems.size() == 1);
}

TEST_CASE("type_keys: any name of a table is a key of the catalog") {
  CHECK(table_types_key("visitor") == "types/table:visitor");
  CHECK(table_types_key("a b%\n\xff") == "types/table:a%20b%25%0A%FF");
}

} // namespace

} // namespace troupe::router

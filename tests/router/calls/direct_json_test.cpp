#include "router/calls/direct_json_wire.hpp"
#include "tests/router/calls/json_samples.hpp"

#include <cstdint>
#include <cstdlib>
#include <string>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace troupe::router {
namespace {

struct direct_json_fixture {
  static std::uint64_t seed_of_turn() {
    const auto* turn = std::getenv("TURN"); // NOLINT(concurrency-mt-unsafe)
    const auto result = turn != nullptr ? std::strtoull(turn, nullptr, 10) : 1;
    MESSAGE("TURN=" << result << " repeats this input");
    return result;
  }

  const test::json_samples::message_type& any_type(random_source& random) {
    return samples.type(random.chance(0.7) ? "Common" : "Rare");
  }

  test::json_samples samples;
  const test::json_samples::message_type& common = samples.type("Common");
};

} // namespace

TEST_CASE_FIXTURE(
  direct_json_fixture,
  "direct_json: common messages are printed and read as by the library") {
  auto random = random_source{seed_of_turn()};
  auto read_count = 0;
  for (auto i = 0; i < 500; ++i) {
    const auto message = samples.message(common, random);
    const auto text = samples.library_json(common, message).value();
    REQUIRE(json_from_protobuf(common, message).value_or("declined") == text);
    REQUIRE_MESSAGE(samples.reads_alike(common, text), text);
    read_count += protobuf_from_json(common, text) ? 1 : 0;
  }
  CHECK(read_count > 400); // It declines a few large integers in real numbers.
}

TEST_CASE_FIXTURE(
  direct_json_fixture,
  "direct_json: generated and damaged JSON is read as by the library") {
  auto random = random_source{seed_of_turn()};
  auto read_count = 0;
  for (auto i = 0; i < 20'000; ++i) {
    const auto& type = any_type(random);
    auto text = test::json_samples::json(type, random);
    if (i % 2 == 0)
      text = test::damaged(text, test::json_samples::json_damage, random);
    REQUIRE_MESSAGE(samples.reads_alike(type, text), text);
    read_count += protobuf_from_json(type, text).value_or("").empty() ? 0 : 1;
  }
  CHECK(read_count > 1'000);
}

TEST_CASE_FIXTURE(
  direct_json_fixture,
  "direct_json: rare and damaged messages are printed as by the library") {
  auto random = random_source{seed_of_turn()};
  auto printed_count = 0;
  for (auto i = 0; i < 2'000; ++i) {
    const auto& type = any_type(random);
    const auto bytes = test::damaged(
      samples.message(type, random), test::json_samples::message_damage, random);
    CAPTURE(i);
    REQUIRE(samples.writes_alike(type, bytes));
    printed_count += json_from_protobuf(type, bytes) ? 1 : 0;
  }
  CHECK(printed_count > 300);
}

TEST_CASE_FIXTURE(
  direct_json_fixture,
  "direct_json: each character is read and escaped as by the library") {
  const auto& type = samples.type("Text");
  auto text = std::string{R"({"text":")"};
  for (auto x = 0U; x < 0x10000; ++x)
    if (x < 0xd800 || x > 0xdfff)
      text += fmt::format("\\u{:04x}", x);
  for (auto x = 0U; x < 0x100000; ++x)
    text += fmt::format("\\u{:x}\\u{:X}", 0xd800 + (x >> 10U), 0xdc00 + (x & 0x3ffU));
  text += "\"}";
  const auto message = samples.library_message(type, text).value();
  const auto printed = samples.library_json(type, message).value();
  // In brackets, because a report would have megabytes.
  CHECK((protobuf_from_json(type, text) == message));
  CHECK((json_from_protobuf(type, message) == printed));
  CHECK((protobuf_from_json(type, printed) == message));
}

TEST_CASE_FIXTURE(
  direct_json_fixture, "direct_json: deep nesting is left to the library") {
  auto text = std::string{"{}"};
  for (auto depth = 1; depth < 60; ++depth) {
    CAPTURE(depth);
    const auto message = samples.library_message(common, text).value();
    CHECK(protobuf_from_json(common, text).has_value() == (depth <= 24));
    CHECK(json_from_protobuf(common, message).has_value() == (depth <= 24));
    CHECK(samples.reads_alike(common, text));
    CHECK(samples.writes_alike(common, message));
    text.insert(0, R"({"inner":)").push_back('}');
  }
}

} // namespace troupe::router

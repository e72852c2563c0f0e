#include "router/actors/entities/recent_replies.hpp"
#include "tests/router/actors/entities/entity_fixture.hpp"

#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::test;

namespace {

struct recent_fixture {
  using verdict = recent_replies::verdict;

  static call_id of_caller(std::uint64_t who) { return {caller_id{uuid{2, who}}, 1}; }

  /// As a write does it. Returns whether the reply fits.
  bool store(
    const call_id& x, std::uint64_t answered_below, const std::string& reply = "ok",
    bool is_repeat = false) {
    all.trim(x.caller, answered_below, trimmed);
    all.drop_expired(terms);
    const auto fits = all.add(x, answered_below, is_repeat, reply, terms);
    all = recent_replies::decode(all.encode()).value();
    CHECK(all.bytes() <= config.replies_bytes_max.bytes);
    return fits;
  }
  [[nodiscard]] verdict find(const call_id& x) const { return all.look_up(x).what; }

  entity_config config;
  reply_terms terms{1'000'000, config};
  recent_replies all;
  std::vector<call_id> trimmed;
};

} // namespace

TEST_CASE_FIXTURE(
  recent_fixture, "recent_replies: a reply outlives the repeats of its call") {
  config.retention = std::chrono::seconds{2};
  terms.repeated_for = std::chrono::milliseconds{500};
  CHECK(terms.expire_at_ms() == terms.now_ms + 2'000);
  terms.repeated_for = std::chrono::seconds{8};
  CHECK(terms.expire_at_ms() == terms.now_ms + 16'000);
  terms.repeated_for = std::chrono::hours{1};
  CHECK(terms.expire_at_ms() == terms.now_ms + 3'660'000);
}

TEST_CASE_FIXTURE(
  recent_fixture, "recent_replies: a reply stays until its caller has all up to it") {
  CHECK(store(call_number(7), 5, "seven"));
  CHECK(store(call_number(5), 3, "five"));
  CHECK(find(call_number(4)) == verdict::answered);
  CHECK(all.look_up(call_number(5)).reply == "five");
  CHECK(find(call_number(6)) == verdict::unknown);
  CHECK(store(call_number(9), 7));
  CHECK(find(call_number(5)) == verdict::answered);
  CHECK(all.look_up(call_number(7)).reply == "seven");
  CHECK(find(of_caller(1)) == verdict::unknown);
  CHECK(trimmed.empty());
}

TEST_CASE_FIXTURE(
  recent_fixture, "recent_replies: the row of a long reply is deleted with its entry") {
  CHECK(!store(call_number(1), 1, std::string(5'000, 'x')));
  CHECK(find(call_number(1)) == verdict::in_row);
  CHECK(store(call_number(2), 2, std::string(3'000, 'x')));
  CHECK(trimmed == std::vector{call_number(1)});
}

TEST_CASE_FIXTURE(
  recent_fixture, "recent_replies: a repeat without room makes first attempts look") {
  auto fitting_count = 0;
  SUBCASE("too many callers") {
    for (std::uint64_t i = 1; i <= 2'000; ++i)
      fitting_count += store(of_caller(i), 1) ? 1 : 0;
    CHECK(fitting_count == 64);
  }
  SUBCASE("too many calls") {
    config.replies_bytes_max = byte_size{256};
    for (std::uint64_t i = 1; i <= 100; ++i)
      fitting_count += store(call_number(i), 1) ? 1 : 0;
    CHECK(fitting_count == 13);
  }
  CHECK(all.has_all_repeats());
  CHECK(!store(of_caller(0), 1, "ok", true));
  CHECK(!all.has_all_repeats());
  for (auto i = 0; i < 2; ++i) {
    terms.now_ms = terms.expire_at_ms();
    all.drop_expired(terms);
  }
  CHECK(all.has_all_repeats());
  CHECK(all.bytes() == recent_replies{}.bytes());
}

TEST_CASE_FIXTURE(
  recent_fixture, "recent_replies: a clock that is ahead forgets no caller at once") {
  CHECK(store(of_caller(1), 1));
  CHECK(all.expire_at_ms(terms) >= terms.expire_at_ms());
  CHECK(all.expire_at_ms(terms) <= terms.expire_at_ms() + 37'500);
  terms.now_ms += 86'400'000;
  CHECK(store(call_number(1), 1));
  terms.now_ms += 37'000;
  CHECK(store(call_number(2), 2));
  CHECK(find(of_caller(1)) == verdict::kept);
  terms.now_ms += 500;
  CHECK(store(call_number(3), 3));
  CHECK(find(of_caller(1)) == verdict::unknown);
}

TEST_CASE_FIXTURE(recent_fixture, "recent_replies: a row of another size is refused") {
  CHECK(store(call_number(1), 1));
  const auto bytes = all.encode();
  for (std::size_t size = 0; size < bytes.size(); ++size)
    CHECK(!recent_replies::decode(bytes.substr(0, size)));
  CHECK(!recent_replies::decode(bytes + 'x'));
}

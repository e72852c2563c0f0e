#include "storage/model/slot_ownership.hpp"
#include "tests/storage/model/records.hpp"

#include <vector>

#include <doctest/doctest.h>

namespace troupe::storage::test {
namespace {

constexpr auto own_slots = slot_range{slot{10}, slot{19}};
constexpr auto other_slots = slot_range{slot{100}, slot{109}};

/// The ownership of a shard with the slots 0 to 99, after these steps.
slot_ownership book_after(const std::vector<slot_move_record>& steps) {
  auto result = slot_ownership{{owned_range{{slot{0}, slot{99}}}}};
  for (const auto& x : steps) {
    REQUIRE(result.judge(x) == slot_ownership::verdict::next);
    result.apply(*make_record(1, 1, x));
  }
  return result;
}

} // namespace

TEST_CASE("slot_book: frozen slots are not served, and dropped ones leave a gap") {
  using enum move_step;
  const auto frozen = book_after({{1, freeze, own_slots}});
  CHECK(!frozen.serves(slot{10}));
  CHECK(frozen.serves(slot{20}));
  CHECK(book_after({{1, freeze, own_slots}, {1, thaw, own_slots}}).serves(slot{10}));
  CHECK(
    book_after({{1, freeze, own_slots}, {1, drop, own_slots}}).ranges()
    == std::vector<slot_range>{{slot{0}, slot{9}}, {slot{20}, slot{99}}});
}

TEST_CASE(
  "slot_book: received slots are served when they are owned, with their versions") {
  using enum move_step;
  CHECK(!book_after({{1, receive, other_slots}}).serves(slot{100}));
  const auto book
    = book_after({{1, receive, other_slots}, {1, own, other_slots, 0, 500}});
  CHECK(book.serves(slot{100}));
  CHECK(book.ranges() == std::vector<slot_range>{{slot{0}, slot{109}}});
  CHECK(book.version_max(own_slots, lsn{7}) == 7);
  CHECK(book.version_max({slot{99}, slot{100}}, lsn{7}) == 507);
}

TEST_CASE("slot_book: a step counts once, and never after a later one") {
  using enum move_step;
  using enum slot_ownership::verdict;
  const auto receiving
    = book_after({{2, receive, other_slots, 0}, {2, receive, other_slots, 1}});
  CHECK(receiving.judge({2, receive, other_slots, 0}) == repeated);
  CHECK(receiving.judge({2, receive, other_slots, 3}) == refused);
  CHECK(receiving.judge({1, drop, other_slots}) == refused);
  CHECK(receiving.judge({3, freeze, own_slots}) == refused);
  CHECK(book_after({{2, thaw, own_slots}}).judge({2, freeze, own_slots}) == refused);
  CHECK(book_after({{2, drop, other_slots}}).judge({2, receive, other_slots}) == refused);
}

TEST_CASE("slot_book: no step takes slots that were not received, or drops served ones") {
  using enum move_step;
  for (const auto& x : std::vector<slot_move_record>{
         {1, own, other_slots},
         {1, drop, own_slots},
         {1, receive, own_slots},
         {1, freeze, {slot{99}, slot{100}}}})
    CHECK(book_after({}).judge(x) == slot_ownership::verdict::refused);
}

} // namespace troupe::storage::test

#include "storage/shards/outbox_pages.hpp"
#include "storage/store/memory_store.hpp"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::storage::test {

namespace {

struct outbox_pages_fixture {
  outbox_pages_fixture() { pages.open({shard_id{1}, rows, {{slot{0}, slot{9}}}}); }

  /// Keys that begin with '-' are deleted.
  record_ptr write(std::uint16_t in, const std::vector<std::string>& keys) {
    auto what = write_record{{}, 0, slot{in}, {}, {}};
    for (const auto& key : keys)
      what.effects.push_back(
        key.starts_with('-') ? effect{key.substr(1), std::nullopt, space::outbox}
                             : effect{key, row{0, 1, 0, "x"}, space::outbox});
    last = last.next();
    return std::make_shared<const record>(position{epoch{1}, last}, std::move(what));
  }

  void store_now(const record_ptr& x) { REQUIRE_FALSE(rows->apply({{x}, {}})); }

  /// Reads pages of two rows.
  [[nodiscard]] std::string keys(bool kept_rows = false) const {
    auto result = std::string{};
    for (auto from = std::optional{outbox_place{}}; from;) {
      const auto page = pages.read({shard_id{1}, *from, 2, 1'000, slot{9}, kept_rows});
      for (const auto& x : page.rows)
        result += x.key + " ";
      from = page.next;
    }
    return result;
  }

  std::shared_ptr<memory_store> rows = std::make_shared<memory_store>();
  outbox_pages pages;
  lsn last;
};

} // namespace

TEST_CASE_FIXTURE(
  outbox_pages_fixture, "outbox_pages: pages show commits that the store lacks") {
  store_now(write(1, {"e2", "e4", "e6"}));
  const auto first = write(1, {"e1", "-e4", "e5", "e7"});
  const auto second = write(2, {"e8"});
  CHECK(pages.add({shard_id{1}, {first, second}, lsn{1}}).size() == 4);
  CHECK(keys() == "e1 e2 e5 e6 e7 e8 ");
}

TEST_CASE_FIXTURE(
  outbox_pages_fixture, "outbox_pages: failed messages and timers are passed over") {
  store_now(write(1, {"e1", "r1", "r2", "r3", "t1", "t2"}));
  store_now(write(2, {"j1", "t3", "t4"}));
  CHECK(keys() == "e1 t1 j1 t3 ");
  CHECK(keys(true) == "r1 r2 r3 ");
}

TEST_CASE_FIXTURE(
  outbox_pages_fixture, "outbox_pages: nobody relies on slots that are leaving") {
  const auto drop = std::make_shared<const record>(
    position{epoch{1}, lsn{1}}, slot_move_record{1, move_step::drop, {slot{5}, slot{9}}});
  CHECK(pages.add({shard_id{1}, {drop}, lsn{0}}).empty());
  CHECK(pages.read({shard_id{1}, {}, 2, 1'000}).may_lack_rows);
  const auto arrived
    = pages.open({shard_id{1}, rows, {{slot{0}, slot{4}}, {slot{20}, slot{29}}}, lsn{1}});
  CHECK(arrived == std::vector<slot_range>{{slot{20}, slot{29}}});
  CHECK_FALSE(pages.read({shard_id{1}, {}, 2, 1'000}).may_lack_rows);
}

} // namespace troupe::storage::test

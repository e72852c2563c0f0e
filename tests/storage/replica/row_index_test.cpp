#include "actors/base/random.hpp"
#include "storage/replica/row_index.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::storage::test {
namespace {

slot slot_of_number(std::uint64_t x) { return slot{static_cast<std::uint16_t>(x % 8)}; }

/// The row has its LSN as its version, and 100 times the last digit as its bytes.
void put_numbered(row_index& index, std::uint64_t number, std::uint64_t at) {
  const auto key = std::to_string(number);
  const auto bytes = std::string(100, static_cast<char>('0' + at % 10));
  const auto in = slot_of_number(number);
  index.put(
    index.hash_of(in, key), row_block::make(in, key, lsn{at}, row_ref{1, at, 0, bytes}));
}

const row_block* find_numbered(const row_index& index, std::uint64_t number) {
  return index.find(slot_of_number(number), std::to_string(number));
}

TEST_CASE("row_index: has the rows of a map while it grows and drops slots") {
  auto index = row_index{{1, 2}};
  auto model = std::map<std::uint64_t, lsn>{};
  auto random = random_source{1};
  auto most_moved = std::size_t{0};
  for (auto at = std::uint64_t{1}; at <= 30'000; ++at) {
    const auto number = random.below(20'000);
    put_numbered(index, number, at);
    model[number] = lsn{at};
    most_moved = std::max(most_moved, index.retired_bytes());
    if (at % 7'000 == 0) {
      index.drop({slot{2}, slot{3}});
      std::erase_if(model, [](const auto& x) { return x.first % 8 / 2 == 1; });
    }
    index.collect();
  }
  CHECK(index.size() == model.size());
  auto wrong_count = 0;
  for (auto number = std::uint64_t{0}; number < 20'000; ++number) {
    const auto* found = find_numbered(index, number);
    wrong_count += (found != nullptr ? found->at() : lsn{0}) != model[number] ? 1 : 0;
  }
  CHECK(wrong_count == 0);
  CHECK(most_moved < 25'000); // One segment at a time.
}

TEST_CASE("row_index: keys that collide under one seed do not under another") {
  const auto known = row_index{{1, 2}};
  auto index = row_index{{3, 2}};
  for (auto i = std::uint64_t{0}; index.size() < 100; ++i)
    if (known.hash_of(slot_of_number(i), std::to_string(i)) % 1'024 == 0)
      put_numbered(index, i, 1);
  CHECK(index.longest_search() < 10);
}

TEST_CASE("row_index: gives up if the store lacks all rows, and keeps them") {
  auto index = row_index{{1, 2}};
  for (auto i = std::uint64_t{1}; i <= 10; ++i)
    put_numbered(index, i, i);
  CHECK(!index.shrink(0, lsn{4}));
  CHECK(index.size() == 6);
  CHECK(find_numbered(index, 5) != nullptr);
  CHECK(index.shrink(0, lsn{10}));
  CHECK(index.bytes() == 0);
}

TEST_CASE("row_index: a repeated read has the result of a first one") {
  auto index = row_index{{1, 2}};
  auto random = random_source{1};
  auto wrong_count = 0;
  for (auto at = std::uint64_t{1}; at <= 30'000; ++at) {
    // These keys differ only in their middle, so they share their place in the cache.
    const auto number = std::to_string(random.below(10));
    const auto key = random.chance(0.5) ? number : "in front" + number + "the back";
    const auto in = slot_space{
      slot_of_number(random.below(8)), random.chance(0.5) ? space::keys : space::app};
    if (random.chance(0.3))
      index.put(index.hash_of(in, key), row_block::make(in, key, lsn{at}, std::nullopt));
    else if (random.chance(0.01))
      index.drop({in.slot, in.slot});
    else if (random.chance(0.01))
      static_cast<void>(index.shrink(index.bytes() / 2, lsn{at}));
    else if (random.chance(0.01))
      index.collect();
    wrong_count += index.hash_again(in, key) != index.hash_of(in, key) ? 1 : 0;
    wrong_count += index.find_again(in, key) != index.find(in, key) ? 1 : 0;
  }
  CHECK(wrong_count == 0);
}

TEST_CASE(
  "row_index: tells the rows of one key in all slots apart when it reads them again") {
  auto index = row_index{{1, 2}};
  auto wrong_count = 0;
  for (auto i = std::uint16_t{0}; i < 2'000; ++i) {
    const auto in = slot{i};
    const auto& added
      = index.put(index.hash_of(in, "k"), row_block::make(in, "k", lsn{1}, std::nullopt));
    wrong_count += index.find_again(in, "k") != &added ? 1 : 0;
  }
  CHECK(wrong_count == 0);
}

TEST_CASE("row_index: keeps a row that is read again and again") {
  auto index = row_index{{1, 2}};
  put_numbered(index, 0, 1);
  const auto bytes_max = 20 * index.bytes();
  for (auto i = std::uint64_t{1}; i < 1'000; ++i) {
    REQUIRE(index.find_again(slot_of_number(0), "0") != nullptr);
    put_numbered(index, i, 1);
    REQUIRE(index.shrink(bytes_max, lsn{1}));
    index.collect();
  }
}

/// What the threads of the next test share.
struct shared_index {
  static constexpr auto key_count = std::uint64_t{5'000};

  row_index index{{1, 2}};
  std::array<std::atomic<std::uint64_t>, key_count> written{};
  std::atomic<bool> ends{false};
  std::atomic<std::uint64_t> found_count{0};
  std::atomic<std::uint64_t> wrong_count{0};

  void read(std::uint64_t seed) {
    for (auto random = random_source{seed}; !ends;) {
      const auto section = read_section{};
      const auto number = random.below(key_count);
      const auto at_least = written[number].load();
      const auto* found = find_numbered(index, number);
      if (found == nullptr)
        continue;
      if (random.chance(0.01))
        std::this_thread::yield(); // The owner replaces the row meanwhile.
      const auto x = found->value().value();
      const auto is_right
        = x.version >= at_least && found->key() == std::to_string(number)
          && x.bytes == std::string(100, static_cast<char>('0' + x.version % 10));
      (is_right ? found_count : wrong_count).fetch_add(1, std::memory_order_relaxed);
    }
  }
};

TEST_CASE("row_index: other threads find no old and no freed row") {
  auto x = shared_index{};
  auto readers = std::vector<std::thread>{};
  for (const auto seed : {1U, 2U, 3U})
    readers.emplace_back([&x, seed] { x.read(seed); });
  auto random = random_source{4};
  for (auto at = std::uint64_t{1};
       at < 50'000 || (x.found_count < 20'000 && x.wrong_count == 0); ++at) {
    const auto number = random.below(shared_index::key_count);
    put_numbered(x.index, number, at);
    x.written[number] = at;
    static_cast<void>(x.index.shrink(600'000, lsn{at}));
    if (at % 20'000 == 0)
      x.index.drop({slot{0}, slot{3}});
    x.index.collect();
  }
  x.ends = true;
  for (auto& each : readers)
    each.join();
  CHECK(x.wrong_count == 0);
  x.index.collect();
  CHECK(x.index.retired_bytes() < 5'000);
}

} // namespace
} // namespace troupe::storage::test

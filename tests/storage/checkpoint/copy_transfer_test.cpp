#include "storage/checkpoint/copy_transfer.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::storage {
namespace {

using namespace std::chrono_literals;

constexpr auto one_kib = std::uint64_t{1} << 10;

copy_transfer_config a_mib_per_second() {
  auto result = copy_transfer_config{};
  result.bytes_per_second = 1'024 * one_kib;
  return result;
}

/// A receiver that lacks all files but the second.
struct receiver {
  time_point now{1h};
  copy_transfer core{shard_id{3}, 70, a_mib_per_second(), now};
  copy_list list{
    "db",
    {epoch{1}, lsn{9}},
    epoch{2},
    {{"1.sst", 300 * one_kib}, {"2.sst", 5}, {"M", 9}}};

  copy_transfer::output tick_after(duration x) {
    now += x;
    return core.tick(now);
  }

  copy_transfer::output receive_list() {
    REQUIRE(core.awaits({shard_id{3}, core.copy(), list}));
    return core.listed(list, {0, 2}, now);
  }

  /// Answers the request for a piece.
  copy_transfer::output receive(const copy_query& x) {
    const auto& wanted = std::get<piece_wanted>(x.what);
    const auto left = list.files[wanted.file].bytes - wanted.offset;
    const auto piece = copy_piece{
      wanted.file, wanted.offset,
      std::string(std::min<std::size_t>(left, copy_piece_bytes), 'x')};
    REQUIRE(core.awaits({shard_id{3}, core.copy(), piece}));
    return core.stored(piece, now);
  }

  /// Lets time pass until there is a request.
  copy_query next_query(copy_transfer::output out) {
    while (!out.ask) {
      REQUIRE(out.wake_at < time_point::max());
      now = out.wake_at;
      out = core.tick(now);
    }
    return *out.ask;
  }
};

} // namespace

TEST_CASE("copy_transfer: it asks for the missing files, piece by piece") {
  auto t = receiver{};
  const auto first = t.tick_after(0s);
  CHECK(first.ask == copy_query{shard_id{3}, 70, copy_wanted{}});
  auto out = t.receive_list();
  auto asked = std::vector<piece_wanted>{};
  while (!out.complete) {
    const auto question = t.next_query(out);
    asked.push_back(std::get<piece_wanted>(question.what));
    out = t.receive(question);
  }
  CHECK(asked == std::vector<piece_wanted>{{0, 0}, {0, 256 * one_kib}, {2, 0}});
  CHECK(t.core.progress() == copy_progress{300 * one_kib + 9, 300 * one_kib + 9});
}

TEST_CASE("copy_transfer: pieces are no faster than the limit") {
  auto t = receiver{};
  const auto first = t.next_query(t.core.tick(t.now));
  REQUIRE(std::holds_alternative<copy_wanted>(first.what));
  const auto piece = t.next_query(t.receive_list());
  const auto out = t.receive(piece);
  CHECK(!out.ask);
  CHECK(out.wake_at == t.now + 250ms); // A quarter of a MiB.
}

TEST_CASE("copy_transfer: a request without an answer is repeated") {
  auto t = receiver{};
  const auto first = t.tick_after(0s).ask;
  REQUIRE(first);
  CHECK(!t.tick_after(4'999ms).ask);
  CHECK(t.tick_after(1ms).ask == first);
  const auto piece = t.receive_list().ask;
  REQUIRE(piece);
  CHECK(!t.tick_after(999ms).ask);
  CHECK(t.tick_after(1ms).ask == piece);
}

TEST_CASE("copy_transfer: late and wrong answers are ignored") {
  auto t = receiver{};
  CHECK(!t.core.awaits({shard_id{3}, 70, t.list})); // It has not asked yet.
  REQUIRE(t.tick_after(0s).ask);
  CHECK(!t.core.awaits({shard_id{3}, 69, t.list}));
  CHECK(!t.core.awaits({shard_id{4}, 70, t.list}));
  CHECK(!t.core.awaits({shard_id{3}, 70, copy_piece{0, 0, "x"}}));
  REQUIRE(t.receive_list().ask);
  CHECK(!t.core.awaits({shard_id{3}, 70, t.list}));
  const auto whole = std::string(copy_piece_bytes, 'x');
  CHECK(t.core.awaits({shard_id{3}, 70, copy_piece{0, 0, whole}}));
  CHECK(!t.core.awaits({shard_id{3}, 70, copy_piece{0, copy_piece_bytes, whole}}));
  CHECK(!t.core.awaits({shard_id{3}, 70, copy_piece{1, 0, whole}}));
  CHECK(!t.core.awaits({shard_id{3}, 70, copy_piece{0, 0, "short"}}));
}

TEST_CASE("copy_transfer: it gives up when nothing arrives") {
  auto t = receiver{};
  REQUIRE(t.tick_after(0s).ask);
  REQUIRE(t.receive_list().ask);
  CHECK(!t.tick_after(29'999ms).failed);
  CHECK(t.tick_after(1ms).failed);
}

TEST_CASE("copy_transfer: another copy replaces one that is gone") {
  auto t = receiver{};
  REQUIRE(t.tick_after(0s).ask);
  REQUIRE(t.receive_list().ask);
  CHECK(t.core.awaits({shard_id{3}, 70, copy_gone{}}));
  const auto out = t.core.gone(t.now);
  CHECK(out.ask == copy_query{shard_id{3}, 71, copy_wanted{}});
  CHECK(!t.core.awaits({shard_id{3}, 70, t.list}));
  CHECK(t.receive_list().ask);
}

TEST_CASE("copy_transfer: a newer copy follows one that took long") {
  auto t = receiver{};
  REQUIRE(t.tick_after(0s).ask);
  auto question = t.next_query(t.receive_list());
  t.now += 10s;
  while (std::holds_alternative<piece_wanted>(question.what))
    question = t.next_query(t.receive(question));
  CHECK(question == copy_query{shard_id{3}, 71, copy_wanted{}});
  // It has all files by now.
  CHECK(t.core.listed(t.list, {}, t.now).complete);
}

TEST_CASE("copy_transfer: a slow transfer ends nevertheless") {
  auto t = receiver{};
  auto out = t.core.tick(t.now);
  auto copies = 0;
  for (; !out.complete; t.now += 20s) {
    if (std::holds_alternative<copy_wanted>(t.next_query(out).what)) {
      ++copies;
      out = t.receive_list();
    } else {
      out = t.receive(t.next_query(out));
    }
  }
  CHECK(copies == 5);
}

} // namespace troupe::storage

#include "storage/checkpoint/copy_renewal.hpp"
#include "storage/checkpoint/copy_transfer.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <utility>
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
    REQUIRE(core.arrived(piece, now).size() == 1);
    return core.stored(now);
  }

  /// Lets time pass until there is a request.
  copy_query next_query(copy_transfer::output out) {
    while (out.ask.empty()) {
      REQUIRE(out.wake_at < time_point::max());
      now = out.wake_at;
      out = core.tick(now);
    }
    REQUIRE(out.ask.size() == 1);
    return out.ask.front();
  }
};

/// Copies two files over a link that carries one piece after the other, in virtual time.
struct distant_copy {
  duration round_trip = 60ms;
  duration per_piece = 8ms; ///< The time of the link or of the source's disk; 33 MB/s.
  duration per_write{};     ///< The time of the receiver's disk.
  std::uint64_t piece_count = 120;
  copy_transfer_config config;
  /// Returns the further delays of the answers to the query with this number.
  std::function<std::vector<duration>(std::uint64_t)> fate
    = [](std::uint64_t) { return std::vector{duration{}}; };

  std::uint64_t query_count = 0;
  duration queued_max{}; ///< The longest wait behind other pieces.

  /// Returns how long the copy takes.
  duration run() {
    const auto begin = time_point{1h};
    auto now = begin;
    auto free_at = begin;
    config.renewal_count_max = 0;
    auto core = copy_transfer{shard_id{3}, 70, config, now};
    const auto file_bytes = piece_count / 2 * copy_piece_bytes;
    const auto list
      = copy_list{"db", {}, {}, {{"1.sst", file_bytes}, {"2.sst", file_bytes}}};
    REQUIRE(core.tick(now).ask.size() == 1);
    auto answers = std::multimap<time_point, piece_wanted>{};
    auto stored_bytes = std::uint64_t{0};
    for (auto out = core.listed(list, {0, 1}, now); !out.complete;) {
      REQUIRE(!out.failed);
      for (const auto& x : std::exchange(out.ask, {})) {
        const auto& wanted = std::get<piece_wanted>(x.what);
        REQUIRE(
          wanted.file * file_bytes + wanted.offset
          < stored_bytes + config.piece_count_max * copy_piece_bytes);
        queued_max = std::max(queued_max, free_at - now);
        free_at = std::max(free_at, now) + per_piece;
        for (const auto delay : fate(query_count++))
          answers.emplace(free_at + round_trip + delay, wanted);
      }
      if (answers.empty() || out.wake_at < answers.begin()->first) {
        REQUIRE(out.wake_at < time_point::max());
        now = std::max(now, out.wake_at);
        out = core.tick(now);
        continue;
      }
      const auto next = answers.extract(answers.begin());
      now = std::max(now, next.key());
      const auto piece = copy_piece{
        next.mapped().file, next.mapped().offset, std::string(copy_piece_bytes, 'x')};
      if (!core.awaits({shard_id{3}, 70, piece}))
        continue;
      for (const auto& x : core.arrived(piece, now)) {
        REQUIRE(x.file * file_bytes + x.offset == stored_bytes);
        stored_bytes += x.bytes.size();
        now += per_write;
      }
      out = core.stored(now);
    }
    CHECK(stored_bytes == 2 * file_bytes);
    return now - begin;
  }
};

} // namespace

TEST_CASE("copy_transfer: it asks for the missing files, piece by piece") {
  auto t = receiver{};
  const auto first = t.tick_after(0s);
  CHECK(first.ask == std::vector{copy_query{shard_id{3}, 70, copy_wanted{}}});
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
  CHECK(out.ask.empty());
  CHECK(out.wake_at == t.now + 250ms); // A quarter of a MiB.
}

TEST_CASE("copy_transfer: a request without an answer is repeated") {
  auto t = receiver{};
  const auto first = t.tick_after(0s).ask;
  REQUIRE(!first.empty());
  CHECK(t.tick_after(4'999ms).ask.empty());
  CHECK(t.tick_after(1ms).ask == first);
  const auto piece = t.receive_list().ask;
  REQUIRE(!piece.empty());
  CHECK(t.tick_after(999ms).ask.empty());
  CHECK(t.tick_after(1ms).ask == piece);
}

TEST_CASE("copy_transfer: late and wrong answers are ignored") {
  auto t = receiver{};
  CHECK(!t.core.awaits({shard_id{3}, 70, t.list})); // It has not asked yet.
  REQUIRE(!t.tick_after(0s).ask.empty());
  CHECK(!t.core.awaits({shard_id{3}, 69, t.list}));
  CHECK(!t.core.awaits({shard_id{4}, 70, t.list}));
  CHECK(!t.core.awaits({shard_id{3}, 70, copy_piece{0, 0, "x"}}));
  REQUIRE(!t.receive_list().ask.empty());
  CHECK(!t.core.awaits({shard_id{3}, 70, t.list}));
  const auto whole = std::string(copy_piece_bytes, 'x');
  CHECK(t.core.awaits({shard_id{3}, 70, copy_piece{0, 0, whole}}));
  CHECK(!t.core.awaits({shard_id{3}, 70, copy_piece{0, copy_piece_bytes, whole}}));
  CHECK(!t.core.awaits({shard_id{3}, 70, copy_piece{1, 0, whole}}));
  CHECK(!t.core.awaits({shard_id{3}, 70, copy_piece{0, 0, "short"}}));
}

TEST_CASE("copy_transfer: it gives up when nothing arrives") {
  auto t = receiver{};
  REQUIRE(!t.tick_after(0s).ask.empty());
  REQUIRE(!t.receive_list().ask.empty());
  CHECK(!t.tick_after(29'999ms).failed);
  CHECK(t.tick_after(1ms).failed);
}

TEST_CASE("copy_transfer: another copy replaces one that is gone") {
  auto t = receiver{};
  REQUIRE(!t.tick_after(0s).ask.empty());
  REQUIRE(!t.receive_list().ask.empty());
  CHECK(t.core.awaits({shard_id{3}, 70, copy_gone{}}));
  const auto out = t.core.gone(t.now);
  CHECK(out.ask == std::vector{copy_query{shard_id{3}, 71, copy_wanted{}}});
  CHECK(!t.core.awaits({shard_id{3}, 70, t.list}));
  CHECK(!t.receive_list().ask.empty());
}

TEST_CASE("copy_transfer: a newer copy follows one that took long") {
  auto t = receiver{};
  REQUIRE(!t.tick_after(0s).ask.empty());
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

TEST_CASE("copy_transfer: a copy is kept while the log will outlast it") {
  CHECK(log_outlasts_copy(lsn{100}, lsn{0}, lsn{0}));
  CHECK(log_outlasts_copy(lsn{100}, lsn{100}, lsn{100}));
  CHECK(log_outlasts_copy(lsn{100}, lsn{20}, lsn{60}));
  CHECK(!log_outlasts_copy(lsn{100}, lsn{20}, lsn{61}));
  CHECK(!log_outlasts_copy(lsn{100}, lsn{101}, lsn{101}));
}

TEST_CASE("copy_transfer: a distant source sends a window of pieces in each round trip") {
  auto t = distant_copy{};
  SUBCASE("at three quarters of the rate of the link, at least") {
    CHECK(t.run() < 120 * t.per_piece * 4 / 3);
  }
  SUBCASE("at half of the default limit, if the link is faster") {
    t.per_piece = 1ms;
    CHECK(t.run() <= 937ms); // 30 MiB at 32 MiB/s
  }
  SUBCASE("but no faster than the limit") {
    t.config.bytes_per_second = 10 << 20;
    const auto took = t.run();
    CHECK(took > 2'950ms);
    CHECK(took < 3'300ms);
  }
  CHECK(t.query_count == t.piece_count);
}

TEST_CASE("copy_transfer: few pieces queue up at a slow link or disk") {
  auto t = distant_copy{};
  t.round_trip = 2ms;
  t.piece_count = 40;
  SUBCASE("of the source") {
    t.per_piece = 100ms;
    CHECK(t.run() < 42 * t.per_piece);
    CHECK(t.queued_max <= 2 * t.per_piece);
    CHECK(t.query_count == t.piece_count);
  }
  SUBCASE("that takes longer than the first timeout") {
    t.per_piece = 1'500ms;
    CHECK(t.run() < 43 * t.per_piece);
    CHECK(t.query_count <= t.piece_count + 2);
  }
  SUBCASE("of the receiver") {
    t.per_write = 1'500ms;
    CHECK(t.run() < 41 * t.per_write);
    CHECK(t.query_count <= t.piece_count + 2);
  }
}

TEST_CASE("copy_transfer: pieces are stored once and in order, however they arrive") {
  auto t = distant_copy{};
  SUBCASE("reordered and repeated") {
    t.fate = [](std::uint64_t i) {
      return std::vector<duration>{(i * 7 % 5) * 9ms, (i % 3) * 100ms};
    };
    t.run();
    CHECK(t.query_count == t.piece_count);
  }
  SUBCASE("only a lost piece is asked for again") {
    t.fate = [](std::uint64_t i) { return std::vector<duration>(i == 50 ? 0 : 1); };
    CHECK(t.run() < 3s);
    CHECK(t.query_count == t.piece_count + 1);
  }
  SUBCASE("a whole window is lost") {
    t.fate = [](std::uint64_t i) { return std::vector<duration>(i / 10 == 5 ? 0 : 1); };
    CHECK(t.run() < 4s);
    CHECK(t.query_count == t.piece_count + 10);
  }
}

TEST_CASE_FIXTURE(receiver, "copy_transfer: a deposed source must answer soon") {
  REQUIRE(core.tick(now).ask.size() == 1);
  now += 2s;
  const auto out = core.source_deposed(now);
  CHECK(!out.failed);
  CHECK(out.wake_at == now + 1s);
  SUBCASE("a silent one is given up") { CHECK(tick_after(1s).failed); }
  SUBCASE("one that answers is kept") {
    REQUIRE(receive_list().ask.size() == 1);
    CHECK(!tick_after(2s).failed);
  }
}

} // namespace troupe::storage

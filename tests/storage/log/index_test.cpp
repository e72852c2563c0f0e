#include "storage/log/index.hpp"

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;

namespace {

constexpr auto one_kib = std::uint64_t{1} << 10;

position record_at(std::uint64_t at, std::uint64_t seq) { return {epoch{at}, lsn{seq}}; }

log_place place(std::uint64_t segment, std::uint64_t begin, std::uint64_t end) {
  return {segment_number{segment}, begin, end};
}

/// Records 1 to 10 of epoch 1 in segment 1, and 11 to 20 of epoch 2 in segment 2.
log_index two_segments() {
  auto result = log_index{};
  result.append(record_at(1, 1), lsn{10}, place(1, 0, one_kib));
  result.append(record_at(2, 11), lsn{20}, place(2, 0, one_kib));
  return result;
}

} // namespace

TEST_CASE("log_index: frames that are close together are one stretch") {
  auto index = log_index{};
  for (std::uint64_t i = 0; i < 1'000; ++i)
    index.append(
      record_at(1, i + 1), lsn{i + 1}, place(1, 2 * i * one_kib, (2 * i + 1) * one_kib));
  CHECK(index.complete());
  CHECK(index.stretches().size() == 32);
  CHECK(index.stretches()[0].where.bytes() == 63 * one_kib);
  CHECK(index.stretches()[0].live_bytes == 32 * one_kib);
  CHECK(index.find(lsn{33})->first == lsn{33});
  CHECK(index.find(lsn{1'001}) == nullptr);
}

TEST_CASE("log_index: it knows the epoch of each record") {
  const auto index = two_segments();
  CHECK(index.end() == record_at(2, 20));
  CHECK(index.position_of(lsn{10}) == record_at(1, 10));
  CHECK(index.position_of(lsn{11}) == record_at(2, 11));
  CHECK(index.history().epoch_at(lsn{10}) == epoch{1});
  CHECK(index.history().end() == record_at(2, 20));
}

TEST_CASE("log_index: a truncation and a release forget what is outside") {
  auto index = two_segments();
  index.limit_to(record_at(1, 4), record_at(2, 12));
  CHECK(index.complete());
  CHECK(index.find(lsn{4}) == nullptr);
  CHECK(index.find(lsn{5})->first == lsn{5});
  CHECK(index.find(lsn{12})->last == lsn{12});
  CHECK(index.find(lsn{13}) == nullptr);
  index.limit_to(record_at(2, 12), record_at(2, 12));
  CHECK(index.complete());
  CHECK(index.stretches().empty());
}

TEST_CASE("log_index: it knows which records are too many") {
  const auto index = two_segments();
  CHECK(index.last_beyond(2 * one_kib) == lsn{0});
  CHECK(index.last_beyond(2 * one_kib - 1) == lsn{10});
  CHECK(index.last_beyond(0) == lsn{20});
}

TEST_CASE("log_index: records may move, from the middle of a stretch as well") {
  auto index = two_segments();
  index.move(record_at(1, 3), lsn{5}, place(3, 0, one_kib));
  index.move(record_at(1, 6), lsn{7}, place(3, one_kib, 2 * one_kib));
  CHECK(index.complete());
  CHECK(index.end() == record_at(2, 20));
  CHECK(index.find(lsn{2})->where.in == segment_number{1});
  CHECK(index.find(lsn{3})->where.in == segment_number{3});
  CHECK(index.find(lsn{7})->first == lsn{3});
  CHECK(index.find(lsn{8})->where.in == segment_number{1});
}

TEST_CASE("log_index: a record without a place is noticed") {
  auto index = log_index{};
  index.limit_to(record_at(1, 4), record_at(1, 10));
  CHECK(!index.complete());
  index.move(record_at(1, 7), lsn{10}, place(3, 0, one_kib));
  CHECK(!index.complete());
  index.move(record_at(1, 5), lsn{6}, place(3, one_kib, 2 * one_kib));
  CHECK(index.complete());
}

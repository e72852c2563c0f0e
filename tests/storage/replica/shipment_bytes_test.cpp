#include "storage/model/record_bytes.hpp"
#include "storage/replica/bundles.hpp"
#include "storage/replica/shipment_bytes.hpp"
#include "tests/storage/model/records.hpp"

#include <limits>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::storage {
namespace {

using test::make_write;
using test::one_of_each;

message shipment_of(ship body) {
  return {cluster_id{uuid{1, 2}}, shard_id{3},    replica_id{1}, incarnation{4},
          replica_id{2},          incarnation{5}, lsn{1},        epoch{7},
          std::move(body)};
}

/// Writes in these epochs behind `prev`.
message shipped(position prev, const std::vector<std::uint64_t>& epochs) {
  auto result = ship{1, prev, {}, {}};
  for (auto e : epochs)
    result.records.push_back(make_write(e, prev.seq.value() + result.records.size() + 1));
  return shipment_of(std::move(result));
}

bool is_refused(const message& x) {
  const auto found = decode_shipment(encode_shipment(x));
  return !found && code_of(found.error()) == ec::malformed;
}

} // namespace

TEST_CASE("shipment: it comes back as it was, and its records have the same bytes") {
  constexpr auto largest = std::numeric_limits<std::uint64_t>::max();
  const auto all = ship{largest, {epoch{2}, lsn{4}}, one_of_each(), lsn_limit};
  for (const auto& body :
       {all, ship{1, {}, {make_write(1, 1)}, {}}, ship{1, {epoch{7}, lsn{9}}, {}, {}}}) {
    const auto x = shipment_of(body);
    const auto bytes = encode_shipment(x);
    const auto back = decode_shipment(bytes);
    REQUIRE(back);
    CHECK(*back == x);
    CHECK(encode_shipment(*back) == bytes);
  }
}

TEST_CASE("shipment: records that do not continue the log are refused") {
  const auto prev = position{epoch{5}, lsn{9}};
  CHECK(!is_refused(shipped(prev, {5, 5, 6, 7})));
  CHECK(is_refused(shipped(prev, {4})));
  CHECK(is_refused(shipped(prev, {6, 5})));
  CHECK(is_refused(shipped(prev, {8}))); // The sender is in epoch 7.
  auto gap = shipped(prev, {5, 5});
  std::get<ship>(gap.body).prev.seq = lsn{8};
  CHECK(is_refused(gap));
}

TEST_CASE("shipment: a header that no replica writes is refused") {
  CHECK(!is_refused(shipped({}, {1})));
  for (auto spoil : std::vector<void (*)(message&)>{
         [](auto& x) { x.cluster = {}; }, [](auto& x) { x.from = {}; },
         [](auto& x) { x.to = {}; }, [](auto& x) { x.from_incarnation = {}; },
         [](auto& x) { x.config = lsn_limit.next(); },
         [](auto& x) { std::get<ship>(x.body).commit = lsn_limit.next(); },
         [](auto& x) {
           std::get<ship>(x.body) = {1, {epoch{0}, lsn{1}}, {}, {}};
         },
         [](auto& x) {
           std::get<ship>(x.body) = {1, {epoch{1}, lsn{0}}, {}, {}};
         },
         [](auto& x) {
           std::get<ship>(x.body) = {1, {epoch{8}, lsn{1}}, {}, {}};
         },
         [](auto& x) {
           std::get<ship>(x.body) = {1, {epoch{7}, lsn_limit.next()}, {}, {}};
         }}) {
    auto x = shipped({}, {1});
    spoil(x);
    CHECK(is_refused(x));
  }
}

TEST_CASE("shipment: cut and changed bytes are refused") {
  const auto whole = encode_shipment(shipped({}, {1, 1}));
  const auto header_bytes = whole.size() - 2 * make_write(1, 1)->bytes.size();
  for (std::size_t size = 0; size < whole.size(); ++size) {
    const auto ends_between_records
      = size == header_bytes || size == (whole.size() + header_bytes) / 2;
    const auto found = decode_shipment(std::string_view{whole}.substr(0, size));
    CHECK(found.engaged() == ends_between_records);
  }
  for (auto i = header_bytes; i < whole.size(); ++i) {
    auto changed = whole;
    changed[i] = static_cast<char>(changed[i] + 1);
    CHECK(decode_shipment(changed).error() == ec::malformed);
  }
  auto later = whole;
  later[0] = 2;
  CHECK(
    sentence_of(decode_shipment(later).error()).find("format is 2") != std::string::npos);
}

TEST_CASE("shipment: a bundle comes back as it was, and only whole messages of it") {
  auto sent = std::vector{shipped({}, {1, 1}), shipped({}, {}), shipped({}, {})};
  sent[1].body = ship_ack{lsn{3}, lsn{2}, 1'000, true};
  const auto bytes = encode_bundle(sent);
  REQUIRE(decode_bundle(bytes));
  CHECK(*decode_bundle(bytes) == sent);
  auto accepted = std::size_t{0};
  for (std::size_t size = 0; size < bytes.size(); ++size)
    accepted += decode_bundle(std::string_view{bytes}.substr(0, size)) ? 1 : 0;
  CHECK(accepted == sent.size());
  sent[1].body = ship_ack{lsn_limit.next(), lsn{2}, 0};
  CHECK(!decode_bundle(encode_bundle(sent)));
}

TEST_CASE("shipment: bundles are limited, and no acknowledgement waits for a large one") {
  auto ack = shipped({}, {});
  ack.body = ship_ack{lsn{3}, lsn{2}, 1'000};
  const auto small = shipped({}, {1});
  const auto large
    = shipment_of({1, {}, {make_write(1, 1, "k", std::string(200'000, 'v'))}, {}});
  const auto together = bundle_streams({ack, small, small});
  CHECK(together.acks.messages.empty());
  CHECK(together.ships.at(0).messages == std::vector{small, small, ack});
  const auto apart = bundle_streams({large, small, ack, large});
  CHECK(apart.acks.messages == std::vector{ack});
  CHECK(apart.ships.at(0).messages == std::vector{large, small});
  CHECK(apart.ships.at(1).messages == std::vector{large});
}

TEST_CASE("shipment: an acknowledgement that pauses a stream stays on the control lane") {
  auto ack = shipped({}, {});
  ack.body = ship_ack{lsn{3}, lsn{2}, 0};
  const auto bundles = bundle_streams({ack, shipped({}, {1})});
  CHECK(bundles.acks.messages == std::vector{ack});
  CHECK(bundles.ships.at(0).messages.size() == 1);
}

} // namespace troupe::storage

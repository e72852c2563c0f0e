#include "storage/model/record_bytes.hpp"
#include "tests/storage/model/records.hpp"

#include <algorithm>
#include <string>

#include <doctest/doctest.h>

namespace troupe::storage {
namespace {

using test::make_record;
using test::make_write;
using test::one_of_each;

ec failure_with(byte_view bytes) {
  const auto found = decode_record(bytes);
  REQUIRE(!found);
  return code_of(found.error());
}

/// Makes the checksum right again.
byte_buffer with_checksum(byte_buffer bytes) {
  store_u32(bytes.data(), crc32c(byte_view{bytes}.subspan(4)));
  return bytes;
}

std::string hex(byte_view bytes) {
  constexpr auto digits = std::string_view{"0123456789abcdef"};
  auto result = std::string{};
  for (const auto x : bytes) {
    result += digits[std::to_integer<std::size_t>(x) >> 4];
    result += digits[std::to_integer<std::size_t>(x) & 15];
  }
  return result;
}

} // namespace

TEST_CASE("record: every kind comes back as it was, with the same bytes") {
  const auto records = one_of_each();
  for (const auto& x : records) {
    CAPTURE(kind_of(*x));
    CHECK(record_bytes(encoded(*x)) == encoded(*x).size());
    auto longer = encode(x->at, x->payload());
    longer.resize(longer.size() + 9);
    const auto back = decode_record(longer);
    REQUIRE(back);
    CHECK(**back == *x);
    CHECK((*back)->payload() == x->payload());
  }
}

TEST_CASE("records: they come back together, and only without a gap") {
  const auto all = one_of_each();
  auto bytes = byte_buffer{};
  append_records(bytes, all);
  const auto back = decode_records(bytes);
  REQUIRE(back);
  CHECK(std::ranges::equal(
    *back, all, {}, &std::shared_ptr<const record>::operator*,
    &std::shared_ptr<const record>::operator*));
  CHECK(decode_records({})->empty());
  bytes.pop_back();
  CHECK(!decode_records(bytes));
  for (const auto& wrong : {make_write(3, 12), make_write(2, 11), make_write(3, 10)}) {
    append_records(bytes = {}, all);
    append_records(bytes, std::vector{wrong});
    CHECK(!decode_records(bytes));
  }
}

TEST_CASE("record: any change of a bit is damage") {
  for (const auto& x : one_of_each()) {
    auto bytes = encode(x->at, x->payload());
    for (std::size_t i = 0; i < 8 * bytes.size(); ++i) {
      const auto bit = std::byte{1} << (i % 8);
      bytes[i / 8] ^= bit;
      CHECK(failure_with(bytes) == ec::corrupt);
      bytes[i / 8] ^= bit;
    }
    for (std::size_t size = 0; size < bytes.size(); ++size)
      CHECK(failure_with(byte_view{bytes}.first(size)) == ec::corrupt);
  }
}

TEST_CASE("record: one of a later format is refused by name") {
  auto bytes = byte_buffer{};
  append(bytes, make_write(1, 1)->bytes);
  bytes[8] = std::byte{2};
  const auto found = decode_record(with_checksum(bytes));
  REQUIRE(!found);
  CHECK(code_of(found.error()) == ec::version_mismatch);
  CHECK(sentence_of(found.error()).find("format 2") != std::string::npos);
}

TEST_CASE("record: values that no replica writes are damage") {
  auto no_voter = shard_config{};
  no_voter.members = {{replica_id{1}, node_id{uuid{0, 1}}, member_role::learner}};
  auto no_slot = write_record{};
  no_slot.in = slot{16384};
  auto no_space = write_record{};
  no_space.effects = {{"k", std::nullopt, space{9}}};
  for (const auto& x :
       {make_record(1, 1, no_voter), make_record(1, 1, no_slot),
        make_record(1, 1, no_space),
        make_record(1, 1, slot_own_record{{{{slot{5}, slot{4}}}}}),
        make_record(1, 1, slot_own_record{{{{slot{5}, slot{16384}}}}}),
        make_record(1, 1, dedup_trim_record{{}, {}, 9, {4, 2}}), make_write(0, 1),
        make_write(1, 0), make_write(1, lsn_limit.value() + 1)})
    CHECK(failure_with(x->bytes) == ec::corrupt);
}

// A change of these bytes would make existing data unreadable.
TEST_CASE("record: each kind has its bytes") {
  const auto records = one_of_each();
  CHECK(
    hex(encoded(*make_write(1, 2)))
    == "80c7b1cf780000000101000001000000000000000200000000000000000000000000"
       "00010000000000000002030000000000000004000000000000000200000000000000"
       "00000000000000000700050000002b4f4b0d0a010000000101010000006b01020000"
       "000000000000000000000000000100000076");
  CHECK(
    hex(encoded(*records[1]))
    == "f47b4f7d2c0000000102000002000000000000000600000000000000050000000000"
       "0000ffffffffffffffff");
  CHECK(
    hex(encoded(*records[2]))
    == "4a4f69587300000001030000020000000000000007000000000000000700000000e1"
       "f5050000000000ca9a3b0000000000000000000000000a0000000202000000010000"
       "00000000000000000000000000000000000000000101ffffffffffffffff00000000"
       "00000000000000000000000202");
  CHECK(
    hex(encoded(*records[3]))
    == "b51c0815380000000104000003000000000000000800000000000000020000000000"
       "63000700000000000000ff3fff3f0000000000000000");
  CHECK(
    hex(encoded(*records[4]))
    == "d13a2b1f500000000105000003000000000000000900000000000000000000000000"
       "00030000000000000004050000000000000009000000000000000200000002000000"
       "000000000400000000000000");
}

} // namespace troupe::storage

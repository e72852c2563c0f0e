// Feeds damaged records, alone and in messages, to the code that reads them from other nodes
// and from the disk. Their checksums are right, as those of a hostile sender would be.

#include "storage/model/record_bytes.hpp"
#include "storage/replica/shipment_bytes.hpp"
#include "tests/storage/model/records.hpp"
#include "tests/support/fuzz.hpp"

#include <cstring>
#include <string>

namespace troupe::storage::test {
namespace {

using router::test::expect;

constexpr auto checksum_bytes = std::size_t{4};

/// Changes a few bytes, often to values that lengths and counts have at their limits.
void spoil(std::string& bytes, std::size_t from, random_source& random) {
  constexpr auto extremes = std::string_view{"\x00\x01\x7f\x80\xff", 5};
  if (router::test::guidance && bytes.size() > from) {
    bytes = bytes.substr(0, from)
            + router::test::guided_damage(bytes.substr(from), {&extremes, 1});
    return;
  }
  for (auto n = random.below(5); n > 0 && bytes.size() > from; --n) {
    const auto at = from + random.below(bytes.size() - from);
    switch (random.below(5)) {
      case 0: {
        const auto extreme = extremes[random.below(5)];
        bytes.insert(at, random.between(1, 9), extreme);
        break;
      }
      case 1:
        bytes.erase(at, random.between(1, 30));
        break;
      case 2:
        bytes[at] = static_cast<char>(random.below(256));
        break;
      default:
        bytes[at] = extremes[random.below(5)];
    }
  }
}

/// Makes length and checksum right, in most cases.
void seal(std::string& bytes, random_source& random) {
  auto* raw = reinterpret_cast<std::byte*>(bytes.data());
  if (bytes.size() < record_header_bytes || random.chance(0.05))
    return;
  if (random.chance(0.95))
    store_u32(raw + checksum_bytes, static_cast<std::uint32_t>(bytes.size()));
  store_u32(raw, crc32c(as_bytes(bytes).subspan(checksum_bytes)));
}

std::string spoiled_record(const record& x, random_source& random) {
  auto result = std::string{as_text(encoded(x))};
  spoil(result, random.chance(0.1) ? 0 : 2 * checksum_bytes, random);
  seal(result, random);
  return result;
}

/// What was read must have exactly the bytes from which it was read. So no value can hide
/// from the checks.
void check_record(const std::string& bytes) {
  const auto found = decode_record(as_bytes(bytes));
  if (!found)
    return;
  const auto again = encode((*found)->at, (*found)->payload());
  expect(
    bytes.starts_with(as_text(again)), bytes, "the record has other bytes when encoded");
}

void check_shipment(const std::string& bytes) {
  const auto found = decode_shipment(bytes);
  if (!found)
    return;
  expect(encode_shipment(*found) == bytes, bytes, "the message has other bytes again");
}

void check_bundle(const std::string& bytes) {
  if (const auto found = decode_bundle(bytes))
    expect(encode_bundle(*found) == bytes, bytes, "the bundle has other bytes again");
}

message shipment_of(std::vector<record_ptr> records) {
  const auto& first = records.front()->at;
  return {
    cluster_id{uuid{1, 2}},
    shard_id{3},
    replica_id{1},
    incarnation{4},
    replica_id{2},
    incarnation{5},
    lsn{1},
    epoch{7},
    ship{1, {first.at, before(first.seq)}, std::move(records), lsn{4}}};
}

} // namespace
} // namespace troupe::storage::test

int main(int count, char** arguments) {
  using namespace troupe::storage::test;
  const auto records = one_of_each();
  const auto shipment = encode_shipment(shipment_of(records));
  auto header = shipment;
  for (const auto& x : records)
    header.resize(header.size() - x->bytes.size());
  auto messages = std::vector(2, shipment_of({records.front()}));
  messages.front().body = troupe::storage::ship_ack{};
  const auto bundle = encode_bundle(messages);
  return troupe::router::test::run_fuzzer(
    count, arguments, [&](troupe::random_source& random) {
      check_record(spoiled_record(*records[random.below(records.size())], random));
      auto bytes = header;
      spoil(bytes, 0, random);
      for (const auto& x : records)
        bytes += random.chance(0.8) ? std::string{troupe::as_text(x->bytes)}
                                    : spoiled_record(*x, random);
      check_shipment(bytes);
      bytes = bundle;
      spoil(bytes, 0, random);
      check_bundle(bytes);
    });
}

#include "actors/base/bytes.hpp"
#include "router/redis/rdb/dump_payload.hpp"
#include "router/redis/rdb/format.hpp"
#include "tests/router/redis/rdb/samples.hpp"

#include <vector>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;
using namespace std::string_literals;

namespace {

std::string payload_with(std::string value, unsigned version = 6) {
  append_little_endian(value, version, 2);
  append_little_endian(value, rdb_checksum(value), 8);
  return value;
}

std::string items_in(const std::string& payload, const rdb_limits& limits = {}) {
  REQUIRE(is_dump(payload));
  auto texts = std::vector<std::string>{};
  const auto why = read_dump(payload, limits, [&](const value_item& x) {
    texts.push_back(shown(x, texts.size()));
    return true;
  });
  return why ? std::string{to_string(code_of(why))}
             : fmt::to_string(fmt::join(texts, ", "));
}

std::string payload_of(const std::vector<value_item>& items) {
  auto writer = dump_writer{};
  for (const auto& x : items)
    writer.add(x);
  return writer.finish();
}

value_digest digest_of(const std::vector<value_item>& items) {
  auto result = value_digest{};
  for (const auto& x : items)
    result.add(x);
  return result;
}

} // namespace

TEST_CASE("dump: the checksum is that of Redis, also in pieces") {
  CHECK(rdb_checksum("123456789") == 0xe9c6d914c4b8d9ca);
  CHECK(rdb_checksum("6789", rdb_checksum("12345")) == 0xe9c6d914c4b8d9ca);
}

TEST_CASE("dump: the encodings before Redis 3 are read") {
  CHECK(
    items_in(payload_with("\x09\x0d\2\1a\2\1bc?\1d\0\0\xff"s)) == "field a bc, field d ");
  CHECK(items_in(payload_with("\1\2\1a\xc0\xfe"s)) == "element 0 a, element 1 -2");
  CHECK(
    items_in(payload_with("\x0a\x10\x10\0\0\0\x0d\0\0\0\2\0\0\1a\3\xf3\xff"s))
    == "element 0 a, element 1 2");
  CHECK(
    items_in(payload_with("\3\2\1a\0031.5\1b\xff"s)) == "scored a 1.5, scored b -inf");
}

TEST_CASE(
  "dump: empty collections, wrong counts and scores that are no numbers are malformed") {
  for (const auto& value :
       {"\2\0"s, "\3\1\1a\xfd"s, "\x0b\x0a\2\0\0\0\2\0\0\0\1\0"s,
        "\x10\x09\x09\0\0\0\1\0\1\1\xff"s, "\x63\1a"s, ""s})
    CHECK(items_in(payload_with(value)) == "malformed");
}

TEST_CASE("dump: the version tells a hash of Valkey from one of Redis") {
  const auto hash = "\x16\1\1a\1b"s;
  CHECK(items_in(payload_with(hash + std::string(8, '\xff'), 80)) == "field a b");
  CHECK(items_in(payload_with(hash + std::string(8, '\1'), 80)) == "too_large");
  CHECK(items_in(payload_with("\x16\1\0\1a\1b"s, 12)) == "field a b");
}

TEST_CASE("dump: a compressed value is limited by its real size") {
  const auto bytes
    = "\0\xc3\5\x40\x64\0a\xe0\x5a\0\x0a\0\x71\x62\xa4\xb3\xd5\x1a\x58\x41"s;
  CHECK(
    items_in(bytes, {.unpacked_bytes_max = 100})
    == "text " + shown(std::string(100, 'a')));
  CHECK(items_in(bytes, {.unpacked_bytes_max = 99}) == "too_large");
}

TEST_CASE("dump: streams that contradict themselves are malformed") {
  const auto fields = std::array<std::string_view, 2>{"a", "b"};
  const auto entry = value_item{.kind = item_kind::entry, .id = {5, 1}, .fields = fields};
  const auto history = value_item{.kind = item_kind::history, .id = {5, 1}, .count = 1};
  const auto group = value_item{item_kind::group, "g"};
  const auto consumer = value_item{item_kind::consumer, "g", "c"};
  const auto pending = value_item{.kind = item_kind::pending, .id = {5, 1}};
  CHECK(
    items_in(payload_of({entry, history, group, consumer, pending}))
    == "entry 5-1 a b, history 5-1 0-0 1, group g 0-0, consumer g c, pending g c 5-1 0");
  CHECK(items_in(payload_of({entry, entry, history})) == "malformed");
  CHECK(items_in(payload_of({entry, {item_kind::history}})) == "malformed");
  CHECK(items_in(payload_of({history, group, group})) == "malformed");
  CHECK(items_in(payload_of({history, group, consumer, consumer})) == "malformed");
  CHECK(
    items_in(payload_of({history, group, consumer, pending, pending})) == "malformed");
}

TEST_CASE("digest: only the order of lists counts") {
  for (const auto kind : {item_kind::element, item_kind::member, item_kind::field})
    CHECK(
      (digest_of({{kind, "a"}, {kind, "b"}}) == digest_of({{kind, "b"}, {kind, "a"}}))
      == (kind != item_kind::element));
  CHECK(
    digest_of({{item_kind::field, "ab", "c"}})
    != digest_of({{item_kind::field, "a", "bc"}}));
  CHECK(
    digest_of({{item_kind::scored, "a", "", 1}})
    != digest_of({{item_kind::scored, "a"}}));
}

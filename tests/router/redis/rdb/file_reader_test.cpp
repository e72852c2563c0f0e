#include "router/redis/rdb/file_reader.hpp"
#include "tests/router/redis/rdb/samples.hpp"

#include <set>
#include <vector>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;
using namespace std::string_literals;

namespace {

struct file_content {
  std::multiset<std::string> lines;
  std::multiset<std::string> refusals;
  std::string failure;
};

file_content content_of(
  std::string_view bytes, std::size_t chunk = 4'096, const rdb_limits& limits = {}) {
  auto result = file_content{};
  auto file = rdb_file_reader{in_chunks(bytes, chunk), limits};
  while (const auto* key = file.next_key()) {
    auto index = std::size_t{0};
    file.read_value([&](const value_item& x) {
      result.lines.insert(fmt::format(
        "{} {} {} {}\n", key->database, shown(key->name), key->expire_at_ms,
        shown(x, index++)));
      return true;
    });
    if (!file.refusal().empty())
      result.refusals.insert(key->description() + ": " + file.refusal());
  }
  if (const auto why = file.failure())
    result.failure = sentence_of(why);
  return result;
}

std::string joined_lines(const std::multiset<std::string>& x) {
  return fmt::to_string(fmt::join(x, ""));
}

/// A file without a checksum.
std::string file_with(const std::string& entries) {
  return "REDIS0009" + entries + '\xff' + std::string(8, '\0');
}

} // namespace

TEST_CASE("rdb file: it has what its server had, in chunks of any size") {
  for (const std::string version : sample_versions)
    for (const auto chunk : {1U, 7U, 1U << 20}) {
      CAPTURE(version);
      const auto found = content_of(sample(version + ".rdb"), chunk);
      CHECK(found.failure == "");
      CHECK(found.refusals.empty());
      CHECK(joined_lines(found.lines) == sample(version + ".txt"));
    }
}

TEST_CASE(
  "rdb file: expiring fields and functions are refused by name, and reading goes on") {
  for (const std::string version : {"7.4.7", "8.6.2", "valkey-9.1.0"}) {
    CAPTURE(version);
    const auto found = content_of(sample(version + "-unsupported.rdb"));
    const auto fields = ": it is a hash whose fields expire, which troupe does not have"s;
    CHECK(found.failure == "");
    CHECK(
      found.refusals
      == std::multiset<std::string>{
        "the function library \"shop\": troupe has no functions; use EVAL",
        "the key \"large\" of database 0" + fields,
        "the key \"small\" of database 0" + fields});
    CHECK(found.lines.contains("0 plain 0 text stays\n"));
  }
}

TEST_CASE("rdb file: what only Redis 8 has is refused by name, and reading goes on") {
  const auto found = content_of(sample("8.8.0-unsupported.rdb"));
  CHECK(found.failure == "");
  CHECK(found.refusals.size() == 6);
  for (const auto* text :
       {"\"array\" of database 0: it is an array",
        "\"once\" of database 0: it has producers",
        "\"released\" of database 0: it has entries that XNACK"})
    CHECK(joined_lines(found.refusals).find(text) != std::string::npos);
  CHECK(found.lines.contains("0 plain 0 text stays\n"));
}

TEST_CASE("rdb file: a later version is read up to a code that its dialect lacks") {
  const auto rest = "\0\1k\1v\xff"s + std::string(8, '\0');
  for (const auto* head : {"REDIS0099", "VALKEY099"}) {
    CHECK(content_of(head + rest).failure == "");
    CHECK(joined_lines(content_of(head + rest).lines) == "0 k 0 text v\n");
  }
  const auto cases = std::vector<std::array<std::string, 2>>{
    {"REDIS0015\x1d\1n", "the type 29 is unknown at offset 12, in the key \"n\""},
    {"REDIS0015\xf2", "the type 242 is unknown at offset 10"},
    {"VALKEY082\x18\1n", "the type 24 is unknown"},
    {"REDIS0014\xf3", "has metadata"},
    {"VALKEY080\xf3", "an import of slots"}};
  for (const auto& x : cases)
    CHECK(content_of(x[0] + rest).failure.find(x[1]) != std::string::npos);
}

TEST_CASE("rdb file: the base of an append-only file is refused before its first key") {
  for (const auto& mark : {"\372\10aof-base\xc0"s, "\372\14aof-preamble\xc0"s}) {
    const auto found = content_of(file_with(mark + "\1\0\1k\1v"s));
    CHECK(found.failure.ends_with(aof_remedy));
    CHECK(found.lines.empty());
    CHECK(content_of(file_with(mark + "\0\0\1k\1v"s)).failure == "");
  }
}

TEST_CASE(
  "rdb file: a value of a module is skipped, and refused with the name of its type") {
  const auto id = "\x81\x45\xe2\x52\x38\xdf\x91\x2c\x03"s;
  const auto parts = "\2\5\5\2hi\3....\4........\0"s;
  const auto found = content_of(
    file_with("\xf7" + id + "\2\1" + parts + "\7\1j" + id + parts + "\0\1k\1v"s));
  CHECK(found.failure == "");
  CHECK(
    joined_lines(found.refusals)
    == "the key \"j\" of database 0: its type ReJSON-RL belongs to a module, and troupe has no "
       "modules");
  CHECK(joined_lines(found.lines) == "0 k 0 text v\n");
}

TEST_CASE(
  "rdb file: expiries in seconds, sizes of slots and files without a checksum are read") {
  const auto found = content_of("REDIS0004\xf4\1\2\3\xfd\x10\0\0\0\0\1k\1v\0\1l\1w\xff"s);
  CHECK(found.failure == "");
  CHECK(joined_lines(found.lines) == "0 k 16000 text v\n0 l 0 text w\n");
}

TEST_CASE("rdb file: each truncation is refused with its offset") {
  const auto bytes = sample("7.2.11.rdb");
  for (std::size_t size = 1; size < bytes.size(); size += size < 100 ? 1 : 13) {
    auto file
      = rdb_file_reader{in_chunks(std::string_view{bytes}.substr(0, size), 512), {}};
    while (file.next_key() != nullptr) {
    }
    REQUIRE(file.failure());
    CHECK(sentence_of(file.failure())
            .starts_with(fmt::format("the data ends too early at offset {}", size)));
  }
}

TEST_CASE("rdb file: damage names the key, and a changed value fails the checksum") {
  CHECK(
    content_of(file_with("\0\1k\1v\x10\2a\n\3bad"s)).failure
    == "a packed collection is malformed, and ends at offset 22, in the key \"a\\x0a\" of "
       "database 0, which begins at offset 14");
  auto bytes = sample("7.0.15.rdb");
  bytes[bytes.find("database")] = 'D';
  CHECK(
    content_of(bytes).failure
    == fmt::format(
      "the checksum at offset {} does not match the bytes before it", bytes.size() - 8));
}

TEST_CASE("rdb file: other kinds of files are named") {
  const auto cases = std::vector<std::array<std::string, 2>>{
    {"", "it is empty"},
    {"\x1f\x8b\x08 and more", "it is compressed with gzip"},
    {"*2\r\n$6\r\nSELECT\r\n", "it is an append-only file (AOF)"},
    {file_with("") + "*2\r\n",
     "it is an append-only file (AOF): commands follow at offset 18"},
    {"file appendonly.aof.1.base.rdb seq 1", "it is the manifest"},
    {file_with("") + "x", "bytes follow after the end at offset 18"},
    {"REDIS0000\xff", "it is no RDB file"},
    {"VALKEY0", "the data ends too early"},
    {"<html>\x1b[0m", R"(it is no RDB file: it begins with "<html>\x1b[0")"}};
  for (const auto& x : cases)
    CHECK(content_of(x[0]).failure.substr(0, x[1].size()) == x[1]);
}

TEST_CASE("rdb file: lengths that the input only claims cost neither memory nor time") {
  const auto huge = "\x81\x7f\xff\xff\xff\xff\xff\xff\xff"s;
  const auto entries = std::vector<std::string>{
    "\0\1k"s + huge,          "\0\1k\xc3"s + huge + huge, "\1\1k" + huge,
    "\4\1k" + huge,           "\x0f\1k" + huge,           "\x12\1k" + huge,
    "\x0f\1k\0\0\0\0"s + huge};
  for (const auto& entry : entries)
    CHECK(content_of("REDIS0009" + entry).failure.find("at offset") != std::string::npos);
}

TEST_CASE("rdb file: a string above the limit is refused, and the other keys are read") {
  const auto found = content_of(sample("7.0.15.rdb"), 4'096, {.text_bytes_max = 10'000});
  CHECK(found.failure == "");
  CHECK(found.refusals.contains(
    "the key \"string:19\" of database 0: it has a string of 18000 bytes, and the limit is "
    "10000"));
  CHECK(found.lines.contains("3 other 0 text database\n"));
}

#include "actors/base/config.hpp"

#include <chrono>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe {

using namespace std::chrono_literals;

TEST_CASE("config: a duration prints in the largest unit that is exact") {
  CHECK(to_text(0ns) == "0 s");
  CHECK(to_text(250ms) == "250 ms");
  CHECK(to_text(1500ms) == "1500 ms");
  CHECK(to_text(120s) == "2 min");
  CHECK(to_text(-24h) == "-1 d");
  CHECK(to_text(duration::min()) == "-9223372036854775808 ns");
}

TEST_CASE("config: a size prints in the largest unit that is exact") {
  CHECK(to_text(byte_size{0}) == "0 B");
  CHECK(to_text(byte_size{1025}) == "1025 B");
  CHECK(to_text(mib(4)) == "4 MiB");
  CHECK(to_text(gib(1024)) == "1 TiB");
}

TEST_CASE("config: printed values can be parsed again") {
  for (auto x : {0ns, 1ns, duration{250ms}, duration{90s}, duration{24h}})
    CHECK(*parse_duration(to_text(x)) == x);
  for (auto x : {byte_size{7}, kib(3), mib(4), gib(2000)})
    CHECK(*parse_size(to_text(x)) == x);
}

TEST_CASE("config: the blank before a unit may be missing") {
  CHECK(*parse_duration("250ms") == 250ms);
  CHECK(*parse_size("4KiB") == kib(4));
}

TEST_CASE("config: a size of 0 needs no unit") { CHECK(*parse_size("0") == byte_size{}); }

TEST_CASE("config: a time is read as people write it") {
  const auto rows = std::vector<std::pair<std::string, duration>>{
    {"1.5 s", 1500ms},
    {".5s", 500ms},
    {"0.250 s", 250ms},
    {"1.125 s", 1125ms},
    {"5m", 5min},
    {"1h30m", 90min},
    {"1H30M", 90min},
    {"1 h 30 min", 90min},
    {"30 S", 30s},
    {"7d", 168h},
    {"2w", 336h},
    {"500MS", 500ms},
    {"2 Hours", 2h},
    {"10 seconds", 10s},
    {" 5 s\r", 5s},
    {"5\xc2\xa0s", 5s},
    {"3 \xc2\xb5s", 3us},
    {"0", 0s},
    {"0.1 h", 6min},
    {"007 s", 7s},
    {"1m0.5s", 60500ms},
    {"0.000000001 s", 1ns},
    {"9223372036854775807 ns", duration_max}};
  for (const auto& row : rows) {
    CAPTURE(row.first);
    const auto parsed = parse_duration(row.first);
    REQUIRE(parsed);
    CHECK(*parsed == row.second);
  }
}

TEST_CASE("config: every unit of a size is a power of 1024") {
  const auto rows = std::vector<std::pair<std::string, byte_size>>{
    {"10M", mib(10)},
    {"10m", mib(10)},
    {"10 MB", mib(10)},
    {"10mb", mib(10)},
    {"10Mi", mib(10)},
    {"10 MIB", mib(10)},
    {"4G", gib(4)},
    {"8k", kib(8)},
    {"8 kB", kib(8)},
    {"1 TB", gib(1024)},
    {"1.5 MiB", kib(1536)},
    {"1.1 KiB", {1126}},
    {"512 bytes", {512}},
    {"512b", {512}},
    {"\t1 GiB ", gib(1)},
    {"18446744073709551615 B", {std::numeric_limits<std::uint64_t>::max()}}};
  for (const auto& row : rows) {
    CAPTURE(row.first);
    const auto parsed = parse_size(row.first);
    REQUIRE(parsed);
    CHECK(parsed->bytes == row.second.bytes);
  }
}

TEST_CASE("config: a time that is ambiguous or impossible is refused with the cause") {
  const auto rows = std::vector<std::pair<std::string, std::string>>{
    {"", "does not start with a number"},
    {"ms", "does not start with a number"},
    {"5", "needs a unit: one of ns us ms s min h d"},
    {"1h30", "needs a unit"},
    {"1,5 s", "has a comma"},
    {"1.500 ms", "is ambiguous; write 1500 for thousands, or 1.50 for a fraction"},
    {"1 000 ms", "has a separator"},
    {"1.2.3 s", "has a separator"},
    {"1M", "can mean minutes or months"},
    {"1y", "has the unknown unit 'y'"},
    {"1e3 s", "has the unknown unit 'e'"},
    {"30m1h", "must name each unit once"},
    {"1s 1s", "must name each unit once"},
    {"-1 s", "is negative"},
    {"0.5 ns", "is not a whole number of ns"},
    {"106752 d", "is too large"},
    {"106751d 24h", "is too large"},
    {"9223372036854775808 ns", "is too large"}};
  for (const auto& row : rows) {
    CAPTURE(row.first);
    const auto parsed = parse_duration(row.first);
    REQUIRE_FALSE(parsed);
    CHECK(parsed.error() == ec::invalid_config);
    CHECK(sentence_of(parsed.error()).starts_with("'" + row.first + "' " + row.second));
  }
}

TEST_CASE("config: a size that is ambiguous or impossible is refused with the cause") {
  const auto rows = std::vector<std::pair<std::string, std::string>>{
    {"4", "needs a unit: one of B KiB MiB GiB TiB"},
    {"4 MX", "has the unknown unit 'MX'; write one of B KiB MiB GiB TiB"},
    {"10 Mb", "counts bits"},
    {"10 Mbit", "counts bits"},
    {"1,024 KiB", "has a comma"},
    {"1.024 MB", "is ambiguous; write 1024 for thousands, or 1.0240 for a fraction"},
    {"1.5 B", "is not a whole number of bytes"},
    {"0.0001 KiB", "is not a whole number of bytes"},
    {"1G 512M", "continues after its unit"},
    {"16777216 TiB", "is too large"},
    {"99999999999999999999 B", "is too large"}};
  for (const auto& row : rows) {
    CAPTURE(row.first);
    const auto parsed = parse_size(row.first);
    REQUIRE_FALSE(parsed);
    CHECK(sentence_of(parsed.error()).starts_with("'" + row.first + "' " + row.second));
  }
}

TEST_CASE("config: the bounds of a range are allowed values") {
  CHECK(!check_range("a.b", 10ms, 10ms, 1s));
  CHECK(!check_range("a.b", 1s, 10ms, 1s));
  CHECK(!check_range("a.b", 3U, 1, 3));
  CHECK(check_range("a.b", std::numeric_limits<double>::quiet_NaN(), 0.0, 1.0));
}

TEST_CASE("config: the error for a value out of range names key, value and range") {
  CHECK(
    render(check_range("a.b", 9ms, 10ms, 1min))
    == "invalid_config: a.b is 9 ms; allowed is 10 ms to 1 min");
  CHECK(
    sentence_of(check_range("a.b", kib(5), kib(1), kib(4)))
    == "a.b is 5 KiB; allowed is 1 KiB to 4 KiB");
  CHECK(sentence_of(check_range("a.b", 1.5, 0, 1)) == "a.b is 1.5; allowed is 0 to 1");
  CHECK(sentence_of(check_range("a.b", -1, 0, 7)) == "a.b is -1; allowed is 0 to 7");
}

TEST_CASE("config: first_error returns the first error") {
  CHECK(!first_error({error{}, error{}}));
  CHECK(first_error({error{}, fail(ec::busy, "x"), fail(ec::system, "y")}) == ec::busy);
}

} // namespace troupe

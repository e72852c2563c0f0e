// RDB_FUZZ_SEED and RDB_FUZZ_COUNT choose other and more mutations.
#include "tests/router/redis/rdb/samples.hpp"

#include <cstdlib>
#include <random>
#include <vector>

// NOLINTNEXTLINE(readability-identifier-naming): see fuzz_entry.cpp.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size);

using namespace troupe::router;
using namespace troupe::router::redis;

namespace {

std::uint64_t fuzz_setting(const char* name, std::uint64_t usual) {
  const auto* text = std::getenv(name);
  return text != nullptr ? std::stoull(text) : usual;
}

/// A file for each key of the samples, so that mutations reach all encodings alike.
std::vector<std::string> files_of_single_keys() {
  auto result = std::vector<std::string>{};
  for (const std::string version : sample_versions) {
    const auto bytes = sample(version + ".rdb");
    auto file = rdb_file_reader{in_chunks(bytes, 4'096), {}};
    while (const auto* key = file.next_key()) {
      file.read_value([](const value_item&) { return true; });
      if (!key->name.starts_with("string:"))
        result.push_back(
          "REDIS0004" + bytes.substr(key->offset, file.offset() - key->offset) + '\xff');
    }
  }
  for (const std::string version : {"7.4.7", "8.8.0", "valkey-9.1.0"})
    result.push_back(sample(version + "-unsupported.rdb"));
  return result;
}

void mutate(std::string& x, std::mt19937_64& random) {
  constexpr auto marks = std::string_view{"\0\1\x3f\x40\x7f\x80\x81\xc3\xf0\xfe\xff", 11};
  const auto at = 9 + random() % (x.size() - 9);
  const auto way = random() % 5;
  const auto number = random();
  if (way == 0)
    x[at] = static_cast<char>(x[at] ^ 1 << number % 8);
  else if (way == 1)
    x[at] = marks[number % marks.size()];
  else if (way == 2)
    x[at] = static_cast<char>(number);
  else if (way == 3)
    x.insert(at, x.substr(number % x.size(), 8));
  else
    x.erase(at + 1, number % 8);
}

} // namespace

TEST_CASE("rdb file: mutated samples are refused, or give values that can be passed on") {
  const auto seed = fuzz_setting("RDB_FUZZ_SEED", 1);
  const auto count = fuzz_setting("RDB_FUZZ_COUNT", 20'000);
  MESSAGE("seed ", seed);
  const auto files = files_of_single_keys();
  auto random = std::mt19937_64{seed};
  auto refused_count = std::uint64_t{0};
  for (auto i = std::uint64_t{0}; i < count; ++i) {
    auto bytes = files[i % files.size()];
    for (auto left = 1 + random() % 3; left > 0; --left)
      mutate(bytes, random);
    LLVMFuzzerTestOneInput(
      reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
    auto file = rdb_file_reader{in_chunks(bytes, 4'096), {}};
    while (file.next_key() != nullptr) {
    }
    if (const auto why = file.failure()) {
      REQUIRE(troupe::sentence_of(why).find("offset") != std::string::npos);
      ++refused_count;
    }
  }
  CHECK(refused_count > count / 4);
  CHECK(refused_count < count - count / 20);
}

// Damages each key of the sample files.
#include "router/redis/rdb/file_reader.hpp"
#include "tests/support/fuzz.hpp"

#include <array>
#include <string>
#include <string_view>
#include <vector>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;
using namespace troupe::router::test;
using namespace std::literals;

namespace {

constexpr auto rdb_bits
  = std::array{"\0"sv, "?"sv, "\x7f"sv, "\x80"sv, "\x81"sv, "\xc3"sv, "\xff"sv};

} // namespace

// NOLINTNEXTLINE(readability-identifier-naming): see fuzz_entry.cpp.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size);

int main(int count, char** arguments) {
  auto keys = std::vector<std::string>{};
  for (const auto& bytes : sample_files("tests/data/rdb", ".rdb")) {
    auto rest = std::string_view{bytes};
    auto file = rdb_file_reader{[&rest] { return std::exchange(rest, {}); }, {}};
    while (const auto* key = file.next_key()) {
      file.read_value([](const value_item&) { return true; });
      keys.push_back(bytes.substr(key->offset, file.offset() - key->offset));
    }
  }
  return run_fuzzer(count, arguments, [&](random_source& random) {
    const auto& key = keys[random.below(keys.size())];
    const auto file = "REDIS0004" + damaged(key, rdb_bits, random) + '\xff';
    LLVMFuzzerTestOneInput(
      reinterpret_cast<const std::uint8_t*>(file.data()), file.size());
  });
}

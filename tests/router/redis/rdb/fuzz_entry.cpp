// Reads any bytes as an RDB file. Each value that is accepted must also survive the forms in which
// troupe passes it on. For rdb_fuzz.cpp and fuzz_test.cpp.
#include "router/redis/rdb/dump_payload.hpp"
#include "router/redis/rdb/file_reader.hpp"

#include <cstdio>
#include <cstdlib>
#include <utility>

namespace {

using namespace troupe::router;
using namespace troupe::router::redis;

void demand(bool holds, const char* what) {
  if (holds)
    return;
  std::fprintf(stderr, "the reader of RDB has failed: %s\n", what);
  std::abort();
}

void check_round_trip(const std::string& piece, const value_digest& digest) {
  auto writer = dump_writer{};
  const auto is_read = read_items(piece, [&writer](const value_item& x) {
    writer.add(x);
    return true;
  });
  demand(is_read, "a piece cannot be read");
  const auto payload = writer.finish();
  auto again = value_digest{};
  const auto why = read_dump(payload, {}, [&again](const value_item& x) {
    again.add(x);
    return true;
  });
  demand(is_dump(payload) && !why, "a payload cannot be read");
  demand(again == digest, "a value has changed");
}

} // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls it.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr auto piece_bytes_max = std::size_t{4} << 20;
  auto rest = std::string_view{reinterpret_cast<const char*>(data), size};
  const auto next_bytes = [&rest] {
    const auto result = rest.substr(0, 61);
    rest.remove_prefix(result.size());
    return result;
  };
  auto file = rdb_file_reader{next_bytes, {}};
  while (file.next_key() != nullptr) {
    auto piece = std::string{};
    auto digest = value_digest{};
    file.read_value([&](const value_item& x) {
      put_item(piece, x);
      digest.add(x);
      return piece.size() < piece_bytes_max;
    });
    if (!file.failure() && file.refusal().empty() && !piece.empty())
      check_round_trip(piece, digest);
  }
  demand(file.offset() <= size, "it has read beyond the end");
  return 0;
}

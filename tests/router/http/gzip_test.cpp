#include "actors/base/random.hpp"
#include "router/http/gzip.hpp"
#include "tests/support/source_path.hpp"

#include <fstream>
#include <iterator>
#include <string>

#include <doctest/doctest.h>
#include <zlib.h>

namespace troupe::router {

namespace {

std::string draw_part(random_source& random) {
  auto result = std::string(random.below(1U << random.below(18)), '\0');
  const auto letter_count = 1U << random.below(9);
  for (auto& x : result)
    x = static_cast<char>(random.below(letter_count));
  return result;
}

TEST_CASE("gzip_stream: at each level, a client can read each part at once") {
  auto random = random_source{1};
  for (auto round = 0U; round < 90; ++round) {
    CAPTURE(round);
    const auto stream = gzip_stream::make(1 + round % 9, std::nullopt);
    auto client = z_stream{};
    REQUIRE(inflateInit2(&client, MAX_WBITS + 16) == Z_OK);
    for (auto left = random.between(1, 8); left > 0; --left) {
      const auto part = draw_part(random);
      auto packed = std::string{};
      stream->append(part, left == 1, packed);
      auto found = std::string(part.size() + 1, '\0');
      client.next_in = reinterpret_cast<Bytef*>(packed.data());
      client.avail_in = static_cast<uInt>(packed.size());
      client.next_out = reinterpret_cast<Bytef*>(found.data());
      client.avail_out = static_cast<uInt>(found.size());
      CHECK((inflate(&client, Z_SYNC_FLUSH) == Z_STREAM_END) == (left == 1));
      CHECK(client.avail_in == 0);
      found.resize(found.size() - client.avail_out);
      CHECK((found == part));
    }
    inflateEnd(&client);
  }
}

TEST_CASE("gzip_stream: at level 4, a page is at most a tenth larger than with zlib") {
  auto file = std::ifstream{test::source_path("docs/reference/proxy.md")};
  const auto page = std::string{std::istreambuf_iterator<char>{file}, {}};
  auto packed = page;
  auto zlib_bytes = uLongf{packed.size()};
  REQUIRE(
    compress2(
      reinterpret_cast<Bytef*>(packed.data()), &zlib_bytes,
      reinterpret_cast<const Bytef*>(page.data()), page.size(), 4)
    == Z_OK);
  packed.clear();
  gzip_stream::make(4, page.size())->append(page, true, packed);
  CHECK(packed.size() <= zlib_bytes + zlib_bytes / 10);
}

} // namespace
} // namespace troupe::router

#include "router/sql/protocol/compression.hpp"

#include <string>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

TEST_CASE("sql compression: what is packed is unpacked, frame by frame") {
  const auto content = std::string(std::size_t{3} << 20, 'a') + "end";
  const auto packed = compressor{}.pack(content);
  CHECK(packed.size() < content.size() / 50);
  auto x = compressor{};
  auto out = std::string{};
  x.add(packed.substr(0, 10));
  CHECK_FALSE(x.unpack(out));
  x.add(packed.substr(10));
  auto frames = 0;
  while (x.unpack(out))
    ++frames;
  CHECK(frames == 4);
  CHECK((out == content));
  CHECK(x.pack("a")[3] == 5); // The answer goes on with the numbers.
}

TEST_CASE("sql compression: a frame with another length than it says is malformed") {
  auto packed = compressor{}.pack(std::string(100, 'a'));
  packed[4] = 99;
  auto x = compressor{};
  auto out = std::string{};
  x.add(packed);
  CHECK_FALSE(x.unpack(out));
  CHECK(x.is_malformed());
}

} // namespace
} // namespace troupe::router

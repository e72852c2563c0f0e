#include "router/grpc/port/upload_buffer.hpp"

#include <string>

#include <doctest/doctest.h>

namespace troupe::router::test {
using namespace troupe::router::grpc;

namespace {

/// The bytes that leave, with a point for the end.
std::string flushed(upload_buffer& from, std::uint64_t offset = 0) {
  auto result = std::string{};
  const auto has_room = from.flush({}, [&](const upload_part& x) {
    CHECK(x.offset == offset + result.size());
    result += x.bytes + (x.is_last ? "." : "");
    return true;
  });
  CHECK(has_room);
  return result;
}

TEST_CASE("upload_buffer: it is at most a window ahead") {
  auto x = upload_buffer{};
  x.append(std::string(upload_window_bytes, 'a') + "bc", true);
  CHECK(flushed(x).empty());
  x.take({});
  CHECK(flushed(x).size() == upload_window_bytes);
  x.take({.uploaded = 1});
  CHECK(flushed(x, upload_window_bytes) == "b");
  x.take({.uploaded = 2});
  CHECK(flushed(x, upload_window_bytes + 1) == "c.");
  CHECK(flushed(x).empty());
}

TEST_CASE("upload_buffer: a full link and another attempt lose nothing") {
  auto x = upload_buffer{};
  x.append("ab", true);
  x.take({.attempt = 1});
  CHECK_FALSE(x.flush({}, [](const upload_part&) { return false; }));
  CHECK(flushed(x) == "ab.");
  x.take({.attempt = 2});
  CHECK(flushed(x) == "ab.");
}

} // namespace
} // namespace troupe::router::test

#include "router/zookeeper/protocol/jute.hpp"

#include "actors/base/bytes.hpp"

#include <array>

namespace troupe::zookeeper {

nullable_bytes jute_reader::data() {
  const auto size = int32();
  return size == -1 ? nullable_bytes{}
                    : std::string{take(static_cast<std::uint32_t>(size))};
}

std::size_t jute_reader::count() {
  const auto size = int32();
  if (size < -1 || std::cmp_greater(size, rest_.size()))
    fail();
  return is_good_ && size > 0 ? static_cast<std::size_t>(size) : 0;
}

void jute_reader::fail() {
  is_good_ = false;
  rest_ = {};
}

std::string_view jute_reader::take(std::size_t size) {
  if (size > rest_.size())
    fail();
  const auto result = rest_.substr(0, size);
  rest_.remove_prefix(result.size());
  return result;
}

std::uint64_t jute_reader::number(std::size_t size) {
  return load_big_endian(take(size));
}

jute_writer& jute_writer::raw(std::string_view x) {
  bytes_ += x;
  return *this;
}

jute_writer& jute_writer::number(std::uint64_t x, std::size_t size) {
  // One append instead of one for each byte: the reply to a large multi has 600,000 numbers.
  auto bytes = std::array<char, sizeof(x)>{};
  for (auto i = bytes.rbegin(); i != bytes.rend(); ++i, x >>= 8U)
    *i = static_cast<char>(x);
  bytes_.append(bytes.data() + bytes.size() - size, size);
  return *this;
}

} // namespace troupe::zookeeper

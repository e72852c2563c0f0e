#include "router/redis/rdb/input.hpp"

#include "router/redis/rdb/format.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

// First bytes of strings that are no lengths: integers of 1, 2 and 4 bytes, and LZF.
constexpr auto first_integer_mark = std::uint8_t{0xc0};
constexpr auto compressed_mark = std::uint8_t{0xc3};

[[nodiscard]] bool is_integer_mark(std::uint8_t x) {
  return x >= first_integer_mark && x < compressed_mark;
}

} // namespace

std::string quoted_name(std::string_view x) {
  constexpr auto shown_max = std::size_t{100};
  auto result = std::string{"\""};
  for (const auto c : x.substr(0, shown_max)) {
    if (c == '"' || c == '\\')
      result += '\\';
    if (c >= ' ' && c <= '~')
      result += c;
    else
      result += fmt::format("\\x{:02x}", static_cast<std::uint8_t>(c));
  }
  return result + (x.size() > shown_max ? "\"..." : "\"");
}

std::uint64_t rdb_input::checksum() const {
  return rdb_checksum(chunk_.substr(0, used_), checksum_);
}

void rdb_input::damaged(std::string_view what) {
  if (is_good())
    failure_ = fail(ec::malformed, fmt::format("{} at offset {}", what, offset()));
}

void rdb_input::stop(error why) {
  if (is_good())
    failure_ = std::move(why);
}

void rdb_input::refuse(std::string why) {
  if (refusal_.empty())
    refusal_ = std::move(why);
}

void rdb_input::refuse_size(std::uint64_t size, std::size_t bytes_max) {
  refuse(
    fmt::format("it has a string of {} bytes, and the limit is {}", size, bytes_max));
}

bool rdb_input::has_bytes() {
  if (used_ == chunk_.size() && source_) {
    checksum_ = checksum();
    before_chunk_ += std::exchange(used_, 0);
    chunk_ = source_();
  }
  return used_ < chunk_.size();
}

bool rdb_input::expect_bytes() {
  if (is_good() && !has_bytes())
    damaged("the data ends too early");
  return is_good();
}

std::uint8_t rdb_input::byte() {
  return expect_bytes() ? static_cast<std::uint8_t>(chunk_[used_++]) : std::uint8_t{0};
}

std::uint64_t rdb_input::little_endian(unsigned size) {
  auto result = std::uint64_t{0};
  for (auto i = 0U; i < size; ++i)
    result |= std::uint64_t{byte()} << 8 * i;
  return result;
}

std::uint64_t rdb_input::big_endian(unsigned size) {
  auto result = std::uint64_t{0};
  for (auto i = 0U; i < size; ++i)
    result = result << 8 | byte();
  return result;
}

std::uint64_t rdb_input::length(std::uint8_t first) {
  if (first < 0x40)
    return first;
  if (first < 0x80)
    return std::uint64_t{first & 0x3fU} << 8 | byte();
  if (first > 0x81)
    damaged("a length has an unknown encoding");
  return big_endian(first == 0x80 ? 4 : 8);
}

void rdb_input::take(std::uint64_t size, std::string* out) {
  while (size > 0 && expect_bytes()) {
    const auto part = chunk_.substr(used_, size);
    if (out != nullptr)
      out->append(part);
    used_ += part.size();
    size -= part.size();
  }
}

std::string_view rdb_input::text(std::string& buffer, std::size_t bytes_max) {
  buffer.clear();
  const auto first = byte();
  if (is_integer_mark(first)) {
    const auto size = 1U << (first - first_integer_mark);
    const auto unused = 64 - 8 * size;
    buffer = std::to_string(
      static_cast<std::int64_t>(little_endian(size) << unused) >> unused);
  } else if (first == compressed_mark) {
    read_compressed(buffer, bytes_max);
  } else {
    const auto size = length(first);
    if (size > bytes_max)
      refuse_size(size, bytes_max);
    take(size, size > bytes_max ? nullptr : &buffer);
  }
  if (!is_good())
    buffer.clear();
  return buffer;
}

void rdb_input::skip_text() {
  const auto first = byte();
  if (is_integer_mark(first))
    return take(1U << (first - first_integer_mark), nullptr);
  if (first != compressed_mark)
    return take(length(first), nullptr);
  const auto packed_size = length();
  length();
  take(packed_size, nullptr);
}

/// LZF is a list of runs. Each has up to 32 new bytes, or says which earlier bytes of the output
/// to repeat.
void rdb_input::read_compressed(std::string& out, std::size_t bytes_max) {
  const auto packed_size = length();
  const auto size = length();
  if (size > bytes_max || size > limits_.unpacked_bytes_max) {
    refuse_size(size, std::min<std::uint64_t>(bytes_max, limits_.unpacked_bytes_max));
    return take(packed_size, nullptr);
  }
  limits_.unpacked_bytes_max -= size;
  const auto begin = offset();
  while (is_good() && offset() - begin < packed_size && out.size() <= size) {
    const auto first = std::size_t{byte()};
    if (first < 32) {
      take(first + 1, &out);
      continue;
    }
    auto count = first >> 5;
    if (count == 7)
      count += byte();
    const auto distance = ((first & 31) << 8 | byte()) + 1;
    if (distance > out.size())
      return damaged("a compressed string refers to bytes before its beginning");
    for (count += 2; count > 0; --count) // The parts may overlap.
      out += out[out.size() - distance];
  }
  if (offset() - begin != packed_size || out.size() != size)
    damaged("a compressed string has a wrong size");
}

} // namespace troupe::router::redis

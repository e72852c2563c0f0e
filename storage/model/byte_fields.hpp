/// Binary serialization for log records and shard messages: little-endian integers, 16-byte ids,
/// and strings with a u32 length prefix. Write each format once, as a function template over `Out`
/// (`byte_counter` or `byte_writer`), so that its measured and written sizes always agree.
#pragma once

#include "actors/base/bytes.hpp"
#include "actors/base/ids.hpp"
#include "storage/model/record.hpp"

#include <bit>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace troupe::storage {

/// Converts between the native byte order and little-endian, in either direction.
template <std::unsigned_integral T>
[[nodiscard]] constexpr T little_endian(T x) {
  if constexpr (std::endian::native == std::endian::little) {
    return x;
  } else {
    auto result = T{0};
    for (std::size_t i = 0; i < sizeof(T); ++i)
      result = static_cast<T>(result << 8 | (x >> (8 * i) & 0xff));
    return result;
  }
}

/// Counts the bytes that `byte_writer` would write.
class byte_counter {
public:
  template <std::unsigned_integral T>
  void number(T) {
    size_ += sizeof(T);
  }
  void id(const uuid& x) { size_ += x.value().size(); }
  void text(std::string_view x) { size_ += sizeof(std::uint32_t) + x.size(); }
  void raw(byte_view x) { size_ += x.size(); }

  [[nodiscard]] std::size_t size() const { return size_; }

private:
  std::size_t size_ = 0;
};

class byte_writer {
public:
  /// Writes fields from `to` on, without bounds checks. @pre the buffer is large enough.
  explicit byte_writer(std::byte* to) : to_{to} {}

  template <std::unsigned_integral T>
  void number(T x) {
    x = little_endian(x);
    std::memcpy(to_, &x, sizeof(T));
    to_ += sizeof(T);
  }
  void id(const uuid& x) { raw(std::as_bytes(std::span{x.value()})); }
  /// @pre `x` is shorter than 4 GiB.
  void text(std::string_view x) {
    number(static_cast<std::uint32_t>(x.size()));
    raw(as_bytes(x));
  }
  void raw(byte_view x) {
    if (!x.empty()) // g++ 12 turns `std::ranges::copy` into a loop over single bytes.
      std::memcpy(to_, x.data(), x.size());
    to_ += x.size();
  }

  [[nodiscard]] const std::byte* end() const { return to_; }

private:
  std::byte* to_;
};

/// Reads fields from untrusted bytes. Past the end, fields are 0 or empty, and `failed` is true.
class byte_reader {
public:
  explicit byte_reader(byte_view from) : rest_{from} {}

  template <std::unsigned_integral T>
  [[nodiscard]] T number() {
    auto result = T{0};
    if (const auto bytes = take(sizeof(T)); !bytes.empty())
      std::memcpy(&result, bytes.data(), sizeof(T));
    return little_endian(result);
  }
  [[nodiscard]] uuid id() {
    auto result = uuid::bytes{};
    if (const auto bytes = take(result.size()); !bytes.empty())
      std::memcpy(result.data(), bytes.data(), result.size());
    return uuid{result};
  }
  [[nodiscard]] std::string_view text() { return as_text(take(number<std::uint32_t>())); }

  /// Reads a u32 count of items, each of at least `item_bytes_min` (not 0) bytes. Sets `failed` and
  /// returns 0 if they would not fit, so that nobody can make the reader allocate more than it was
  /// sent.
  [[nodiscard]] std::size_t count(std::size_t item_bytes_min) {
    const auto result = std::size_t{number<std::uint32_t>()};
    if (result <= rest_.size() / item_bytes_min)
      return result;
    fail_now();
    return 0;
  }

  [[nodiscard]] byte_view rest() const { return rest_; }
  [[nodiscard]] bool failed() const { return failed_; }

  /// Whether all bytes were read, and no more.
  [[nodiscard]] bool done() const { return !failed_ && rest_.empty(); }

private:
  byte_view take(std::size_t size) {
    if (size > rest_.size()) {
      fail_now();
      return {};
    }
    const auto result = rest_.first(size);
    rest_ = rest_.subspan(size);
    return result;
  }
  void fail_now() {
    failed_ = true;
    rest_ = {};
  }

  byte_view rest_;
  bool failed_ = false;
};

/// Calls `put(out)` twice, to measure and then to write, and returns the written bytes.
template <class Put>
[[nodiscard]] std::string written_by(const Put& put) {
  auto counter = byte_counter{};
  put(counter);
  auto result = std::string(counter.size(), '\0');
  auto out = byte_writer{std::as_writable_bytes(std::span{result}).data()};
  put(out);
  return result;
}

// -- values that several formats contain

template <class Out>
void put_client(Out& out, const client_id& x) {
  out.id(x.node.value());
  out.number(x.incarnation.value());
  out.number(x.connection);
}

[[nodiscard]] inline client_id get_client(byte_reader& in) {
  return {
    node_id{in.id()}, incarnation{in.number<std::uint64_t>()},
    in.number<std::uint64_t>()};
}

template <class Out>
void put_range(Out& out, const slot_range& x) {
  out.number(x.first.value());
  out.number(x.last.value());
}

/// Reads an inclusive range of hash slots. Returns false if it is reversed or out of bounds.
[[nodiscard]] inline bool get_range(byte_reader& in, slot_range& out) {
  out.first = slot{in.number<std::uint16_t>()};
  out.last = slot{in.number<std::uint16_t>()};
  return out.first <= out.last && out.last < slot{slot_count};
}

} // namespace troupe::storage

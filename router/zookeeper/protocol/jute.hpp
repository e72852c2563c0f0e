/// Reads and writes Jute, ZooKeeper's encoding: big-endian integers, size-prefixed texts and lists.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::zookeeper {

/// A Jute buffer. Clients distinguish null (size -1) from empty data.
using nullable_bytes = std::optional<std::string>;

[[nodiscard]] inline std::size_t size_of(const nullable_bytes& x) {
  return x ? x->size() : 0;
}

/// Reads untrusted bytes. After a failure, all values are zero or empty.
class jute_reader {
public:
  explicit jute_reader(std::string_view bytes) : rest_{bytes} {}

  bool flag() { return number(1) != 0; }
  std::int32_t int32() { return static_cast<std::int32_t>(number(4)); }
  std::int64_t int64() { return static_cast<std::int64_t>(number(8)); }

  /// Reads a string, as a view into the input. Null counts as empty.
  std::string_view text() { return take(count()); }
  nullable_bytes data();

  /// Reads the size of a list. Fails if it exceeds the number of bytes left.
  std::size_t count();

  void fail(); ///< Marks the input as malformed: `is_good` becomes false.
  [[nodiscard]] bool is_good() const { return is_good_; }
  [[nodiscard]] std::string_view rest() const { return rest_; }

private:
  std::string_view take(std::size_t size);
  std::uint64_t number(std::size_t size);

  std::string_view rest_;
  bool is_good_ = true;
};

class jute_writer {
public:
  jute_writer& flag(bool x) { return number(x ? 1 : 0, 1); }
  jute_writer& int32(std::int32_t x) { return number(static_cast<std::uint32_t>(x), 4); }
  jute_writer& int64(std::int64_t x) { return number(static_cast<std::uint64_t>(x), 8); }
  jute_writer& count(std::size_t x) { return number(x, 4); }
  jute_writer& text(std::string_view x) { return count(x.size()).raw(x); }
  jute_writer& data(const nullable_bytes& x) { return x ? text(*x) : int32(-1); }
  jute_writer& raw(std::string_view x); ///< Appends without a size prefix.

  template <class Enum>
  jute_writer& code(Enum x) {
    return int32(static_cast<std::int32_t>(x));
  }

  [[nodiscard]] std::size_t size() const { return bytes_.size(); }
  [[nodiscard]] std::string take() { return std::exchange(bytes_, {}); }

private:
  jute_writer& number(std::uint64_t x, std::size_t size);

  std::string bytes_;
};

/// Puts the size before a message.
[[nodiscard]] inline std::string framed(std::string_view x) {
  return jute_writer{}.text(x).take();
}

} // namespace troupe::zookeeper

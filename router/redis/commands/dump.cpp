#include "router/redis/commands/dump.hpp"

#include "actors/base/bytes.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

namespace troupe::router {

namespace {

// dump    = type value version:u16 crc64        ; little-endian
// length  = 1 byte below 64 | 2 bytes, the first from 64 | 0x80 u32, big-endian | packed
enum class dump_type : std::uint8_t { string = 0, hash = 4, packed_hash = 16 };

constexpr auto footer_bytes = std::size_t{10};
constexpr auto dump_version = std::uint8_t{6}; // The first with a checksum.

constexpr auto crc64_table = [] {
  constexpr auto polynomial = std::uint64_t{0x95ac9329ac4bc9b5}; // Jones, reflected.
  auto result = std::array<std::uint64_t, 256>{};
  for (std::size_t i = 0; i < result.size(); ++i) {
    auto x = std::uint64_t{i};
    for (auto bit = 0; bit < 8; ++bit)
      x = x >> 1 ^ ((x & 1) != 0 ? polynomial : 0);
    result.at(i) = x;
  }
  return result;
}();

std::uint64_t crc64(std::string_view bytes) {
  auto result = std::uint64_t{0};
  for (const auto c : bytes)
    result = result >> 8 ^ crc64_table[(result ^ static_cast<std::uint8_t>(c)) & 0xff];
  return result;
}

void put_length(std::string& out, std::size_t x) {
  out += '\x80';
  for (auto shift = 24; shift >= 0; shift -= 8)
    out += static_cast<char>(x >> shift);
}

void put_text(std::string& out, std::string_view x) {
  put_length(out, x.size());
  out += x;
}

struct value_writer {
  std::string& out;

  void operator()(const std::string& x) const {
    out += static_cast<char>(dump_type::string);
    put_text(out, x);
  }
  void operator()(const fields_and_values& x) const {
    out += static_cast<char>(dump_type::hash);
    put_length(out, x.size());
    for (const auto& [field, value] : x) {
      put_text(out, field);
      put_text(out, value);
    }
  }
};

/// Reads untrusted bytes. After the first error, `failed` is true and results are empty.
class dump_reader {
public:
  /// `unpacked_max`: for all compressed texts together. A few bytes can stand for many.
  explicit dump_reader(std::string_view bytes, std::size_t unpacked_max = 0)
      : rest_{bytes}, unpacked_max_{unpacked_max} {}

  [[nodiscard]] bool failed() const { return failed_; }
  [[nodiscard]] bool at_end() const { return rest_.empty(); }

  std::string_view take(std::size_t size) {
    if (size > rest_.size()) {
      failed_ = true;
      rest_ = {};
      return {};
    }
    const auto result = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return result;
  }

  std::uint8_t byte() {
    const auto found = take(1);
    return found.empty() ? std::uint8_t{0} : static_cast<std::uint8_t>(found[0]);
  }

  /// A little-endian integer with a sign.
  std::int64_t integer(unsigned size) {
    auto result = std::uint64_t{0};
    for (auto i = 0U; i < size; ++i)
      result |= std::uint64_t{byte()} << 8 * i;
    const auto unused = 64 - 8 * size;
    return static_cast<std::int64_t>(result << unused) >> unused;
  }

  std::size_t length() { return length(byte()); }

  std::string text() {
    const auto first = byte();
    switch (first) {
      case 0xc0:
        return std::to_string(integer(1));
      case 0xc1:
        return std::to_string(integer(2));
      case 0xc2:
        return std::to_string(integer(4));
      case 0xc3:
        return compressed_text();
      default:
        return std::string{take(length(first))};
    }
  }

private:
  std::size_t big_endian(unsigned size) {
    auto result = std::size_t{0};
    for (auto i = 0U; i < size; ++i)
      result = result << 8 | byte();
    return result;
  }

  std::size_t length(std::uint8_t first) {
    if (first < 0x40)
      return first;
    if (first < 0x80)
      return std::size_t{first & 0x3fU} << 8 | byte();
    failed_ = failed_ || first > 0x81;
    return big_endian(first == 0x80 ? 4 : 8);
  }

  std::string compressed_text();

  std::string_view rest_;
  std::size_t unpacked_max_;
  bool failed_ = false;
};

/// Decompresses LZF: a list of items. Each item has up to 32 new bytes, or says which
/// earlier bytes of the output to repeat.
std::string dump_reader::compressed_text() {
  const auto packed_size = length();
  const auto size = length();
  if (size > unpacked_max_) {
    failed_ = true;
    return {};
  }
  unpacked_max_ -= size;
  auto in = dump_reader{take(packed_size)};
  auto result = std::string{};
  while (!in.at_end() && result.size() <= size) {
    const auto first = std::size_t{in.byte()};
    if (first < 32) {
      result += in.take(first + 1);
      continue;
    }
    auto count = first >> 5;
    if (count == 7)
      count += in.byte();
    const auto distance = ((first & 31) << 8 | in.byte()) + 1;
    if (distance > result.size()) {
      failed_ = true;
      return {};
    }
    for (count += 2; count > 0; --count) // The parts may overlap.
      result += result[result.size() - distance];
  }
  failed_ = failed_ || in.failed() || result.size() != size;
  return result;
}

/// One element of a listpack. Its own size follows it, for readers from the end.
std::string packed_element(dump_reader& in) {
  const auto first = std::size_t{in.byte()};
  auto head = std::size_t{1};
  auto size = std::size_t{0};
  auto result = std::string{};
  if (first < 0x80) {
    result = std::to_string(first);
  } else if (first < 0xc0) {
    size = first & 0x3f;
    result = in.take(size);
  } else if (first < 0xe0) {
    const auto number = static_cast<int>((first & 0x1f) << 8 | in.byte());
    result = std::to_string(number >= 1 << 12 ? number - (1 << 13) : number);
    size = 1;
  } else if (first < 0xf0) {
    size = (first & 0x0f) << 8 | in.byte();
    result = in.take(size);
    head = 2;
  } else if (first == 0xf0) {
    size = static_cast<std::size_t>(in.integer(4)) & 0xffff'ffff;
    result = in.take(size);
    head = 5;
  } else { // 0xf1 to 0xf4: 16, 24, 32 and 64 bits.
    constexpr auto sizes = std::array{2U, 3U, 4U, 8U};
    size = sizes[(first - 0xf1) % sizes.size()];
    result = std::to_string(in.integer(static_cast<unsigned>(size)));
  }
  const auto all = head + size;
  constexpr auto steps = std::array<std::size_t, 4>{128, 16'383, 2'097'151, 268'435'455};
  in.take(1 + static_cast<std::size_t>(std::ranges::count_if(steps, [all](std::size_t x) {
            return all >= x;
          })));
  return result;
}

std::optional<fields_and_values> read_packed_hash(std::string_view bytes) {
  constexpr auto header_bytes = std::size_t{6};
  constexpr auto end_mark = '\xff';
  if (bytes.size() <= header_bytes || bytes.back() != end_mark)
    return std::nullopt;
  auto in = dump_reader{bytes.substr(header_bytes, bytes.size() - header_bytes - 1)};
  auto result = fields_and_values{};
  while (!in.at_end()) {
    auto field = packed_element(in);
    auto value = packed_element(in);
    result.emplace_back(std::move(field), std::move(value));
  }
  return in.failed() ? std::nullopt : std::optional{std::move(result)};
}

std::optional<fields_and_values> read_plain_hash(dump_reader& in) {
  auto result = fields_and_values{};
  for (auto count = in.length(); count > 0 && !in.failed(); --count) {
    auto field = in.text();
    auto value = in.text();
    result.emplace_back(std::move(field), std::move(value));
  }
  return result;
}

} // namespace

std::string dump(const dumped_value& x) {
  auto result = std::string{};
  std::visit(value_writer{result}, x);
  result += static_cast<char>(dump_version);
  result += '\0';
  auto sum = std::array<std::byte, 8>{};
  store_u64(sum.data(), crc64(result));
  return result.append(as_text(sum));
}

bool is_dump(std::string_view bytes) {
  if (bytes.size() <= footer_bytes)
    return false;
  const auto sum_at = bytes.size() - 8;
  return load_u64(as_bytes(bytes).data() + sum_at) == crc64(bytes.substr(0, sum_at));
}

std::optional<dumped_value> read_dump(std::string_view bytes, std::size_t unpacked_max) {
  auto in = dump_reader{bytes.substr(0, bytes.size() - footer_bytes), unpacked_max};
  const auto type = dump_type{in.byte()};
  if (type == dump_type::string) {
    auto result = in.text();
    return in.failed() ? std::nullopt : std::optional<dumped_value>{std::move(result)};
  }
  auto result = std::optional<fields_and_values>{};
  if (type == dump_type::hash)
    result = read_plain_hash(in);
  else if (type == dump_type::packed_hash)
    result = read_packed_hash(in.text());
  if (!result || result->empty() || in.failed())
    return std::nullopt;
  return std::move(*result);
}

} // namespace troupe::router

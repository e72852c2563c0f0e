#include "router/redis/rdb/packed.hpp"

#include "actors/base/bytes.hpp"
#include "router/redis/protocol/integer.hpp"

#include <algorithm>
#include <charconv>

namespace troupe::router::redis {

namespace {

constexpr auto packed_end_mark = '\xff';
constexpr auto packed_count_max = std::uint64_t{0xffff}; // Means "this many or more".
constexpr auto long_length_mark = std::uint64_t{254};    // In ziplists and zipmaps.

/// An element of a listpack ends with its size, for readers from the end. Returns how many bytes
/// that takes. Redis changes to the next width one early, except at the first step.
unsigned back_length_bytes(std::size_t size) {
  constexpr auto steps = std::array<std::size_t, 4>{128, 16'383, 2'097'151, 268'435'455};
  return 1 + static_cast<unsigned>(std::ranges::count_if(steps, [size](std::size_t x) {
           return size >= x;
         }));
}

} // namespace

container_reader::container_reader(packing form, std::string_view bytes)
    : form_{form}, rest_{bytes} {
  if (form != packing::intset) {
    is_good_ = rest_.ends_with(packed_end_mark);
    rest_.remove_suffix(is_good_ ? 1 : 0);
  }
  read_header(bytes.size());
}

void container_reader::read_header(std::size_t size) {
  if (form_ == packing::intset) {
    const auto width = unsigned_of(4);
    count_ = unsigned_of(4);
    is_good_ = is_good_ && (width == 2 || width == 4 || width == 8);
    width_ = is_good_ ? static_cast<unsigned>(width) : 2;
  } else if (form_ == packing::zipmap) {
    if (const auto pair_count = unsigned_of(1); pair_count < long_length_mark)
      count_ = 2 * pair_count;
  } else {
    if (unsigned_of(4) != size)
      is_good_ = false;
    if (form_ == packing::ziplist)
      take(4); // The offset of the last element.
    if (const auto count = unsigned_of(2); count < packed_count_max)
      count_ = count;
  }
}

std::string_view container_reader::take(std::uint64_t size) {
  is_good_ = is_good_ && size <= rest_.size();
  const auto result = rest_.substr(0, is_good_ ? size : 0);
  rest_.remove_prefix(result.size());
  return result;
}

std::uint64_t container_reader::unsigned_of(unsigned size) {
  return load_little_endian(take(size));
}

std::int64_t container_reader::signed_of(unsigned size) {
  const auto unused = 64 - 8 * size;
  return static_cast<std::int64_t>(unsigned_of(size) << unused) >> unused;
}

container_reader::element container_reader::read_ziplist() {
  if (unsigned_of(1) == long_length_mark) // The size of the element before.
    take(4);
  const auto first = unsigned_of(1);
  if (first < 0x40)
    return {take(first)};
  if (first < 0x80)
    return {take((first & 0x3f) << 8 | unsigned_of(1))};
  if (first < 0xc0) {
    auto size = std::uint64_t{0};
    for (auto i = 0; i < 4; ++i)
      size = size << 8 | unsigned_of(1);
    return {take(size)};
  }
  if (first > 0xf0 && first < 0xfe)
    return {{}, static_cast<std::int64_t>(first - 0xf1)};
  if (first == 0xfe)
    return {{}, signed_of(1)};
  constexpr auto sizes = std::array{2U, 4U, 8U, 3U};
  is_good_ = is_good_ && (first & 0x0f) == 0;
  return {{}, signed_of(sizes.at(first >> 4 & 3))};
}

container_reader::element container_reader::read_listpack() {
  const auto before = rest_.size();
  const auto first = unsigned_of(1);
  auto result = element{};
  if (first < 0x80) {
    result.number = static_cast<std::int64_t>(first);
  } else if (first < 0xc0) {
    result.text = take(first & 0x3f);
  } else if (first < 0xe0) {
    const auto bits = static_cast<std::int64_t>((first & 0x1f) << 8 | unsigned_of(1));
    result.number = bits >= 1 << 12 ? bits - (1 << 13) : bits;
  } else if (first < 0xf0) {
    result.text = take((first & 0x0f) << 8 | unsigned_of(1));
  } else if (first == 0xf0) {
    result.text = take(unsigned_of(4));
  } else if (first <= 0xf4) {
    constexpr auto sizes = std::array{2U, 3U, 4U, 8U};
    result.number = signed_of(sizes.at(first - 0xf1));
  } else {
    is_good_ = false;
  }
  take(back_length_bytes(before - rest_.size()));
  return result;
}

container_reader::element container_reader::read_zipmap() {
  auto size = unsigned_of(1);
  is_good_ = is_good_ && size <= long_length_mark;
  if (size == long_length_mark)
    size = unsigned_of(4);
  const auto is_value = read_count_ % 2 != 0;
  const auto unused = is_value ? unsigned_of(1) : 0;
  const auto result = take(size);
  take(unused);
  return {result};
}

container_reader::element container_reader::read() {
  auto result = element{};
  if (form_ == packing::listpack)
    result = read_listpack();
  else if (form_ == packing::ziplist)
    result = read_ziplist();
  else if (form_ == packing::zipmap)
    result = read_zipmap();
  else
    result.number = signed_of(width_);
  ++read_count_;
  return result;
}

std::string_view container_reader::next(integer_digits& digits) {
  const auto x = read();
  if (!x.number)
    return x.text;
  return {
    digits.data(),
    std::to_chars(digits.data(), digits.data() + digits.size(), *x.number).ptr};
}

std::int64_t container_reader::next_integer() {
  const auto x = read();
  const auto result = x.number ? x.number : parse_integer(x.text);
  is_good_ = is_good_ && result.has_value();
  return result.value_or(0);
}

void listpack_writer::add(std::string_view x) {
  const auto begin = elements_.size();
  if (x.size() < 0x40) {
    elements_ += static_cast<char>(0x80 | x.size());
  } else {
    elements_ += '\xf0';
    append_little_endian(elements_, x.size(), 4);
  }
  elements_ += x;
  end_element(begin);
}

void listpack_writer::add(std::int64_t x) {
  const auto begin = elements_.size();
  if (x >= 0 && x < 0x80) {
    elements_ += static_cast<char>(x);
  } else {
    const auto is_short = x == static_cast<std::int16_t>(x);
    elements_ += is_short ? '\xf1' : '\xf4';
    append_little_endian(elements_, static_cast<std::uint64_t>(x), is_short ? 2 : 8);
  }
  end_element(begin);
}

void listpack_writer::end_element(std::size_t begin) {
  const auto size = elements_.size() - begin;
  const auto width = back_length_bytes(size);
  for (auto i = width; i-- > 0;)
    elements_
      += static_cast<char>((size >> 7 * i & 0x7f) | (i + 1 == width ? 0U : 0x80U));
  ++count_;
}

void listpack_writer::append(const listpack_writer& other) {
  elements_ += other.elements_;
  count_ += other.count_;
}

std::string listpack_writer::finish() const {
  constexpr auto frame_bytes = std::size_t{7};
  auto result = std::string{};
  append_little_endian(result, elements_.size() + frame_bytes, 4);
  append_little_endian(result, std::min<std::uint64_t>(count_, packed_count_max), 2);
  result += elements_;
  result += packed_end_mark;
  return result;
}

} // namespace troupe::router::redis

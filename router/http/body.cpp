#include "router/http/body.hpp"

#include "actors/base/encoding.hpp"
#include "router/http/characters.hpp"

#include <algorithm>
#include <limits>

namespace troupe::router {

namespace {

// For the extensions and trailers of one body.
constexpr std::uint32_t dropped_max = 8'192;

} // namespace

body_reader::body_reader(body_kind kind, std::uint64_t bytes) : left_{bytes} {
  if (kind == body_kind::length && bytes > 0)
    at_ = place::payload;
  else if (kind == body_kind::chunked)
    at_ = place::size_begin;
  else if (kind == body_kind::until_close)
    at_ = place::endless;
}

body_reader::piece body_reader::next(std::string_view input) {
  if (at_ == place::endless)
    return {input, input.size()};
  auto used = std::size_t{0};
  while (used < input.size() && !done() && !broken()) {
    if (at_ == place::payload || at_ == place::chunk) {
      auto result = take_payload(input.substr(used));
      result.used += used;
      return result;
    }
    at_ = after(input[used++]);
  }
  return {{}, used};
}

body_reader::piece body_reader::take_payload(std::string_view input) {
  const auto count
    = static_cast<std::size_t>(std::min<std::uint64_t>(left_, input.size()));
  left_ -= count;
  if (left_ == 0)
    at_ = at_ == place::chunk ? place::after_chunk : place::end;
  return {input.substr(0, count), count};
}

body_reader::place body_reader::after(char x) {
  const auto if_is
    = [x](char wanted, place next) { return x == wanted ? next : place::broken; };
  const auto drop = [&](place next) {
    return ++dropped_ <= dropped_max && is_text({&x, 1}) ? next : place::broken;
  };
  switch (at_) {
    case place::size_begin:
    case place::size:
      return after_size(x);
    case place::blanks:
      return x == ' ' || x == '\t' ? drop(place::blanks) : if_is(';', place::extension);
    case place::extension:
      if (x == '"')
        return drop(place::quoted);
      return x == '\r' ? place::size_end : drop(place::extension);
    case place::quoted:
      return drop(
        x == '"'    ? place::extension
        : x == '\\' ? place::escaped
                    : place::quoted);
    case place::escaped:
      return drop(place::quoted);
    case place::size_end:
      return if_is('\n', left_ > 0 ? place::chunk : place::line_begin);
    case place::after_chunk:
      return if_is('\r', place::chunk_end);
    case place::chunk_end:
      return if_is('\n', place::size_begin);
    case place::line_begin:
      if (x == '\r')
        return place::last_end;
      return is_token({&x, 1}) ? drop(place::trailer) : place::broken;
    case place::trailer:
      return x == '\r' ? place::trailer_end : drop(place::trailer);
    case place::trailer_end:
      return if_is('\n', place::line_begin);
    case place::last_end:
      return if_is('\n', place::end);
    default:
      return place::broken;
  }
}

body_reader::place body_reader::after_size(char x) {
  if (const auto digit = hex_digit(x); digit >= 0)
    return after_digit(digit);
  if (at_ == place::size_begin)
    return place::broken;
  if (x == ' ' || x == '\t')
    return place::blanks;
  if (x == ';')
    return place::extension;
  return x == '\r' ? place::size_end : place::broken;
}

body_reader::place body_reader::after_digit(int digit) {
  if (left_ > std::numeric_limits<std::uint64_t>::max() >> 4)
    return place::broken;
  left_ = left_ << 4 | static_cast<std::uint64_t>(digit);
  return place::size;
}

} // namespace troupe::router

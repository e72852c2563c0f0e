#include "router/redis/protocol/reply.hpp"

#include <array>
#include <charconv>

namespace troupe::router::redis {

namespace {

// Single characters are appended without a call.
void put_line_end(std::string& out) {
  out += '\r';
  out += '\n';
}

void put_number_line(std::string& out, char type, std::int64_t number) {
  out += type;
  if (number >= 0 && number < 100) { // Most lengths.
    if (number >= 10)
      out += static_cast<char>('0' + number / 10);
    out += static_cast<char>('0' + number % 10);
  } else {
    auto digits = std::array<char, 20>{}; // Enough for the smallest number and its sign.
    const auto* end = std::to_chars(digits.begin(), digits.end(), number).ptr;
    out.append(digits.data(), static_cast<std::size_t>(end - digits.data()));
  }
  put_line_end(out);
}

void put_line(std::string& out, char type, std::string_view text) {
  out += type;
  for (auto c : text)
    out += c == '\r' || c == '\n' ? ' ' : c;
  put_line_end(out);
}

} // namespace

void put_simple(std::string& out, std::string_view text) { put_line(out, '+', text); }

void put_error(std::string& out, std::string_view text) { put_line(out, '-', text); }

void put_integer(std::string& out, std::int64_t number) {
  put_number_line(out, ':', number);
}

void put_bulk(std::string& out, std::string_view bytes) {
  put_number_line(out, '$', static_cast<std::int64_t>(bytes.size()));
  out += bytes;
  put_line_end(out);
}

void put_nil(std::string& out) { out += "$-1\r\n"; }

void put_array(std::string& out, std::size_t count) {
  put_number_line(out, '*', static_cast<std::int64_t>(count));
}

void put_lines(std::string& out, std::span<const std::string_view> lines) {
  put_array(out, lines.size());
  for (const auto x : lines)
    put_simple(out, x);
}

void put_pair(std::string& out, std::string_view name, std::string_view value) {
  put_bulk(out, name);
  put_bulk(out, value);
}

void put_number_pair(std::string& out, std::string_view name, std::uint64_t value) {
  put_bulk(out, name);
  put_integer(out, static_cast<std::int64_t>(value));
}

void put_null(std::string& out, resp_version in) {
  out += in == resp_version::two ? "$-1\r\n" : "_\r\n";
}

void put_null_array(std::string& out, resp_version in) {
  out += in == resp_version::two ? "*-1\r\n" : "_\r\n";
}

void put_map(std::string& out, resp_version in, std::size_t pair_count) {
  if (in == resp_version::two)
    put_array(out, 2 * pair_count);
  else
    put_number_line(out, '%', static_cast<std::int64_t>(pair_count));
}

void put_set(std::string& out, resp_version in, std::size_t count) {
  put_number_line(
    out, in == resp_version::two ? '*' : '~', static_cast<std::int64_t>(count));
}

void put_push(std::string& out, resp_version in, std::size_t count) {
  put_number_line(
    out, in == resp_version::two ? '*' : '>', static_cast<std::int64_t>(count));
}

void put_double(std::string& out, resp_version in, double x) {
  auto digits = std::array<char, 32>{};
  const auto* end
    = std::to_chars(digits.begin(), digits.end(), x, std::chars_format::general, 17).ptr;
  const auto text
    = std::string_view{digits.data(), static_cast<std::size_t>(end - digits.data())};
  if (in == resp_version::two)
    put_bulk(out, text);
  else
    put_line(out, ',', text);
}

void put_verbatim(std::string& out, resp_version in, std::string_view text) {
  if (in == resp_version::two)
    return put_bulk(out, text);
  constexpr auto kind = std::string_view{"txt:"};
  put_number_line(out, '=', static_cast<std::int64_t>(kind.size() + text.size()));
  out.append(kind).append(text);
  put_line_end(out);
}

std::string null_reply(resp_version in) {
  auto result = std::string{};
  put_null(result, in);
  return result;
}

std::string null_array_reply(resp_version in) {
  auto result = std::string{};
  put_null_array(result, in);
  return result;
}

std::string simple_reply(std::string_view text) {
  auto result = std::string{};
  put_simple(result, text);
  return result;
}

std::string error_reply(std::string_view text) {
  auto result = std::string{};
  put_error(result, text);
  return result;
}

std::string integer_reply(std::int64_t number) {
  auto result = std::string{};
  put_integer(result, number);
  return result;
}

std::string bulk_reply(std::string_view bytes) {
  auto result = std::string{};
  result.reserve(bytes.size() + 32);
  put_bulk(result, bytes);
  return result;
}

std::string verbatim_reply(resp_version in, std::string_view text) {
  auto result = std::string{};
  put_verbatim(result, in, text);
  return result;
}

std::string nil_reply() { return "$-1\r\n"; }

} // namespace troupe::router::redis

#include "router/front/routes/static_file.hpp"

#include "router/http/response.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cstddef>
#include <optional>
#include <utility>

namespace troupe::router {

namespace {

constexpr auto types = std::to_array<std::pair<std::string_view, std::string_view>>({
  {"css", "text/css"},          {"csv", "text/csv"},         {"gif", "image/gif"},
  {"htm", "text/html"},         {"html", "text/html"},       {"ico", "image/x-icon"},
  {"jpeg", "image/jpeg"},       {"jpg", "image/jpeg"},       {"js", "text/javascript"},
  {"json", "application/json"}, {"map", "application/json"}, {"md", "text/markdown"},
  {"mjs", "text/javascript"},   {"mp4", "video/mp4"},        {"pdf", "application/pdf"},
  {"png", "image/png"},         {"svg", "image/svg+xml"},    {"txt", "text/plain"},
  {"wasm", "application/wasm"}, {"webm", "video/webm"},      {"webp", "image/webp"},
  {"woff", "font/woff"},        {"woff2", "font/woff2"},     {"xml", "text/xml"},
  {"zip", "application/zip"},
});

struct range {
  std::uint64_t first;
  std::uint64_t bytes;
};

std::optional<std::uint64_t> number_in(std::string_view text) {
  auto result = std::uint64_t{0};
  const auto* end = text.data() + text.size();
  const auto [rest, wrong] = std::from_chars(text.data(), end, result);
  if (rest != end || wrong != std::errc{})
    return std::nullopt;
  return result;
}

/// Reads "bytes=0-99", "bytes=100-" or "bytes=-100". Returns nothing if the whole file is to
/// be sent, and a range of 0 bytes if there is nothing to send.
std::optional<range> range_in(std::string_view text, std::uint64_t size) {
  constexpr auto unit = std::string_view{"bytes="};
  const auto dash = text.find('-');
  if (!text.starts_with(unit) || dash == std::string_view::npos)
    return std::nullopt;
  const auto first = number_in(text.substr(unit.size(), dash - unit.size()));
  const auto last = number_in(text.substr(dash + 1));
  const auto has_first = dash > unit.size();
  const auto has_last = dash + 1 < text.size();
  if ((has_first && !first) || (has_last && !last) || (!has_first && !has_last))
    return std::nullopt;
  if (!has_first)
    return range{size - std::min(*last, size), std::min(*last, size)};
  if (has_last && *last < *first)
    return std::nullopt;
  if (*first >= size)
    return range{0, 0};
  return range{*first, (has_last ? std::min(*last, size - 1) : size - 1) - *first + 1};
}

std::string tag_of(const file_facts& x) {
  auto text = std::array<char, 40>{};
  auto* at = text.data();
  auto* end = at + text.size();
  at = std::to_chars(at, end, x.changed.time_since_epoch().count(), 16).ptr;
  *at++ = '-';
  at = std::to_chars(at, end, x.bytes, 16).ptr;
  return "\"" + std::string{text.data(), at} + "\"";
}

/// Whether the client has this version of the file.
bool is_known(const file_wish& x, const std::string& tag, const std::string& date) {
  if (!x.known_tags.empty())
    return x.known_tags == "*" || x.known_tags.find(tag) != std::string::npos;
  return x.known_date == date;
}

} // namespace

file_wish::file_wish(const request_head& x)
    : is_head{x.method == "HEAD"}, known_tags{x.find("if-none-match")},
      known_date{x.find("if-modified-since")}, condition{x.find("if-range")},
      range{x.find("range")} {}

file_answer answer_with_file(const file_wish& x, const file_facts& file) {
  const auto tag = tag_of(file);
  const auto date = http_date(file.changed);
  auto result = file_answer{.bytes = file.bytes};
  append_field("ETag", tag, result.fields);
  append_field("Last-Modified", date, result.fields);
  if (is_known(x, tag, date)) {
    result.status = 304;
    result.bytes = 0;
    return result;
  }
  append_field("Accept-Ranges", "bytes", result.fields);
  const auto wants_part
    = x.condition.empty() || x.condition == tag || x.condition == date;
  const auto part = wants_part ? range_in(x.range, file.bytes) : std::nullopt;
  if (part) {
    result.status = part->bytes > 0 ? 206 : 416;
    result.first = part->first;
    result.bytes = part->bytes;
    const auto which = part->bytes > 0 ? std::to_string(part->first) + "-"
                                           + std::to_string(part->first + part->bytes - 1)
                                       : std::string{"*"};
    append_field(
      "Content-Range", "bytes " + which + "/" + std::to_string(file.bytes),
      result.fields);
  }
  if (result.status != 416)
    append_field("Content-Type", type_of_file(file.path), result.fields);
  append_field("Content-Length", result.bytes, result.fields);
  if (x.is_head)
    result.bytes = 0;
  return result;
}

std::string_view type_of_file(std::string_view path) {
  const auto dot = path.rfind('.');
  const auto ending = dot == std::string_view::npos ? "" : path.substr(dot + 1);
  const auto found = std::ranges::find(
    types, ending, &std::pair<std::string_view, std::string_view>::first);
  return found != types.end() ? found->second : "application/octet-stream";
}

std::string http_date(wall_point x) {
  using namespace std::chrono;
  constexpr auto days_of_week = std::string_view{"SunMonTueWedThuFriSat"};
  constexpr auto months = std::string_view{"JanFebMarAprMayJunJulAugSepOctNovDec"};
  const auto since = x.time_since_epoch();
  const auto day = floor<days>(since);
  const auto date = year_month_day{sys_days{day}};
  const auto time = hh_mm_ss{floor<seconds>(since - day)};
  const auto two = [](auto number) {
    const auto text = std::to_string(number);
    return text.size() < 2 ? "0" + text : text;
  };
  auto result = std::string{};
  result += days_of_week.substr(std::size_t{3} * weekday{sys_days{day}}.c_encoding(), 3);
  result += ", " + two(unsigned{date.day()}) + " ";
  result += months.substr(std::size_t{3} * (unsigned{date.month()} - 1), 3);
  result += " " + std::to_string(int{date.year()}) + " " + two(time.hours().count()) + ":"
            + two(time.minutes().count()) + ":" + two(time.seconds().count()) + " GMT";
  return result;
}

} // namespace troupe::router

#include "router/redis/commands/stream_text.hpp"

#include "actors/base/text.hpp"
#include "router/redis/protocol/integer.hpp"

#include <array>
#include <cerrno>
#include <charconv>
#include <cstdlib>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

/// Like Redis, it accepts all that strtoull does, except plain negative numbers.
std::optional<std::uint64_t> parse_stream_number(std::string_view text) {
  if (const auto plain = parse_integer(text))
    return *plain < 0 ? std::nullopt : std::optional{static_cast<std::uint64_t>(*plain)};
  const auto copy = std::string{text};
  char* end = nullptr;
  errno = 0;
  const auto result = std::strtoull(copy.c_str(), &end, 10);
  if (errno != 0 || copy.empty() || end != copy.c_str() + copy.size())
    return std::nullopt;
  return result;
}

bool is_exclusive_id(std::string_view text) { return text.size() > 1 && text[0] == '('; }

} // namespace

std::optional<stream_id>
parse_stream_id(std::string_view text, std::uint64_t missing_sequence) {
  constexpr auto text_bytes_max = std::size_t{127};
  if (text.size() > text_bytes_max)
    return std::nullopt;
  const auto dash = text.find('-');
  const auto ms = parse_stream_number(text.substr(0, dash));
  const auto sequence = dash == std::string_view::npos
                          ? std::optional{missing_sequence}
                          : parse_stream_number(text.substr(dash + 1));
  if (!ms || !sequence)
    return std::nullopt;
  return stream_id{*ms, *sequence};
}

std::optional<stream_id>
parse_stream_bound(std::string_view text, std::uint64_t missing_sequence) {
  if (text == "-" || text == "+")
    return text == "-" ? stream_id{} : stream_id_max;
  return parse_stream_id(text, missing_sequence);
}

std::string read_stream_ids(request_arguments words, std::vector<stream_id>& out) {
  for (const auto word : words) {
    const auto id = parse_stream_id(word);
    if (!id)
      return bad_stream_id;
    out.push_back(*id);
  }
  return {};
}

std::string read_first_id(std::string_view text, stream_id& out) {
  const auto is_exclusive = is_exclusive_id(text);
  const auto id
    = is_exclusive ? parse_stream_id(text.substr(1)) : parse_stream_bound(text);
  if (!id)
    return bad_stream_id;
  const auto first = is_exclusive ? id_after(*id) : id;
  out = first.value_or(stream_id{});
  return first ? "" : "ERR invalid start ID for the interval";
}

std::string read_last_id(std::string_view text, stream_id& out) {
  const auto is_exclusive = is_exclusive_id(text);
  const auto id = is_exclusive ? parse_stream_id(text.substr(1), stream_id_max.sequence)
                               : parse_stream_bound(text, stream_id_max.sequence);
  if (!id)
    return bad_stream_id;
  const auto last = is_exclusive ? id_before(*id) : id;
  out = last.value_or(stream_id{});
  return last ? "" : "ERR invalid end ID for the interval";
}

void put_stream_id(std::string& out, stream_id x) {
  constexpr auto digits_max = 20;
  auto text = std::array<char, 2 * digits_max + 2>{};
  auto* end = std::to_chars(text.data(), text.data() + digits_max, x.ms).ptr;
  *end++ = '-';
  end = std::to_chars(end, end + digits_max, x.sequence).ptr;
  put_bulk(out, {text.data(), static_cast<std::size_t>(end - text.data())});
}

void put_stream_entry(std::string& out, stream_id id, stream_fields fields) {
  put_array(out, 2);
  put_stream_id(out, id);
  put_bulk_array(out, fields);
}

void put_stream_entry_at(
  std::string& out, const stored_stream& stream, std::uint64_t index, resp_version in) {
  if (index >= stream.size())
    return put_null(out, in);
  stream.visit(
    index, index + 1, tree_direction::forward,
    [&out](stream_id id, stream_fields fields) {
      put_stream_entry(out, id, fields);
      return false;
    });
}

bool put_stream_entries(
  std::string& out, const stored_stream& stream, std::uint64_t from, std::uint64_t to,
  tree_direction direction, std::size_t size_max) {
  put_array(out, to > from ? to - from : 0);
  stream.visit(from, to, direction, [&](stream_id id, stream_fields fields) {
    put_stream_entry(out, id, fields);
    return out.size() <= size_max;
  });
  return out.size() <= size_max;
}

std::string no_key_or_group(std::string_view key, std::string_view group) {
  return fmt::format("NOGROUP No such key '{}' or consumer group '{}'", key, group);
}

std::string no_such_group(std::string_view key, std::string_view group) {
  return fmt::format("NOGROUP No such consumer group '{}' for key name '{}'", group, key);
}

std::string bad_stream_subcommand(const data_command& x) {
  return fmt::format(
    "ERR unknown subcommand or wrong number of arguments for '{}'. Try {} HELP.",
    x.arguments[0].substr(0, 128),
    upper_case(x.spec->name.substr(0, x.spec->name.find('|'))));
}

} // namespace troupe::router::redis

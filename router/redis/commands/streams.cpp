#include "router/redis/commands/streams.hpp"

#include "actors/base/text.hpp"
#include "router/redis/protocol/integer.hpp"

#include <array>
#include <cerrno>
#include <charconv>
#include <cstdlib>
#include <utility>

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

// -- consumer groups

bool stream_progress::has_gap_from(stream_id first) const {
  const auto gap = history_.max_deleted_id;
  return size_ > 0 && gap != stream_id{} && gap >= first_id_ && gap >= first;
}

std::int64_t stream_progress::added_up_to(stream_id id) const {
  const auto added = history_.entries_added;
  if (added == 0 || id == history_.last_id || (size_ == 0 && id < history_.last_id))
    return static_cast<std::int64_t>(added);
  if (id > history_.last_id || id > first_id_ || has_gap_from({}))
    return -1;
  return static_cast<std::int64_t>(added - size_ + (id == first_id_ ? 1 : 0));
}

// Clients can set the counts to any number, so sums are unsigned: they may wrap around.

void stream_progress::advance(stream_group& group, stream_id id) const {
  if (group.entries_read != -1 && !has_gap_from(id))
    group.entries_read
      = static_cast<std::int64_t>(static_cast<std::uint64_t>(group.entries_read) + 1);
  else if (history_.entries_added > 0)
    group.entries_read = added_up_to(id);
  group.last_id = id;
}

std::optional<std::int64_t> stream_progress::lag_of(const stream_group& group) const {
  if (history_.entries_added == 0)
    return 0;
  const auto is_counted = group.entries_read != -1 && !has_gap_from(group.last_id);
  const auto read = is_counted ? group.entries_read : added_up_to(group.last_id);
  if (read == -1)
    return std::nullopt;
  return static_cast<std::int64_t>(
    history_.entries_added - static_cast<std::uint64_t>(read));
}

stream_consumer meet_consumer(
  stored_stream& stream, const stream_group& group, std::string_view name,
  live_rows& rows, std::string_view key) {
  auto found = stream.groups().find_consumer(group, name);
  if (!found) {
    rows.notify(event_class::stream, "xgroup-createconsumer", key);
    return stream.groups().add_consumer(group, name, rows.wall_ms());
  }
  if (std::exchange(found->seen_ms, rows.wall_ms()) != rows.wall_ms())
    stream.groups().put_consumer(group, *found);
  return *std::move(found);
}

} // namespace troupe::router::redis

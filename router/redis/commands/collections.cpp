#include "router/redis/commands/collections.hpp"

#include "actors/base/text.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/protocol/integer.hpp"

#include <algorithm>
#include <limits>

namespace troupe::router::redis {

std::optional<std::uint64_t> parse_at_least(std::string_view text, std::int64_t least) {
  const auto number = parse_integer(text);
  if (!number || *number < least)
    return std::nullopt;
  return static_cast<std::uint64_t>(*number);
}

std::optional<std::uint64_t> parse_scan_cursor(std::string_view text) {
  if (text.empty())
    return 0;
  const auto is_negative = text.starts_with('-');
  text.remove_prefix(is_negative || text.starts_with('+') ? 1 : 0);
  const auto result = parse_number<std::uint64_t>(text);
  return result && is_negative ? std::optional{0 - *result} : result;
}

std::string check_scan_cursor(request_arguments request, data_command&) {
  return parse_scan_cursor(request[2]) ? "" : "ERR invalid cursor";
}

std::string read_scan_options(request_arguments words, scan_options& out) {
  for (; !words.empty(); words = words.subspan(2)) {
    if (words.size() >= 2 && equals_ignoring_case(words[0], "match")) {
      out.pattern = words[1];
      continue;
    }
    if (words.size() < 2 || !equals_ignoring_case(words[0], "count"))
      return options_are_wrong;
    const auto count = parse_integer(words[1]);
    if (!count || *count < 1)
      return count ? options_are_wrong : not_an_integer;
    out.count = std::min(static_cast<std::uint64_t>(*count), std::uint64_t{100'000});
  }
  return {};
}

std::string read_multi_pop(
  request_arguments words, std::string_view front, std::string_view back,
  multi_pop_options& out) {
  const auto key_count = parse_at_least(words[0], 1);
  if (!key_count)
    return key_count_is_wrong;
  if (*key_count + 1 >= words.size())
    return options_are_wrong;
  out.keys = words.subspan(1, *key_count);
  const auto rest = words.subspan(1 + *key_count);
  out.is_from_back = equals_ignoring_case(rest[0], back);
  if (!out.is_from_back && !equals_ignoring_case(rest[0], front))
    return options_are_wrong;
  if (rest.size() == 1)
    return {};
  if (rest.size() == 2 || !equals_ignoring_case(rest[1], "count"))
    return options_are_wrong;
  out.count = parse_at_least(rest[2], 1).value_or(0);
  if (out.count == 0)
    return "ERR count should be greater than 0";
  return rest.size() == 3 ? "" : options_are_wrong;
}

std::string check_random_count(request_arguments request, std::string_view option) {
  if (request.size() < 3)
    return {};
  const auto count = parse_integer(request[2]);
  if (!count)
    return not_an_integer;
  constexpr auto most = std::numeric_limits<std::int64_t>::max();
  if (*count < -most)
    return fmt::format(
      "ERR value is out of range, value must between -{0} and {0}", most);
  if (request.size() == 3)
    return {};
  if (request.size() > 4 || !equals_ignoring_case(request[3], option))
    return options_are_wrong;
  return *count < -most / 2 || *count > most / 2 ? "ERR value is out of range" : "";
}

random_source random_for(const data_command& x, const live_rows& rows) {
  return random_source{static_cast<std::uint64_t>(x.number) ^ (rows.wall_ms() << 20)};
}

bool element_writer::has_room_for(std::uint64_t count) {
  constexpr auto empty_bulk = std::string_view{"$0\r\n\r\n"};
  is_too_large_ = is_too_large_ || count > most_.bytes / empty_bulk.size();
  return !is_too_large_;
}

bool element_writer::put(std::string_view element) {
  is_too_large_ = is_too_large_ || out_->size() - begin_ + element.size() > most_.bytes;
  if (!is_too_large_)
    put_bulk(*out_, element);
  return !is_too_large_;
}

bool element_writer::finish(std::string_view remedy) {
  if (is_too_large_)
    replace_by_error(
      *out_, begin_,
      fmt::format(
        "ERR the reply exceeds {} (resp.request_max); {}", to_text(most_), remedy));
  return !is_too_large_;
}

bool order_integers(std::vector<set_member>& members) {
  const auto value_of = [](const set_member& x) { return parse_integer(x.name); };
  if (
    members.size() > ordered_integers_max
    || !std::ranges::all_of(
      members, [&](const auto& x) { return value_of(x).has_value(); }))
    return false;
  std::ranges::sort(members, {}, [&](const set_member& x) { return *value_of(x); });
  return true;
}

bool put_members(
  std::string& out, resp_version in, std::vector<set_member> members,
  const string_evaluator_config& limits) {
  order_integers(members);
  auto writer = element_writer{out, limits};
  put_set(out, in, members.size());
  for (const auto& x : members)
    if (!writer.put(x.name))
      break;
  return writer.finish("read sets in parts with SSCAN");
}

std::string too_many_members() {
  return fmt::format(
    "ERR the command would read more than {} members; read sets in parts with SSCAN",
    visited_members_max);
}

} // namespace troupe::router::redis

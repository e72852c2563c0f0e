#include "router/redis/commands/element_replies.hpp"

#include "router/redis/commands/command_rows.hpp"
#include "router/redis/protocol/integer.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::router::redis {

std::optional<std::uint64_t> parse_at_least(std::string_view text, std::int64_t least) {
  const auto number = parse_integer(text);
  if (!number || *number < least)
    return std::nullopt;
  return static_cast<std::uint64_t>(*number);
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

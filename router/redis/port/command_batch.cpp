#include "router/redis/port/command_batch.hpp"

#include <algorithm>
#include <array>
#include <string_view>

namespace troupe::router::redis {

namespace {

// Longer commands have enough work of their own.
constexpr std::size_t batched_argument_count_max = 24;

} // namespace

parsed_commands command_batch::add(
  const resp_parser& input, std::size_t count_max, std::optional<slot> home) {
  const auto first = commands_.size();
  const auto end = std::min(capacity, first + count_max);
  auto arguments = std::array<std::string_view, batched_argument_count_max>{};
  for (auto offset = std::size_t{0}; commands_.size() < end;) {
    const auto next = input.peek(offset, arguments);
    if (
      next.bytes == 0 || !add({arguments.data(), next.argument_count}, next.bytes, home))
      break;
    offset += next.bytes;
  }
  return {commands_.data() + first, commands_.size() - first};
}

bool command_batch::add(
  request_arguments request, std::size_t bytes, std::optional<slot> home) {
  const auto* spec = look_up_command(request).spec;
  if (
    spec == nullptr || !spec->is_data()
    || (spec->keys.first == 0 && spec->find_keys == nullptr))
    return false;
  auto& added = commands_.emplace_back();
  const auto is_valid = parse_data_command(*spec, request, added.what).empty();
  if (is_valid && !home)
    home = common_slot(added.what);
  if (!is_valid || !home) {
    commands_.pop_back();
    return false;
  }
  added.in = *home;
  added.request_bytes = bytes;
  return true;
}

} // namespace troupe::router::redis

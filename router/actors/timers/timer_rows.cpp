#include "router/actors/timers/timer_rows.hpp"

#include "actors/base/bytes.hpp"
#include "router/actors/outbox/outbox_keys.hpp"
#include "router/actors/outbox/outgoing_message.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router {

namespace {

using storage::space;

constexpr auto timer_time_bytes = std::size_t{8};
constexpr auto timer_prefix_bytes = 1 + 2 * timer_time_bytes;

// No Protobuf message begins with it. So a master of a version without timers, which takes all
// rows of the outbox for messages, cannot deliver a timer early.
constexpr auto waiting_timer_byte = '\0';

std::string waiting_timer_key(std::string_view entity, const entity_timer& x) {
  auto result = first_timer_key(x.due_ms);
  append_big_endian(result, x.id, 8);
  result += entity;
  return result;
}

storage::effect due_timer(std::string_view waiting_key, std::string message) {
  auto key
    = std::string{waiting_key.substr(std::min(timer_prefix_bytes, waiting_key.size()))};
  key.append(1, 'w').append(waiting_key.substr(1, timer_prefix_bytes - 1));
  message = with_time(std::move(message), due_of_timer(waiting_key));
  return {std::move(key), storage::row{0, 0, 0, std::move(message)}, space::outbox};
}

} // namespace

storage::effect timer_row(
  std::string_view entity, const entity_timer& which, std::optional<new_timer> value) {
  auto change
    = storage::effect{waiting_timer_key(entity, which), std::nullopt, space::outbox};
  if (value && value->is_due)
    change = due_timer(change.key, std::move(value->message));
  else if (value)
    change.value = storage::row{0, 0, 0, waiting_timer_byte + value->message};
  return change;
}

std::string first_timer_key(std::uint64_t due_ms) {
  auto result = std::string(1, timer_mark);
  append_big_endian(result, due_ms, 8);
  return result;
}

std::uint64_t due_of_timer(std::string_view key) {
  auto result = std::uint64_t{0};
  for (std::size_t i = 1; i <= timer_time_bytes; ++i)
    result = result << 8U | (i < key.size() ? static_cast<std::uint8_t>(key[i]) : 0U);
  return result;
}

void add_firing(
  storage::conditional_write& to, const std::string& key, const storage::row& x) {
  to.when.push_back({key, storage::has_version{x.version}, space::outbox});
  to.effects.push_back({key, std::nullopt, space::outbox});
  to.effects.push_back(due_timer(key, x.bytes.substr(x.bytes.empty() ? 0 : 1)));
}

} // namespace troupe::router

#include "router/actors/entities/entity_rows.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/marks.hpp"
#include "router/actors/outbox/outgoing_message.hpp"
#include "router/actors/timers/timer_rows.hpp"
#include "router/data/table_key_mark.hpp"
#include "storage/model/receipt_keys.hpp"

#include <algorithm>
#include <span>
#include <utility>

namespace troupe::router {

namespace {

using storage::space;

// The size keeps the rows of a key apart from those of a longer one.
std::string entity_prefix(const entity_name& of, std::size_t room_for_part) {
  auto result = std::string{};
  result.reserve(of.service.size() + of.key.size() + 6 + room_for_part);
  result += 'e';
  result += of.service;
  result += '/';
  append_big_endian(result, of.key.size(), 4);
  result += of.key;
  return result;
}

std::string call_key(const entity_name& of, char part, const call_id& call) {
  auto result
    = entity_prefix(of, 1 + storage::reply_id_bytes + sizeof(outbox_message::number));
  result += part;
  result += as_text(std::as_bytes(std::span{call.caller.value().value()}));
  append_big_endian(result, call.number, 8);
  return result;
}

std::string message_key(const entity_name& of, const outbox_message& x) {
  auto result = call_key(of, 'm', x.from);
  append_big_endian(result, x.number, 4);
  return result;
}

void add_timers(
  storage::conditional_write& to, const entity_name& of, entity_write& what) {
  if (what.timers) {
    auto change = storage::effect{timers_key(of), std::nullopt, space::app};
    if (!what.timers->empty())
      change.value = storage::row{0, 0, 0, std::move(*what.timers)};
    to.effects.push_back(std::move(change));
  }
  for (auto& [which, value] : what.timer_rows)
    to.effects.push_back(timer_row(state_key(of), which, std::move(value)));
}

void add_replies(
  storage::conditional_write& to, const entity_name& of, entity_write& what,
  std::uint64_t expire_at_ms) {
  if (!what.recent.empty())
    to.effects.push_back(
      {recent_replies_key(of),
       storage::row{0, 0, what.recent_expire_at_ms, std::move(what.recent)}, space::app});
  for (const auto& each : what.replies)
    what.unanswered.push_back(each.first);
  for (const auto& call : what.unanswered)
    to.when.push_back({reply_key(of, call), storage::is_absent{}, space::app});
  if (what.horizon)
    to.when.push_back(what.horizon->is_unchanged());
  auto receipts = std::vector<receipt>{};
  receipts.reserve(what.senders.size());
  for (auto* replies : {&what.replies, &what.overflow})
    for (auto& [call, reply] : *replies) {
      auto key = reply_key(of, call);
      auto value = storage::row{0, 0, 0, std::move(reply)};
      if (const auto found = what.senders.find(call); found != what.senders.end()) {
        receipts.push_back({key, *found->second});
      } else {
        value.type = storage::expiring_reply_type;
        value.expire_at_ms = expire_at_ms;
      }
      to.effects.push_back({std::move(key), std::move(value), space::app});
    }
  if (
    !receipts.empty()
    && (what.are_receipts_due || buggify<"messages: receipts have no retention">()))
    expire_at_ms = what.time_ms;
  if (!receipts.empty())
    to.effects.push_back(receipt_list(receipts, expire_at_ms));
  for (const auto& call : what.trimmed)
    to.effects.push_back({reply_key(of, call), std::nullopt, space::app});
}

} // namespace

std::string state_key(const entity_name& of) { return entity_prefix(of, 1); }

std::string row_key(const entity_name& of, std::string_view name) {
  return (state_key(of) + 'r').append(name);
}

std::string reply_key(const entity_name& of, const call_id& call) {
  return call_key(of, 'c', call);
}

std::string recent_replies_key(const entity_name& of) { return state_key(of) + 'c'; }

std::string table_key(std::string_view table, std::string_view key) {
  return std::string(1, table_key_mark).append(table).append("/").append(key);
}

std::string request_hash_key(const entity_name& of, const call_id& call) {
  return reply_key(of, call) + 'h';
}

std::string timers_key(const entity_name& of) { return state_key(of) + 't'; }

storage::conditional_write
to_write(const entity_name& of, entity_write what, std::uint64_t replies_expire_at_ms) {
  auto result = storage::conditional_write{
    {}, {}, std::string{write_done}, std::string{write_refused}};
  result.when.reserve(1 + what.replies.size());
  result.effects.reserve(
    2 + what.rows.size() + what.messages.size() + what.replies.size());
  auto state = state_key(of);
  if (what.version)
    result.when.push_back({state, storage::has_version{*what.version}, space::app});
  else
    result.when.push_back({state, storage::is_absent{}, space::app});
  // Also if it is the same as before, because its version stands for all rows.
  if (what.life) {
    const auto type = static_cast<std::uint8_t>(*what.life);
    const auto expires = what.life == entity_life::erased ? replies_expire_at_ms : 0;
    result.effects.push_back(
      {std::move(state), storage::row{type, 0, expires, std::move(what.state)},
       space::app});
  }
  add_timers(result, of, what);
  for (auto& [name, value] : what.rows) {
    auto change = storage::effect{row_key(of, name), std::nullopt, space::app};
    if (value)
      change.value = storage::row{0, 0, 0, std::move(*value)};
    result.effects.push_back(std::move(change));
  }
  add_replies(result, of, what, replies_expire_at_ms);
  auto order = message_order{};
  for (auto& x : what.messages) {
    ++order.position;
    x.bytes = with_time(std::move(x.bytes), what.time_ms);
    result.effects.push_back(
      {message_key(of, x), storage::row{0, 0, 0, with_order(std::move(x.bytes), order)},
       space::outbox});
  }
  return result;
}

std::vector<std::string>
keys_of(const entity_name& of, bool state, const std::vector<call_id>& calls) {
  auto result = std::vector<std::string>{};
  result.reserve(4 + calls.size());
  if (state) {
    result.push_back(state_key(of));
    result.push_back(timers_key(of));
  }
  result.push_back(recent_replies_key(of));
  if (!calls.empty())
    result.emplace_back(receipt_horizon::key);
  for (const auto& x : calls)
    result.push_back(reply_key(of, x));
  return result;
}

expected<fetched_entity> read_entity(std::string_view reply, bool state) {
  auto rows = storage::decode_rows(reply);
  if (!rows)
    return std::move(rows.error());
  auto result = fetched_entity{};
  auto next = rows->begin();
  if (state && next != rows->end())
    if (auto& x = *next++)
      result.state = {x->version, std::move(x->bytes), static_cast<entity_life>(x->type)};
  if (state && next != rows->end())
    if (const auto& x = *next++) {
      auto timers = decode_timers(x->bytes);
      if (!timers)
        return fail(ec::corrupt, "the table of the entity's timers cannot be read");
      result.state.timers = std::move(*timers);
    }
  if (next != rows->end())
    if (const auto& x = *next++) {
      auto recent = recent_replies::decode(x->bytes);
      if (!recent)
        return fail(ec::corrupt, "the recent replies of the entity cannot be read");
      result.state.replies = std::move(*recent);
    }
  if (next != rows->end())
    result.state.horizon = receipt_horizon::of(*next++);
  for (; next != rows->end(); ++next)
    result.replies.push_back(
      *next ? std::optional{std::move((*next)->bytes)} : std::nullopt);
  return result;
}

} // namespace troupe::router

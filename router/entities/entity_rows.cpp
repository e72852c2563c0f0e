#include "router/entities/entity_rows.hpp"

#include <concepts>
#include <utility>

namespace troupe::router {

namespace {

using storage::space;

template <std::unsigned_integral T>
void append_big_endian(std::string& out, T x) {
  for (auto shift = 8 * sizeof(T); shift > 0; shift -= 8)
    out += static_cast<char>(static_cast<std::uint8_t>(x >> (shift - 8)));
}

std::string call_key(const entity_name& of, char part, const call_id& call) {
  auto result = state_key(of) + part;
  const auto& caller = call.caller.value().value();
  result.append(caller.begin(), caller.end());
  append_big_endian(result, call.number);
  return result;
}

std::string message_key(const entity_name& of, const outbox_message& x) {
  auto result = call_key(of, 'm', x.from);
  append_big_endian(result, x.number);
  return result;
}

} // namespace

// The size keeps the rows of a key apart from those of a longer one.
std::string state_key(const entity_name& of) {
  auto result = "e" + of.service + "/";
  append_big_endian(result, static_cast<std::uint32_t>(of.key.size()));
  return result + of.key;
}

std::string row_key(const entity_name& of, std::string_view name) {
  return (state_key(of) + 'r').append(name);
}

std::string reply_key(const entity_name& of, const call_id& call) {
  return call_key(of, 'c', call);
}

std::string table_key(std::string_view table, std::string_view key) {
  return std::string{"t"}.append(table).append("/").append(key);
}

storage::conditional_write
to_write(const entity_name& of, entity_write what, std::uint64_t replies_expire_at_ms) {
  auto result = storage::conditional_write{
    {}, {}, std::string{write_done}, std::string{write_refused}};
  const auto state = state_key(of);
  if (what.version)
    result.when.push_back({state, storage::has_version{*what.version}, space::app});
  else
    result.when.push_back({state, storage::is_absent{}, space::app});
  // Also if it is the same as before, because its version stands for all rows.
  result.effects.push_back(
    {state, storage::row{0, 0, 0, std::move(what.state)}, space::app});
  for (auto& [name, value] : what.rows) {
    auto change = storage::effect{row_key(of, name), std::nullopt, space::app};
    if (value)
      change.value = storage::row{0, 0, 0, std::move(*value)};
    result.effects.push_back(std::move(change));
  }
  for (auto& [call, reply] : what.replies) {
    const auto key = reply_key(of, call);
    result.when.push_back({key, storage::is_absent{}, space::app});
    result.effects.push_back(
      {key, storage::row{0, 0, replies_expire_at_ms, std::move(reply)}, space::app});
  }
  for (auto& x : what.messages)
    result.effects.push_back(
      {message_key(of, x), storage::row{0, 0, 0, std::move(x.bytes)}, space::outbox});
  return result;
}

std::vector<std::string>
keys_of(const entity_name& of, bool state, const std::vector<call_id>& calls) {
  auto result = std::vector<std::string>{};
  if (state)
    result.push_back(state_key(of));
  for (const auto& x : calls)
    result.push_back(reply_key(of, x));
  return result;
}

expected<fetched_entity> read_entity(std::string_view reply, bool state) {
  auto rows = storage::decode_rows(reply);
  if (!rows)
    return std::move(rows.error());
  auto result = fetched_entity{};
  for (auto& x : *rows) {
    if (std::exchange(state, false)) {
      if (x)
        result.state = {x->version, std::move(x->bytes)};
    } else {
      result.replies.push_back(x ? std::optional{std::move(x->bytes)} : std::nullopt);
    }
  }
  return result;
}

} // namespace troupe::router

#include "storage/store/store_wire.hpp"

#include "storage/model/record_wire.hpp"

#include <utility>

namespace troupe::storage {

namespace {

/// Raise it when older versions would misread a store that this version has written.
constexpr auto store_format = std::uint32_t{5};
constexpr auto oldest_store_format = std::uint32_t{5};

error corrupt(const std::string& what) {
  return fail(ec::corrupt, "a store's row of " + what + " is damaged");
}

} // namespace

std::string encode_applied(const applied_row& x) {
  auto message = v1::Applied{};
  message.set_format(store_format);
  put(x.at, *message.mutable_at());
  message.set_epochs(static_cast<std::uint32_t>(x.epoch_count));
  return message.SerializeAsString();
}

expected<applied_row> decode_applied(std::string_view bytes) {
  auto message = v1::Applied{};
  if (!parse(as_bytes(bytes), message) || message.format() == 0)
    return corrupt("the applied position");
  if (message.format() < oldest_store_format || message.format() > store_format)
    return fail(
      ec::version_mismatch,
      "the store has format " + std::to_string(message.format()) + ", this program knows "
        + std::to_string(oldest_store_format) + " to " + std::to_string(store_format)
        + "; run the version that wrote it, or start with an empty data directory");
  return applied_row{get(message.at()), message.epochs()};
}

std::string encode_epochs(const std::vector<epoch_start>& x) {
  auto message = v1::Epochs{};
  for (const auto& [at, first] : x)
    put(position{at, first}, *message.add_first());
  return message.SerializeAsString();
}

expected<std::vector<epoch_start>> decode_epochs(std::string_view bytes) {
  auto message = v1::Epochs{};
  auto result = std::vector<epoch_start>{};
  if (!parse(as_bytes(bytes), message))
    return corrupt("the epochs");
  for (const auto& x : message.first()) {
    const auto [at, seq] = get(x);
    if (!result.empty() && (at <= result.back().at || seq <= result.back().first))
      return corrupt("the epochs");
    result.push_back({at, seq});
  }
  return result;
}

std::string encode_config(const shard_config& x) {
  auto message = v1::Config{};
  put(x, message);
  return message.SerializeAsString();
}

expected<shard_config> decode_config(std::string_view bytes) {
  auto message = v1::Config{};
  auto result = shard_config{};
  if (!parse(as_bytes(bytes), message) || !get(message, result))
    return corrupt("the configuration");
  return result;
}

std::string encode_slots(const slot_ownership& x) {
  auto message = v1::SlotOwn{};
  put(x.owned, message);
  if (x.last.step != move_step::none) {
    auto& last = *message.mutable_last_move();
    last.set_move(x.last.move);
    last.set_step(static_cast<std::uint32_t>(x.last.step));
    put(x.last.slots, *last.mutable_slots());
    last.set_page(x.last.page);
  }
  return message.SerializeAsString();
}

expected<slot_ownership> decode_slots(std::string_view bytes) {
  auto message = v1::SlotOwn{};
  auto result = slot_ownership{};
  if (!parse(as_bytes(bytes), message) || !get(message, result.owned))
    return corrupt("the slots");
  const auto& last = message.last_move();
  result.last = {last.move(), static_cast<move_step>(last.step()), {}, last.page()};
  if (
    last.step() > static_cast<std::uint32_t>(move_step::drop)
    || !get(last.slots(), result.last.slots))
    return corrupt("the last move of slots");
  return result;
}

std::string encode_client(const client_row& x) {
  auto message = v1::DedupRow{};
  message.set_answered_below(x.answered_below);
  for (const auto& [request, reply] : x.replies) {
    auto& to = *message.add_replies();
    to.set_request(request);
    to.set_reply(reply.bytes);
    to.set_lsn(reply.at.value());
    to.set_dropped(reply.dropped);
    to.set_slot(reply.in.value());
  }
  return message.SerializeAsString();
}

expected<client_row> decode_client(std::string_view bytes) {
  auto message = v1::DedupRow{};
  if (!parse(as_bytes(bytes), message))
    return corrupt("a client");
  auto result = client_row{message.answered_below(), {}};
  for (auto& from : *message.mutable_replies()) {
    auto is_next
      = from.request() >= result.answered_below
        && (result.replies.empty() || from.request() > result.replies.rbegin()->first);
    if (!is_next || from.slot() >= slot_count)
      return corrupt("a client");
    result.replies.emplace_hint(
      result.replies.end(), from.request(),
      kept_reply{
        std::move(*from.mutable_reply()), lsn{from.lsn()}, from.dropped(),
        slot{static_cast<std::uint16_t>(from.slot())}});
  }
  return result;
}

std::string encode_limits(const reply_limits& x) {
  auto message = v1::EpochStart{};
  put(x, message);
  return message.SerializeAsString();
}

expected<reply_limits> decode_limits(std::string_view bytes) {
  auto message = v1::EpochStart{};
  if (!parse(as_bytes(bytes), message))
    return corrupt("the limits of replies");
  return get(message);
}

std::string encode_node(const node_row& x) {
  auto message = v1::DedupNode{};
  message.set_incarnation(x.incarnation.value());
  message.set_closed_below(x.closed_below);
  message.mutable_open()->Add(x.open.begin(), x.open.end());
  return message.SerializeAsString();
}

expected<node_row> decode_node(std::string_view bytes) {
  auto message = v1::DedupNode{};
  if (!parse(as_bytes(bytes), message))
    return corrupt("a node");
  return node_row{
    incarnation{message.incarnation()},
    message.closed_below(),
    {message.open().begin(), message.open().end()}};
}

} // namespace troupe::storage

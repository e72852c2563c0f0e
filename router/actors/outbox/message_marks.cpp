#include "router/actors/outbox/message_marks.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/encoding.hpp"
#include "actors/base/sip_hash.hpp"
#include "actors/base/text.hpp"
#include "registry/entries.hpp"
#include "router/calls/keyed_calls.hpp"
#include "router/calls/message_calls.hpp"
#include "storage/model/byte_fields.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace troupe::router {

namespace {

constexpr auto predecessor_name = std::string_view{"entity after"};
constexpr auto failed_message_name = std::string_view{"entity failed"};
constexpr auto tag_name = std::string_view{"entity tag"};
constexpr auto reply_name = std::string_view{"entity replied"};

} // namespace

void mark_predecessor(attachments& to, const call_id& which, const call_id& earlier) {
  const auto callers = storage::written_by([&](auto& out) {
    out.id(which.caller.value());
    out.id(earlier.caller.value());
  });
  to.insert_or_assign(
    std::string{predecessor_name}, to_hex(callers) + std::to_string(earlier.number));
}

std::optional<call_id> predecessor_in(const attachments& x, const call_id& of) {
  const auto text = own_mark(x, predecessor_name, of).value_or("");
  auto caller = uuid{};
  if (text.size() <= caller_digits || !parse(text.substr(0, caller_digits), caller))
    return std::nullopt;
  auto digits = text.substr(caller_digits);
  return call_id{caller_id{caller}, take_number<std::uint64_t>(digits).value_or(0)};
}

void mark_sender(attachments& to, const call_id& which, const sender_row& x) {
  const auto bytes = storage::written_by([&](auto& out) {
    out.id(which.caller.value());
    out.number(x.where.in.value());
    out.text(x.where.key);
    out.number(x.time_ms);
  });
  to.insert_or_assign(std::string{sender_attachment}, to_hex(bytes));
}

std::optional<sender_row> sender_of(const invocation& x, wall_point now) {
  const auto mark = own_mark(x.attachments, sender_attachment, x.id);
  if (!mark)
    return has_client_key(x) ? std::nullopt : std::optional{sender_row{}};
  const auto text = *mark;
  if (text.starts_with('@')) {
    auto first = sender_row{place_of_stored_call(x.id)};
    auto digits = text.substr(1);
    first.time_ms = take_number<std::uint64_t>(digits).value_or(0);
    const auto rest
      = std::min<duration>(x.remaining, std::chrono::years{1}) + 2 * store_delay_max;
    first.stored_by_ms = std::max(first.time_ms, storage::to_wall_ms(now))
                         + storage::to_wall_ms(wall_point{rest});
    return first;
  }
  const auto bytes = from_hex(text).value_or("");
  auto in = storage::byte_reader{as_bytes(bytes)};
  auto result = sender_row{
    {slot{in.number<std::uint16_t>()}, std::string{in.text()}},
    in.number<std::uint64_t>()};
  return in.done() && result.where.in < slot{storage::slot_count} ? std::move(result)
                                                                  : sender_row{};
}

call_id id_of_external_call(
  const std::string& service, const std::string& method, const std::string& key) {
  const auto name = registry::parse_service_name(service);
  return id_for(name ? to_string(*name) : service, method, key);
}

void mark_failed_message(attachments& to, const outgoing_message& failed) {
  const auto told = outgoing_message{
    .service = failed.service,
    .method = failed.method,
    .content = failed.content,
    .failure = failed.failure};
  to.insert_or_assign(std::string{failed_message_name}, to_hex(encode(told)));
}

std::optional<outgoing_message> failed_message_in(const attachments& x) {
  const auto* found = find_or_null(x, failed_message_name);
  if (found == nullptr)
    return std::nullopt;
  auto result = decode_message(from_hex(*found).value_or(""));
  return result && result->failure ? result : std::nullopt;
}

void mark_tag_and_reply(
  attachments& to, const call_id& which, const outgoing_message& message) {
  if (!message.tag.empty())
    set_own_mark(to, tag_name, which, message.tag);
  if (message.replied)
    set_own_mark(to, reply_name, which, to_hex(encode({.replied = message.replied})));
}

// Outside systems remember these ids, so the algorithm must not change.
std::string id_for_receiver(std::string_view key) {
  if (key.empty() || key.starts_with(stored_call_mark))
    return {};
  // The keys of one entity's rows have one length, so they differ even if they lose more.
  key = key.substr(0, key.find_last_not_of(retry_mark) + 1);
  return fmt::format("{:016x}{:016x}", sip_hash({1, 0}, key), sip_hash({2, 0}, key));
}

std::string message_id_in(const attachments& x, const call_id& of) {
  return id_for_receiver(from_hex(message_key_digits(x, of)).value_or(""));
}

std::string_view tag_in(const attachments& x, const call_id& of) {
  return own_mark(x, tag_name, of).value_or("");
}

std::optional<message_reply> reply_in(const attachments& x, const call_id& of) {
  const auto text = own_mark(x, reply_name, of);
  auto found = text ? decode_message(from_hex(*text).value_or("")) : std::nullopt;
  return found ? std::move(found->replied) : std::nullopt;
}

bool is_inherited_by_calls(std::string_view name) {
  return name != tag_name && name != reply_name && name != sender_attachment
         && name != predecessor_name && name != losses_attachment;
}

} // namespace troupe::router

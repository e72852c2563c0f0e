#include "storage/model/record_view.hpp"

#include "storage/model/byte_fields.hpp"

#include <string>

namespace troupe::storage {

effect_view::effect_view(const effect& x)
    : key{x.key}, space{x.space}, has_value{x.value.has_value()}, patch{x.patch} {
  if (!x.value)
    return;
  type = x.value->type;
  version = x.value->version;
  expire_at_ms = x.value->expire_at_ms;
  bytes = x.value->bytes;
}

effect effect_view::copy() const {
  auto result = effect{std::string{key}, std::nullopt, space, patch};
  if (has_value)
    result.value = row{type, version, expire_at_ms, std::string{bytes}};
  return result;
}

bool read_effect(byte_reader& in, effect_view& out) {
  out = {};
  out.space = static_cast<space>(in.number<std::uint8_t>());
  const auto form = in.number<std::uint8_t>();
  out.key = in.text();
  if (out.space < space::keys || out.space > space::fields || form > effect_patches)
    return false;
  if (form == effect_deletes)
    return true;
  out.has_value = true;
  out.type = in.number<std::uint8_t>();
  out.version = in.number<std::uint64_t>();
  out.expire_at_ms = in.number<std::uint64_t>();
  out.bytes = in.text();
  if (form == effect_puts)
    return true;
  out.patch = row_patch{
    in.number<std::uint64_t>(), in.number<std::uint32_t>(), in.number<std::uint32_t>()};
  return out.space != space::outbox;
}

void effect_views::iterator::read() {
  if (left_ == 0)
    return;
  auto in = byte_reader{rest_};
  static_cast<void>(read_effect(in, now_)); // Checked when the record was decoded.
  rest_ = in.rest();
}

bool effect_views::are_valid() const {
  auto in = byte_reader{bytes_};
  auto each = effect_view{};
  for (std::size_t i = 0; i < count_; ++i)
    if (!read_effect(in, each))
      return false;
  return in.done();
}

write_record write_view::copy() const {
  auto result = write_record{request, answered_below, in, {}, std::string{reply}};
  result.effects.reserve(effects.size());
  for (const auto& each : effects)
    result.effects.push_back(each.copy());
  return result;
}

std::optional<write_view> read_write_body(byte_view body) {
  auto in = byte_reader{body};
  auto result = std::optional<write_view>{std::in_place};
  result->request.client = get_client(in);
  result->request.number = in.number<std::uint64_t>();
  result->answered_below = in.number<std::uint64_t>();
  result->in = slot{in.number<std::uint16_t>()};
  result->reply = in.text();
  const auto count = in.count(effect_bytes_min);
  result->effects = {in.rest(), count};
  if (in.failed() || result->in >= slot{slot_count})
    result.reset();
  return result;
}

} // namespace troupe::storage

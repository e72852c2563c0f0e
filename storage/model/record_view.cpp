#include "storage/model/record_view.hpp"

#include "storage/model/byte_fields.hpp"

#include <concepts>
#include <cstring>
#include <string>
#include <utility>

namespace troupe::storage {

namespace {

/// A `byte_reader` for bytes whose bounds were checked before.
class checked_bytes {
public:
  explicit checked_bytes(byte_view from) : rest_{from} {}

  template <std::unsigned_integral T>
  [[nodiscard]] T number() {
    auto result = T{0};
    std::memcpy(&result, take(sizeof(T)).data(), sizeof(T));
    return little_endian(result);
  }
  [[nodiscard]] std::string_view text() { return as_text(take(number<std::uint32_t>())); }
  [[nodiscard]] byte_view rest() const { return rest_; }

private:
  byte_view take(std::size_t size) {
    return std::exchange(rest_, rest_.subspan(size)).first(size);
  }

  byte_view rest_;
};

template <class Reader>
bool read_effect_from(Reader& in, effect_view& out) {
  out = {};
  out.space = static_cast<space>(in.template number<std::uint8_t>());
  const auto form = in.template number<std::uint8_t>();
  out.key = in.text();
  if (out.space < space::keys || out.space > space::fields || form > effect_patches)
    return false;
  if (form == effect_deletes)
    return true;
  out.has_value = true;
  out.type = in.template number<std::uint8_t>();
  out.version = in.template number<std::uint64_t>();
  out.expire_at_ms = in.template number<std::uint64_t>();
  out.bytes = in.text();
  if (form == effect_puts)
    return true;
  out.patch = row_patch{
    in.template number<std::uint64_t>(), in.template number<std::uint32_t>(),
    in.template number<std::uint32_t>()};
  return out.space != space::outbox;
}

} // namespace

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

bool read_effect(byte_reader& in, effect_view& out) { return read_effect_from(in, out); }

void effect_views::iterator::read() {
  if (left_ == 0)
    return;
  auto in = checked_bytes{rest_};
  static_cast<void>(read_effect_from(in, now_)); // Checked when the record was decoded.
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
  // After this check, the compiler drops those of the single fields.
  constexpr auto body_bytes_min = std::size_t{58};
  if (body.size() < body_bytes_min)
    return std::nullopt;
  auto in = byte_reader{body};
  const auto request = request_id{get_client(in), in.number<std::uint64_t>()};
  const auto answered_below = in.number<std::uint64_t>();
  const auto of = slot{in.number<std::uint16_t>()};
  const auto reply = in.text();
  const auto count = in.count(effect_bytes_min);
  if (in.failed() || of >= slot{slot_count})
    return std::nullopt;
  return write_view{request, answered_below, of, reply, {in.rest(), count}};
}

} // namespace troupe::storage

#include "storage/model/slot_request.hpp"

#include "storage/model/byte_fields.hpp"
#include "storage/model/record_bytes.hpp"

#include <algorithm>

namespace troupe::storage {

namespace {

/// Numbers and lengths of one row, client or reply.
constexpr auto page_item_bytes = std::size_t{32};

template <class Out>
void put_row_place(Out& out, const row_place& x) {
  out.number(x.in.slot.value());
  out.number(static_cast<std::uint8_t>(x.in.space));
  out.text(x.key);
}

bool get_row_place(byte_reader& in, row_place& out) {
  out.in.slot = slot{in.number<std::uint16_t>()};
  out.in.space = static_cast<space>(in.number<std::uint8_t>());
  out.key = in.text();
  return out.in.space >= space::keys && out.in.space <= space::fields;
}

template <class Out>
void put_cursor(Out& out, const export_cursor& x) {
  out.number(x.after.value());
  put_row_place(out, x.row);
  put_client(out, x.client);
}

bool get_cursor(byte_reader& in, export_cursor& out) {
  out.after = lsn{in.number<std::uint64_t>()};
  const auto has_place = get_row_place(in, out.row);
  out.client = get_client(in);
  return out.after <= lsn_limit && has_place;
}

bool get_row_span(byte_reader& in, row_span& out) {
  out.version_end = in.number<std::uint64_t>();
  return get_row_place(in, out.from) && get_row_place(in, out.end) && in.done()
         && out.from < out.end && out.end <= row_place{slot{slot_count}, {}};
}

/// The last field of a request. It is left out if it is 0, as earlier versions expect it.
template <class Out>
void put_last_format(Out& out, std::uint32_t x) {
  if (x != 0)
    out.number(x);
}

bool get_last_format(byte_reader& in, std::uint32_t& out) {
  if (in.done())
    return true;
  out = in.number<std::uint32_t>();
  return out != 0 && in.done();
}

bool get_export(byte_reader& in, slot_export& out) {
  out.what = static_cast<export_kind>(in.number<std::uint8_t>());
  out.bytes_max = in.number<std::uint64_t>();
  return out.what >= export_kind::rows && out.what <= export_kind::clients
         && get_range(in, out.slots) && get_cursor(in, out.from)
         && get_last_format(in, out.target_format);
}

} // namespace

row_span span_of(const slot_reply& page, const slot_range& slots, const row_place& from) {
  return {
    std::max(from, row_place{slots.first, {}}),
    page.more ? page.next.row : row_place{slots.last.next(), {}}};
}

std::string encode(const slot_request& x) {
  const auto* step = std::get_if<slot_move_record>(&x);
  const auto head = written_by([&x](auto& out) {
    out.number(static_cast<std::uint8_t>(x.index() + 1));
    if (const auto* wanted = std::get_if<slot_export>(&x)) {
      out.number(static_cast<std::uint8_t>(wanted->what));
      out.number(wanted->bytes_max);
      put_range(out, wanted->slots);
      put_cursor(out, wanted->from);
      put_last_format(out, wanted->target_format);
    } else if (const auto* prepare = std::get_if<prepare_move>(&x)) {
      put_last_format(out, prepare->format);
    } else if (const auto* census = std::get_if<slot_census>(&x)) {
      out.number(census->rows.version_end);
      put_row_place(out, census->rows.from);
      put_row_place(out, census->rows.end);
    }
  });
  return step != nullptr ? head + encode_body(*step) : head;
}

expected<slot_request> decode_slot_request(std::string_view bytes) {
  auto in = byte_reader{as_bytes(bytes)};
  const auto kind = in.number<std::uint8_t>();
  auto result = slot_request{};
  if (
    (kind == 1 && get_last_format(in, result.emplace<prepare_move>().format))
    || (kind == 2 && get_export(in, result.emplace<slot_export>()))
    || (kind == 3 && decode_body(in.rest(), result.emplace<slot_move_record>()))
    || (kind == 4 && get_row_span(in, result.emplace<slot_census>().rows)))
    return result;
  return fail(ec::malformed, "not a valid request for a move of slots");
}

std::string encode(const slot_reply& x) {
  const auto head = written_by([&x](auto& out) {
    out.number(static_cast<std::uint8_t>(x.status));
    out.number(std::uint8_t{x.more});
    out.number(x.version_max);
    put_cursor(out, x.next);
  });
  return head + encode_body(x.page);
}

expected<slot_reply> decode_slot_reply(std::string_view bytes) {
  auto in = byte_reader{as_bytes(bytes)};
  auto result = slot_reply{};
  result.status = static_cast<slot_status>(in.number<std::uint8_t>());
  result.more = in.number<std::uint8_t>() != 0;
  result.version_max = in.number<std::uint64_t>();
  if (
    result.status >= slot_status::done && result.status <= slot_status::incomplete
    && get_cursor(in, result.next) && decode_body(in.rest(), result.page))
    return result;
  return fail(ec::malformed, "not a valid reply about a move of slots");
}

std::size_t page_bytes_of(const effect_view& x) {
  return page_item_bytes + x.key.size() + x.bytes.size();
}

std::size_t page_bytes_of(const moved_client& x) {
  auto result = page_item_bytes;
  for (const auto& reply : x.replies)
    result += page_item_bytes + (reply.bytes ? reply.bytes->size() : 0);
  return result;
}

std::size_t page_bytes_of(const std::vector<effect>& x) {
  auto result = std::size_t{0};
  for (const auto& each : x)
    result += page_bytes_of(each);
  return result;
}

} // namespace troupe::storage

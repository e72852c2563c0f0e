#include "router/redis/rdb/value_item.hpp"

#include "actors/base/sip_hash.hpp"

#include <bit>
#include <cmath>
#include <vector>

namespace troupe::router::redis {

namespace {

void put_item_number(std::string& out, std::uint64_t x) {
  for (; x >= 0x80; x >>= 7)
    out += static_cast<char>((x & 0x7f) | 0x80);
  out += static_cast<char>(x);
}

void put_item_text(std::string& out, std::string_view x) {
  put_item_number(out, x.size());
  out += x;
}

/// After the first error, `is_good` is false and results are empty.
struct piece_reader {
  std::string_view rest;
  bool is_good = true;

  std::uint64_t number() {
    auto result = std::uint64_t{0};
    for (auto shift = 0U; shift < 64 && !rest.empty(); shift += 7) {
      const auto next = static_cast<std::uint8_t>(rest.front());
      rest.remove_prefix(1);
      result |= std::uint64_t{next & 0x7fU} << shift;
      if (next < 0x80)
        return result;
    }
    is_good = false;
    return 0;
  }

  std::string_view text() {
    const auto size = number();
    is_good = is_good && size <= rest.size();
    const auto result = rest.substr(0, is_good ? size : 0);
    rest.remove_prefix(result.size());
    return result;
  }

  void read_stream_item(value_item& x, std::vector<std::string_view>& fields) {
    x.value = text();
    for (auto* each :
         {&x.id.ms, &x.id.sequence, &x.deleted_id.ms, &x.deleted_id.sequence, &x.time_ms,
          &x.count})
      *each = number();
    fields.clear();
    for (auto left = number(); left > 0 && is_good; --left)
      fields.push_back(text());
    x.fields = fields;
    if (x.kind == item_kind::entry && (fields.empty() || fields.size() % 2 != 0))
      is_good = false;
  }
};

std::uint64_t digest_of_string(std::string_view x) {
  constexpr auto cache_begin = std::size_t{8};
  constexpr auto cache_end = std::size_t{16};
  if (x.size() < cache_end || !x.starts_with("HYLL"))
    return sip_hash({0, 0}, x);
  return sip_hash({1, sip_hash({0, 0}, x.substr(0, cache_begin))}, x.substr(cache_end));
}

} // namespace

std::size_t value_item::bytes() const {
  auto result = name.size() + value.size();
  for (const auto x : fields)
    result += x.size();
  return result;
}

value_type value_type_of(item_kind x) {
  switch (x) {
    case item_kind::text:
      return value_type::string;
    case item_kind::element:
      return value_type::list;
    case item_kind::member:
      return value_type::set;
    case item_kind::field:
      return value_type::hash;
    case item_kind::scored:
      return value_type::sorted_set;
    default:
      return value_type::stream;
  }
}

void put_item(std::string& piece, const value_item& x) {
  piece += static_cast<char>(x.kind);
  put_item_text(piece, x.name);
  if (x.kind == item_kind::field) {
    put_item_text(piece, x.value);
  } else if (x.kind == item_kind::scored) {
    put_item_number(piece, std::bit_cast<std::uint64_t>(x.score));
  } else if (x.kind >= item_kind::entry) {
    put_item_text(piece, x.value);
    for (const auto each :
         {x.id.ms, x.id.sequence, x.deleted_id.ms, x.deleted_id.sequence, x.time_ms,
          x.count})
      put_item_number(piece, each);
    put_item_number(piece, x.fields.size());
    for (const auto each : x.fields)
      put_item_text(piece, each);
  }
}

bool read_items(std::string_view piece, const item_sink& each) {
  auto in = piece_reader{piece};
  auto fields = std::vector<std::string_view>{};
  while (!in.rest.empty()) {
    const auto kind = in.number();
    if (kind == 0 || kind > static_cast<std::uint64_t>(item_kind::pending))
      return false;
    auto x = value_item{.kind = static_cast<item_kind>(kind), .name = in.text()};
    if (x.kind == item_kind::field)
      x.value = in.text();
    else if (x.kind == item_kind::scored)
      x.score = std::bit_cast<double>(in.number());
    else if (x.kind >= item_kind::entry)
      in.read_stream_item(x, fields);
    if (!in.is_good || std::isnan(x.score) || !each(x))
      return false;
  }
  return true;
}

void value_digest::add(const value_item& x) {
  if (x.kind == item_kind::consumer)
    return;
  const auto kind = static_cast<std::uint64_t>(x.kind);
  auto hash = x.kind == item_kind::text ? digest_of_string(x.name)
                                        : sip_hash({kind, x.id.ms}, x.name);
  if (x.kind == item_kind::element)
    hash = sip_hash({hash, count}, {});
  else if (x.kind == item_kind::scored) // Small sorted sets of Redis lose the sign of 0.
    hash = sip_hash({hash, x.score == 0 ? 0 : std::bit_cast<std::uint64_t>(x.score)}, {});
  else if (x.kind >= item_kind::field)
    hash = sip_hash({hash, x.id.sequence}, x.value);
  for (const auto each : x.fields)
    hash = sip_hash({hash, kind}, each);
  sum += hash;
  ++count;
}

} // namespace troupe::router::redis

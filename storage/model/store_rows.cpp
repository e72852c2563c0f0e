#include "storage/model/store_rows.hpp"

#include "actors/base/bytes.hpp"
#include "storage/model/byte_fields.hpp"

#include <algorithm>
#include <span>

namespace troupe::storage {

namespace {

constexpr auto own_space = std::uint16_t{0xffff};
static_assert(own_space >= slot_count); // Not the number of a slot.

// The number of a slot has 14 bits. The other two are 0 for `space::keys`, so that the
// expiry times of stores without spaces are valid.
std::uint16_t pack(slot_space in) {
  return static_cast<std::uint16_t>(
    in.slot.value() | (static_cast<unsigned>(in.space) - 1) << 14);
}

slot_space unpack(std::uint16_t x) {
  return {
    slot{static_cast<std::uint16_t>(x % slot_count)},
    static_cast<space>(x / slot_count + 1)};
}

std::string prefix_of(std::uint16_t first, std::uint8_t kind) {
  auto result = std::string{};
  append_big_endian(result, first, sizeof(first));
  append_big_endian(result, kind, sizeof(kind));
  return result;
}

void append_uuid(std::string& out, const uuid& x) {
  out.append(x.value().begin(), x.value().end());
}

constexpr auto uuid_bytes = std::tuple_size_v<uuid::bytes>;

node_id load_node(std::string_view bytes) {
  auto raw = uuid::bytes{};
  std::ranges::transform(
    bytes, raw.begin(), [](char c) { return static_cast<std::uint8_t>(c); });
  return node_id{uuid{raw}};
}

/// Returns the bytes behind the prefix of `kind`; none unless there are `size`.
std::string_view rest_of(std::string_view stored, own_row kind, std::size_t size) {
  auto prefix = own_key(kind);
  if (!stored.starts_with(prefix) || stored.size() != prefix.size() + size)
    return {};
  return stored.substr(prefix.size());
}

} // namespace

std::string row_prefix(slot_space in) {
  return prefix_of(in.slot.value(), static_cast<std::uint8_t>(in.space));
}

std::string row_end(slot_space in) {
  return prefix_of(in.slot.value(), static_cast<std::uint8_t>(in.space) + 1);
}

std::optional<slot_space> place_of(std::string_view stored) {
  if (stored.size() < row_key_prefix_bytes)
    return std::nullopt;
  const auto number = load_big_endian(stored.substr(0, 2));
  const auto kind = static_cast<std::uint8_t>(stored[2]);
  if (
    number >= slot_count || kind < static_cast<std::uint8_t>(space::keys)
    || kind > static_cast<std::uint8_t>(space::fields))
    return std::nullopt;
  return slot_space{slot{static_cast<std::uint16_t>(number)}, static_cast<space>(kind)};
}

std::string row_key(slot_space in, std::string_view key) {
  auto result = std::string{};
  write_row_key(in, key, result);
  return result;
}

void write_row_key(slot_space in, std::string_view key, std::string& out) {
  out.resize(row_key_prefix_bytes + key.size());
  out[0] = static_cast<char>(in.slot.value() >> 8U);
  out[1] = static_cast<char>(in.slot.value());
  out[2] = static_cast<char>(in.space);
  key.copy(&out[row_key_prefix_bytes], key.size());
}

std::array<char, row_header_bytes> row_header(const row& x) {
  return row_header(x.type, x.version, x.expire_at_ms);
}

std::array<char, row_header_bytes>
row_header(std::uint8_t type, std::uint64_t version, std::uint64_t expire_at_ms) {
  auto result = std::array<char, row_header_bytes>{};
  auto out = byte_writer{std::as_writable_bytes(std::span{result}).data()};
  out.number(type);
  out.number(version);
  out.number(expire_at_ms);
  return result;
}

bool read_row_header(std::string_view stored, row& out) {
  if (stored.size() < row_header_bytes)
    return false;
  auto bytes = as_bytes(stored);
  out.type = std::to_integer<std::uint8_t>(bytes[0]);
  out.version = load_u64(&bytes[1]);
  out.expire_at_ms = load_u64(&bytes[9]);
  return true;
}

bool read_row(std::string_view stored, row& out) {
  if (!read_row_header(stored, out))
    return false;
  out.bytes = stored.substr(row_header_bytes);
  return true;
}

std::string own_key(own_row kind) {
  return prefix_of(own_space, static_cast<std::uint8_t>(kind));
}

std::string own_key(const client_id& client) {
  auto result = own_key(own_row::client);
  append_uuid(result, client.node.value());
  append_big_endian(result, client.incarnation.value(), 8);
  append_big_endian(result, client.connection, 8);
  return result;
}

std::string own_key(const node_id& node) {
  auto result = own_key(own_row::node);
  append_uuid(result, node.value());
  return result;
}

std::string own_key(const expiry_row& x) {
  auto result = own_key(own_row::expiry);
  append_big_endian(result, x.at_ms, 8);
  append_big_endian(result, pack(x.of.in), 2);
  return result + x.of.key;
}

bool read_own_key(std::string_view stored, client_id& out) {
  auto rest = rest_of(stored, own_row::client, uuid_bytes + 16);
  if (rest.empty())
    return false;
  out.node = load_node(rest.substr(0, uuid_bytes));
  out.incarnation = incarnation{load_big_endian(rest.substr(uuid_bytes, 8))};
  out.connection = load_big_endian(rest.substr(uuid_bytes + 8));
  return true;
}

bool read_own_key(std::string_view stored, node_id& out) {
  auto rest = rest_of(stored, own_row::node, uuid_bytes);
  if (rest.empty())
    return false;
  out = load_node(rest);
  return true;
}

bool read_own_key(std::string_view stored, expiry_row& out) {
  auto prefix = own_key(own_row::expiry);
  if (!stored.starts_with(prefix) || stored.size() < prefix.size() + 10)
    return false;
  auto rest = stored.substr(prefix.size());
  out.at_ms = load_big_endian(rest.substr(0, 8));
  out.of.in = unpack(static_cast<std::uint16_t>(load_big_endian(rest.substr(8, 2))));
  out.of.key = rest.substr(10);
  return true;
}

} // namespace troupe::storage

#include "storage/shards/data_bytes.hpp"

#include "storage/model/byte_fields.hpp"

#include <algorithm>
#include <cstdint>
#include <variant>

namespace troupe::storage {

namespace {

constexpr auto flat_mark = std::uint16_t{0x0100}; // A zero, and then the format.

constexpr auto flat_write = std::uint8_t{1};
constexpr auto flat_read = std::uint8_t{2};
constexpr auto flat_ordered_write = std::uint8_t{3};
constexpr auto flat_ordered_read = std::uint8_t{4};

// -- to bytes. `Out` is a `byte_counter` or a `byte_writer`.

template <class Out>
void put_flat(Out& out, const position& x) {
  out.number(x.at.value());
  out.number(x.seq.value());
}

template <class Out>
void put_flat(Out& out, const data_write& x) {
  out.number(x.after ? flat_ordered_write : flat_write);
  if (x.after)
    out.number(*x.after);
  put_client(out, x.request.client);
  out.number(x.request.number);
  out.number(x.answered_below);
  out.number(x.mode ? static_cast<std::uint8_t>(*x.mode) : std::uint8_t{0});
  out.text(std::get<command>(x.what).bytes);
}

template <class Out>
void put_flat(Out& out, const read_order& x) {
  put_client(out, x.request.client);
  out.number(x.request.number);
  out.number(x.answered_below);
  out.number(x.after);
  out.number(x.logged_bytes_max);
}

template <class Out>
void put_flat(Out& out, const data_read& x) {
  out.number(x.order ? flat_ordered_read : flat_read);
  if (x.order)
    put_flat(out, *x.order);
  out.number(static_cast<std::uint8_t>(x.level));
  put_flat(out, x.seen);
  out.number(static_cast<std::uint64_t>(x.lag_max.count()));
  out.number(static_cast<std::uint32_t>(x.keys.size()));
  for (const auto& key : x.keys)
    out.text(key);
  out.text(std::get<command>(x.what).bytes);
}

template <class Out>
void put_flat(Out& out, const data_request& x) {
  out.number(x.id);
  out.number(x.in.value());
  out.number(static_cast<std::uint64_t>(x.time_left.count()));
  if (const auto* write = std::get_if<data_write>(&x.what))
    put_flat(out, *write);
  else
    put_flat(out, std::get<data_read>(x.what));
}

template <class Out>
void put_flat(Out& out, const data_answer& x) {
  out.number(x.id);
  out.number(static_cast<std::uint8_t>(x.status));
  put_flat(out, x.at);
  put_flat(out, x.at_most);
  out.number(x.version_base);
  out.text(x.reply);
  out.number(std::uint8_t{x.master.has_value()});
  if (x.master)
    out.id(x.master->value());
}

template <class Item>
std::string encode_flat_items(shard_id shard, const std::vector<Item>& items) {
  return written_by([&](auto& out) {
    out.number(flat_mark);
    out.number(shard.value());
    out.number(static_cast<std::uint32_t>(items.size()));
    for (const auto& each : items)
      put_flat(out, each);
  });
}

// -- from bytes. They return false on values that are never sent.

position get_flat_position(byte_reader& in) {
  return {epoch{in.number<std::uint64_t>()}, lsn{in.number<std::uint64_t>()}};
}

duration get_flat_duration(byte_reader& in) {
  return duration{static_cast<duration::rep>(in.number<std::uint64_t>())};
}

read_order get_flat_order(byte_reader& in) {
  return {
    {get_client(in), in.number<std::uint64_t>()},
    in.number<std::uint64_t>(),
    in.number<std::uint64_t>(),
    in.number<std::uint32_t>()};
}

bool get_flat(byte_reader& in, data_write& out) {
  out.request = {get_client(in), in.number<std::uint64_t>()};
  out.answered_below = in.number<std::uint64_t>();
  const auto mode = in.number<std::uint8_t>();
  if (mode != 0)
    out.mode = static_cast<ack_mode>(mode);
  out.what = command{std::string{in.text()}};
  return out.request.number != 0 && mode <= static_cast<std::uint8_t>(ack_mode::quorum);
}

bool get_flat(byte_reader& in, data_read& out) {
  out.level = static_cast<read_level>(in.number<std::uint8_t>());
  out.seen = get_flat_position(in);
  out.lag_max = get_flat_duration(in);
  out.keys.resize(in.count(sizeof(std::uint32_t)));
  for (auto& key : out.keys)
    key = in.text();
  out.what = command{std::string{in.text()}};
  return out.level >= read_level::master && out.level <= read_level::any
         && out.lag_max >= duration::zero() && out.lag_max <= lag_max_limit;
}

bool get_flat(byte_reader& in, data_request& out) {
  out.id = in.number<std::uint64_t>();
  out.in = slot{in.number<std::uint16_t>()};
  out.time_left = get_flat_duration(in);
  const auto kind = in.number<std::uint8_t>();
  if (out.in >= slot{slot_count})
    return false;
  if (kind == flat_write || kind == flat_ordered_write) {
    auto& write = std::get<data_write>(out.what);
    if (kind == flat_ordered_write)
      write.after = in.number<std::uint64_t>();
    return get_flat(in, write);
  }
  auto& read = out.what.emplace<data_read>();
  if (kind == flat_ordered_read)
    read.order = get_flat_order(in);
  return (kind == flat_read || read.order) && get_flat(in, read);
}

bool get_flat(byte_reader& in, data_answer& out) {
  out.id = in.number<std::uint64_t>();
  out.status = static_cast<answer_status>(in.number<std::uint8_t>());
  out.at = get_flat_position(in);
  out.at_most = get_flat_position(in);
  out.version_base = in.number<std::uint64_t>();
  out.reply = in.text();
  const auto has_master = in.number<std::uint8_t>();
  if (has_master == 1)
    out.master = node_id{in.id()};
  return has_master <= 1 && out.status >= answer_status::ok
         && out.status <= answer_status::restoring;
}

template <class Item>
bool decode_flat_items(
  std::string_view bytes, shard_id& shard, std::vector<Item>& items) {
  constexpr auto item_bytes_min = std::size_t{52}; // A read without keys and command.
  auto in = byte_reader{as_bytes(bytes)};
  if (in.number<std::uint16_t>() != flat_mark)
    return false;
  shard = shard_id{in.number<std::uint32_t>()};
  items.resize(in.count(item_bytes_min));
  return std::ranges::all_of(items, [&in](Item& x) { return get_flat(in, x); })
         && in.done();
}

} // namespace

bool have_flat_form(std::span<const data_request> requests) {
  return std::ranges::all_of(requests, [](const data_request& x) {
    if (const auto* write = std::get_if<data_write>(&x.what))
      return std::holds_alternative<command>(write->what);
    const auto* read = std::get_if<data_read>(&x.what);
    return read != nullptr && std::holds_alternative<command>(read->what);
  });
}

std::string encode_flat(const remote_requests& x) {
  return encode_flat_items(x.shard, x.requests);
}

std::string encode_flat(const remote_answers& x) {
  return encode_flat_items(x.shard, x.answers);
}

expected<remote_requests> decode_flat_requests(std::string_view bytes) {
  auto result = remote_requests{{}, {}, true};
  if (!decode_flat_items(bytes, result.shard, result.requests))
    return fail(ec::malformed, "not valid requests of clients");
  return result;
}

expected<remote_answers> decode_flat_answers(std::string_view bytes) {
  auto result = remote_answers{{}, {}, true};
  if (!decode_flat_items(bytes, result.shard, result.answers))
    return fail(ec::malformed, "not valid answers to clients");
  return result;
}

} // namespace troupe::storage

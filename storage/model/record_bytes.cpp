#include "storage/model/record_bytes.hpp"

#include "actors/base/assert.hpp"
#include "storage/model/byte_fields.hpp"
#include "storage/model/record_view.hpp"

#include <algorithm>
#include <cstring>
#include <optional>
#include <utility>

namespace troupe::storage {

namespace {

/// The only format so far. A new one is written only if the format level of the shard allows
/// it (`shard_config`). All formats remain readable.
constexpr auto record_format = std::uint8_t{1};

// Offsets in the header.
constexpr auto at_record_size = std::size_t{4};
constexpr auto at_record_format = std::size_t{8};

// -- to bytes. `Out` is a `byte_counter` or a `byte_writer`. The kinds of records are
// numbered from 1, in the order of `record_payload`.

template <class Out>
void put_fields(Out& out, const effect& x) {
  out.number(static_cast<std::uint8_t>(x.space));
  out.number(x.patch ? effect_patches : x.value ? effect_puts : effect_deletes);
  out.text(x.key);
  if (!x.value)
    return;
  out.number(x.value->type);
  out.number(x.value->version);
  out.number(x.value->expire_at_ms);
  out.text(x.value->bytes);
  if (!x.patch)
    return;
  out.number(x.patch->base_version);
  out.number(x.patch->front);
  out.number(x.patch->back);
}

template <class Out>
void put_fields(Out& out, const write_record& x) {
  put_client(out, x.request.client);
  out.number(x.request.number);
  out.number(x.answered_below);
  out.number(x.in.value());
  out.text(x.reply);
  out.number(static_cast<std::uint32_t>(x.effects.size()));
  for (const auto& each : x.effects)
    put_fields(out, each);
}

template <class Out>
void put_fields(Out& out, const epoch_start_record& x) {
  out.number(x.replies.client_bytes_max);
  out.number(x.replies.bytes_max);
}

template <class Out>
void put_fields(Out& out, const shard_config& x) {
  out.number(x.format);
  out.number(static_cast<std::uint64_t>(x.timing.beat.count()));
  out.number(static_cast<std::uint64_t>(x.timing.election_timeout.count()));
  out.number(static_cast<std::uint64_t>(x.timing.lease.count()));
  out.number(x.timing.drift_percent);
  out.number(static_cast<std::uint8_t>(x.timing.ack));
  out.number(static_cast<std::uint32_t>(x.members.size()));
  for (const auto& each : x.members) {
    out.number(each.replica.value());
    out.id(each.node.value());
    out.number(static_cast<std::uint8_t>(each.role));
  }
}

template <class Out>
void put_fields(Out& out, const slot_own_record& x) {
  out.number(static_cast<std::uint32_t>(x.slots.size()));
  for (const auto& each : x.slots) {
    put_range(out, each);
    out.number(each.version_base);
  }
}

template <class Out>
void put_fields(Out& out, const dedup_trim_record& x) {
  out.id(x.node.value());
  out.number(x.incarnation.value());
  out.number(x.closed_below);
  out.number(static_cast<std::uint32_t>(x.open.size()));
  for (const auto each : x.open)
    out.number(each);
}

template <class Out>
void put_fields(Out& out, const moved_client& x) {
  put_client(out, x.id);
  out.number(x.answered_below);
  out.number(static_cast<std::uint32_t>(x.replies.size()));
  for (const auto& each : x.replies) {
    out.number(each.request);
    out.number(each.in.value());
    out.number(std::uint8_t{each.bytes.has_value()});
    if (each.bytes)
      out.text(*each.bytes);
  }
}

template <class Out>
void put_fields(Out& out, const slot_move_record& x) {
  const auto put_all = [&out](const auto& all) {
    out.number(static_cast<std::uint32_t>(all.size()));
    for (const auto& each : all)
      put_fields(out, each);
  };
  out.number(x.move);
  out.number(static_cast<std::uint8_t>(x.step));
  put_range(out, x.slots);
  out.number(x.page);
  out.number(x.version_base);
  out.number(static_cast<std::uint32_t>(x.data.rows.size()));
  for (const auto& each : x.data.rows) {
    out.number(each.in.value());
    put_all(each.effects);
  }
  put_all(x.data.clients);
  put_all(x.data.closed);
}

template <class Payload>
std::size_t size_with_header(const Payload& x) {
  auto counter = byte_counter{};
  put_fields(counter, x);
  return record_header_bytes + counter.size();
}

/// @pre `to` has the size of the record.
template <class Payload>
void put_record(
  std::span<std::byte> to, const position& at, std::size_t kind, const Payload& x) {
  TROUPE_ASSERT(to.size() <= std::numeric_limits<std::uint32_t>::max());
  auto out = byte_writer{to.data() + at_record_size};
  out.number(static_cast<std::uint32_t>(to.size()));
  out.number(record_format);
  out.number(static_cast<std::uint8_t>(kind + 1));
  out.number(std::uint16_t{0});
  out.number(at.at.value());
  out.number(at.seq.value());
  put_fields(out, x);
  store_u32(to.data(), crc32c(to.subspan(at_record_size)));
}

// -- from bytes. They return false on values that no encoder writes.

bool get_fields(byte_reader& in, effect& out) {
  auto found = effect_view{};
  const auto is_valid = read_effect(in, found);
  out = found.copy();
  return is_valid;
}

bool get_fields(byte_reader& in, epoch_start_record& out) {
  out.replies.client_bytes_max = in.number<std::uint64_t>();
  out.replies.bytes_max = in.number<std::uint64_t>();
  return true;
}

duration get_duration(byte_reader& in) {
  return duration{static_cast<duration::rep>(in.number<std::uint64_t>())};
}

bool get_fields(byte_reader& in, shard_config& out) {
  constexpr auto member_bytes = std::size_t{25};
  out.format = in.number<std::uint32_t>();
  out.timing.beat = get_duration(in);
  out.timing.election_timeout = get_duration(in);
  out.timing.lease = get_duration(in);
  out.timing.drift_percent = in.number<std::uint32_t>();
  out.timing.ack = static_cast<ack_mode>(in.number<std::uint8_t>());
  out.members.resize(in.count(member_bytes));
  for (auto& each : out.members) {
    each.replica = replica_id{in.number<std::uint64_t>()};
    each.node = node_id{in.id()};
    each.role = static_cast<member_role>(in.number<std::uint8_t>());
  }
  return !validate(out);
}

bool get_fields(byte_reader& in, slot_own_record& out) {
  constexpr auto range_bytes = std::size_t{12};
  out.slots.resize(in.count(range_bytes));
  return std::ranges::all_of(out.slots, [&in](owned_range& x) {
    const auto is_valid = get_range(in, x);
    x.version_base = in.number<std::uint64_t>();
    return is_valid;
  });
}

bool get_fields(byte_reader& in, dedup_trim_record& out) {
  out.node = node_id{in.id()};
  out.incarnation = incarnation{in.number<std::uint64_t>()};
  out.closed_below = in.number<std::uint64_t>();
  out.open.resize(in.count(sizeof(std::uint64_t)));
  for (auto& each : out.open)
    each = in.number<std::uint64_t>();
  return std::ranges::is_sorted(out.open);
}

bool get_fields(byte_reader& in, moved_client& out) {
  constexpr auto reply_bytes_min = std::size_t{11};
  out.id = get_client(in);
  out.answered_below = in.number<std::uint64_t>();
  out.replies.resize(in.count(reply_bytes_min));
  return std::ranges::all_of(out.replies, [&in](moved_reply& x) {
    x.request = in.number<std::uint64_t>();
    x.in = slot{in.number<std::uint16_t>()};
    const auto has_bytes = in.number<std::uint8_t>();
    if (has_bytes == 1)
      x.bytes = in.text();
    return has_bytes <= 1 && x.in < slot{slot_count};
  });
}

bool get_fields(byte_reader& in, slot_move_record& out) {
  constexpr auto slot_bytes_min = std::size_t{6};
  constexpr auto client_bytes_min = std::size_t{44};
  constexpr auto trim_bytes_min = std::size_t{36};
  const auto get_all = [&in](auto& all, std::size_t bytes_min) {
    all.resize(in.count(bytes_min));
    return std::ranges::all_of(all, [&in](auto& x) { return get_fields(in, x); });
  };
  out.move = in.number<std::uint64_t>();
  out.step = static_cast<move_step>(in.number<std::uint8_t>());
  if (
    !get_range(in, out.slots) || out.step < move_step::receive
    || out.step > move_step::drop)
    return false;
  out.page = in.number<std::uint64_t>();
  out.version_base = in.number<std::uint64_t>();
  out.data.rows.resize(in.count(slot_bytes_min));
  for (auto& each : out.data.rows) {
    each.in = slot{in.number<std::uint16_t>()};
    if (!out.slots.contains(each.in) || !get_all(each.effects, effect_bytes_min))
      return false;
    if (std::ranges::any_of(each.effects, [](auto& x) { return x.patch.has_value(); }))
      return false;
  }
  return get_all(out.data.clients, client_bytes_min)
         && get_all(out.data.closed, trim_bytes_min)
         && (out.step == move_step::receive || out.data == slot_data{});
}

template <class Payload>
std::optional<record_payload> get_as(byte_reader& in) {
  auto result = std::optional<record_payload>{Payload{}};
  if (!get_fields(in, std::get<Payload>(*result)) || !in.done())
    result.reset();
  return result;
}

std::optional<record_payload> get_payload(byte_reader& in, std::uint8_t kind) {
  switch (kind) {
    case 2:
      return get_as<epoch_start_record>(in);
    case 3:
      return get_as<shard_config>(in);
    case 4:
      return get_as<slot_own_record>(in);
    case 5:
      return get_as<dedup_trim_record>(in);
    case 6:
      return get_as<slot_move_record>(in);
    default:
      return std::nullopt;
  }
}

bool is_possible(const position& x) {
  return x.at > epoch{0} && x.seq > lsn{0} && x.seq <= lsn_limit;
}

error damaged(const std::string& what) {
  return fail(ec::corrupt, "a record is damaged: " + what);
}

/// Writes stay encoded, in `writes`.
/// @pre `bytes` is one whole record whose checksum is right.
expected<record_ptr>
decode_checked(byte_view bytes, record_buffer& writes, std::size_t rest_bytes) {
  auto in = byte_reader{bytes.subspan(at_record_format)};
  if (const auto format = in.number<std::uint8_t>(); format != record_format)
    return fail(
      ec::version_mismatch, "a record has the format " + std::to_string(format)
                              + ", and this program knows only 1; run the version that "
                                "wrote it, or a later one");
  const auto kind = in.number<std::uint8_t>();
  const auto reserved = in.number<std::uint16_t>();
  const auto epoch_at = epoch{in.number<std::uint64_t>()};
  const auto at = position{epoch_at, lsn{in.number<std::uint64_t>()}};
  if (reserved == 0 && is_possible(at)) {
    if (kind == 1) {
      if (const auto write = read_write_body(in.rest());
          write && write->effects.are_valid())
        return writes.add(at, bytes, rest_bytes);
    } else if (auto payload = get_payload(in, kind)) {
      return std::make_shared<const record>(
        at, std::move(*payload), byte_buffer{bytes.begin(), bytes.end()});
    }
  }
  return damaged("a field of " + to_string(at) + " is out of range");
}

/// With `takes_rest`, the records behind the first one will go into `writes`, too.
expected<record_ptr>
decode_first(byte_view bytes, record_buffer& writes, bool takes_rest) {
  if (bytes.size() < record_header_bytes)
    return damaged("it is shorter than its header");
  const auto size = record_bytes(bytes);
  if (size < record_header_bytes || size > bytes.size())
    return damaged("its length is wrong");
  const auto whole = bytes.first(size);
  if (crc32c(whole.subspan(at_record_size)) != load_u32(whole.data()))
    return damaged("its checksum is wrong");
  return decode_checked(whole, writes, takes_rest ? bytes.size() - size : 0);
}

/// A write without effects and reply.
constexpr auto write_bytes_min = std::size_t{86};

/// A larger record gets a block of its own, so that little of a shared one stays unused.
constexpr auto shared_bytes_max = record_buffer::block_bytes_max / 8;

} // namespace

byte_buffer encode(const position& at, const record_payload& payload) {
  return std::visit(
    [&](const auto& x) {
      auto result = byte_buffer(size_with_header(x));
      put_record(result, at, payload.index(), x);
      return result;
    },
    payload);
}

std::size_t encoded_size(const write_record& x) { return size_with_header(x); }

void encode_into(std::span<std::byte> out, const position& at, const write_record& x) {
  put_record(out, at, 0, x);
}

std::string encode_body(const slot_move_record& x) {
  return written_by([&x](auto& out) { put_fields(out, x); });
}

bool decode_body(byte_view bytes, slot_move_record& out) {
  auto in = byte_reader{bytes};
  return get_fields(in, out) && in.done();
}

std::size_t record_bytes(byte_view header) {
  TROUPE_ASSERT(header.size() >= record_header_bytes);
  return load_u32(header.data() + at_record_size);
}

expected<record_ptr> decode_record(byte_view bytes) {
  auto writes = record_buffer{};
  return decode_first(bytes, writes, false);
}

void append_records(byte_buffer& out, std::span<const record_ptr> records) {
  for (const auto& x : records)
    append(out, encoded(*x));
}

expected<std::vector<record_ptr>> decode_records(byte_view bytes) {
  auto result = std::vector<record_ptr>{};
  auto writes = record_buffer{};
  while (!bytes.empty()) {
    auto next = decode_first(bytes, writes, true);
    if (!next)
      return std::move(next.error());
    const auto& at = (*next)->at;
    if (!result.empty()) {
      const auto& last = result.back()->at;
      if (at.seq != last.seq.next() || at.at < last.at)
        return damaged(to_string(at) + " does not follow " + to_string(last));
    }
    bytes = bytes.subspan(bytes_of(**next));
    result.push_back(std::move(*next));
  }
  return result;
}

class record_buffer::block {
public:
  block(std::size_t bytes, std::size_t count)
      // NOLINTNEXTLINE(*-avoid-c-arrays): see `memory_`.
      : memory_{std::make_unique_for_overwrite<std::byte[]>(bytes)}, free_{
                                                                       memory_.get(),
                                                                       bytes} {
    records_.reserve(count);
  }

  /// Records never move, because others point to them.
  [[nodiscard]] bool has_room_for(std::size_t bytes) const {
    return bytes <= free_.size() && records_.size() < records_.capacity();
  }

  [[nodiscard]] std::span<std::byte> take(std::size_t bytes) {
    const auto result = std::exchange(free_, free_.subspan(bytes)).first(bytes);
    // The next record would wait for this memory, which was last used long ago.
    constexpr auto line_bytes = std::size_t{64};
    for (auto i = line_bytes; i < std::min(free_.size(), bytes + line_bytes);
         i += line_bytes)
      __builtin_prefetch(&free_[i], 1);
    return result;
  }

  [[nodiscard]] const record* add(const position& at, byte_view bytes) {
    return &records_.emplace_back(record::borrowed{}, at, bytes);
  }

private:
  // NOLINTNEXTLINE(*-avoid-c-arrays): a vector would set all bytes to zero first.
  std::unique_ptr<std::byte[]> memory_;
  std::span<std::byte> free_;
  std::vector<record> records_;
};

std::shared_ptr<record_buffer::block>
record_buffer::block_for(std::size_t bytes, std::size_t rest_bytes) {
  if (bytes > shared_bytes_max)
    return std::make_shared<block>(bytes, 1);
  if (!current_ || !current_->has_room_for(bytes)) {
    const auto size = std::min(block_bytes_max, bytes + rest_bytes);
    current_ = std::make_shared<block>(size, size / write_bytes_min);
  }
  return current_;
}

record_ptr record_buffer::add(const position& at, const write_record& x) {
  const auto size = encoded_size(x);
  auto owner = block_for(size, block_bytes_max);
  const auto bytes = owner->take(size);
  encode_into(bytes, at, x);
  const auto* added = owner->add(at, bytes);
  return {std::move(owner), added};
}

record_ptr
record_buffer::add(const position& at, byte_view encoded, std::size_t rest_bytes) {
  auto owner = block_for(encoded.size(), rest_bytes);
  const auto bytes = owner->take(encoded.size());
  std::memcpy(bytes.data(), encoded.data(), encoded.size());
  const auto* added = owner->add(at, bytes);
  return {std::move(owner), added};
}

} // namespace troupe::storage

#include "apps/migration/old_wire.hpp"

#include "apps/migration/old.pb.h"
#include "storage/model/record_wire.hpp"

#include <utility>

#include <fmt/format.h>

namespace troupe::migration {

namespace {

error unreadable(std::string_view what) {
  return fail(ec::corrupt, fmt::format("{} does not parse", what));
}

bool read_config(storage::v1::Config in, storage::shard_config& out) {
  in.set_format(1); // There were no format levels.
  return storage::get(in, out);
}

bool read_write(v1::Write& in, storage::write_record& out) {
  if (!storage::get(in.client(), out.request.client) || in.slot() >= storage::slot_count)
    return false;
  out.request.number = in.request();
  out.answered_below = in.answered_below();
  out.in = slot{static_cast<std::uint16_t>(in.slot())};
  out.reply = std::move(*in.mutable_reply());
  for (auto& from : *in.mutable_effects())
    if (!storage::get(std::move(from), out.effects.emplace_back()))
      return false;
  return true;
}

bool read_payload(v1::Record& in, storage::record_payload& out) {
  switch (in.payload_case()) {
    case v1::Record::kWrite:
      return read_write(*in.mutable_write(), out.emplace<storage::write_record>());
    case v1::Record::kEpochStart:
      out.emplace<storage::epoch_start_record>();
      return true;
    case v1::Record::kConfig:
      return read_config(in.config(), out.emplace<storage::shard_config>());
    case v1::Record::kSlotOwn:
      return storage::get(in.slot_own(), out.emplace<storage::slot_own_record>().slots);
    case v1::Record::kDedupTrim:
      return storage::get(in.dedup_trim(), out.emplace<storage::dedup_trim_record>());
    case v1::Record::PAYLOAD_NOT_SET:
      break;
  }
  return false;
}

} // namespace

expected<std::vector<old_record>>
decode_old_batch(byte_view bytes, storage::position first) {
  auto batch = v1::Batch{};
  if (!storage::parse(bytes, batch))
    return unreadable("the frame of record " + to_string(first));
  auto result = std::vector<old_record>{};
  for (auto& from : *batch.mutable_records()) {
    result.push_back({first, {}});
    if (!read_payload(from, result.back().payload))
      return unreadable("record " + to_string(first));
    first.seq = first.seq.next();
  }
  return result;
}

expected<old_record> decode_old_record(byte_view bytes) {
  auto in = v1::Record{};
  auto result = old_record{};
  if (!storage::parse(bytes, in) || !read_payload(in, result.payload))
    return unreadable("a record");
  result.at = storage::get(in.at());
  return result;
}

expected<old_hard_state> decode_old_hard_state(byte_view bytes) {
  auto in = v1::HardState{};
  if (!storage::parse(bytes, in))
    return unreadable("the vote");
  auto result = old_hard_state{
    {epoch{in.epoch()}, std::nullopt}, lsn{in.synced_hint()}, in.generation()};
  if (in.voted_for() != 0)
    result.state.voted_for = replica_id{in.voted_for()};
  return result;
}

expected<std::optional<storage::identity>> decode_old_identity(byte_view bytes) {
  auto in = storage::v1::Ident{};
  auto cluster = uuid{};
  if (!storage::parse(bytes, in) || !storage::get(in.cluster(), cluster))
    return unreadable("IDENT");
  if (in.format() != 0)
    return std::optional<storage::identity>{};
  return std::optional{storage::identity{
    cluster_id{cluster}, shard_id{in.shard()}, replica_id{in.replica()}}};
}

expected<storage::placement> decode_old_placement(std::string_view bytes) {
  auto in = v1::Placement{};
  auto with = storage::founding{};
  if (
    !storage::parse(as_bytes(bytes), in) || in.founding().empty()
    || !read_config(in.founding(0).config(), with.config))
    return unreadable("a placement");
  auto owned = std::vector<storage::owned_range>{};
  if (in.founding_size() > 1 && !storage::get(in.founding(1).slot_own(), owned))
    return unreadable("a placement");
  for (const auto& x : owned)
    with.slots.push_back({x.first, x.last});
  return storage::new_placement(shard_id{in.shard()}, std::move(with));
}

expected<storage::position> decode_old_applied(std::string_view bytes) {
  auto in = storage::v1::Applied{};
  if (!storage::parse(as_bytes(bytes), in) || in.format() != 1)
    return unreadable("the applied position");
  return storage::get(in.at());
}

expected<storage::shard_config> decode_old_config(std::string_view bytes) {
  auto in = storage::v1::Config{};
  auto result = storage::shard_config{};
  if (!storage::parse(as_bytes(bytes), in) || !read_config(in, result))
    return unreadable("the configuration");
  return result;
}

} // namespace troupe::migration

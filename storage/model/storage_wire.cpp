#include "storage/model/storage_wire.hpp"

#include "storage/model/record_wire.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace troupe::storage {

namespace {

/// Of the files of a replica. Format 1 had no number in IDENT, and records in Protobuf.
constexpr auto files_format = std::uint32_t{2};

error unreadable(std::string what) {
  return fail(ec::malformed, "a replica's file: " + std::move(what));
}

template <class Message>
byte_buffer serialized(const Message& message) {
  auto result = byte_buffer(message.ByteSizeLong());
  message.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(result.data()));
  return result;
}

} // namespace

byte_buffer encode(const identity& x) {
  auto message = v1::Ident{};
  message.set_cluster(to_bytes(x.cluster.value()));
  message.set_shard(x.shard.value());
  message.set_replica(x.replica.value());
  message.set_format(files_format);
  return serialized(message);
}

expected<identity> decode_identity(byte_view bytes) {
  auto message = v1::Ident{};
  auto cluster = uuid{};
  if (!parse(bytes, message) || !get(message.cluster(), cluster))
    return unreadable("IDENT is not valid Protobuf or has no cluster");
  if (message.format() != files_format)
    return fail(
      ec::version_mismatch,
      "another version of the program has written these files, with format "
        + std::to_string(std::max(message.format(), 1U)) + " and not "
        + std::to_string(files_format)
        + "; run that version, or start with an empty data directory");
  return identity{
    cluster_id{cluster}, shard_id{message.shard()}, replica_id{message.replica()}};
}

byte_buffer encode(std::span<const replica_entry> x) {
  auto message = v1::Replicas{};
  for (const auto& from : x) {
    auto& to = *message.add_replicas();
    to.set_shard(from.shard.value());
    to.set_replica(from.replica.value());
    // Versions that do not know `removed` must not create it again.
    to.set_created(from.stage != replica_stage::creating);
    to.set_removed(from.stage == replica_stage::removed);
  }
  return serialized(message);
}

expected<std::vector<replica_entry>> decode_replicas(byte_view bytes) {
  auto message = v1::Replicas{};
  if (!parse(bytes, message))
    return unreadable("REPLICAS is not valid Protobuf");
  auto result = std::vector<replica_entry>{};
  for (const auto& from : message.replicas()) {
    const auto stage = from.removed()   ? replica_stage::removed
                       : from.created() ? replica_stage::created
                                        : replica_stage::creating;
    result.push_back({shard_id{from.shard()}, replica_id{from.replica()}, stage});
  }
  return result;
}

} // namespace troupe::storage

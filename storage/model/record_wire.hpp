/// Converts storage types that several messages share to Protobuf (`put`) and back (`get`). `get`
/// returns false on values that no `put` produces. It takes large messages by rvalue and moves keys
/// and values out of them, so that stored data is copied only once.
#pragma once

#include "actors/base/bytes.hpp"
#include "storage/model/record.hpp"
#include "storage/model/storage.pb.h"

#include <string>
#include <vector>

namespace troupe::storage {

[[nodiscard]] std::string to_bytes(const uuid& x);

/// Returns false, and does not change `out`, unless `bytes` has 16 bytes.
[[nodiscard]] bool get(const std::string& bytes, uuid& out);

[[nodiscard]] bool get(const std::string& bytes, node_id& out);

void put(const client_id& x, v1::ClientId& out);
[[nodiscard]] bool get(const v1::ClientId& in, client_id& out);

/// Converts a `space` (key namespace) to its number in messages. There, 0 is `space::keys`, because
/// earlier versions have no spaces.
[[nodiscard]] std::uint32_t to_number(space x);
[[nodiscard]] bool get(std::uint32_t in, space& out);

/// An `effect` puts or deletes one key.
void put(const effect& x, v1::Effect& out);
[[nodiscard]] bool get(v1::Effect&& in, effect& out);

/// A `dedup_trim_record` says which client connections of a node are closed.
void put(const dedup_trim_record& x, v1::DedupTrim& out);
[[nodiscard]] bool get(const v1::DedupTrim& in, dedup_trim_record& out);

void put(const position& x, v1::Position& out);
[[nodiscard]] position get(const v1::Position& in);

void put(const member& x, v1::Member& out);
[[nodiscard]] bool get(const v1::Member& in, member& out);

void put(const shard_config& x, v1::Config& out);
[[nodiscard]] bool get(const v1::Config& in, shard_config& out);

/// A new Raft leader's first record (`EpochStart`) limits the replies that are kept for retries.
void put(const reply_limits& x, v1::EpochStart& out);
[[nodiscard]] reply_limits get(const v1::EpochStart& in);

void put(const slot_range& x, v1::SlotRange& out);
[[nodiscard]] bool get(const v1::SlotRange& in, slot_range& out);

void put(const std::vector<owned_range>& x, v1::SlotOwn& out);
[[nodiscard]] bool get(const v1::SlotOwn& in, std::vector<owned_range>& out);

/// Parses `bytes` into `message`. Returns false if they are malformed.
[[nodiscard]] bool parse(byte_view bytes, google::protobuf::MessageLite& message);

} // namespace troupe::storage

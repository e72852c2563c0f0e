/// Converts the messages that transfer a snapshot (*copy*) of a replica's database between nodes to
/// Protobuf and back. docs/internals/formats/copy.md describes them.
#pragma once

#include "storage/checkpoint/copy.pb.h"
#include "storage/model/copy_protocol.hpp"

namespace troupe::actors {
class message_codecs;
} // namespace troupe::actors

namespace troupe::storage {

void to_wire(const copy_query& x, v1::CopyQuestion& out);
void to_wire(const copy_answer& x, v1::CopyAnswer& out);

/// These decode, and may move from `in`. They return false for invalid values, such as file names
/// that would be unsafe on the receiver's disk.
[[nodiscard]] bool from_wire(v1::CopyQuestion& in, copy_query& out);
[[nodiscard]] bool from_wire(v1::CopyAnswer& in, copy_answer& out);

/// Registers these conversions, so that actors can send both messages to other nodes.
void register_copy_codecs(actors::message_codecs& codecs);

} // namespace troupe::storage

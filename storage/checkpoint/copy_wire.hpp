/// Converts the messages for copies of stores to Protobuf and back.
/// docs/internals/formats/copy.md describes them.
#pragma once

#include "storage/checkpoint/copy.pb.h"
#include "storage/model/copy_protocol.hpp"

namespace troupe::actors {
class message_codecs;
} // namespace troupe::actors

namespace troupe::storage {

void to_wire(const copy_query& x, v1::CopyQuestion& out);
void to_wire(const copy_answer& x, v1::CopyAnswer& out);

/// Return false for values that no node sends. The names of files become names on the disk
/// of the receiver, so they must be harmless.
[[nodiscard]] bool from_wire(v1::CopyQuestion& in, copy_query& out);
[[nodiscard]] bool from_wire(v1::CopyAnswer& in, copy_answer& out);

void register_copy_codecs(actors::message_codecs& codecs);

} // namespace troupe::storage

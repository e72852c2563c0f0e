/// Registers the serializers (*codecs*) of the storage messages that travel between nodes.
///
/// Each codec is registered in the file that converts the message. A new message between
/// nodes needs an entry in a `.proto`, a struct in `messages.hpp`, its conversion and
/// registration in a `*_wire.cpp`, and a handler.
#pragma once

#include "storage/checkpoint/copy_wire.hpp"
#include "storage/replica/replica_wire.hpp"
#include "storage/shards/data_wire.hpp"

namespace troupe::storage {

/// Registers the codecs for Raft messages, client requests and snapshot transfers.
inline void register_codecs(actors::message_codecs& codecs) {
  register_replica_codecs(codecs);
  register_data_codecs(codecs);
  register_copy_codecs(codecs);
}

} // namespace troupe::storage

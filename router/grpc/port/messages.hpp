/// The interfaces of the actors to which the gRPC port passes its requests.
#pragma once

#include "router/calls/messages.hpp"
#include "router/grpc/port/task.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::grpc::rpc_task)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::grpc::rpc_cancel)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::grpc::rpc_credit)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::grpc::rpc_upload)

namespace troupe::router::grpc {

using worker = caf::typed_actor<
  caf::reacts_to<rpc_task>,
  // Unknown tickets are ignored.
  caf::reacts_to<rpc_cancel>, caf::reacts_to<rpc_credit>, caf::reacts_to<rpc_upload>,
  // The node leaves: streams must end.
  caf::reacts_to<atom::drain>>;

/// Answers each task with one message, or with a failure.
using reflection_actor = caf::typed_actor<caf::reacts_to<rpc_task>>;

/// Published in the locator. All are null until the node has joined; `reflection` is set last.
struct workers {
  worker protobuf; ///< On the loop of the port, so that a call wakes no other thread.
  worker json;     ///< On a loop of the app, because translating takes long.
  reflection_actor reflection;
};

} // namespace troupe::router::grpc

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

/// Calls a service for each `rpc_task`, which is one client call, and replies through its callback.
using worker = caf::typed_actor<
  caf::reacts_to<rpc_task>,
  // These name a task by its ticket (id). Unknown tickets are ignored.
  caf::reacts_to<rpc_cancel>, caf::reacts_to<rpc_credit>, caf::reacts_to<rpc_upload>,
  // The node leaves: streams must end.
  caf::reacts_to<atom::drain>>;

/// Serves gRPC server reflection. Answers each task with one message, or with a failure.
using reflection_actor = caf::typed_actor<caf::reacts_to<rpc_task>>;

/// Published in the service locator. Null until the node is in its cluster; `reflection` is last.
struct workers {
  worker protobuf; ///< For Protobuf calls. On the port's thread, to wake no other.
  worker json;     ///< For JSON calls. On an app thread, because translating is slow.
  reflection_actor reflection;
};

} // namespace troupe::router::grpc

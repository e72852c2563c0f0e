/// Registers the messages of cluster bootstrap (founding) with the actor framework CAF. The atom
/// `await_charter` requests the charter: the initial nodes' agreement on the cluster id.
#pragma once

#include "cluster/founding/founding.hpp"
#include "cluster/link/messages.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/type_id.hpp>

CAF_ADD_ATOM(cluster, troupe::cluster::atom, await_charter, "charter")

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::founding_message)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::charter)

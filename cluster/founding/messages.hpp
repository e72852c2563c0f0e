/// Registers as CAF messages the structs with which nodes found a cluster.
#pragma once

#include "cluster/founding/founding.hpp"
#include "cluster/link/messages.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/type_id.hpp>

CAF_ADD_ATOM(cluster, troupe::cluster::atom, await_charter, "charter")

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::founding_message)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster::charter)

/// The requests that local actors send to the service registry, a key-value table that is copied to
/// all nodes. Each node writes its own entries. The atom `withdraw` removes all of this node's.
#pragma once

#include "registry/registry_core.hpp"
#include "registry/sync.hpp"

#include <cstdint>
#include <string>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/type_id.hpp>
#include <caf/typed_actor.hpp>

CAF_ADD_ATOM(registry, troupe::registry::atom, withdraw, "withdraw")

namespace troupe::registry {

/// Writes an entry of this node.
struct put_entry {
  entry_key key;
  byte_buffer value;
};

/// Removes an entry of this node.
struct erase_entry {
  entry_key key;
};

/// Asks for the entries of a name, or of the whole kind if the name is empty.
struct lookup {
  entry_kind kind{};
  std::string name;
};

/// A local subscriber. Gets a snapshot, then changes, and answers each `push` with its number.
using registry_listener = caf::typed_actor<caf::replies_to<push>::with<std::uint64_t>>;

/// Subscribes `listener` to the entries of a kind and name. An actor may subscribe to several.
struct subscribe_entries {
  pattern wanted;
  registry_listener listener;
};

/// Ends a subscription; the end of the actor does so, too.
struct unsubscribe_entries {
  pattern wanted;
  registry_listener listener;
};

/// Sends this node's entries again to the nodes that want entries of `kind` and have not
/// confirmed the latest ones. At most `registry.push_fanout_max` nodes at a time.
struct remind_consumers {
  entry_kind kind{};
};

} // namespace troupe::registry

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::registry::catalog_delta)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::registry::catalog_state)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::registry::put_entry)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::registry::erase_entry)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::registry::lookup)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::registry::push)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::registry::subscribe_entries)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::registry::unsubscribe_entries)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::registry::remind_consumers)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::registry::sync_message)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(std::vector<troupe::registry::view_entry>)

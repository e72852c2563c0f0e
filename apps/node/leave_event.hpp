/// The journal's event for a node that begins to leave.
#pragma once

#include "cluster/founding/identity_store.hpp"
#include "monitor/journal/event.hpp"

#include <string>

namespace troupe::apps {

/// A command and a signal make the same event, so the journal keeps only the first one.
[[nodiscard]] inline monitor::journal_event
leave_event(const cluster::stored_identity& node, const std::string& author) {
  const auto name = node.name.value();
  return {
    .kind = monitor::event_kind::leaving,
    .node = name,
    .subject = name,
    .text = name + " begins to leave the cluster",
    .author = author,
    .id
    = "leaving " + to_string(node.id) + " " + std::to_string(node.incarnation.value())};
}

} // namespace troupe::apps

/// Builds the entry for the journal (the cluster's event log) that says a node begins to leave.
#pragma once

#include "cluster/founding/identity_store.hpp"
#include "monitor/journal/event.hpp"

#include <string>

namespace troupe::apps {

/// `author` has asked for the leave. The event's id depends only on the node and its incarnation
/// (count of starts), so after both a command and a signal the journal keeps only the first event.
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

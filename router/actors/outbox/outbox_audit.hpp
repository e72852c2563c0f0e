/// Asserts after each event of an `outbox_queue` that none of its messages is stranded. Otherwise
/// later traffic in the same slot, or the next master, would hide such a bug from a simulation.
/// Production has no audit. Cost: O(messages) for each event, so it skips large backlogs.
#pragma once

#include "router/actors/outbox/outbox_lanes.hpp"
#include "router/actors/outbox/outbox_reading.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

namespace troupe::router {

class outbox_audit {
public:
  /// Returns none in production.
  [[nodiscard]] static std::optional<outbox_audit> in_simulation();

  /// These report that the queue has learnt of a row, or of its deletion.
  void added(const message_place& where, std::uint64_t version);
  void deleted(const message_place& where, std::uint64_t version);

  /// `asked` is the page that the event has asked for.
  void check(
    const outbox_lanes& lanes, const outbox_reading& reading,
    const std::optional<outbox_reading::page>& asked,
    const std::function<bool(slot)>& owns);

private:
  std::map<message_place, std::uint64_t> versions_; // Of the rows that must be delivered.
};

} // namespace troupe::router

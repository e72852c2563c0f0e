#include "router/actors/outbox/outbox_audit.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/marks.hpp"

#include <algorithm>
#include <cstddef>

namespace troupe::router {

namespace {

constexpr auto audited_rows_max = std::size_t{512};

bool lane_will_go_on(const outbox_lanes::lane& x, const outbox_reading& reading) {
  if (x.busy > 0 || x.paused_until || x.ticket != 0 || x.room_ticket != 0)
    return true;
  return !x.first().readable
         || (x.first().order >= x.sure_below && (reading.is_pending(x.name.in) || reading.will_scan(x.name.in)));
}

} // namespace

std::optional<outbox_audit> outbox_audit::in_simulation() {
  if (mark_observer::present() == nullptr)
    return std::nullopt;
  return outbox_audit{};
}

void outbox_audit::added(const message_place& where, std::uint64_t version) {
  if (versions_.size() < audited_rows_max)
    versions_[where] = std::max(versions_[where], version);
}

void outbox_audit::deleted(const message_place& where, std::uint64_t version) {
  if (const auto x = versions_.find(where); x != versions_.end() && x->second <= version)
    versions_.erase(x);
}

void outbox_audit::check(
  const outbox_lanes& lanes, const outbox_reading& reading,
  const std::optional<outbox_reading::page>& asked,
  const std::function<bool(slot)>& owns) {
  std::erase_if(versions_, [&](const auto& row) {
    const auto in = row.first.in;
    if (!owns(in))
      return true;
    if (const auto* x = find_or_null(lanes.messages(), row.first);
        x != nullptr && x->version >= row.second) {
      TROUPE_ASSERT(x->in == nullptr || lane_will_go_on(*x->in, reading));
      return false;
    }
    // The scan reports the row again, unless somebody else has deleted it.
    if (asked && asked->is_first && asked->from.in <= in && in <= asked->last)
      return true;
    TROUPE_ASSERT(reading.will_scan(in));
    return false;
  });
}

} // namespace troupe::router

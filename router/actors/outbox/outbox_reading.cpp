#include "router/actors/outbox/outbox_reading.hpp"

#include "actors/base/containers.hpp"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string_view>
#include <utility>

namespace troupe::router {

namespace {

constexpr auto behind_all_keys = std::string_view{"\xff"};

} // namespace

void outbox_reading::left_on_disk(slot in, const std::string& service, time_point now) {
  gaps_[service].insert(in);
  refill_at_ = refill_at_.value_or(now + config_->retry_after);
  sweep_at_ = std::min(sweep_at_, now + config_->retry_after_max);
}

void outbox_reading::lane_left_on_disk(
  slot in, const std::string& service, time_point now) {
  left_on_disk(in, service, now);
  absent_[in].insert(service);
}

void outbox_reading::lane_left_unsure(slot in, const std::string& service) {
  if (scan_ && scan_->rest.contains(in))
    scan_->services.insert(service);
}

bool outbox_reading::may_lack_lane(slot in, const std::string& service) const {
  const auto* found = find_or_null(absent_, in);
  return found != nullptr && found->contains(service);
}

bool outbox_reading::is_unread(slot in) const {
  return std::ranges::any_of(unread_, [in](const auto& x) { return x.contains(in); });
}

bool outbox_reading::may_bring_lane(slot in, const std::string& service) const {
  return is_unread(in)
         || (scan_ && scan_->rest.contains(in) && (scan_->is_first_time || scan_->services.contains(service)));
}

bool outbox_reading::is_pending(slot in) const {
  return is_unread(in) || (scan_ && scan_->rest.contains(in));
}

bool outbox_reading::will_scan(slot in) const {
  const auto is_gap
    = std::ranges::any_of(gaps_, [in](const auto& x) { return x.second.contains(in); });
  const auto is_planned = is_unread(in) || wanted_.contains(in) || urgent_.contains(in)
                          || sweep_.contains(in)
                          || (is_gap && sweep_at_ != time_point::max());
  return is_planned && (reading_ || wake_at() != time_point::max());
}

std::optional<outbox_reading::page>
outbox_reading::next(time_point now, const has_room& room_for) {
  if (reading_ || now < read_at_)
    return std::nullopt;
  const auto is_first = !scan_;
  if (is_first && !unread_.empty()) {
    begin(unread_.front(), true);
    unread_.pop_front();
  } else if (is_first) {
    const auto chosen = choose(now, room_for);
    if (!chosen)
      return std::nullopt;
    begin({*chosen, *chosen}, false);
  }
  reading_ = true;
  return page{scan_->from, scan_->rest.last, is_first};
}

std::optional<slot> outbox_reading::choose(time_point now, const has_room& room_for) {
  if (urgent_.empty() && !wanted_.empty() && now >= urgent_at_) {
    urgent_ = std::exchange(wanted_, {});
    urgent_at_ = now + config_->retry_after;
  }
  if (!urgent_.empty())
    return *urgent_.begin();
  if (refill_at_ && now >= *refill_at_)
    refill_at_.reset();
  for (const auto& [service, slots] : gaps_)
    if (!refill_at_ && room_for(service)) {
      const auto found = slots.upper_bound(last_gap_);
      last_gap_ = found == slots.end() ? *slots.begin() : *found;
      return last_gap_;
    }
  if (sweep_.empty() && now >= sweep_at_) {
    sweep_at_ = time_point::max();
    for (const auto& [service, slots] : gaps_)
      sweep_.insert(slots.begin(), slots.end());
  }
  return sweep_.empty() ? std::nullopt : std::optional{*sweep_.begin()};
}

void outbox_reading::begin(const storage::slot_range& slots, bool is_first_time) {
  scan_ = scan{slots, {slots.first, {}}, is_first_time};
  for (auto x = absent_.lower_bound(slots.first);
       x != absent_.end() && x->first <= slots.last; x = absent_.erase(x))
    scan_->services.merge(x->second);
  const auto take_out = [&](std::set<slot>& from) {
    from.erase(from.lower_bound(slots.first), from.upper_bound(slots.last));
  };
  for (auto* each : {&wanted_, &urgent_, &sweep_})
    take_out(*each);
  for (auto x = gaps_.begin(); x != gaps_.end();) {
    take_out(x->second);
    x = x->second.empty() ? gaps_.erase(x) : std::next(x);
  }
  if (gaps_.empty())
    sweep_at_ = time_point::max();
}

// The later pages of a slot may show a message whose predecessor was committed after the first
// page, and has not been announced yet. That happens before any further page arrives, so such
// a slot is complete one page later.
std::optional<storage::slot_range>
outbox_reading::page_read(std::optional<message_place> next_from) {
  reading_ = false;
  auto& [rest, from, is_first_time, services] = *scan_;
  const auto continues_slot = !from.key.empty() && from.key != behind_all_keys;
  if (!next_from && !continues_slot)
    return std::exchange(scan_, std::nullopt)->rest;
  const auto incomplete = continues_slot ? from.in : next_from->in;
  from = std::move(next_from).value_or(
    message_place{rest.last, std::string{behind_all_keys}});
  if (incomplete <= rest.first)
    return std::nullopt;
  return storage::slot_range{
    std::exchange(rest.first, incomplete),
    slot{static_cast<std::uint16_t>(incomplete.value() - 1)}};
}

void outbox_reading::page_failed(time_point now) {
  reading_ = false;
  read_at_ = now + config_->retry_after;
}

time_point outbox_reading::wake_at() const {
  if (reading_)
    return time_point::max();
  if (scan_ || !unread_.empty())
    return read_at_;
  return std::min(
    {sweep_at_, wanted_.empty() ? time_point::max() : urgent_at_,
     refill_at_.value_or(time_point::max())});
}

} // namespace troupe::router

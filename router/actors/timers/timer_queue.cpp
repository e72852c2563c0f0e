#include "router/actors/timers/timer_queue.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/marks.hpp"
#include "router/actors/outbox/outbox_keys.hpp"
#include "router/actors/timers/timer_rows.hpp"
#include "router/data/row_tools.hpp"

#include <algorithm>
#include <chrono>

namespace troupe::router {

namespace {

constexpr auto timer_page_rows = std::uint32_t{32};
constexpr auto timer_write_bytes = std::uint32_t{256} << 10U;
constexpr auto pause_after_failure = duration{std::chrono::milliseconds{200}};

// Keeps the sums of times far from an overflow.
constexpr auto timer_wait_ms_max = std::uint64_t{3'600'000};

storage::row_scan scan_from(slot in, std::uint64_t due_ms) {
  return {
    .space = storage::space::outbox,
    .last = in,
    .prefix = std::string(1, timer_mark),
    .from = first_timer_key(due_ms),
    .count_max = buggify<"timers: a page has one row">() ? 1 : timer_page_rows,
    .bytes_max = timer_write_bytes};
}

} // namespace

void timer_queue::found(slot in, std::string_view key) { plan(in, due_of_timer(key)); }

void timer_queue::plan(slot in, std::uint64_t due_ms) {
  auto& known = due_.try_emplace(in, due_ms).first->second;
  order_.erase({known, in});
  known = std::min(known, due_ms);
  if (!busy_.contains(in))
    order_.emplace(known, in);
  else
    mark<"timers: a timer is set while its slot fires">();
}

void timer_queue::keep_only(const std::function<bool(slot)>& is_here) {
  if (std::erase_if(due_, [&](const auto& x) { return !is_here(x.first); }) > 0)
    mark<"timers: a slot leaves with its timers">();
  std::erase_if(order_, [&](const auto& x) { return !is_here(x.second); });
  for (auto& [in, x] : busy_)
    x.has_left = !is_here(in);
}

void timer_queue::finish(slot in, std::optional<std::uint64_t> next_ms) {
  if (const auto ended = busy_.extract(in); next_ms && !ended.mapped().has_left)
    plan(in, *next_ms);
  else if (const auto* added = find_or_null(due_, in))
    order_.emplace(*added, in);
}

timer_queue::output timer_queue::scanned(
  slot in, const storage::row_page& page, time_point now, wall_point wall) {
  auto& next_ms = busy_.at(in).next_ms;
  if (page.next)
    next_ms = due_of_timer(page.next->key);
  auto firing
    = write{in, {{}, {}, std::string{write_done}, std::string{write_refused}}, {}};
  auto bytes = std::size_t{0};
  for (const auto& x : page.rows) {
    const auto due_ms = due_of_timer(x.at.key);
    bytes += x.at.key.size() + x.value.bytes.size();
    const auto is_full
      = !firing.due_ms.empty()
        && (bytes > timer_write_bytes || buggify<"timers: a firing is full">());
    if (due_ms > storage::to_wall_ms(wall) || is_full) {
      next_ms = due_ms;
      break;
    }
    add_firing(firing.what, x.at.key, x.value);
    firing.due_ms.push_back(due_ms);
  }
  if (firing.due_ms.empty())
    return written(in, now, wall);
  auto out = tick(now, wall);
  out.writes.push_back(std::move(firing));
  return out;
}

timer_queue::output timer_queue::written(slot in, time_point now, wall_point wall) {
  finish(in, busy_.at(in).next_ms);
  return tick(now, wall);
}

timer_queue::output timer_queue::refused(slot in, time_point now, wall_point wall) {
  finish(in, busy_.at(in).from_ms);
  return tick(now, wall);
}

timer_queue::output timer_queue::failed(slot in, time_point now, wall_point wall) {
  paused_until_ = now + pause_after_failure;
  return refused(in, now, wall);
}

timer_queue::output timer_queue::tick(time_point now, wall_point wall) {
  auto out = output{};
  while (now >= paused_until_ && busy_.size() < under_way_max && !order_.empty()
         && order_.begin()->first <= storage::to_wall_ms(wall)) {
    const auto [due_ms, in] = order_.extract(order_.begin()).value();
    due_.erase(in);
    busy_.emplace(in, busy_slot{due_ms});
    out.scans.push_back({in, scan_from(in, due_ms)});
  }
  return out;
}

std::optional<duration> timer_queue::wait(time_point now, wall_point wall) const {
  if (order_.empty() || busy_.size() >= under_way_max)
    return std::nullopt;
  const auto wall_ms = storage::to_wall_ms(wall);
  const auto left_ms = std::max(order_.begin()->first, wall_ms) - wall_ms;
  const auto left
    = duration{std::chrono::milliseconds{std::min(left_ms, timer_wait_ms_max)}};
  return now < paused_until_ ? std::max(left, paused_until_ - now) : left;
}

bool timer_queue::will_read(slot in, std::uint64_t due_ms) const {
  const auto* planned = find_or_null(due_, in);
  const auto is_planned = planned != nullptr && *planned <= due_ms;
  if (const auto* busy = find_or_null(busy_, in))
    return is_planned || (!busy->has_left && busy->from_ms <= due_ms);
  return is_planned && order_.contains({*planned, in});
}

} // namespace troupe::router

#include "router/actors/timers/timer_watch.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"
#include "router/actors/timers/timer_rows.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace troupe::router {

namespace {

// Longer than the pause after a failure.
constexpr auto timer_lateness_ms_max = std::uint64_t{1'000};

} // namespace

void timer_watch::keep_only(const std::function<bool(slot)>& is_here) {
  std::erase_if(slots_, [&](const auto& x) { return !is_here(x.first); });
}

void timer_watch::scan_begins(slot in) {
  unanswered_.insert(in);
  auto& keys = slots_[in];
  keys.earlier.merge(keys.found);
  keys.found.clear();
  keys.is_scanned = true;
}

void timer_watch::scan_ends(
  slot in, const std::string& from, const storage::row_page* page) {
  if (auto* keys = find_or_null(slots_, in);
      keys != nullptr && keys->is_scanned && page != nullptr) {
    const auto* next = page->next && page->next->in == in ? &page->next->key : nullptr;
    std::erase_if(keys->earlier, [&](const std::string& key) {
      return from <= key && (next == nullptr || key < *next);
    });
    for (const auto& x : page->rows)
      keys->earlier.insert(x.at.key);
    if (next != nullptr) // It stands for the rows behind the page.
      keys->earlier.insert(first_timer_key(due_of_timer(*next)));
  }
  end_request(in);
}

void timer_watch::firing_ends(
  slot in, const storage::conditional_write& what, bool is_done) {
  if (auto* keys = find_or_null(slots_, in); keys != nullptr && is_done)
    for (const auto& x : what.effects)
      if (!x.value)
        keys->earlier.erase(x.key);
  end_request(in);
}

void timer_watch::end_request(slot in) {
  unanswered_.erase(unanswered_.find(in));
  if (const auto* keys = find_or_null(slots_, in);
      keys != nullptr && keys->found.empty() && keys->earlier.empty())
    slots_.erase(in);
}

void timer_watch::check(const timer_queue& queue, moment at) const {
  const auto busy_slots_await_an_answer = queue.busy_count() == unanswered_.size();
  TROUPE_ASSERT(busy_slots_await_an_answer);
  const auto wall_ms = storage::to_wall_ms(at.wall);
  const auto wait = queue.wait(at.now, at.wall);
  for (const auto& [in, keys] : slots_)
    for (const auto* each : {&keys.found, &keys.earlier}) {
      if (each->empty())
        continue;
      const auto due_ms = due_of_timer(*each->begin());
      const auto stored_timer_will_be_read = queue.will_read(in, due_ms);
      TROUPE_ASSERT(stored_timer_will_be_read);
      if (unanswered_.contains(in) || unanswered_.size() >= timer_queue::under_way_max)
        continue;
      const auto left_ms = std::max(due_ms, wall_ms) - wall_ms + timer_lateness_ms_max;
      const auto queue_wakes_for_timer
        = wait && static_cast<std::uint64_t>(to_milliseconds(*wait)) <= left_ms;
      TROUPE_ASSERT(queue_wakes_for_timer);
    }
}

} // namespace troupe::router

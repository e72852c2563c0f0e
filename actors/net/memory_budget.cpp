#include "actors/net/memory_budget.hpp"

#include <algorithm>
#include <tuple>
#include <vector>

namespace troupe::actors {

void memory_budget::change(memory_holder& x, std::size_t held, std::size_t expected) {
  const auto lock = std::lock_guard{mutex_};
  if (x.held_ == 0 && held > 0) {
    x.number_ = ++last_number_;
    x.moved();
    holders_.emplace(x.number_, &x);
  } else if (x.held_ > 0 && held == 0) {
    holders_.erase(x.number_);
  }
  if (x.is_closing_)
    closing_ = closing_ - x.held_ + held;
  held_ = held_ - std::exchange(x.held_, held) + held;
  expected_ = expected_ - std::exchange(x.expected_, expected) + expected;
  // Some more than necessary, so that the next reply does not sort all holders again.
  if (held_ - closing_ > full_bytes())
    close_down_to(full_bytes() - bytes_ / 16, false);
}

void memory_budget::sweep() {
  const auto lock = std::lock_guard{mutex_};
  for (const auto& [number, x] : holders_)
    if (x->is_blocked_)
      ++x->still_sweeps_;
    else
      x->moved();
  // To half of the threshold, or those that remain would slow the others down for good.
  if (held_ - closing_ > bytes_ / 4)
    close_down_to(bytes_ / 8, true);
}

void memory_budget::close_down_to(std::size_t bytes, bool only_stalled) {
  struct candidate {
    bool is_stalled = false;
    memory_holder* who = nullptr;
  };
  auto all = std::vector<candidate>{};
  for (const auto& [number, x] : holders_) {
    const auto is_stalled = x->is_blocked_ && x->still_sweeps_ >= stalled_sweeps;
    if (!x->is_closing_ && (is_stalled || !only_stalled))
      all.push_back({is_stalled, x});
  }
  std::ranges::sort(all, std::greater{}, [](const candidate& x) {
    return std::tuple{x.is_stalled, x.who->held_, x.who->number_};
  });
  for (const auto& x : all) {
    if (held_ - closing_ <= bytes)
      return;
    x.who->is_closing_ = true;
    closing_ += x.who->held_;
    ++closed_count_;
    x.who->close_();
  }
}

} // namespace troupe::actors

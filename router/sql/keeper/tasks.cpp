#include "router/sql/keeper/tasks.hpp"

#include "actors/base/containers.hpp"
#include "actors/os/fiber.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace troupe::sql {

struct tasks::task {
  static constexpr auto stack_bytes = std::size_t{512} << 10;

  explicit task(std::function<void()> body) : fiber{stack_bytes, std::move(body)} {}

  time_point due = time_point::min();
  actors::fiber fiber;
};

tasks::tasks() = default;

tasks::~tasks() { clear(); }

void tasks::add(std::function<void()> body) {
  all_.emplace(++last_number_, std::make_unique<task>(std::move(body)));
}

time_point tasks::run(time_point now) {
  for (;;) {
    for (auto at = all_.begin(); at != all_.end();) {
      auto& x = *at->second;
      if (x.due <= now) {
        current_ = at->first;
        x.fiber.resume();
      }
      at = x.fiber.has_ended() ? all_.erase(at) : std::next(at);
    }
    auto next = time_point::max();
    for (const auto& x : all_)
      next = std::min(next, x.second->due);
    if (next > now)
      return next;
  }
}

void tasks::wait(time_point deadline) {
  auto& x = *all_.at(current_);
  x.due = deadline;
  x.fiber.suspend();
}

void tasks::wake(std::uint64_t number) {
  if (const auto* found = find_or_null(all_, number); found != nullptr)
    (*found)->due = time_point::min();
}

void tasks::wake_all() {
  for (const auto& x : all_)
    x.second->due = time_point::min();
}

void tasks::clear() {
  while (!all_.empty())
    static_cast<void>(all_.extract(std::prev(all_.end())));
}

} // namespace troupe::sql

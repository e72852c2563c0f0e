#include "router/sql/keeper/tasks.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include <boost/context/fiber.hpp>
#include <boost/context/protected_fixedsize_stack.hpp>

namespace troupe::router {

struct sql_tasks::task {
  std::function<void()> body;
  time_point due = time_point::min();
  boost::context::fiber driver; // Set while it runs.
  boost::context::fiber stack;  // Set while it waits.
};

sql_tasks::sql_tasks() = default;

sql_tasks::~sql_tasks() { clear(); }

void sql_tasks::add(std::function<void()> body) {
  // Only the pages that are used take memory.
  constexpr auto stack_bytes = std::size_t{512} << 10;
  auto* x = all_.emplace(++last_number_, std::make_unique<task>()).first->second.get();
  x->body = std::move(body);
  x->stack = boost::context::fiber{
    std::allocator_arg, boost::context::protected_fixedsize_stack{stack_bytes},
    [x](boost::context::fiber&& driver) {
      x->driver = std::move(driver);
      x->body();
      return std::move(x->driver);
    }};
}

time_point sql_tasks::run(time_point now) {
  for (;;) {
    for (auto at = all_.begin(); at != all_.end();) {
      auto& x = *at->second;
      if (x.due <= now) {
        current_ = at->first;
        x.stack = std::move(x.stack).resume();
      }
      at = x.stack ? std::next(at) : all_.erase(at);
    }
    auto next = time_point::max();
    for (const auto& x : all_)
      next = std::min(next, x.second->due);
    if (next > now)
      return next;
  }
}

void sql_tasks::wait(time_point deadline) {
  auto& x = *all_.at(current_);
  x.due = deadline;
  x.driver = std::move(x.driver).resume();
}

void sql_tasks::wake(std::uint64_t number) {
  if (const auto found = all_.find(number); found != all_.end())
    found->second->due = time_point::min();
}

void sql_tasks::wake_all() {
  for (const auto& x : all_)
    x.second->due = time_point::min();
}

void sql_tasks::clear() {
  while (!all_.empty())
    static_cast<void>(all_.extract(std::prev(all_.end())));
}

} // namespace troupe::router

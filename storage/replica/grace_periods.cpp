#include "storage/replica/grace_periods.hpp"

#include "actors/base/noncopyable.hpp"

#include <atomic>
#include <utility>

// Reader and owner must not miss each other's last write. So both change the reader's `since`
// with a read-modify-write, of which one sees the other. Fences would do the same, but
// ThreadSanitizer does not understand them.

namespace troupe::storage {

namespace {

/// A thread that reads. It is never freed: a later thread takes it over.
struct alignas(64) reading_thread {
  std::atomic<std::uint64_t> since{0}; ///< The period of its section; 0 outside of one.
  std::atomic<bool> is_taken{true};
  reading_thread* next = nullptr;
};

// Threads belong to the process, so these are not a part of a node.
std::atomic<std::uint64_t> present_period{1};
std::atomic<reading_thread*> reading_threads{nullptr};

reading_thread* enrol_thread() {
  for (auto* x = reading_threads.load(); x != nullptr; x = x->next)
    if (!x->is_taken.exchange(true))
      return x;
  auto* result = new reading_thread{};
  result->next = reading_threads.load();
  while (!reading_threads.compare_exchange_weak(result->next, result)) {
  }
  // Either an owner finds this thread, or this thread sees what the owner has removed.
  present_period.fetch_add(1);
  return result;
}

struct thread_sections : noncopyable {
  thread_sections() = default;
  ~thread_sections() { self->is_taken.store(false); }

  reading_thread* self = enrol_thread();
  unsigned depth = 0;
};

thread_sections& own_sections() {
  thread_local auto result = thread_sections{};
  return result;
}

bool has_ended(std::uint64_t period) {
  for (auto* x = reading_threads.load(); x != nullptr; x = x->next)
    if (const auto since = x->since.fetch_add(0); since != 0 && since <= period)
      return false;
  return true;
}

} // namespace

read_section::read_section() {
  if (auto& own = own_sections(); own.depth++ == 0)
    own.self->since.exchange(present_period.load());
}

read_section::~read_section() {
  if (auto& own = own_sections(); --own.depth == 0)
    own.self->since.store(0, std::memory_order_release);
}

void retired_memory::collect() {
  free_waiting();
  if (!waiting_.empty() || fresh_.empty())
    return;
  waiting_.swap(fresh_);
  waiting_bytes_ = std::exchange(fresh_bytes_, 0);
  period_ = present_period.fetch_add(1);
  free_waiting();
}

void retired_memory::free_waiting() {
  if (waiting_.empty() || !has_ended(period_))
    return;
  waiting_.clear();
  waiting_bytes_ = 0;
}

} // namespace troupe::storage

#include "storage/replica/slot_locks.hpp"

#include "actors/base/marks.hpp"
#include "storage/model/row_scan.hpp"
#include "storage/replica/commit.hpp"
#include "storage/replica/full_disk.hpp"
#include "storage/replica/reads.hpp"
#include "storage/replica/writes.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>
#include <vector>

namespace troupe::storage {

namespace {

using namespace std::chrono_literals;

/// For the master's own commands, which have no deadline.
constexpr auto lock_time_max = 60s;

constexpr auto pause_between_parts = 1ms;
constexpr auto pause_after_refusal = 20ms;

/// Reads have no ids. But only a repetition comes much later without a later deadline.
bool repeats_read(const turn& t, const slot_lock& lock, const client_request& x) {
  const auto* what = command_of(x);
  return lock.job && what != nullptr && std::holds_alternative<read_request>(x)
         && t.now > lock.since + 500ms && deadline_of(x) < lock.job->deadline + 100ms
         && *what == *command_of(lock.job->what);
}

/// Gives a repeated write the place of its earlier attempt, so that copies do not pile up.
bool joins_waiting_write(turn& t, slot_lock& lock, const client_request& x) {
  const auto* write = std::get_if<write_request>(&x);
  if (write == nullptr || write->from == no_client)
    return false;
  auto& index
    = lock.indexes.try_emplace(write->request, lock.waiting.size()).first->second;
  auto* earlier = index < lock.waiting.size()
                    ? std::get_if<write_request>(&lock.waiting[index])
                    : nullptr;
  if (earlier == nullptr || earlier->request != write->request) {
    index = lock.waiting.size();
    return false;
  }
  mark<"storage: a repeated write joins its attempt behind a lock">();
  refuse(t, std::exchange(earlier->from, write->from), answer_status::unknown);
  earlier->deadline = write->deadline;
  earlier->after = write->after;
  return true;
}

void unlock(turn& t, slot in) {
  auto lock = t.s.master->locks.extract(in);
  handle_older(t, lock.mapped().waiting);
}

/// Returns false if the lock has ended.
bool advance_lock(turn& t, slot_lock& lock) {
  if (lock.adding) {
    if (t.now < lock.due)
      return true;
    lock.due = t.now + pause_between_parts;
    if (buggify<"storage: a record enters the row table in parts">())
      return !t.s.master->rows.add_part(*lock.adding, 1);
    return !t.s.master->rows.add_part(*lock.adding, t.s.self.effects_at_once_max);
  }
  if (t.now < lock.due)
    return true;
  mark<"storage: a lock expires before its command ends">();
  refuse(t, ticket_of(lock.job->what), answer_status::busy);
  return false;
}

} // namespace

bool suits_worker(const client_request& request) {
  const auto* what = command_of(request);
  return what != nullptr && !is_scan(*what);
}

void lock_slot(turn& t, client_request&& request) {
  auto& m = *t.s.master;
  auto& lock = m.locks[slot_of(request)];
  lock.since = t.now;
  lock.due = std::min(deadline_of(request), t.now + lock_time_max);
  lock.needed = m.rows.newest_unstored(slot_of(request));
  lock.job = std::make_shared<const long_job>(long_job{
    std::move(request), t.s.config().format, lock.due, is_any_disk_short(t), lock.life});
}

void wait_for_lock(turn& t, client_request&& request) {
  auto& m = *t.s.master;
  auto& lock = m.locks.at(slot_of(request));
  // The sender of a read takes the answer to the earlier attempt, or asks again.
  if (repeats_read(t, lock, request))
    return refuse(t, ticket_of(request), answer_status::busy);
  m.deadline = std::min(m.deadline, deadline_of(request));
  if (!joins_waiting_write(t, lock, request))
    lock.waiting.push_back(std::move(request));
}

void on_job_ended(turn& t, const long_job& job, std::optional<job_result> result) {
  if (job.lock.expired()) {
    mark<"storage: a worker ends after its lock">();
    return;
  }
  const auto in = slot_of(job.what);
  if (!result) {
    auto& lock = t.s.master->locks.at(in);
    lock.has_begun = false;
    lock.begins_at = t.now + pause_after_refusal;
    return;
  }
  if (!result->is_write) {
    take_reply(t, std::get<read_request>(job.what), std::move(result->done.reply));
  } else if (auto made = append_result(t, job.what, *std::move(result))) {
    auto& lock = t.s.master->locks.at(in);
    lock.adding.emplace(std::move(made));
    lock.due = t.now;
    lock.job.reset();
    return;
  }
  unlock(t, in);
}

time_point advance_locks(turn& t) {
  auto& locks = t.s.master->locks;
  auto ended = std::vector<slot>{};
  for (auto& [in, lock] : locks)
    if (!advance_lock(t, lock))
      ended.push_back(in);
  for (const auto in : ended)
    unlock(t, in);
  if (!ended.empty())
    advance_commit(t);
  auto result = time_point::max();
  for (auto& [in, lock] : locks) {
    if (t.now < lock.begins_at)
      result = std::min(result, lock.begins_at);
    else if (t.s.applied >= lock.needed && !std::exchange(lock.has_begun, true))
      t.out.jobs.push_back(lock.job);
    result = std::min(result, lock.due);
  }
  return result;
}

lsn last_whole_record(const replica_state& s) {
  auto result = s.log.end().seq;
  for (const auto& [in, lock] : s.master->locks)
    if (lock.adding)
      result = std::min(result, lsn{lock.adding->of->at.seq.value() - 1});
  return result;
}

void forget_locks(mastership& m, const slot_range& slots) {
  auto i = m.locks.lower_bound(slots.first);
  for (; i != m.locks.end() && i->first <= slots.last; i = m.locks.erase(i)) {
    mark<"moves: a step interrupts a command on a worker">();
    m.early.push_back(i->second.job->what);
    m.deadline = std::min(m.deadline, deadline_of(m.early.back()));
    std::ranges::move(i->second.waiting, std::back_inserter(m.early));
  }
}

} // namespace troupe::storage

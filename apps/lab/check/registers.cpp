#include "actors/base/containers.hpp"
#include "apps/lab/check/key_checks.hpp"
#include "apps/lab/check/linearizability.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace troupe::lab {

namespace {

using operation = const recorded_operation*;

bool shows(const recorded_operation& x) {
  return x.done() && x.call != operation_call::write;
}

/// The values of the register that one client has seen.
class session {
public:
  /// Returns a write that the client has seen and that is surely later than `by`; null
  /// when there is none. `by` is null for the first state of the register.
  [[nodiscard]] operation what_came_after(operation by) const {
    if (latest_ == nullptr || by == current_)
      return nullptr;
    if (by == nullptr || left_.contains(by))
      return current_;
    const auto surely_before = by->done() && *by->returned < latest_->invoked;
    return surely_before ? latest_ : nullptr;
  }

  void see(operation by) {
    if (by == current_)
      return;
    left_.insert(std::exchange(current_, by));
    if (latest_ == nullptr || by->invoked > latest_->invoked)
      latest_ = by;
  }

private:
  operation current_ = nullptr; // The write whose value the client saw last.
  operation latest_ = nullptr;  // The seen write that began last.
  std::set<operation> left_;
};

class register_sessions {
public:
  register_sessions(const history& operations, duration lag_max)
      : operations_{operations}, lag_max_{lag_max} {
    for (const auto& x : operations)
      if (x.writes())
        writers_.emplace(x.argument, &x);
    for (const auto& x : operations) {
      if (x.done() && x.writes())
        ended_.emplace_back(*x.returned, &x);
      if (const auto by = shows(x) ? writer_of(x) : std::nullopt; by && *by != nullptr)
        ended_.emplace_back(*x.returned, *by);
    }
    // Each entry becomes the write that began last, of all that had ended by then.
    std::ranges::stable_sort(ended_, {}, &ending::first);
    for (std::size_t i = 1; i < ended_.size(); ++i)
      if (ended_[i].second->invoked < ended_[i - 1].second->invoked)
        ended_[i].second = ended_[i - 1].second;
  }

  violations run() {
    for (const auto& x : operations_) {
      if (shows(x))
        if (const auto by = writer_of(x))
          take(x, *by);
      if (x.done() && x.writes())
        sessions_[x.client].see(&x);
    }
    return std::move(found_);
  }

private:
  using ending = std::pair<duration, operation>;

  /// None when no client wrote the value. Another check reports that.
  [[nodiscard]] std::optional<operation> writer_of(const recorded_operation& x) const {
    if (!x.value)
      return operation{};
    const auto* found = find_or_null(writers_, *x.value);
    return found == nullptr ? std::nullopt : std::optional{*found};
  }

  void take(const recorded_operation& x, operation by) {
    auto& seen = sessions_[x.client];
    if (const auto* after = seen.what_came_after(by))
      add(
        property::sessions, "a client's read shows an older value than it has seen", by,
        *after, x);
    else if (by != nullptr)
      seen.see(by);
    const auto* over = overwritten_before(by, x.invoked - x.lag(lag_max_));
    if (over != nullptr)
      add(
        property::fresh, "a read shows a value that was overwritten before", by, *over,
        x);
  }

  /// Returns a write that began after `by` had ended, and was acknowledged or seen before
  /// `when`.
  [[nodiscard]] operation overwritten_before(operation by, duration when) const {
    const auto end = std::ranges::lower_bound(ended_, when, {}, &ending::first);
    if (end == ended_.begin() || (by != nullptr && !by->done()))
      return nullptr;
    const auto* last = (end - 1)->second;
    return by == nullptr || *by->returned < last->invoked ? last : nullptr;
  }

  void add(
    const char* property, std::string what, operation by, const recorded_operation& after,
    const recorded_operation& x) {
    if (!told_.insert(property).second)
      return; // One violation of each property is enough.
    auto involved = history{after, x};
    if (by != nullptr)
      involved.insert(involved.begin(), *by);
    found_.push_back({property, std::move(what), std::move(involved), {}});
  }

  const history& operations_;
  duration lag_max_;
  std::map<std::string, operation> writers_;
  std::vector<ending> ended_; // Writes, by the time when a client knew of their end.
  std::map<std::size_t, session> sessions_;
  std::set<std::string> told_;
  violations found_;
};

using operation_of = std::map<std::string, const recorded_operation*, std::less<>>;

operation_of writers_in(const history& operations) {
  auto result = operation_of{};
  for (const auto& x : operations)
    if (x.writes())
      result.emplace(x.argument, &x);
  return result;
}

void find_invented(
  const history& operations, const operation_of& writers, violations& found) {
  for (const auto& x : operations) {
    if (!x.done() || !x.value)
      continue;
    const auto writer = writers.find(*x.value);
    if (writer == writers.end())
      found.push_back(
        {property::nothing_invented, "a value was read that nobody wrote", {x}});
    else if (!writer->second->counts())
      found.push_back(
        {property::nothing_invented,
         "a value was read whose write was refused",
         {*writer->second, x}});
    else if (writer->second->invoked > *x.returned)
      found.push_back(
        {property::nothing_invented,
         "a value was read before it was sent",
         {x, *writer->second}});
    else
      continue;
    return; // One is enough. It may be the reason for others.
  }
}

const recorded_operation* last_read(const history& operations) {
  const recorded_operation* result = nullptr;
  for (const auto& x : operations)
    if (
      x.call == operation_call::read && x.done()
      && (result == nullptr || x.invoked >= result->invoked))
      result = &x;
  return result;
}

/// Finds a last read that shows an overwritten value, or none.
void find_lost(
  const history& operations, const operation_of& writers, violations& found) {
  const auto* read = last_read(operations);
  if (read == nullptr)
    return;
  const recorded_operation* shown = nullptr;
  if (read->value) {
    const auto writer = writers.find(*read->value);
    if (writer == writers.end() || !writer->second->done())
      return; // No client wrote the value, or its write may have happened late.
    shown = writer->second;
  }
  for (const auto& x : operations) {
    const auto later = shown == nullptr || x.invoked > *shown->returned;
    if (!x.writes() || !x.done() || &x == shown || !later || *x.returned > read->invoked)
      continue;
    auto involved = history{x, *read};
    if (shown != nullptr)
      involved.insert(involved.begin(), *shown);
    found.push_back({property::nothing_lost, "an acknowledged write is gone", involved});
    return;
  }
}

register_operation to_register(const recorded_operation& x) {
  auto result = register_operation{};
  result.client = x.client;
  result.argument = x.argument;
  result.invoked = x.invoked.count();
  if (x.done()) {
    result.returned = x.returned.value_or(x.invoked).count();
    if (x.call != operation_call::write)
      result.read = x.value.value_or("");
  }
  if (x.call == operation_call::write)
    result.call = register_call::write;
  else
    result.call
      = x.call == operation_call::swap ? register_call::swap : register_call::read;
  return result;
}

} // namespace

violations check_register_sessions(const history& operations, duration lag_max) {
  return register_sessions{operations, lag_max}.run();
}

register_checks
check_register(const history& operations, std::size_t steps_max, duration lag_max) {
  auto result = register_checks{};
  const auto writers = writers_in(operations);
  find_invented(operations, writers, result.found);
  find_lost(operations, writers, result.found);
  auto calls = std::vector<register_operation>{};
  for (const auto& x : operations)
    if (x.counts() && x.lag(lag_max) == duration::zero())
      calls.push_back(to_register(x));
  auto search = check_linearizable(std::move(calls), steps_max);
  result.undecided = search.what == verdict::undecided;
  if (search.what == verdict::violated)
    result.found.push_back(
      {property::linearizable,
       "no order of the operations on " + operations.front().key
         + " explains all answers",
       {},
       std::move(search.report)});
  for (auto& x : check_register_sessions(operations, lag_max))
    result.found.push_back(std::move(x));
  return result;
}

} // namespace troupe::lab

#include "router/front/cache/purge_tracker.hpp"

#include "actors/base/containers.hpp"
#include "router/front/cache/page.hpp"

#include <algorithm>
#include <cstddef>

namespace troupe::router::front {

namespace {

using namespace std::chrono_literals;

// Each write reaches all nodes by gossip, so purges that come faster are written together.
constexpr auto write_interval = 100ms;
constexpr auto rest_after_failure = 20ms;
constexpr auto rest_after_read = 2ms;

// The record keeps so many bytes of labels. A front that is further behind empties its cache.
constexpr std::size_t label_bytes_kept = std::size_t{8} << 10;
constexpr std::size_t waiting_labels_max = 1'024;

void drop_old_labels(std::vector<std::string>& labels) {
  auto bytes = std::size_t{0};
  auto first = labels.end();
  while (first != labels.begin() && bytes + (first - 1)->size() <= label_bytes_kept)
    bytes += (--first)->size() + 2;
  labels.erase(labels.begin(), first);
}

} // namespace

purge_tracker::output purge_tracker::use_cache(bool is_used, time_point now) {
  is_used_ = is_used;
  return finish({}, now);
}

void purge_tracker::add_labels(const std::set<std::string>& labels) {
  waiting_.labels.insert(labels.begin(), labels.end());
  if (waiting_.labels.size() > waiting_labels_max)
    waiting_.labels = {std::string{label_of_all}};
}

purge_tracker::output purge_tracker::purge(
  std::uint64_t request, const std::vector<std::string>& labels, time_point now) {
  add_labels({labels.begin(), labels.end()});
  if (request != 0)
    waiting_.deadlines.emplace(request, now + timeout);
  return finish({}, now);
}

purge_tracker::output
purge_tracker::confirm(std::uint64_t request, std::uint64_t number, time_point now) {
  confirmations_.emplace(request, sighting{number, now + lease_wait});
  return finish({}, now);
}

purge_tracker::output purge_tracker::confirmed(const confirm_request& x, time_point now) {
  for (auto& [number, each] : rounds_)
    if (number <= x.number)
      each.missing.erase(x.node);
  return finish({}, now);
}

purge_tracker::output purge_tracker::tick(time_point now) { return finish({}, now); }

// -- the catalog

/// `x` was the record at some time since `began_`.
void purge_tracker::adopt(const purge_record& x, time_point now, output& out) {
  // The cache stores pages before the first read, too.
  const auto applied = applied_.value_or(0);
  if (applied > x.last || x.last - applied > x.labels.size())
    out.remove = {std::string{label_of_all}};
  else
    out.remove.assign(
      x.labels.end() - static_cast<std::ptrdiff_t>(x.last - applied), x.labels.end());
  applied_ = x.last;
  if (auto* own = find_or_null(x.fronts, self_); own != nullptr && *own == 0)
    out.trust_until = began_ + lease;
  auto marks = std::map<std::string, sighting>{};
  for (const auto& [node, mark] : x.fronts) {
    auto* known = find_or_null(marks_, node);
    if (mark != 0)
      marks[node]
        = known != nullptr && known->value == mark ? *known : sighting{mark, now};
  }
  marks_ = std::move(marks);
}

purge_record
purge_tracker::changed(purge_record x, std::uint64_t version, time_point now) {
  for (const auto& [node, mark] : marks_)
    if (now - mark.at >= lease_wait)
      x.fronts.erase(node);
  for (const auto& node : std::exchange(silent_, {}))
    if (auto* front = find_or_null(x.fronts, node); front != nullptr && *front == 0)
      *front = version + 1;
  if (is_used_)
    x.fronts[self_] = 0;
  sent_ = std::exchange(waiting_, {});
  x.last += sent_.labels.size();
  x.labels.insert(x.labels.end(), sent_.labels.begin(), sent_.labels.end());
  drop_old_labels(x.labels);
  return x;
}

purge_tracker::output
purge_tracker::seen(std::uint64_t version, const purge_record& x, time_point now) {
  auto out = output{};
  adopt(x, now, out);
  rests_until_ = now + rest_after_read;
  is_busy_ = false;
  if (now >= next_write_) {
    writing_ = changed(x, version, now);
    is_busy_ = writing_ != x;
  }
  if (is_busy_) {
    began_ = now;
    out.put = write{writing_, version};
  }
  return finish(std::move(out), now);
}

purge_tracker::output purge_tracker::written(time_point now) {
  auto out = output{};
  adopt(writing_, now, out);
  is_busy_ = false;
  const auto done = std::exchange(sent_, {});
  if (done.labels.empty())
    return finish(std::move(out), now);
  next_write_ = now + write_interval;
  auto& next = rounds_[writing_.last];
  next.ends = now + lease_wait;
  next.front_count = writing_.fronts.size();
  for (const auto& [request, _] : done.deadlines)
    next.requests.push_back(request);
  for (const auto& [node, _] : writing_.fronts)
    if (node != self_) {
      next.missing.insert(node);
      out.confirm_requests.push_back({node, writing_.last});
    }
  return finish(std::move(out), now);
}

// If the write has taken effect after all, its labels are purged twice.
purge_tracker::output purge_tracker::failed(time_point now) {
  is_busy_ = false;
  rests_until_ = now + rest_after_failure;
  auto again = std::exchange(sent_, {});
  add_labels(again.labels);
  waiting_.deadlines.merge(again.deadlines);
  return finish({}, now);
}

// -- after each event

void purge_tracker::end_requests(time_point now, output& out) {
  for (auto* each : {&waiting_, &sent_})
    std::erase_if(each->deadlines, [&](const auto& x) {
      if (now < x.second)
        out.wake_at = std::min(out.wake_at, x.second);
      else
        out.endings.push_back({.request = x.first, .has_failed = true});
      return now >= x.second;
    });
  std::erase_if(confirmations_, [&](const auto& x) {
    const auto& [number, deadline] = x.second;
    const auto is_done = applied_ && *applied_ >= number;
    if (!is_done && now < deadline) {
      out.wake_at = std::min(out.wake_at, deadline);
      return false;
    }
    out.endings.push_back({.request = x.first, .has_failed = !is_done, .number = number});
    return true;
  });
}

void purge_tracker::end_rounds(time_point now, output& out) {
  std::erase_if(rounds_, [&](const auto& x) {
    const auto& [number, each] = x;
    if (!each.missing.empty() && now < each.ends) {
      out.wake_at = std::min(out.wake_at, each.ends);
      return false;
    }
    const auto silent_count = each.missing.size();
    silent_.insert(each.missing.begin(), each.missing.end());
    for (const auto request : each.requests)
      out.endings.push_back(
        {request, false, number, each.front_count - silent_count, silent_count});
    return true;
  });
}

time_point purge_tracker::next_read() const {
  auto result = is_used_ ? began_ + read_interval : time_point::max();
  if (!waiting_.labels.empty() || !silent_.empty())
    result = std::min(result, next_write_);
  return confirmations_.empty() ? std::max(result, rests_until_) : rests_until_;
}

purge_tracker::output purge_tracker::finish(output out, time_point now) {
  end_requests(now, out);
  end_rounds(now, out);
  if (is_busy_)
    return out;
  if (const auto due = next_read(); now < due) {
    out.wake_at = std::min(out.wake_at, due);
    return out;
  }
  is_busy_ = true;
  began_ = now;
  out.read = true;
  return out;
}

} // namespace troupe::router::front

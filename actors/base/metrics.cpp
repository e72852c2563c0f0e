#include "actors/base/metrics.hpp"

#include "actors/base/assert.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <numeric>
#include <string_view>

namespace troupe {

void metrics_alarm::set(std::function<void()> tell) {
  const auto lock = std::lock_guard{mutex_};
  tell_ = std::move(tell);
  is_set_.store(tell_ != nullptr);
}

void metrics_alarm::ring() noexcept {
  const auto lock = std::lock_guard{mutex_};
  is_set_.store(false);
  if (const auto tell = std::exchange(tell_, nullptr))
    tell();
}

std::size_t histogram_layout::bucket_of(std::uint64_t value) noexcept {
  const auto x = std::min(value, value_max);
  if (x < (1U << precision_bits))
    return static_cast<std::size_t>(x);
  // The position of the highest bit selects a group of 16 buckets; the four bits below it
  // select the bucket within the group.
  const auto shift = static_cast<unsigned>(std::bit_width(x)) - 1 - precision_bits;
  const auto place = (x >> shift) - (1U << precision_bits);
  return ((std::size_t{shift} + 1) << precision_bits) + static_cast<std::size_t>(place);
}

std::uint64_t histogram_layout::lowest_of(std::size_t bucket) noexcept {
  const auto group = bucket >> precision_bits;
  const auto place = bucket & ((1U << precision_bits) - 1);
  if (group == 0)
    return place;
  return std::uint64_t{(1U << precision_bits) + place} << (group - 1);
}

std::uint64_t histogram_layout::highest_of(std::size_t bucket) noexcept {
  return lowest_of(bucket + 1) - 1;
}

void histogram_snapshot::merge(const histogram_snapshot& other) {
  if (buckets_.size() < other.buckets_.size())
    buckets_.resize(other.buckets_.size());
  for (std::size_t i = 0; i < other.buckets_.size(); ++i)
    buckets_[i] += other.buckets_[i];
  count_ += other.count_;
  sum_ += other.sum_;
  max_ = std::max(max_, other.max_);
}

histogram_snapshot histogram_snapshot::since(const histogram_snapshot& earlier) const {
  TROUPE_ASSERT(earlier.buckets_.size() <= buckets_.size());
  auto result = *this;
  for (std::size_t i = 0; i < earlier.buckets_.size(); ++i)
    result.buckets_[i] -= earlier.buckets_[i];
  while (!result.buckets_.empty() && result.buckets_.back() == 0)
    result.buckets_.pop_back();
  result.count_ -= earlier.count_;
  result.sum_ -= earlier.sum_;
  result.max_
    = result.buckets_.empty()
        ? 0
        : std::min(max_, histogram_layout::highest_of(result.buckets_.size() - 1));
  return result;
}

double histogram_snapshot::mean() const noexcept {
  return count_ == 0 ? 0 : static_cast<double>(sum_) / static_cast<double>(count_);
}

std::uint64_t histogram_snapshot::quantile(double q) const {
  TROUPE_ASSERT(q >= 0 && q <= 1);
  const auto wanted = std::max(1.0, std::ceil(q * static_cast<double>(count_)));
  auto seen = std::uint64_t{0};
  for (std::size_t i = 0; i < buckets_.size(); ++i) {
    seen += buckets_[i];
    if (static_cast<double>(seen) >= wanted)
      return std::min(max_, histogram_layout::highest_of(i));
  }
  return max_;
}

std::uint64_t histogram_snapshot::count_up_to(std::uint64_t bound) const noexcept {
  const auto end = std::min(buckets_.size(), histogram_layout::bucket_of(bound) + 1);
  return std::accumulate(
    buckets_.begin(), buckets_.begin() + static_cast<std::ptrdiff_t>(end),
    std::uint64_t{0});
}

void histogram::add(std::uint64_t value, std::uint64_t count) noexcept {
  buckets_[histogram_layout::bucket_of(value)].fetch_add(
    count, std::memory_order_relaxed);
  sum_.fetch_add(value * count, std::memory_order_relaxed);
  auto seen = max_.load(std::memory_order_relaxed);
  while (seen < value
         && !max_.compare_exchange_weak(seen, value, std::memory_order_relaxed)) {
  }
  if (auto* alarm = alarm_.load(std::memory_order_relaxed))
    alarm->changed();
}

void histogram::record(std::uint64_t value) noexcept { add(value, 1); }

void histogram::record(duration value) noexcept { record(value, 1); }

void histogram::record(duration value, std::uint64_t count) noexcept {
  if (count > 0)
    add(static_cast<std::uint64_t>(std::max(value, duration::zero()).count()), count);
}

histogram_snapshot histogram::snapshot() const {
  auto result = histogram_snapshot{};
  // The count is the sum of the buckets, so that it matches them even while other threads
  // record values.
  for (std::size_t i = 0; i < buckets_.size(); ++i) {
    const auto n = buckets_[i].load(std::memory_order_relaxed);
    if (n == 0)
      continue;
    result.buckets_.resize(i + 1);
    result.buckets_[i] = n;
    result.count_ += n;
  }
  result.sum_ = sum_.load(std::memory_order_relaxed);
  result.max_ = max_.load(std::memory_order_relaxed);
  return result;
}

namespace {

bool well_named(std::string_view name, metric_kind kind) {
  const auto allowed = std::ranges::all_of(name, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_';
  });
  const auto total = name.ends_with("_total");
  const auto measured = name.ends_with("_seconds") || name.ends_with("_bytes");
  return allowed && name.starts_with("troupe_") && total == (kind == metric_kind::counter)
         && (kind != metric_kind::histogram || measured);
}

decltype(metric_sample::value) value_of(const void* metric, metric_kind kind) {
  switch (kind) {
    case metric_kind::counter:
      return static_cast<const counter*>(metric)->value();
    case metric_kind::gauge:
      return static_cast<const gauge*>(metric)->value();
    case metric_kind::histogram:
      return static_cast<const histogram*>(metric)->snapshot();
  }
  TROUPE_ASSERT(false && "the kind is unknown");
  return {};
}

} // namespace

template <class Metric>
std::shared_ptr<Metric> metrics_registry::find_or_make(
  const std::string& name, const std::string& help, metric_kind kind,
  metric_labels labels, bool keeps) {
  TROUPE_ASSERT(well_named(name, kind));
  const auto lock = std::lock_guard{mutex_};
  auto& found = families_.try_emplace(name, family{help, kind, {}}).first->second;
  TROUPE_ASSERT(found.kind == kind && found.help == help);
  auto& entry = found.metrics[std::move(labels)];
  auto result = std::static_pointer_cast<Metric>(entry.value.lock());
  if (!result) {
    // Not `make_shared`: the weak pointer would keep the memory.
    result = std::shared_ptr<Metric>{std::make_unique<Metric>()};
    entry = {result, nullptr, ++last_instance_};
  }
  if (keeps && !entry.kept) {
    entry.kept = result;
    if (watched_.contains(name))
      connect_alarm(entry, kind);
  }
  return result;
}

void metrics_registry::connect_alarm(const metric& x, metric_kind kind) {
  if (x.kept && kind == metric_kind::counter)
    static_cast<counter*>(x.kept.get())->alarm_.store(&alarm_);
  else if (x.kept && kind == metric_kind::histogram)
    static_cast<histogram*>(x.kept.get())->alarm_.store(&alarm_);
}

void metrics_registry::watch(const std::string& name) {
  const auto lock = std::lock_guard{mutex_};
  watched_.insert(name);
  if (const auto found = families_.find(name); found != families_.end())
    for (const auto& [labels, entry] : found->second.metrics)
      connect_alarm(entry, found->second.kind);
}

std::uint64_t
metrics_registry::counted(const std::string& name, const metric_labels& labels) const {
  const auto lock = std::lock_guard{mutex_};
  const auto found = families_.find(name);
  auto result = std::uint64_t{0};
  if (found != families_.end() && found->second.kind == metric_kind::counter)
    for (const auto& [own, entry] : found->second.metrics)
      if (
        entry.kept && std::includes(own.begin(), own.end(), labels.begin(), labels.end()))
        result += static_cast<const counter*>(entry.kept.get())->value();
  return result;
}

histogram_snapshot metrics_registry::recorded(const std::string& name) const {
  const auto lock = std::lock_guard{mutex_};
  const auto found = families_.find(name);
  auto result = histogram_snapshot{};
  if (found != families_.end() && found->second.kind == metric_kind::histogram)
    for (const auto& [labels, entry] : found->second.metrics)
      if (entry.kept)
        result.merge(static_cast<const histogram*>(entry.kept.get())->snapshot());
  return result;
}

counter& metrics_registry::make_counter(
  const std::string& name, const std::string& help, metric_labels labels) {
  return *find_or_make<counter>(
    name, help, metric_kind::counter, std::move(labels), true);
}

gauge& metrics_registry::make_gauge(
  const std::string& name, const std::string& help, metric_labels labels) {
  return *find_or_make<gauge>(name, help, metric_kind::gauge, std::move(labels), true);
}

histogram& metrics_registry::make_histogram(
  const std::string& name, const std::string& help, metric_labels labels) {
  return *find_or_make<histogram>(
    name, help, metric_kind::histogram, std::move(labels), true);
}

std::shared_ptr<counter> metrics_registry::own_counter(
  const std::string& name, const std::string& help, metric_labels labels) {
  return find_or_make<counter>(
    name, help, metric_kind::counter, std::move(labels), false);
}

std::shared_ptr<gauge> metrics_registry::own_gauge(
  const std::string& name, const std::string& help, metric_labels labels) {
  return find_or_make<gauge>(name, help, metric_kind::gauge, std::move(labels), false);
}

std::shared_ptr<histogram> metrics_registry::own_histogram(
  const std::string& name, const std::string& help, metric_labels labels) {
  return find_or_make<histogram>(
    name, help, metric_kind::histogram, std::move(labels), false);
}

metrics_snapshot metrics_registry::snapshot() const {
  const auto lock = std::lock_guard{mutex_};
  auto result = metrics_snapshot{};
  result.reserve(families_.size());
  for (auto& [name, found] : families_) {
    auto samples = std::vector<metric_sample>{};
    std::erase_if(found.metrics, [&, kind = found.kind](const auto& x) {
      const auto& [labels, entry] = x;
      const auto value = entry.value.lock();
      if (value)
        samples.push_back({labels, value_of(value.get(), kind), entry.instance});
      return !value;
    });
    if (!samples.empty())
      result.push_back({name, found.help, found.kind, std::move(samples)});
  }
  return result;
}

} // namespace troupe

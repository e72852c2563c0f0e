#include "router/front/cache/store.hpp"

#include "router/front/cache/policy.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace troupe::router {

namespace {

// A fetch during which more purges come is not stored.
constexpr std::size_t remembered_purges_max = 4'096;

// Estimates of what the containers and the allocator need.
constexpr std::size_t entry_overhead_bytes = 512;
constexpr std::size_t name_overhead_bytes = 256;

constexpr auto never_purged = std::numeric_limits<std::uint64_t>::max();

std::size_t bytes_of(const std::vector<std::string>& names) {
  auto result = std::size_t{0};
  for (const auto& x : names)
    result += 2 * x.size() + name_overhead_bytes;
  return result;
}

std::size_t bytes_of(const cached_page& x) {
  return x.fields.capacity() + x.body.capacity() + x.etag.size() + x.last_modified.size()
         + x.variant.size() + bytes_of(x.vary) + bytes_of(x.labels);
}

} // namespace

page_store::entry* page_store::touch(std::string_view key) {
  const auto found = by_key_.find(key);
  if (found == by_key_.end())
    return nullptr;
  entries_.splice(entries_.begin(), entries_, found->second);
  return &*found->second;
}

page_store::entry* page_store::entry_for(const query& x, std::string& variant) {
  auto* first = touch(x.key);
  if (first == nullptr || first->vary.empty())
    return first;
  variant = variant_of(x.head, first->vary);
  return touch(std::string{x.key} + variant);
}

page_store::finding page_store::find(const query& x) {
  using kind = finding::kind;
  if (!is_trusted(x.now))
    return {kind::bypassed};
  auto variant = std::string{};
  const auto* found = entry_for(x, variant);
  auto page = found != nullptr ? found->page : nullptr;
  if (page && x.now < page->fresh_until)
    return {kind::fresh, std::move(page)};
  if (found != nullptr && x.now < found->passes_until)
    return {kind::pass};
  const auto is_usable = page && x.now < page->stale_until;
  auto whole_key = std::string{x.key} + variant;
  const auto other = flights_.find(whole_key);
  if (other != flights_.end() && x.now - other->second->began < x.wait_max)
    return is_usable ? finding{kind::stale, page}
                     : finding{kind::wait, {}, other->second};
  if (!x.may_fetch)
    return is_usable ? finding{kind::stale, page} : finding{kind::pass};
  auto flight = std::make_shared<page_flight>(page_flight{
    std::string{x.key}, std::move(variant), x.now, purge_count_,
    label_of_url(x.head.host, x.head.target)});
  ++flight_counts_[flight->url_label];
  flights_.insert_or_assign(std::move(whole_key), flight);
  return {is_usable ? kind::stale : kind::fetch, std::move(page), std::move(flight)};
}

void page_store::wait(page_flight& flight, page_waiter waiter) const {
  flight.waiters.push_back({std::move(waiter), purge_count_});
}

page_ptr page_store::find_for_error(const query& x) {
  auto variant = std::string{};
  const auto* found = is_trusted(x.now) ? entry_for(x, variant) : nullptr;
  return found != nullptr && found->page && x.now < found->page->error_until ? found->page
                                                                             : nullptr;
}

/// The number of purges before the first one that concerns the page and came during its fetch.
std::uint64_t
page_store::last_clean_count(const page_flight& flight, const cached_page& page) const {
  const auto forgotten = purge_count_ - purges_.size();
  if (flight.purge_count < forgotten)
    return flight.purge_count;
  for (auto count = flight.purge_count; count < purge_count_; ++count) {
    const auto& label = purges_[count - forgotten];
    if (label == label_of_all || std::ranges::count(page.labels, label) > 0)
      return count;
  }
  return never_purged;
}

page_store::calls page_store::end(
  const flight_ptr& flight, fetch_end how, const page_ptr& page, time_point now) {
  if (const auto at = flights_.find(flight->key + flight->variant);
      at != flights_.end() && at->second == flight)
    flights_.erase(at);
  if (--flight_counts_.at(flight->url_label) == 0)
    flight_counts_.erase(flight->url_label);
  const auto clean_count = page ? last_clean_count(*flight, *page) : never_purged;
  if (page && clean_count == never_purged)
    keep(*flight, page);
  else if (how == fetch_end::unshared || how == fetch_end::failed)
    remember_unshared(*flight, how, now);
  auto result = calls{};
  for (auto& x : std::exchange(flight->waiters, {}))
    if (x.purge_count <= clean_count)
      result.emplace_back([tell = std::move(x.tell), how, page] { tell(how, page); });
    else
      result.emplace_back([tell = std::move(x.tell)] { tell(fetch_end::outdated, {}); });
  return result;
}

void page_store::keep(const page_flight& flight, const page_ptr& page) {
  auto key = flight.key + page->variant;
  if (const auto* other = touch(key); other != nullptr && other->page)
    if (other->asked > flight.began)
      return;
  if (!page->vary.empty())
    put({.key = flight.key, .vary = page->vary});
  put({.key = std::move(key), .page = page, .asked = flight.began});
}

void page_store::remember_unshared(
  const page_flight& flight, fetch_end how, time_point now) {
  auto key = flight.key + flight.variant;
  const auto has_failed = how == fetch_end::failed;
  if (const auto* other = touch(key); other != nullptr && other->page) {
    const auto usable_until
      = std::max(other->page->stale_until, other->page->error_until);
    if (other->asked > flight.began || (has_failed && now < usable_until))
      return;
  }
  put(
    {.key = std::move(key),
     .passes_until = now + (has_failed ? failed_for : unshared_for)});
}

void page_store::put(entry x) {
  erase(x.key);
  x.bytes = entry_overhead_bytes + x.key.size() + bytes_of(x.vary)
            + (x.page ? bytes_of(*x.page) : 0);
  if (x.bytes > bytes_max_)
    return;
  while (bytes_ + x.bytes > bytes_max_) {
    evicted_count_ += entries_.back().page ? 1U : 0U;
    erase(entries_.back().key);
  }
  bytes_ += x.bytes;
  const auto& kept = entries_.emplace_front(std::move(x));
  by_key_.emplace(kept.key, entries_.begin());
  if (!kept.page)
    return;
  ++page_count_;
  for (const auto& label : kept.page->labels)
    keys_by_label_[label].insert(kept.key);
}

void page_store::erase(std::string_view key) {
  const auto found = by_key_.find(key);
  if (found == by_key_.end())
    return;
  const auto at = found->second;
  by_key_.erase(found);
  if (at->page) {
    --page_count_;
    for (const auto& label : at->page->labels)
      if (const auto keys = keys_by_label_.find(label); keys != keys_by_label_.end()) {
        keys->second.erase(at->key);
        if (keys->second.empty())
          keys_by_label_.erase(keys);
      }
  }
  bytes_ -= at->bytes;
  entries_.erase(at);
}

void page_store::invalidate(const std::string& url_label) {
  if (keys_by_label_.contains(url_label) || flight_counts_.contains(url_label))
    purge(url_label);
}

void page_store::purge(const std::string& label) {
  ++purge_count_;
  purges_.push_back(label);
  if (purges_.size() > remembered_purges_max)
    purges_.pop_front();
  if (label == label_of_all)
    while (!entries_.empty())
      erase(entries_.back().key);
  else if (const auto keys = keys_by_label_.extract(label))
    for (const auto key : keys.mapped())
      erase(key);
}

} // namespace troupe::router

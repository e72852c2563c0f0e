#include "router/front/cache/store.hpp"

#include "actors/base/containers.hpp"
#include "router/front/cache/policy.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace troupe::router::front {

namespace {

// A fetch during which more purges come is not stored.
constexpr std::size_t remembered_purges_max = 4'096;

// Estimates of what the containers and the allocator need.
constexpr std::size_t entry_overhead_bytes = 512;
constexpr std::size_t name_overhead_bytes = 256;

// Larger bodies leave a quarter of the memory alone. Otherwise a few slow downloads could take all.
constexpr std::size_t small_body_bytes_max = std::size_t{1} << 20;

constexpr auto never_purged = std::numeric_limits<std::uint64_t>::max();

std::size_t bytes_of(const std::vector<std::string>& names) {
  auto result = std::size_t{0};
  for (const auto& x : names)
    result += 2 * x.size() + name_overhead_bytes;
  return result;
}

std::size_t bytes_of(const cached_page& x) {
  return x.fields.capacity() + x.etag.size() + x.last_modified.size() + x.variant.size()
         + bytes_of(x.vary) + bytes_of(x.labels);
}

} // namespace

page_store::entry* page_store::entry_for(const query& x, std::string& variant) {
  auto* first = entries_.find(x.key);
  if (first == nullptr || first->vary.empty())
    return first;
  variant = variant_of(x.head, first->vary);
  return entries_.find(std::string{x.key} + variant);
}

page_store::finding page_store::find(const query& x) {
  using kind = finding::kind;
  auto variant = std::string{};
  const auto* found = entry_for(x, variant);
  if (found != nullptr && found->page && found->asked > x.since)
    return {kind::fresh, found->page};
  const auto is_bypassed = !trusts(x);
  auto page = found != nullptr && !is_bypassed ? found->page : nullptr;
  if (page && x.now < page->fresh_until)
    return {kind::fresh, std::move(page)};
  // The requests that go in waves must not all pass at once.
  const auto is_unshared = found != nullptr && x.now < found->passes_until;
  if (is_unshared && x.flights_max == 1)
    return {kind::pass};
  const auto is_usable = page && x.now < page->stale_until;
  auto other
    = flights_.awaited(std::string{x.key} + variant, x.flights_max, x.now - x.wait_max);
  if (is_usable && other)
    return {kind::stale, std::move(page)};
  if (other)
    return {kind::wait, {}, other, is_bypassed};
  const auto flight = std::make_shared<page_flight>(page_flight{
    std::string{x.key}, std::move(variant), x.now, purge_count_,
    label_of_url(x.head.host, x.head.target), !is_unshared});
  flights_.begin(flight);
  return {is_usable ? kind::stale : kind::fetch, std::move(page), flight, is_bypassed};
}

void page_store::wait(page_flight& flight, const query& x, page_waiter waiter) const {
  flight.waiters.push_back({std::move(waiter), x.since, purge_count_, trusts(x)});
}

page_ptr page_store::find_for_error(const query& x) {
  auto variant = std::string{};
  const auto* found = trusts(x) ? entry_for(x, variant) : nullptr;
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
    if (label == label_of_all || has_element(page.labels, label))
      return count;
  }
  return never_purged;
}

page_flights::calls
page_store::end(const flight_ptr& flight, const fetch_result& x, time_point now) {
  const auto& page = x.page;
  const auto clean_count = page ? last_clean_count(*flight, *page) : never_purged;
  // Also if the page is not kept, because its variants would be fetched one by one.
  if (page && !page->vary.empty())
    put(flight->key, {.vary = page->vary});
  if (page && clean_count == never_purged)
    keep(*flight, page);
  else if (x.how == fetch_end::unshared || x.how == fetch_end::too_large)
    remember_unshared(*flight, now);
  return flights_.end(flight, x, clean_count);
}

void page_store::keep(const page_flight& flight, const page_ptr& page) {
  auto key = flight.key + page->variant;
  if (const auto* other = entries_.find(key);
      other != nullptr && other->asked > flight.began)
    return;
  if (page->may_be_cut)
    return erase(key);
  put(std::move(key), {.page = page, .asked = flight.began});
}

void page_store::remember_unshared(const page_flight& flight, time_point now) {
  auto key = flight.key + flight.variant;
  // Otherwise most requests for a slow personal page would wait for two responses.
  const auto time = std::max(unshared_for, 2 * (now - flight.began));
  if (const auto* other = entries_.find(key);
      other == nullptr || other->asked <= flight.began)
    put(std::move(key), {.passes_until = now + time});
}

bool page_store::reserve(page_body& body, std::size_t bytes) {
  if (bytes <= body.counted_bytes())
    return true;
  const auto spared = bytes > small_body_bytes_max ? bytes_max_ / 4 : 0;
  if (!make_room(bytes - body.counted_bytes(), spared))
    return false;
  body.count_as(bytes);
  return true;
}

/// Frees `wanted` bytes, but only if it could free `spared` more.
bool page_store::make_room(std::size_t wanted, std::size_t spared) {
  auto room = bytes_max_ - std::min(bytes(), bytes_max_);
  auto leaving = std::vector<std::string_view>{};
  for (auto at = entries_.end(); at != entries_.begin() && room < wanted + spared;) {
    const auto& [key, x] = *--at;
    if (x.is_in_use())
      continue;
    if (room < wanted)
      leaving.emplace_back(key);
    room += x.bytes + (x.page ? x.page->body->counted_bytes() : 0);
  }
  if (room < wanted + spared)
    return false;
  for (const auto key : leaving) {
    evicted_count_ += entries_.peek(key)->page ? 1U : 0U;
    erase(key);
  }
  return true;
}

void page_store::put(std::string key, entry x) {
  erase(key);
  x.bytes = entry_overhead_bytes + key.size() + bytes_of(x.vary)
            + (x.page ? bytes_of(*x.page) : 0);
  if (!make_room(x.bytes, 0))
    return;
  bytes_ += x.bytes;
  entries_.put(std::move(key), std::move(x));
  const auto& [kept_key, kept] = *entries_.begin();
  if (!kept.page)
    return;
  ++page_count_;
  for (const auto& label : kept.page->labels)
    keys_by_label_[label].insert(kept_key);
}

void page_store::erase(std::string_view key) {
  const auto* at = entries_.peek(key);
  if (at == nullptr)
    return;
  if (at->page) {
    --page_count_;
    for (const auto& label : at->page->labels)
      if (const auto keys = keys_by_label_.find(label); keys != keys_by_label_.end()) {
        keys->second.erase(key);
        if (keys->second.empty())
          keys_by_label_.erase(keys);
      }
  }
  bytes_ -= at->bytes;
  entries_.erase(key);
}

void page_store::invalidate(const std::string& url_label) {
  if (keys_by_label_.contains(url_label) || flights_.has_url(url_label))
    purge(url_label);
}

void page_store::purge(const std::string& label) {
  ++purge_count_;
  purges_.push_back(label);
  if (purges_.size() > remembered_purges_max)
    purges_.pop_front();
  if (label == label_of_all)
    while (!entries_.empty())
      erase(entries_.oldest().first);
  else if (const auto keys = keys_by_label_.extract(label))
    for (const auto key : keys.mapped())
      erase(key);
}

} // namespace troupe::router::front

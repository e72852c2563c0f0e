#include "router/front/cache/flights.hpp"

#include "actors/base/containers.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router::front {

namespace {

// A single failure may be the fault of its request.
constexpr unsigned failed_fetches_max = 2;

// Requests that get no shared page go in waves, so that 1,000 need six rounds.
constexpr std::size_t wave_factor = 4;
constexpr std::size_t wave_size_max = std::size_t{1} << 20;

// A failure, a purge and another variant can cost one round each. Then waves end any wait.
constexpr unsigned single_rounds_max = 3;

bool begins_wave(fetch_end x) {
  return x == fetch_end::declined || x == fetch_end::too_large;
}

/// Whether an end concerns those who wait for another fetch of the page. A slow fetch can still
/// succeed after a later one has failed, and a wave ends with its last fetch.
bool concerns_other_flight(fetch_end how, bool other_is_older) {
  if (how == fetch_end::failed)
    return !other_is_older;
  return begins_wave(how) ? other_is_older : how != fetch_end::outdated;
}

} // namespace

bool wait_history::goes_on_after(fetch_end how) {
  if (++round_count_ > single_rounds_max || begins_wave(how))
    flights_max_ = std::min(flights_max_ * wave_factor, wave_size_max);
  return how != fetch_end::failed || ++failure_count_ < failed_fetches_max;
}

flight_ptr page_flights::awaited(
  const std::string& key, std::size_t count_max, time_point late) const {
  auto* found = find_or_null(by_key_, key);
  if (found == nullptr)
    return nullptr;
  const auto& [all, last_began] = *found;
  return all.size() >= count_max && last_began > late ? all.back() : nullptr;
}

void page_flights::begin(const flight_ptr& flight) {
  auto& page = by_key_[flight->key + flight->variant];
  page.all.push_back(flight);
  page.last_began = flight->began;
  ++counts_by_url_[flight->url_label];
}

page_flights::calls page_flights::end(
  const flight_ptr& flight, const fetch_result& x, std::uint64_t clean_count) {
  auto result = calls{};
  const auto tell = [&](const page_flight::waiting& to, const fetch_result& what) {
    result.emplace_back([waiter = to.tell, what] { waiter(what); });
  };
  // A request must get no page that was purged before it arrived. A fetch that began after its
  // arrival is safe. An earlier one is safe if the store is sure that no such purge came between.
  const auto tell_if_valid = [&](const page_flight::waiting& to) {
    const auto is_valid = !x.page || flight->began > to.since
                          || (to.is_trusted && to.purge_count <= clean_count);
    if (is_valid)
      tell(to, x);
    return is_valid;
  };
  const auto key = flight->key + flight->variant;
  auto& all = by_key_.at(key).all;
  auto is_older = true;
  for (const auto& each : all) {
    is_older = is_older && each != flight;
    if (each == flight || concerns_other_flight(x.how, is_older))
      std::erase_if(each->waiters, tell_if_valid);
  }
  for (const auto& left : std::exchange(flight->waiters, {}))
    tell(left, {fetch_end::outdated});
  std::erase(all, flight);
  if (all.empty())
    by_key_.erase(key);
  if (--counts_by_url_.at(flight->url_label) == 0)
    counts_by_url_.erase(flight->url_label);
  return result;
}

} // namespace troupe::router::front

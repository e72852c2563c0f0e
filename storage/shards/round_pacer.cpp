#include "storage/shards/round_pacer.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

namespace {

// Jobs of this mean size are cheap for each record. Then it gains more that the disk and the loops
// work at the same time.
constexpr auto records_of_large_job = std::size_t{12};

} // namespace

void round_pacer::arrived(std::size_t record_count) {
  waiting_count_ += record_count;
  ++job_count_;
  is_urgent_ = is_urgent_ || record_count == 0;
}

void round_pacer::round_began(time_point now) {
  written_count_ = std::exchange(waiting_count_, 0);
  job_count_ = 0;
  is_urgent_ = false;
  began_ = now;
}

void round_pacer::round_ended(time_point now) {
  expected_count_ = written_count_ + waiting_count_;
  waits_until_ = now + std::min(2 * (now - began_), wait_max_);
}

duration round_pacer::timeout(time_point now) const {
  if (
    is_urgent_ || waiting_count_ >= expected_count_
    || waiting_count_ >= records_of_large_job * job_count_)
    return {};
  return std::max(waits_until_ - now, duration{0});
}

} // namespace troupe::storage

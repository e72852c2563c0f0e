#include "actors/base/iso_time.hpp"

#include <chrono>

#include <fmt/format.h>

namespace troupe {

std::string iso_time(wall_point x) {
  using namespace std::chrono;
  const auto since_1970 = floor<milliseconds>(x.time_since_epoch());
  const auto days_since = floor<days>(since_1970);
  const auto date = year_month_day{sys_days{days_since}};
  const auto time = hh_mm_ss{since_1970 - days_since};
  return fmt::format(
    "{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", static_cast<int>(date.year()),
    static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
    time.hours().count(), time.minutes().count(), time.seconds().count(),
    time.subseconds().count());
}

} // namespace troupe

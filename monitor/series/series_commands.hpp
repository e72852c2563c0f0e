/// What the commands `series` and `usage` have in common.
#pragma once

#include "actors/parts/part.hpp"
#include "monitor/series/names.hpp"
#include "monitor/series/series_reader_actor.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::monitor {

inline constexpr auto flag_minutes = std::string_view{"--minutes"};
inline constexpr auto flag_hours = std::string_view{"--hours"};
inline constexpr auto flag_side = std::string_view{"--side"};

/// Asks the reader of the node.
void read_rows(
  const parts::rpc_context& in, series_request what,
  const std::function<void(const expected<series_answer>&)>& done);

/// Returns the number after a flag, and 0 if the flag is missing.
[[nodiscard]] expected<std::uint32_t>
number_of(const parts::invocation& x, std::string_view flag);

/// Sets the time of a query.
template <class Query>
[[nodiscard]] error set_times(const parts::invocation& x, Query& to) {
  const auto minutes = number_of(x, flag_minutes);
  const auto hours = number_of(x, flag_hours);
  if (!minutes || !hours)
    return minutes ? hours.error() : minutes.error();
  to.set_minutes(*minutes);
  to.set_hours(*hours);
  return {};
}

/// Returns the measure that shows `x` on one side of the calls.
[[nodiscard]] measure measure_of(const series_definition& x, bool provider);

/// Returns the names of the columns in natural order.
[[nodiscard]] std::vector<std::string> sorted_names(const series_table& x);

/// Adds a row for each problem.
void add_problems(const std::vector<std::string>& problems, parts::text_table& to);

} // namespace troupe::monitor

/// Helpers for the shell commands `series` and `usage`, which show the cluster's stored metrics.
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
inline constexpr auto flag_side = std::string_view{"--side"}; ///< "caller" or "provider".

/// Runs the query `what` in this node's `series_reader_actor`, and passes the result to `done`.
void read_rows(
  const parts::rpc_context& in, series_request what,
  const std::function<void(const expected<series_answer>&)>& done);

/// Returns the value of `flag` in the command line `x`; 0 if absent. Fails unless it is 1 to 65535.
[[nodiscard]] expected<std::uint32_t>
number_of(const parts::invocation& x, std::string_view flag);

/// Copies --minutes and --hours from the command line `x` to the Protobuf request `to`.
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

/// Returns the stored metric behind series `x`. For calls, `provider` selects the server side.
[[nodiscard]] measure measure_of(const series_definition& x, bool provider);

/// Returns the names of the columns in natural order.
[[nodiscard]] std::vector<std::string> sorted_names(const series_table& x);

/// Adds each problem to the table as a warning note.
void add_problems(const std::vector<std::string>& problems, parts::text_table& to);

} // namespace troupe::monitor

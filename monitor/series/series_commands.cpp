#include "monitor/series/series_commands.hpp"

#include "actors/base/config_value.hpp"
#include "actors/parts/view.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace troupe::monitor {

void read_rows(
  const parts::rpc_context& in, series_request what,
  const std::function<void(const expected<series_answer>&)>& done) {
  const auto reader = in.node->locator->get<series_reader_actor>();
  if (!reader)
    return done(parts::not_joined());
  const auto within = in.deadline / 4 * 3; // The rest is for the way back.
  in.self->request(reader, in.deadline, read_series{std::move(what), within})
    .then(
      [done](series_answer& x) { done(std::move(x)); },
      [done](const error& why) { done(why); });
}

expected<std::uint32_t> number_of(const parts::invocation& x, std::string_view flag) {
  if (!x.has_flag(flag))
    return 0U;
  const auto result
    = read_number(x.value_of(flag), std::numeric_limits<std::uint16_t>::max());
  if (!result || *result == 0)
    return fail(
      ec::invalid_argument,
      "'" + x.value_of(flag) + "' is no number for " + std::string{flag});
  return static_cast<std::uint32_t>(*result);
}

measure measure_of(const series_definition& x, bool provider) {
  return provider && x.scope == series_scope::calls ? of_provider(x.what) : x.what;
}

std::vector<std::string> sorted_names(const series_table& x) {
  auto result = std::vector<std::string>{};
  for (const auto& [name, column] : x.columns())
    result.push_back(name);
  std::ranges::sort(result, parts::natural_less);
  return result;
}

void add_problems(const std::vector<std::string>& problems, parts::text_table& to) {
  for (const auto& x : problems)
    to.notes.push_back({x, parts::tone::warning});
}

} // namespace troupe::monitor

#include "monitor/journal/journal_config.hpp"

namespace troupe::monitor {

using namespace std::chrono_literals;

const std::vector<config_key>& journal_config::keys() {
  using c = journal_config;
  constexpr auto key = config_section<c>{"journal"};
  static const auto result = std::vector{key(
    "keep", &c::keep, {1min, std::chrono::days{3'650}},
    "'journal' shows events up to this age. The cluster keeps the newest 12,700 events or "
    "more, whatever their age.")};
  return result;
}

} // namespace troupe::monitor

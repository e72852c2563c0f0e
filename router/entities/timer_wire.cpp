#include "router/entities/timer.hpp"
#include "router/entities/timer.pb.h"

namespace troupe::router {

std::string encode(const timer_table& x) {
  auto result = v1::StoredTimers{};
  for (const auto& [name, what] : x) {
    auto& to = *result.add_timers();
    to.set_name(name);
    to.set_due_ms(what.due_ms);
    to.set_id(what.id);
    to.set_removes_job(what.removes_job);
  }
  return result.SerializeAsString();
}

std::optional<timer_table> decode_timers(std::string_view bytes) {
  auto from = v1::StoredTimers{};
  if (!from.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return std::nullopt;
  auto result = timer_table{};
  for (const auto& x : from.timers())
    result.emplace_hint(
      result.end(), x.name(), entity_timer{x.due_ms(), x.id(), x.removes_job()});
  return result;
}

} // namespace troupe::router

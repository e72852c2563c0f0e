#include "router/actors/entities/active_entity.hpp"

namespace troupe::router {

void entity_events::handle_all() {
  if (std::exchange(handling_, true))
    return;
  // NOLINTNEXTLINE(modernize-loop-convert): the queue grows meanwhile.
  for (std::size_t i = 0; i < queue_.size(); ++i) {
    const auto [to, what] = std::move(queue_[i]);
    const auto now = runtime_.now();
    auto out = what(*to, now);
    perform_(*to, out, now);
  }
  queue_.clear();
  handling_ = false;
}

} // namespace troupe::router

#include "cluster/tcp/asio_residents.hpp"

namespace troupe::cluster {

// The poller needs a descriptor, and when the first connection comes there may be none.
io_residents::io_residents(actors::event_loop& loop) : loop_{loop} {
  loop_.run_and_settle(
    [this] { poller_ = std::make_unique<actors::socket_poller>(context()); });
}

bool io_residents::enter(const std::shared_ptr<io_resident>& resident) {
  // `ended_` is written on this thread alone.
  if (ended_) {
    resident->stop();
    return false;
  }
  residents_.emplace(resident.get(), resident);
  return true;
}

void io_residents::leave(const io_resident* resident) { residents_.erase(resident); }

void io_residents::end() {
  loop_.run_and_settle([this] { stop_all(); });
}

void io_residents::stop_all() {
  {
    const auto lock = std::unique_lock{ended_mutex_};
    ended_ = true;
  }
  for (const auto& [key, weak] : std::exchange(residents_, {}))
    if (const auto resident = weak.lock())
      resident->stop();
  poller_->close();
}

} // namespace troupe::cluster

#include "cluster/tcp/asio_residents.hpp"

namespace troupe::cluster {

bool io_residents::enter(const std::shared_ptr<io_resident>& resident) {
  // `ended_` is written on this thread alone.
  if (ended_) {
    resident->stop();
    return false;
  }
  residents_.emplace(resident.get(), resident);
  return true;
}

router::socket_poller& io_residents::poller() {
  if (!poller_)
    poller_.emplace(context());
  return *poller_;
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
  if (poller_)
    poller_->close();
}

} // namespace troupe::cluster

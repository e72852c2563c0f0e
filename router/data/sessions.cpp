#include "router/data/sessions.hpp"

#include "actors/base/assert.hpp"

#include <algorithm>

namespace troupe::router {

storage::request_id write_session::begin() {
  TROUPE_ASSERT(!full());
  return {client_, next_++};
}

void write_session::ended(std::uint64_t number) {
  TROUPE_ASSERT(number < next_);
  if (number < lowest_)
    return;
  ended_.set(number % session_writes_max);
  while (lowest_ < next_ && ended_.test(lowest_ % session_writes_max)) {
    ended_.reset(lowest_ % session_writes_max);
    ++lowest_;
  }
}

storage::client_id session_table::open() {
  auto lock = std::lock_guard{mutex_};
  open_.insert(next_);
  return {node_, incarnation_, next_++};
}

void session_table::close(const storage::client_id& client) {
  TROUPE_ASSERT(client.node == node_ && client.incarnation == incarnation_);
  auto lock = std::lock_guard{mutex_};
  version_ += open_.erase(client.connection);
}

std::size_t session_table::open_count() const {
  auto lock = std::lock_guard{mutex_};
  return open_.size();
}

std::uint64_t session_table::version() const {
  auto lock = std::lock_guard{mutex_};
  return version_;
}

// Masters ignore a statement that covers no more numbers than the one before, as a late
// copy. So if no session was opened in between, one number is skipped.
session_table::statement session_table::state() {
  auto lock = std::lock_guard{mutex_};
  if (version_ > stated_version_) {
    next_ = std::max(next_, stated_below_ + 1);
    stated_version_ = version_;
    stated_below_ = next_;
  }
  auto open = std::vector<std::uint64_t>{open_.begin(), open_.lower_bound(stated_below_)};
  return {version_, {node_, incarnation_, stated_below_, std::move(open)}};
}

std::vector<shard_id>
session_closings::due(const data_map& map, std::uint64_t version) const {
  auto result = std::vector<shard_id>{};
  for (const auto& [shard, route] : map.shards()) {
    auto heard = confirmed_.find(shard);
    if (
      route.master
      && (heard == confirmed_.end() || heard->second != statement{route.at, version}))
      result.push_back(shard);
  }
  return result;
}

std::uint64_t session_closings::told(shard_id shard, epoch at, std::uint64_t version) {
  told_[shard] = {++last_number_, {at, version}};
  return last_number_;
}

void session_closings::confirmed(shard_id shard, std::uint64_t number) {
  auto last = told_.find(shard);
  if (last != told_.end() && last->second.number == number)
    confirmed_[shard] = last->second.what;
}

} // namespace troupe::router

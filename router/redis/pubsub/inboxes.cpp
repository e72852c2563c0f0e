#include "router/redis/pubsub/inboxes.hpp"

#include "actors/base/noncopyable.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router::redis {

namespace {

std::size_t bytes_of_receiver(const pubsub_core::delivery& x) {
  return 128 + (x.pattern ? x.pattern->size() : 0);
}

std::size_t bytes_of_delivery(const pubsub_core::delivery& x) {
  return bytes_of_receiver(x) + x.what->bytes();
}

} // namespace

class pubsub_inboxes::charge : public noncopyable {
public:
  explicit charge(std::size_t& total) : total_{&total} {}
  ~charge() { *total_ -= bytes_; }

  void add(std::size_t bytes) {
    bytes_ += bytes;
    *total_ += bytes;
  }

private:
  std::size_t* total_;
  std::size_t bytes_ = 0;
};

void pubsub_inboxes::open(listener_id who, std::function<void()> wake) {
  inboxes_.emplace(who, inbox{std::move(wake)});
}

void pubsub_inboxes::ring(inbox& x) {
  if (!std::exchange(x.is_woken, true))
    x.wake();
}

void pubsub_inboxes::signal(inbox& to, pubsub_signal x) {
  to.signals |= static_cast<unsigned>(x);
  if (x == pubsub_signal::lost) {
    to.has_lost = true;
    to.entries.clear();
    to.bytes = 0;
  }
  ring(to);
}

bool pubsub_inboxes::signal(listener_id who, pubsub_signal x) {
  const auto found = inboxes_.find(who);
  if (found == inboxes_.end() || found->second.has_lost)
    return false;
  signal(found->second, x);
  return true;
}

std::size_t pubsub_inboxes::add(std::span<pubsub_core::delivery> all) {
  auto overflow_count = std::size_t{0};
  auto message = message_ptr{};
  auto paid = std::shared_ptr<charge>{};
  for (auto& x : all) {
    const auto found = inboxes_.find(x.to);
    if (found == inboxes_.end() || found->second.has_lost)
      continue;
    auto& to = found->second;
    if (to.bytes >= config_.subscriber_buffer_max.bytes) {
      signal(to, pubsub_signal::lost);
      ++overflow_count;
      continue;
    }
    if (x.what != message) {
      message = x.what;
      paid = std::make_shared<charge>(bytes_);
      paid->add(message->bytes());
    }
    paid->add(bytes_of_receiver(x));
    to.bytes += bytes_of_delivery(x);
    to.entries.push_back({std::move(x), paid});
    ring(to);
  }
  paid.reset();
  if (bytes_ <= config_.buffers_max.bytes)
    return overflow_count;
  auto largest_first = std::vector<inbox*>{};
  for (auto& [who, x] : inboxes_)
    largest_first.push_back(&x);
  std::ranges::stable_sort(largest_first, std::greater<>{}, &inbox::bytes);
  for (auto* x : largest_first)
    if (bytes_ > config_.buffers_max.bytes) {
      signal(*x, pubsub_signal::lost);
      ++overflow_count;
    }
  return overflow_count;
}

pubsub_mail pubsub_inboxes::take(listener_id who, std::size_t room_bytes) {
  auto& from = inboxes_.at(who);
  auto result = pubsub_mail{std::exchange(from.signals, 0U)};
  from.is_woken = false;
  for (auto taken = std::size_t{0}; taken < room_bytes && !from.entries.empty();
       from.entries.pop_front()) {
    const auto bytes = bytes_of_delivery(from.entries.front().what);
    taken += bytes;
    from.bytes -= bytes;
    result.messages.push_back(std::move(from.entries.front().what));
  }
  result.has_more = !from.entries.empty();
  return result;
}

} // namespace troupe::router::redis

#include "actors/net/socket_poller_io.hpp"

#include "actors/base/assert.hpp"
#include "actors/net/connection_failure.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <boost/asio/post.hpp>
#include <sys/epoll.h>

namespace troupe::actors {

namespace {

// Sockets that are served before the loop can do anything else. Each may bring much work.
constexpr std::size_t sockets_at_once = 32;

} // namespace

socket_poller::socket_poller(boost::asio::io_context& context)
    : context_{context}, events_{context, ::epoll_create1(EPOLL_CLOEXEC)} {
  watch();
}

bool socket_poller::add(int descriptor, socket_owner& owner) {
  const auto index = static_cast<std::size_t>(descriptor);
  if (index >= entries_.size())
    entries_.resize(index + 1);
  auto& x = entries_[index];
  TROUPE_ASSERT(x.owner == nullptr);
  auto event = epoll_event{};
  event.events = EPOLLOUT | EPOLLRDHUP | EPOLLET;
  event.data.u64 = std::uint64_t{x.generation} << 32 | index;
  if (::epoll_ctl(events_.native_handle(), EPOLL_CTL_ADD, descriptor, &event) != 0)
    return false;
  const auto own = ticket{static_cast<std::uint32_t>(index), x.generation};
  x.input
    = input_watch::of(context_, descriptor, [this, own] { tell_input(own, false); });
  if (!x.input)
    return false;
  x.owner = &owner;
  return true;
}

// The kernel forgets a descriptor when it is closed.
void socket_poller::remove(int descriptor) {
  auto& x = entries_[static_cast<std::size_t>(descriptor)];
  x.owner = nullptr;
  x.input.reset();
  ++x.generation;
}

void socket_poller::close() {
  auto ignored = boost::system::error_code{}; // The descriptor is closed in any case.
  events_.close(ignored);
  for (auto& x : entries_)
    x.input.reset();
  reports_.clear();
}

void socket_poller::watch() {
  events_.async_wait(
    boost::asio::posix::stream_descriptor::wait_read,
    [this](boost::system::error_code cancelled) {
      if (cancelled)
        return;
      handle_events();
      if (events_.is_open())
        watch();
    });
}

socket_owner* socket_poller::owner_of(ticket x) const {
  const auto& found = entries_[x.descriptor];
  return found.generation == x.generation ? found.owner : nullptr;
}

template <class Event>
void socket_poller::tell(ticket about, const Event& event) {
  try {
    if (auto* owner = owner_of(about))
      event(*owner);
  } catch (const std::exception& why) {
    report_connection_failure(why);
    if (auto* owner = owner_of(about))
      owner->failed();
  }
}

void socket_poller::tell_input(ticket about, bool ended) {
  tell(about, [ended](socket_owner& x) { x.input_arrived(ended); });
}

void socket_poller::handle_events() {
  constexpr auto endings = std::uint32_t{EPOLLRDHUP | EPOLLHUP | EPOLLERR};
  auto events = std::array<epoll_event, sockets_at_once>{};
  const auto count = ::epoll_wait(
    events_.native_handle(), events.data(), static_cast<int>(events.size()), 0);
  for (auto i = 0; i < count; ++i) {
    const auto& event = events[static_cast<std::size_t>(i)];
    const auto about = ticket{
      static_cast<std::uint32_t>(event.data.u64),
      static_cast<std::uint32_t>(event.data.u64 >> 32)};
    // Each call may close any socket.
    if ((event.events & EPOLLOUT) != 0)
      tell(about, [](socket_owner& x) { x.output_possible(); });
    if ((event.events & endings) != 0)
      tell_input(about, true);
  }
}

void socket_poller::report_soon(int descriptor) {
  const auto index = static_cast<std::uint32_t>(descriptor);
  reports_.push_back({index, entries_[index].generation});
  plan_reports();
}

void socket_poller::plan_reports() {
  if (!reports_.empty() && !std::exchange(has_planned_, true))
    boost::asio::post(events_.get_executor(), [this] { handle_reports(); });
}

// An owner may ask for another report, or close the poller.
void socket_poller::handle_reports() {
  has_planned_ = false;
  auto count = std::min(reports_.size(), sockets_at_once);
  for (; count > 0 && !reports_.empty(); --count) {
    const auto next = reports_.front();
    reports_.pop_front();
    tell_input(next, false);
  }
  plan_reports();
}

} // namespace troupe::actors

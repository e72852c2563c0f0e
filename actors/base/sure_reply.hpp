/// Guarantees a reply to a client, even if the actor that holds its request terminates.
#pragma once

#include "actors/base/noncopyable.hpp"

#include <atomic>
#include <memory>
#include <utility>

namespace troupe {

/// The default for `is_last`: a request has just one reply, so every reply is final.
struct is_only_reply {
  bool operator()(const auto&...) const { return true; }
};

/// Wraps the callback `reply`. If all copies of the wrapper are destroyed before the final reply,
/// `lost(reply)` runs and can send an error. `is_last` recognises the final reply by its arguments.
/// `lost` runs on the thread that destroys the last copy, and must not throw.
template <class Reply, class Lost, class IsLast = is_only_reply>
[[nodiscard]] auto sure_reply(Reply reply, Lost lost, IsLast is_last = {}) {
  struct shared : noncopyable {
    shared(Reply x, Lost y) : reply{std::move(x)}, lost{std::move(y)} {}
    ~shared() {
      if (!is_called)
        lost(reply);
    }

    Reply reply;
    Lost lost;
    std::atomic<bool> is_called = false;
  };
  return [of = std::make_shared<shared>(std::move(reply), std::move(lost)),
          is_last](auto... x) {
    if (is_last(x...))
      of->is_called.store(true, std::memory_order_relaxed);
    of->reply(std::move(x)...);
  };
}

/// An error text for `lost` to send.
inline constexpr auto reply_is_lost
  = "the part of the node that had this request has ended; the request may have taken effect";

} // namespace troupe

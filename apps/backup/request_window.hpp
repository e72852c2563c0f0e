/// Keeps several requests of a backup or restore under way, so that a distant node does not cost a
/// round trip for each. They may be executed in any order, and are taken in the order of `send`.
/// Not thread-safe. Requests that are never taken may still be executed.
#pragma once

#include "actors/base/sure_reply.hpp"
#include "apps/base/admin_client.hpp"
#include "storage/checkpoint/transfer_window.hpp"

#include <chrono>
#include <cstddef>
#include <deque>
#include <future>
#include <memory>
#include <utility>

namespace troupe::apps::backup {

template <class Query>
class request_window {
public:
  using outcome = expected<typename Query::Reply>;

  struct ended {
    Query query; ///< For a retry.
    outcome reply;
  };

  explicit request_window(std::size_t count_max) : window_{count_max} {}

  [[nodiscard]] bool empty() const { return open_.empty(); }
  [[nodiscard]] bool is_full() const { return open_.size() >= window_.size(); }

  /// `has_full_size` is as in `transfer_window::answered`.
  void send(admin_client& to, Query x, duration deadline, bool has_full_size) {
    const auto promise = std::make_shared<std::promise<timed_outcome>>();
    const auto& added
      = open_.emplace_back(request{std::move(x), promise->get_future(), has_full_size});
    to.ask_later(
      added.query, deadline,
      sure_reply(
        [promise, since = std::chrono::steady_clock::now()](outcome reply) {
          promise->set_value(
            {std::move(reply), std::chrono::steady_clock::now() - since});
        },
        [](const auto& done) {
          done(fail(ec::link_lost, "the connection was closed"));
        }));
  }

  /// Waits for the oldest request, which ends by its deadline. @pre not `empty()`.
  [[nodiscard]] ended take() {
    auto oldest = std::move(open_.front());
    open_.pop_front();
    auto [reply, took] = oldest.reply.get();
    if (reply)
      window_.answered(took, oldest.has_full_size);
    else
      window_.lost();
    return {std::move(oldest.query), std::move(reply)};
  }

  void clear() { open_.clear(); } ///< Forgets the requests under way.

private:
  using timed_outcome = std::pair<outcome, duration>;

  struct request {
    Query query;
    std::future<timed_outcome> reply;
    bool has_full_size = false;
  };

  storage::transfer_window window_;
  std::deque<request> open_;
};

} // namespace troupe::apps::backup

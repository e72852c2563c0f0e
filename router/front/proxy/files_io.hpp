/// Sends files to clients of the front.
///
/// A thread of its own reads them, because a slow disk must not delay the loop. A file is
/// read in pieces, and no faster than its client takes them.
#pragma once

#include "actors/engine/node_clock.hpp"
#include "router/front/proxy/request.hpp"
#include "router/front/routes/static_file.hpp"
#include "router/http/exchange.hpp"

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

namespace troupe::actors {
class event_loop;
} // namespace troupe::actors

namespace troupe::router {

/// The thread.
class file_thread {
public:
  using task = std::function<void()>;

  /// @pre `loop` outlives it.
  explicit file_thread(actors::event_loop& loop);
  file_thread(const file_thread&) = delete;
  file_thread& operator=(const file_thread&) = delete;
  ~file_thread();

  /// Runs `work` on the thread, and then `after` on the loop.
  void run(task work, task after);

private:
  void run_all();

  actors::event_loop& loop_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::pair<task, task>> waiting_;
  bool ended_ = false;
  std::thread thread_;
};

/// Answers one request with a file.
class file_exchange final : public http_exchange {
public:
  /// @pre all references outlive it.
  file_exchange(
    front_reporter& reporter, file_thread& thread, const actors::node_clock& clock,
    front_request about, http_client& client);
  ~file_exchange() override;

  /// Call it first. `path` begins in the folder of the route, and is normal
  /// (router/front/routes/path.hpp).
  void open(const request_head& head, std::string_view path);

  void receive(std::string_view, bool last) override { request_complete_ = last; }
  [[nodiscard]] bool wants_body() const override { return true; }
  void output_moved() override;

private:
  struct open_file;

  // These may destroy the exchange, so each call is the last action.
  void opened();
  void read_on();
  void take_piece();
  void refuse(unsigned status, std::string_view fields);

  /// Runs `work` on the thread, and then `after`, if the exchange still exists.
  void run(file_thread::task work, void (file_exchange::*after)());

  front_reporter& reporter_;
  file_thread& thread_;
  const actors::node_clock& clock_;
  front_request about_;
  http_client& client_;
  access_result result_{};
  file_wish wish_;
  std::string url_; // Of the request, for the redirect to a folder.
  std::shared_ptr<open_file> file_;
  std::shared_ptr<file_exchange*> self_; // Holds null when the exchange is gone.
  std::uint64_t left_ = 0;               // Bytes to send.
  bool reading_ = false;
  bool request_complete_ = false;
};

} // namespace troupe::router

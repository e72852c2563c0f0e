/// The receive buffers of one caller's server-streaming calls. Each grants the sender credit as the
/// app takes messages, so it holds at most one flow-control window
/// (router/calls/stream_window.hpp). Not thread-safe. Streams may outlive this object; then they
/// fail.
#pragma once

#include "actors/base/noncopyable.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include <troupe/service.hpp>

namespace troupe::apps {

class stream_inboxes : public noncopyable {
public:
  /// Sends credit or a cancellation to the sender of a stream.
  struct way_back {
    std::function<void(std::uint64_t consumed)> credit;
    std::function<void()> cancel;
  };

  /// @param host Resumes each reader on behalf of its call. Null outside of a service.
  explicit stream_inboxes(detail::host* host = nullptr) : host_{host} {}
  ~stream_inboxes();

  /// Returns the number of a new stream, and the stream. Destroying an open stream cancels it.
  [[nodiscard]] std::pair<std::uint64_t, stream<std::string>> add();

  // After `add`, these set the way back, buffer a message, and end a stream, unless it has ended.
  void connect(std::uint64_t number, way_back to);
  void arrived(std::uint64_t number, std::string message);
  void ended(std::uint64_t number, const outcome<void>& how);

  [[nodiscard]] bool is_open(std::uint64_t number) const {
    return open_.contains(number);
  }
  [[nodiscard]] bool empty() const { return open_.empty(); }

private:
  struct inbox;
  class reader;

  detail::host* host_;
  std::uint64_t last_ = 0;
  std::map<std::uint64_t, std::shared_ptr<inbox>> open_;
};

} // namespace troupe::apps

/// Buffers the bytes of a client-streaming gRPC call, and sends them within a flow-control window.
/// Call `flush` after `append` and `take`. Nothing is sent until `take` has reported an attempt.
/// Bytes are kept until the service acknowledges them. So an attempt that a server refuses, as
/// after its GOAWAY, can be repeated. The caller must limit how much it appends.
#pragma once

#include "router/calls/call.hpp"
#include "router/calls/stream_window.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::router::grpc {

class upload_buffer {
public:
  void append(std::string_view bytes, bool is_last) {
    kept_ += bytes;
    is_complete_ = is_last;
  }

  /// Drops the bytes that `x` acknowledges. A new attempt makes `flush` resend the rest.
  void take(const call_progress& x) {
    if (std::exchange(attempt_, x.attempt) != x.attempt) {
      sent_ = 0;
      is_end_sent_ = false;
    }
    const auto count
      = std::clamp<std::uint64_t>(x.uploaded, offset_, offset_ + sent_) - offset_;
    if (count > 0)
      kept_.substr(count).swap(kept_);
    offset_ += count;
    sent_ -= count;
  }

  /// Passes the chunks that the window allows to `send`. Stops and returns false if `send` does.
  template <class Send>
  [[nodiscard]] bool flush(const call_id& id, const Send& send) {
    while (attempt_ != 0 && !is_end_sent_) {
      const auto count = std::min(
        {kept_.size() - sent_, upload_window_bytes - sent_, upload_part_bytes_max});
      const auto is_last = is_complete_ && sent_ + count == kept_.size();
      if (count == 0 && !is_last)
        break;
      if (!send(upload_part{
            id, attempt_, offset_ + sent_, kept_.substr(sent_, count), is_last}))
        return false;
      sent_ += count;
      is_end_sent_ = is_last;
    }
    return true;
  }

private:
  std::string kept_;
  std::uint64_t offset_ = 0;  // The position of `kept_` in the stream.
  std::size_t sent_ = 0;      // Bytes of `kept_`.
  std::uint32_t attempt_ = 0; // 0: none has been open.
  bool is_complete_ = false;
  bool is_end_sent_ = false;
};

} // namespace troupe::router::grpc

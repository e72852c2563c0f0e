/// The gRPC client: one call of a server, and the channel that carries calls.
/// A streaming call buffers its input until the user reads it, and only then reopens the server's
/// flow-control window. So that input outlives the connection. Not thread-safe.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"
#include "router/calls/call.hpp"
#include "router/grpc/protocol/framing.hpp"
#include "router/grpc/protocol/metadata.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::grpc {

/// The HTTP/2 connection, as a call sees it. `consumed` reopens the stream's flow-control window.
class carrier {
public:
  virtual void consumed(std::int32_t stream, std::size_t bytes) = 0;
  virtual void reset(std::int32_t stream) = 0;
  /// Resumes sending, because the request body has grown or ended.
  virtual void resume(std::int32_t stream) = 0;

protected:
  ~carrier() = default;
};

struct grpc_result {
  error why{}; ///< None on success.
  /// Classifies an error. `failed`: the server's answer. `abandoned`: the call may have run.
  outcome failure = outcome::failed;
  std::optional<ending> answer{}; ///< The server's status and metadata, if it sent any.
  bool has_large_reply = false;   ///< The server has replied, but with too many bytes.

  [[nodiscard]] bool is(grpc_code x) const { return answer && answer->status.code == x; }
};

class call {
public:
  // -- for the user: set the members, call `channel::start`, then read `next` and `result`

  std::string path;   ///< "/package.Service/Method"
  std::string fields; ///< Metadata, as header lines with CRLF.
  std::string body;   ///< The request, with gRPC's 5-byte prefix.
  time_point deadline = time_point::max();
  bool streams = false;    ///< The response is a stream of messages.
  bool uploads = false;    ///< The body follows by `upload`. Needs `streams`.
  bool tells_head = false; ///< Also call `changed` when the response headers arrive.
  std::size_t extra_message_bytes = 0; ///< Raises the channel's limit for a message.
  /// Called when the call ends, a stream has input, or upload bytes were sent. Never called from
  /// within a function that the user has called.
  std::function<void(call&)> changed;

  /// The reply, or the next message of a stream. None: there is none yet, or no more.
  [[nodiscard]] std::optional<std::string> next();

  /// Returns the response headers, once. None before they arrive, or once a unary reply has begun.
  [[nodiscard]] std::optional<std::string> take_head();

  /// Appends to the request body. The user must limit the unsent bytes; see `sent_bytes`.
  void upload(std::string_view bytes, bool is_last);
  /// Uploads a Protobuf message. It is merged into the one before, which joins their repeated
  /// fields, if nothing of that one has left yet, and both together have at most `bytes_max`.
  /// @pre `upload` is not used.
  void upload_merged(std::string_view message, std::size_t bytes_max);
  [[nodiscard]] std::uint64_t sent_bytes() const { return erased_ + sent_; }

  /// None while the call runs. A stream has a result only after `next` has returned none.
  [[nodiscard]] const std::optional<grpc_result>& result() const { return result_; }

  /// Cancels the call at the server. `changed` is not called again.
  void cancel();

  // -- for its connection

  /// Binds the call to an HTTP/2 stream. The `take_` functions below then deliver the response.
  void attach(carrier& to, std::int32_t stream, std::size_t message_bytes_max);
  /// Moves the next bytes of `body` to `to`. From then on, the server may execute the call.
  [[nodiscard]] std::size_t read_body(char* to, std::size_t size);
  [[nodiscard]] bool is_body_sent() const {
    return sent_ == body.size() && (!uploads || is_uploaded_);
  }
  /// Notes that the headers were sent. A server may begin a client-streaming method from then on.
  void head_sent() { has_left_ = has_left_ || uploads; }
  void head_arrived() { has_new_head_ = is_grpc_ && http_status_ == 200; }
  void take_field(std::string_view name, std::string_view value, bool is_trailer);
  void take_data(std::string_view bytes);
  void answered(); ///< The server has ended its response.
  /// Fails the call after a transport error. `is_refused`: the server has not begun the call.
  void broken(std::string_view why, bool is_refused);
  void expire();             ///< Fails the call at its deadline.
  void close(grpc_result x); ///< Ends the call with `x`, and resets its stream.
  [[nodiscard]] bool is_open() const { return carrier_ != nullptr; }
  void tell(); ///< Calls `changed`, which the functions above never do.

private:
  void refuse_response(const error& why);

  carrier* carrier_ = nullptr;
  std::int32_t stream_ = 0;
  std::size_t sent_ = 0;               // Bytes of `body`.
  std::uint64_t erased_ = 0;           // Bytes that were sent before those.
  std::size_t last_message_bytes_ = 0; // With its prefix. It is the end of `body`.
  bool is_uploaded_ = false;
  bool has_left_ = false; // The server may execute the call.
  bool has_new_head_ = false;
  unsigned http_status_ = 0;
  bool is_grpc_ = false;
  bool has_status_ = false;
  std::size_t field_bytes_ = 0;
  ending ending_;
  message_reader reader_{0, true};
  std::optional<std::string> reply_;
  std::string input_;
  std::size_t taken_ = 0;           // Bytes of `input_`.
  std::optional<grpc_result> last_; // Follows the input.
  std::optional<grpc_result> result_;
};

/// The way to one gRPC server. It connects when a call needs it, and again after a GOAWAY or
/// when a connection has as many streams as the server allows.
class channel : public noncopyable {
public:
  virtual ~channel() = default;

  virtual void start(std::shared_ptr<call> x) = 0;

  /// Ends overdue calls. Deadlines are only as precise as the interval between ticks.
  virtual void tick() = 0;

  /// Reports an unanswered call. Returns whether the server has been completely silent; if so,
  /// closes the connection unless the server answers a ping.
  virtual bool suspect() = 0;

  /// Counts all connections that it has ever opened.
  [[nodiscard]] virtual std::size_t connection_count() const = 0;

  /// A connection has failed without a GOAWAY, so the server may have ended.
  std::function<void(const std::string& why)> broken;
};

} // namespace troupe::router::grpc

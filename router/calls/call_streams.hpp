/// The caller's side of streams: it counts their messages, grants credit, and notices a silent
/// provider (stream_window.hpp). Each `call_table` owns one, and ends or retries a call as the
/// `verdict` says. Does no I/O. Not thread-safe.
#pragma once

#include "router/calls/pending_call.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

namespace troupe::router {

/// Returns whether `x` reads a stream of replies, and whether a deadline limits the whole stream.
[[nodiscard]] stream_kind stream_kind_of(const call_request& x);

class call_streams {
public:
  struct goes_on {};
  struct ended {
    expected<std::string> result;
  };
  /// The reader has got no message, so another provider may take over.
  struct attempt_failed {
    error why;
    bool may_have_run = true;
    bool restarts_deadline
      = false; ///< The stream was open, and only its opening has a limit.
  };
  using verdict = std::variant<goes_on, ended, attempt_failed>;

  /// Handles what the provider of `service` has sent. @pre The call reads a stream.
  [[nodiscard]] verdict answered(
    pending_call& call, const call_id& id, std::string_view service, invocation_result x,
    time_point now, call_output& out);

  /// The provider is lost, or has given up. @pre The stream is open.
  [[nodiscard]] verdict broken(
    pending_call& call, const call_id& id, const error& why, bool may_have_run,
    time_point now, call_output& out);

  /// The reader has consumed this many messages in total. @pre The stream is open.
  static void
  credit(pending_call& call, const call_id& id, std::uint64_t consumed, call_output& out);

  /// At `next_beat`, call `beat` for each open stream, and then `plan_beat`.
  [[nodiscard]] verdict
  beat(pending_call& call, const call_id& id, time_point now, call_output& out);
  void plan_beat(time_point now);

  /// The call ends with `result`, whether or not its stream is open.
  void close(
    pending_call& call, const call_id& id, const expected<std::string>& result,
    time_point now, call_output& out);

  [[nodiscard]] time_point next_beat() const { return next_beat_; }
  [[nodiscard]] std::size_t open_count() const { return open_count_; }

private:
  void open(pending_call& call, time_point now);

  std::size_t open_count_ = 0;
  time_point next_beat_ = time_point::max();
};

// -- calls that pass from a gRPC client to a gRPC server

/// Passes the server's headers, or the progress of an upload, to the client.
void report_progress(pending_call& x, call_progress what, call_output& out);

/// Steers an upload away from the providers that take none. Call it before each attempt.
void prepare_upload(pending_call& x, const choice_table& routes);

/// Returns why the call must not go to that provider; none if it may.
[[nodiscard]] error
upload_obstacle(const pending_call& x, const choice_table& routes, std::size_t provider);

} // namespace troupe::router

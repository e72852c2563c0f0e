/// The error type of the whole project: a code, and a text for people.
///
/// Functions return expected failures as `expected<T>`, message handlers as
/// `caf::result<T>`. Create an error with `fail(ec::x, "text")` and print it with
/// `render`. The text names what failed and, where there is one, the remedy.
///
/// Of the C++ Actor Framework (CAF), logic classes without I/O may use only `error` and `expected`.
#pragma once

#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>

#include <caf/error.hpp>
#include <caf/expected.hpp>

namespace troupe {

using caf::error;
using caf::expected;

/// Error codes. Their values are sent between nodes, so a value is never reused.
enum class ec : std::uint8_t {
  /// The request can never succeed: an argument has a wrong type, range or format.
  invalid_argument = 1,
  /// A configuration key is unknown or its value is out of range.
  invalid_config = 2,
  /// The object does not exist. Reported only by a component that would know it.
  not_found = 3,
  /// Another object with this name or id exists already.
  already_exists = 4,
  /// The object exists, but its present state does not allow the operation.
  wrong_state = 5,
  /// A bounded queue or window is full. The same call may succeed later.
  busy = 6,
  /// No answer arrived before the deadline. The operation may or may not have been done.
  deadline_exceeded = 7,
  /// The connection to the peer broke while the call was in flight. The operation may or
  /// may not have been done.
  link_lost = 8,
  /// No connection to the peer could be established. Nothing was sent.
  unreachable = 9,
  /// The message type has no codec, so it cannot be sent to another process. Nothing was sent.
  not_remotable = 10,
  /// The peer has restarted: its incarnation (start count) is not the one addressed.
  stale_incarnation = 11,
  /// The peer belongs to another cluster, by name or by id.
  foreign_cluster = 12,
  /// The two nodes support no common protocol version.
  version_mismatch = 13,
  /// Received bytes violate the format: a wrong length, a wrong checksum, garbage.
  malformed = 14,
  /// A frame or value exceeds the configured limit.
  too_large = 15,
  /// A system call failed. The text names the call and the reason.
  system = 16,
  /// Another process uses the resource: a data directory or a port.
  in_use = 17,
  /// Stored data is damaged: a checksum or a chain of records on disk is broken.
  corrupt = 18,
  /// The actor or node is shutting down and accepts no new work.
  stopping = 19,
  /// A bug in troupe or in an app (the user's program): a message handler threw an exception.
  internal = 20,
  /// The answer has a type that the caller does not handle.
  unexpected_answer = 21,
  /// The app's service has failed the call. `subject_of` returns the app's own error code.
  app_failed = 22,
  /// The caller has withdrawn the call. It may or may not have been executed.
  cancelled = 23,
  /// A rule forbids the caller to do this.
  unauthorized = 24,
  /// The provider (the serving node) is at its concurrency limit. The call was not executed.
  provider_limit = 25,
  /// The provider is at its limit of calling nodes. The call was not executed.
  consumer_limit = 26,
  /// The calling node has as many calls in progress as its limits allow. Nothing was sent.
  caller_limit = 27,
};

/// The largest code.
inline constexpr auto last_ec = ec::caller_limit;

[[nodiscard]] std::string_view to_string(ec code);

/// Creates an error. `what` says in a sentence what failed and how to fix it.
[[nodiscard]] error fail(ec code, std::string what);

/// Makes an error about `subject`: the name of a setting or a node, for code that has to know it.
/// The subject is sent to other nodes only with `ec::app_failed`.
[[nodiscard]] error fail(ec code, std::string what, std::string subject);

/// Returns the `subject` that was passed to `fail`, or an empty string.
[[nodiscard]] std::string subject_of(const error& e);

/// Returns `e` with opaque bytes attached, such as the trailers of a gRPC server.
[[nodiscard]] error with_metadata(const error& e, std::string metadata);

/// Returns the bytes that `with_metadata` attached, or an empty string.
[[nodiscard]] std::string metadata_of(const error& e);

/// Returns the code of `e`, or `ec::internal` for an error of CAF. Actors convert those
/// with `ours` (`actors/engine/behavior.hpp`).
/// @pre `e` is an error, not none.
[[nodiscard]] ec code_of(const error& e);

/// Returns the text of `e` without its code. Empty if it has none.
[[nodiscard]] std::string sentence_of(const error& e);

/// Formats `e` for people: "busy: the queue is full".
[[nodiscard]] std::string render(const error& e);

/// CAF calls this to convert a code to an error, for example in `e == ec::busy`.
[[nodiscard]] error make_error(ec code);

/// An exception that ends an actor for a known reason. When a message handler throws it,
/// the actor ends with `why` instead of ec::internal, which would report a bug.
class known_failure : public std::runtime_error {
public:
  explicit known_failure(const error& why);
  [[nodiscard]] const error& why() const { return why_; }

private:
  error why_;
};

} // namespace troupe

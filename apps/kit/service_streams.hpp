/// Connects the streams of an app's service with its actor: those that it sends, and those that
/// it reads.
#pragma once

#include "apps/kit/stream_inboxes.hpp"
#include "router/calls/service.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <troupe/service.hpp>

namespace troupe::apps {

/// Runs a method that returns a stream.
/// @pre `in` answers `x` at the moment.
[[nodiscard]] expected<std::shared_ptr<router::message_source>> serve_stream(
  detail::host& in, service& object, const detail::method& what,
  const router::invocation& x);

/// Opens a stream as a call of `from`.
/// @param credit Gets the number of the call, and how many messages are consumed.
/// @pre `from` owns `inboxes`, and calls no callback after their end.
[[nodiscard]] stream<std::string> read_stream(
  detail::caller& from, stream_inboxes& inboxes, detail::outgoing_call what,
  std::function<void(std::uint64_t call, std::uint64_t consumed)> credit);

} // namespace troupe::apps

/// What the error of an attempt to deliver a message means for the next attempt.
#pragma once

#include "actors/base/error.hpp"
#include "router/entities/outgoing_message.hpp"

#include <cstdint>

namespace troupe::router {

enum class delivery_error : std::uint8_t {
  silent,    ///< The receiver is down, or has not answered in time.
  temporary, ///< The receiver is busy or stops.
  missing,   ///< The method is missing or forbidden. An upgrade or another rule may help.
  failing,   ///< The method has thrown an exception, or something else that may last.
  refused,   ///< The receiver has answered that it does not do it.
};

[[nodiscard]] delivery_error
kind_of_error(const error& why, const outgoing_message& what);

/// Shortens a long text, so that it can be stored beside any message.
[[nodiscard]] message_failure
to_message_failure(const error& why, std::uint64_t at_ms, std::uint32_t attempts);

} // namespace troupe::router

/// Formats Asio's socket errors for use in error messages.
#pragma once

#include <string>

#include <boost/system/error_code.hpp>

namespace troupe::actors {

/// Returns `code.message()` with a lower-case start, except for acronyms: "connection refused".
[[nodiscard]] std::string reason_of(const boost::system::error_code& code);

} // namespace troupe::actors

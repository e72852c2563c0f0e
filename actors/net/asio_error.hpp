/// Converts Asio's socket errors to the reasons that troupe's messages give.
#pragma once

#include <string>

#include <boost/system/error_code.hpp>

namespace troupe::actors {

/// The system's reason, to stand inside a sentence: "connection refused".
[[nodiscard]] std::string reason_of(const boost::system::error_code& code);

} // namespace troupe::actors

/// Says when the certificates of the ports for clients expire.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace troupe::monitor {

/// How long a certificate is still valid; negative: it has expired. None if it cannot be
/// read.
/// @param path As in the setting `tls.certificates`.
[[nodiscard]] std::optional<std::chrono::seconds>
certificate_left(const std::string& path, std::int64_t now_seconds);

} // namespace troupe::monitor

/// Reads when the TLS certificates of client ports expire, for metrics and alerts.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace troupe::monitor {

/// Returns how long a certificate stays valid after `now_seconds` (Unix time): negative if expired,
/// none if unreadable. `path` is a PEM file, or a folder with a fullchain.pem.
[[nodiscard]] std::optional<std::chrono::seconds>
certificate_left(const std::string& path, std::int64_t now_seconds);

} // namespace troupe::monitor

/// Makes a certificate for a database server or SQL proxy that has none, so that it can use TLS.
#pragma once

#include "actors/base/error.hpp"

#include <string>

namespace troupe::sql {

/// Returns a new private key and a non-expiring self-signed certificate as PEM, or ec::system.
[[nodiscard]] expected<std::string> make_server_certificate();

} // namespace troupe::sql

/// A certificate for a database server or a port that has none, so that it can speak TLS.
#pragma once

#include "actors/base/error.hpp"

#include <string>

namespace troupe::sql {

/// A new private key and a self-signed certificate that does not expire, as PEM. Fails with
/// ec::system.
[[nodiscard]] expected<std::string> make_server_certificate();

} // namespace troupe::sql

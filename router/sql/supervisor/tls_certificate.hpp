/// A certificate for a database server that has none, so that it can speak TLS.
#pragma once

#include "router/sql/protocol/certificate.hpp"

#include <string_view>

namespace troupe::sql {

/// The name of its file, in the data directory of the server.
inline constexpr auto certificate_file = std::string_view{"troupe-tls.pem"};

/// Whether the operator has decided about TLS: by a certificate, or by switching it off.
/// @param options one in each line, as `my_print_defaults` prints them.
[[nodiscard]] bool has_own_tls(std::string_view options);

} // namespace troupe::sql

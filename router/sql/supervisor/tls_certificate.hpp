/// A certificate for a database server that has none, so that it can speak TLS.
#pragma once

#include "actors/base/error.hpp"

#include <string>
#include <string_view>

namespace troupe::router {

/// The name of its file, in the data directory of the server.
inline constexpr auto sql_certificate_file = std::string_view{"troupe-tls.pem"};

/// A new private key and a self-signed certificate that does not expire, as PEM. Fails with
/// ec::system.
[[nodiscard]] expected<std::string> make_server_certificate();

/// Whether the operator has decided about TLS: by a certificate, or by switching it off.
/// @param options one in each line, as `my_print_defaults` prints them.
[[nodiscard]] bool has_own_tls(std::string_view options);

} // namespace troupe::router

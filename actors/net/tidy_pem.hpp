/// Makes PEM, as people save it, readable for OpenSSL.
#pragma once

#include <string>
#include <string_view>

namespace troupe::actors {

/// Removes what editors and `cat` leave: byte-order marks, carriage returns, indentation, and a
/// missing line end between two blocks.
[[nodiscard]] std::string tidy_pem(std::string_view text);

} // namespace troupe::actors

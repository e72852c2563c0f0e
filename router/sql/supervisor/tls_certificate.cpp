#include "router/sql/supervisor/tls_certificate.hpp"

#include <algorithm>
#include <sstream>

namespace troupe::sql {

bool has_own_tls(std::string_view options) {
  auto lines = std::istringstream{std::string{options}};
  for (auto line = std::string{}; std::getline(lines, line);) {
    if (line.ends_with(certificate_file))
      continue;
    std::ranges::replace(line, '_', '-');
    if (line.starts_with("--loose-"))
      line.replace(0, std::string_view{"--loose-"}.size(), "--");
    for (const auto* start :
         {"--ssl-cert", "--ssl-key", "--skip-ssl", "--disable-ssl", "--ssl=0",
          "--ssl=OFF", "--ssl=off"})
      if (line.starts_with(start))
        return true;
  }
  return false;
}

} // namespace troupe::sql

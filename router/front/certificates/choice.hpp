/// Decides which TLS certificate the load balancer presents for which host name (SNI).
#pragma once

#include "actors/net/tls_identity.hpp"
#include "router/front/routes/site.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front {

/// In the order of precedence.
enum class certificate_source : std::uint8_t {
  added,     ///< By `certificate add`.
  setting,   ///< A file of `front.certificates`.
  site,      ///< A file that a site names.
  automatic, ///< By ACME.
};

/// "added", "setting", "site" or "auto"
[[nodiscard]] std::string_view to_string(certificate_source x);

struct known_certificate {
  certificate_source source{};
  std::string name{}; ///< A host for the catalog's, and otherwise a path.
  /// None: there is no usable certificate.
  std::optional<actors::certificate_summary> summary{};
  std::string problem{};
  site_tls named_by{};       ///< For the source `site`.
  std::uint64_t version = 0; ///< The version of its entry in the catalog.
};

/// Positions in the list of certificates.
struct certificate_choice {
  std::map<std::string, std::size_t> by_host{};
  std::optional<std::size_t> fallback{};

  friend bool operator==(const certificate_choice&, const certificate_choice&) = default;
};

/// Picks one for each host. A certificate that is valid `now` precedes one that is not. Then comes
/// the one that the host's site asks for; then the source decides, the higher version, and the
/// position.
[[nodiscard]] certificate_choice choose_certificates(
  const std::vector<known_certificate>& all, const std::vector<site>& sites,
  std::int64_t now);

/// The hosts of the sites with `tls = "auto"`.
[[nodiscard]] std::set<std::string> automatic_hosts(const std::vector<site>& sites);

} // namespace troupe::router::front

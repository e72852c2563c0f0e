/// The TLS certificates that a load balancer has loaded from files and from the catalog (the
/// cluster's metadata), and the alerts about them. Not thread-safe. Times are in seconds since
/// 1970.
#pragma once

#include "actors/net/tls_io.hpp"
#include "actors/parts/alerts.hpp"
#include "router/front/certificates/choice.hpp"
#include "router/front/certificates/records.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace troupe::router::front {

/// Describes the certificate in a catalog entry; none if the entry is of another kind.
[[nodiscard]] std::optional<known_certificate>
describe_entry(const storage::catalog_entry& x, const sealer& seals);

class certificate_store {
public:
  /// Reads the files `paths` (`front.certificates`) and those of the sites (virtual hosts). Where
  /// that fails, the former certificate stays. Blocks. Returns whether anything has changed.
  bool read_files(const std::vector<std::string>& paths, const std::vector<site>& sites);

  /// Loads the catalog's certificates; `seals` decrypts their keys. Returns true on a change.
  bool read_entries(const tls_entries& entries, const sealer& seals);

  [[nodiscard]] std::vector<known_certificate> all() const;

  /// Returns what the TLS port presents. `choice` has indexes into `all()`.
  [[nodiscard]] actors::tls_offer offer(const certificate_choice& choice) const;

private:
  struct item {
    known_certificate known;
    actors::tls_context context{}; // Null if `known` has no summary.
  };

  struct file_set {
    std::vector<actors::pem_text> texts{};
    std::vector<item> items{};
    std::string problem{};
  };

  struct entry_item {
    item content;
    std::string key_id{}; // The key of the sealer that has read it.
    std::vector<std::string> chain{};
  };

  static bool read_set(
    file_set& x, const std::vector<std::string>& paths, const known_certificate& form);
  [[nodiscard]] std::vector<const item*> items() const;

  file_set of_setting_;
  // By their two paths.
  std::map<std::pair<std::string, std::string>, file_set> of_sites_;
  std::map<std::string, entry_item> of_catalog_;
};

struct alert_settings {
  std::string node;                  ///< This node's name.
  std::set<std::string> automatic{}; ///< The hosts of the sites with `tls = "auto"`.
  std::chrono::seconds warning{};    ///< Alert this long before a certificate expires.
  std::int64_t now = 0;
};

/// Says which certificates cannot be used, cannot be ordered, or expire soon.
[[nodiscard]] std::vector<parts::alert>
certificate_alerts(const std::vector<known_certificate>& all, const alert_settings& info);

} // namespace troupe::router::front

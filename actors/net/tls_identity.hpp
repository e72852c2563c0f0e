/// Reads TLS certificates and their private keys from PEM files, and tolerates untidy formatting.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/secret.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::actors {

/// The main fields of an X.509 certificate. All texts are printable ASCII.
struct certificate_summary {
  std::vector<std::string> hosts{}; ///< Its DNS names, in lower case.
  std::int64_t begins = 0;          ///< Start of validity, in seconds since 1970.
  std::int64_t ends = 0;            ///< End of validity, likewise.
  std::string issuer{};
  std::string fingerprint{}; ///< SHA-256, as browsers show it: "3F:9C:...".

  [[nodiscard]] bool is_valid_at(std::int64_t now) const {
    return begins <= now && now <= ends;
  }
};

/// Parses a DER-encoded certificate. Returns nothing if `der` is malformed.
[[nodiscard]] std::optional<certificate_summary> summary_of(std::string_view der);

/// A certificate with its chain and its key.
struct tls_identity {
  std::vector<std::string> chain{}; ///< In DER. The first one belongs to the key.
  secret key{};                     ///< In DER.
  certificate_summary summary{};
  std::string origin{}; ///< The `pem_text::name` of the certificate's source.
};

struct pem_text {
  std::string name; ///< For messages: a path, or "the key file".
  std::string text;

  friend bool operator==(const pem_text&, const pem_text&) = default;
};

/// Reads files. A folder stands for its `fullchain.pem` and `privkey.pem`. Blocks. Fails with
/// ec::invalid_config, naming the file.
[[nodiscard]] expected<std::vector<pem_text>>
read_pem_files(const std::vector<std::string>& paths);

/// Returns an identity for each text that has certificates, in their order. Its key may be in any
/// of the texts. Fails with ec::invalid_config, naming a text and the cause, but never its content.
[[nodiscard]] expected<std::vector<tls_identity>>
identities_in(const std::vector<pem_text>& texts);

/// Repairs PEM after editors and `cat`: removes byte-order marks, carriage returns and indentation,
/// and adds a missing line end between two blocks.
[[nodiscard]] std::string tidy_pem(std::string_view text);

} // namespace troupe::actors

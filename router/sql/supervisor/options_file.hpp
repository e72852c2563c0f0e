/// The file with the options that a database server needs in a group.
///
/// The server reads it after its other files, so it takes precedence. Options on the command
/// line, and MySQL's `SET PERSIST`, take precedence over all files.
#pragma once

#include "router/sql/supervisor/record.hpp"

#include <string>
#include <string_view>

namespace troupe::sql {

struct options_place {
  std::string file; ///< For the options of troupe alone.

  /// The server's `--defaults-file`, which must include `file`. Empty if the server reads
  /// `file` by default.
  std::string including{};
  std::string section; ///< "mariadbd" or "mysqld", plus any group suffix.
  bool operator==(const options_place&) const = default;
};

/// Finds the place for a server. Fails with ec::wrong_state
/// if it reads no files, or if its `--defaults-file` is a relative path.
[[nodiscard]] expected<options_place> options_place_of(const process& x);

struct options {
  member_id id = 0;
  std::uint32_t domain = 0; ///< The GTID domain of the group.
  std::string binlog{};     ///< The option log-bin.
  bool cuts_log = false;    ///< A restart drops transactions that no slave has confirmed.
  std::string certificate{}; ///< A file with a key and a certificate. Empty: none.
};

/// Returns the file's content. `x.certificate` and `x.cuts_log` do not apply to MySQL.
[[nodiscard]] std::string
options_text(sql_dialect dialect, const options_place& place, const options& x);

/// `text` with the line that includes the options. Unchanged if it has that line.
[[nodiscard]] std::string with_include(std::string text, const options_place& place);

/// The file with the certificate that troupe makes, in the data directory of the server.
inline constexpr auto certificate_file = std::string_view{"troupe-tls.pem"};

/// Whether the operator has decided about TLS: by a certificate, or by switching it off.
/// @param options one in each line, as `my_print_defaults` prints them.
[[nodiscard]] bool has_own_tls(std::string_view options);

} // namespace troupe::sql

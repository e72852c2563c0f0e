/// Generates the option file (my.cnf fragment) that a SQL server needs in a replication group that
/// troupe supervises. The server reads it last, so it overrides the other files. The command line
/// and MySQL's `SET PERSIST` override all files.
#pragma once

#include "router/sql/supervisor/record.hpp"

#include <string>
#include <string_view>

namespace troupe::sql {

struct options_place {
  std::string file; ///< The path of troupe's own option file.

  /// The server's `--defaults-file`, which must include `file`. Empty if the server reads
  /// `file` by default.
  std::string including{};
  std::string section; ///< "mariadbd" or "mysqld", plus any group suffix.
  bool operator==(const options_place&) const = default;
};

/// Chooses the file's location from how the server was started. Fails with ec::wrong_state if the
/// server reads no files, or if its `--defaults-file` is a relative path.
[[nodiscard]] expected<options_place> options_place_of(const process& x);

struct options {
  member_id id = 0;          ///< The server's number in its group.
  std::uint32_t domain = 0;  ///< The GTID domain of the group.
  std::string binlog{};      ///< The option log-bin.
  bool cuts_log = false;     ///< A restart drops commits that no slave has acked.
  std::string certificate{}; ///< A file with a key and a certificate. Empty: none.
};

/// Returns the file's content. `x.certificate` and `x.cuts_log` do not apply to MySQL.
[[nodiscard]] std::string
options_text(sql_dialect dialect, const options_place& place, const options& x);

/// Returns `text`, the content of `place.including`, with an `!include` of `place.file` if missing.
[[nodiscard]] std::string with_include(std::string text, const options_place& place);

/// Returns a copy of `x` with the data directory, socket and pid file from its option files. The
/// copy is unchanged if the files have no absolute `datadir`, if the command line may override it,
/// or if the files name a different socket, which suggests that they belong to another server.
/// @param in_files one option in each line, as `my_print_defaults` prints them.
[[nodiscard]] process with_configured_paths(const process& x, std::string_view in_files);

/// Returns the certificate in a text of `options_text`, or empty if it has none.
[[nodiscard]] std::string certificate_in(std::string_view text);

/// The file with the certificate that troupe makes, in the data directory of the server.
inline constexpr auto certificate_file = std::string_view{"troupe-tls.pem"};

/// Whether the operator has decided about TLS: by a certificate, or by switching it off.
/// @param options one in each line, as `my_print_defaults` prints them.
[[nodiscard]] bool has_own_tls(std::string_view options);

} // namespace troupe::sql

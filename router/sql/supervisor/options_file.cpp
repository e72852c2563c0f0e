#include "router/sql/supervisor/options_file.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/sql/protocol/preconditions.hpp"
#include "router/sql/supervisor/domains.hpp"

#include <algorithm>
#include <filesystem>
#include <sstream>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

constexpr auto debian_folder = std::string_view{"/etc/mysql/mariadb.conf.d/"};

constexpr auto common_server_options
  = R"(# Written by troupe for `sql init`. Changes are overwritten.
[{}]
server-id = {}
log-bin = {}
relay-log = troupe-relay
# Only troupe starts replication and events, and makes a master writable.
event-scheduler = OFF
read-only = 1
# The binlog has rows, so triggers and functions need no administrator.
loose-log-bin-trust-function-creators = 1
)";

constexpr auto mariadb_server_options = R"(skip-slave-start = 1
slave-net-timeout = 10
rpl-semi-sync-master-enabled = 0
rpl-semi-sync-slave-enabled = 1
# A slave stops after this time at the latest, if its master does not answer.
rpl-semi-sync-slave-kill-conn-timeout = 1
)";

constexpr auto mysql_server_options = R"(super-read-only = 1
replica-net-timeout = 10
plugin-load-add = semisync_source.so
plugin-load-add = semisync_replica.so
plugin-load-add = mysql_clone.so
loose-rpl-semi-sync-replica-enabled = 1
loose-rpl-semi-sync-source-enabled = 0
loose-clone-donor-timeout-after-network-failure = 1
)";

/// The value of the last `--name=value`, or empty.
std::string option_in(const std::vector<std::string>& command, std::string_view name) {
  auto result = std::string{};
  for (const auto& x : command)
    if (x.starts_with(name) && x.size() > name.size() && x[name.size()] == '=')
      result = x.substr(name.size() + 1);
  return result;
}

/// @param read the file or the folder that the server reads.
expected<options_place>
mysql_options_place(const std::string& read, const std::string& suffix) {
  if (read.empty())
    return fail(
      ec::wrong_state, "it has no file of options; create /etc/my.cnf, or start it with "
                       "--defaults-file=FILE, so that troupe can configure it");
  const auto section = "mysqld" + suffix;
  if (!read.ends_with('/'))
    return options_place{read + suffix + ".troupe", read, section};
  // The names sort after mysqld.cnf, and that with a suffix after that without.
  const auto* const name = suffix.empty() ? "z0-troupe" : "z1-troupe";
  return options_place{read + name + suffix + ".cnf", {}, section};
}

} // namespace

expected<options_place> options_place_of(const process& x) {
  const auto& command = x.command;
  if (has_element(command, "--no-defaults"))
    return fail(
      ec::wrong_state, "it was started with --no-defaults; start it with "
                       "--defaults-file=FILE, so that troupe can configure it");
  const auto suffix = option_in(command, "--defaults-group-suffix");
  const auto file = option_in(command, "--defaults-file");
  // A server changes to its data directory when it starts, so `process::folder` does
  // not tell what the path was relative to.
  if (!file.empty() && !file.starts_with('/'))
    return fail(
      ec::wrong_state, "it was started with a relative path in --defaults-file; start it "
                       "with an absolute path, so that troupe can configure it");
  if (x.dialect == sql_dialect::mysql)
    return mysql_options_place(file.empty() ? x.options : file, suffix);
  const auto section = "mariadbd" + suffix;
  if (!file.empty())
    return options_place{file + ".troupe", file, section};
  // A server with a suffix also reads [mariadbd] in the file of a server without one.
  // MariaDB reads the files in alphabetical order, and the last value applies.
  const auto* const name = suffix.empty() ? "90-troupe" : "91-troupe";
  return options_place{std::string{debian_folder} + name + suffix + ".cnf", {}, section};
}

std::string
options_text(sql_dialect dialect, const options_place& place, const options& x) {
  const auto is_mysql = dialect == sql_dialect::mysql;
  auto result = fmt::format(
    common_server_options, place.section, server_id_of(x.domain, x.id, 0), x.binlog);
  result += is_mysql ? mysql_server_options : mariadb_server_options;
  for (const auto& each : preconditions(dialect))
    if (each.remedy != sql::remedy::remove)
      result += fmt::format(
        "{}{} = \"{}\"\n", is_mysql && each.name.starts_with("rpl_") ? "loose-" : "",
        each.name, each.value);
  if (is_mysql)
    return result
           + (x.cuts_log ? "# It is a master that its slaves can replace at once.\n" : "");
  result += fmt::format("init-rpl-role = {}\n", x.cuts_log ? "SLAVE" : "MASTER");
  if (x.domain != 0)
    result += fmt::format("gtid-domain-id = {}\n", x.domain);
  if (!x.certificate.empty())
    result += fmt::format("ssl-cert = \"{0}\"\nssl-key = \"{0}\"\n", x.certificate);
  return result;
}

std::string with_include(std::string text, const options_place& place) {
  const auto line = "!include " + place.file + "\n";
  if (text.starts_with(line) || text.find('\n' + line) != std::string::npos)
    return text;
  if (!text.empty() && !text.ends_with('\n'))
    text += '\n';
  return text + line;
}

process with_configured_paths(const process& x, std::string_view in_files) {
  // Besides `--datadir=DIR`, a server accepts `--datadir DIR`, `-h DIR` and `--datad=DIR`.
  const auto may_name_data = [](std::string_view word) {
    return word.starts_with("-h")
           || (word.starts_with("--") && has_substring(word.substr(0, word.find('=')), "-dat"));
  };
  if (std::ranges::any_of(x.command, may_name_data))
    return x;
  auto all = split(in_files, '\n');
  all.insert(all.end(), x.command.begin(), x.command.end());
  for (auto& each : all)
    if (each.starts_with("--pid_file="))
      each.replace(0, each.find('='), "--pid-file");
  const auto data = std::filesystem::path{option_in(all, "--datadir")} / "";
  if (!data.is_absolute())
    return x;
  auto result = x;
  result.data = data.string();
  if (const auto socket = option_in(all, "--socket");
      !socket.empty() && socket != x.socket) {
    if (!x.socket.starts_with(x.data) || !socket.starts_with(result.data))
      return x;
    result.socket = socket;
  }
  if (const auto pid_file = option_in(all, "--pid-file"); !pid_file.empty())
    result.pid_file = (data / pid_file).string();
  else if (x.pid_file.starts_with(x.data))
    result.pid_file = (data / x.pid_file.substr(x.data.size())).string();
  return result;
}

std::string certificate_in(std::string_view text) {
  constexpr auto start = std::string_view{"\nssl-cert = \""};
  const auto at = text.find(start);
  if (at == std::string_view::npos)
    return {};
  text.remove_prefix(at + start.size());
  return std::string{text.substr(0, text.find("\"\n"))};
}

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

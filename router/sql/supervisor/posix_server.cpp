#include "router/sql/supervisor/posix_server.hpp"

#include "actors/base/config.hpp"
#include "actors/base/posix_folder.hpp"
#include "actors/base/text.hpp"
#include "actors/os/posix_program.hpp"
#include "actors/os/read_text.hpp"
#include "router/sql/protocol/certificate.hpp"
#include "router/sql/protocol/preconditions.hpp"
#include "router/sql/supervisor/domains.hpp"
#include "router/sql/supervisor/posix_client.hpp"
#include "router/sql/supervisor/statements.hpp"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <optional>
#include <set>
#include <sstream>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;

namespace fs = std::filesystem;

constexpr auto answer_deadline = duration{1min};
constexpr auto poll_time = duration{50ms};

// The crash recovery of a large database can take hours, and a new start would repeat it.
constexpr auto recovery_deadline = duration{24h};
constexpr auto start_deadline = duration{30min};
constexpr auto end_deadline = duration{10min};

/// Empty if the file cannot be read, as when its process ends meanwhile.
std::string read_file(const fs::path& path) {
  auto text = actors::read_text("the file", path);
  return text ? std::move(*text) : std::string{};
}

/// Returns 0 or an errno.
int write_durably(int file, std::string_view text) {
  while (!text.empty()) {
    const auto count = ::write(file, text.data(), text.size());
    if (count >= 0)
      text.remove_prefix(static_cast<std::size_t>(count));
    else if (errno != EINTR)
      return errno;
  }
  return ::fsync(file) == 0 ? 0 : errno;
}

/// Gives `file` the owner and mode of `original` if that exists. Returns 0 or an errno.
int copy_rights(int file, const fs::path& original) {
  struct stat before {};
  const auto exists = ::stat(original.c_str(), &before) == 0;
  if (exists && ::fchown(file, before.st_uid, before.st_gid) != 0)
    return errno;
  // The server must be able to read a new file, whatever the umask of the node is.
  return ::fchmod(file, exists ? before.st_mode & 07777U : 0644U) == 0 ? 0 : errno;
}

/// Replaces the file atomically and durably. Returns 0 or an errno.
int replace_file(const fs::path& path, std::string_view text) {
  // `mkostemp` replaces the Xs. A server ignores the temporary file, because its name does
  // not end with ".cnf".
  auto temporary = path.string() + ".new-XXXXXX";
  const auto file = ::mkostemp(temporary.data(), O_CLOEXEC);
  if (file < 0)
    return errno;
  auto result = copy_rights(file, path);
  if (result == 0)
    result = write_durably(file, text);
  ::close(file);
  if (result == 0 && ::rename(temporary.c_str(), path.c_str()) != 0)
    result = errno;
  if (result == 0)
    return sync_folder(path.parent_path());
  ::unlink(temporary.c_str());
  return result;
}

/// Durable, but not atomic. Returns 0 or an errno.
int overwrite_file(const fs::path& path, std::string_view text) {
  const auto file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
  if (file < 0)
    return errno;
  const auto result = write_durably(file, text);
  ::close(file);
  return result;
}

/// Writes the file, or the target of a symlink.
error write_file(const fs::path& path, const std::string& text) {
  auto failure = std::error_code{};
  const auto target = fs::weakly_canonical(path, failure);
  auto reason = failure ? failure.value() : replace_file(target, text);
  // The file is mounted into a container, or the node does not own it or its folder.
  if (reason == EBUSY || reason == EACCES || reason == EPERM)
    reason = overwrite_file(path, text);
  if (reason == 0)
    return {};
  auto why = "cannot write " + path.string() + ": " + std::strerror(reason);
  if (reason == EACCES || reason == EPERM)
    why += "; the node must run as root, or own the file";
  return fail(ec::system, std::move(why));
}

void sleep_for(duration x) {
  const auto time = timespec{
    std::chrono::duration_cast<std::chrono::seconds>(x).count(), (x % 1s).count()};
  ::nanosleep(&time, nullptr);
}

std::vector<std::string> words_of(const std::string& line) {
  const auto words = split_words(line);
  return {words.begin(), words.end()};
}

/// Returns 0 if the text begins with no number.
template <class T>
T number_at_start(std::string_view text) {
  return take_number<T>(text).value_or(0);
}

// -- finding a server

/// The numbers of the sockets that listen on a port. Source: proc(5), /proc/net/tcp.
std::set<std::string> listening_sockets(std::uint16_t port) {
  constexpr auto listens = std::string_view{"0A"};
  constexpr auto columns = std::size_t{10};
  auto result = std::set<std::string>{};
  for (const auto* const path : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    auto in = std::istringstream{read_file(path)};
    for (auto line = std::string{}; std::getline(in, line);) {
      const auto words = words_of(line);
      if (words.size() < columns || words[3] != listens)
        continue;
      const auto digits = words[1].substr(words[1].rfind(':') + 1);
      if (parse_number<std::uint32_t>(digits, 16) == port)
        result.insert("socket:[" + words[9] + "]");
    }
  }
  return result;
}

std::set<std::string> open_files(const fs::path& process) {
  auto result = std::set<std::string>{};
  auto ignored = std::error_code{}; // It has ended, or belongs to somebody else.
  for (auto at = fs::directory_iterator{process / "fd", ignored};
       at != fs::directory_iterator{}; at.increment(ignored)) {
    result.insert(fs::read_symlink(at->path(), ignored).string());
    if (ignored)
      break;
  }
  return result;
}

std::optional<fs::path> process_with(const std::set<std::string>& sockets) {
  auto ignored = std::error_code{};
  for (const auto& entry : fs::directory_iterator{"/proc", ignored}) {
    const auto name = entry.path().filename().string();
    if (!std::ranges::all_of(name, is_digit))
      continue;
    const auto files = open_files(entry.path());
    if (std::ranges::any_of(sockets, [&](const auto& x) { return files.contains(x); }))
      return entry.path();
  }
  return std::nullopt;
}

/// Source: proc(5), /proc/net/unix.
std::vector<std::string> unix_sockets_of(const fs::path& process) {
  constexpr auto columns = std::size_t{8};
  const auto files = open_files(process);
  auto found = std::set<std::string>{};
  auto in = std::istringstream{read_file("/proc/net/unix")};
  for (auto line = std::string{}; std::getline(in, line);) {
    const auto words = words_of(line);
    if (
      words.size() >= columns && !words[7].starts_with('@')
      && files.contains("socket:[" + words[6] + "]"))
      found.insert(words[7]);
  }
  auto result = std::vector<std::string>{found.begin(), found.end()};
  std::stable_partition(result.begin(), result.end(), [](const std::string& x) {
    return !x.ends_with("mysqlx.sock");
  });
  return result;
}

std::vector<std::string> command_of(const fs::path& process) {
  auto result = std::vector<std::string>{};
  auto in = std::istringstream{read_file(process / "cmdline")};
  for (auto word = std::string{}; std::getline(in, word, '\0');)
    result.push_back(word);
  return result;
}

/// Where the packages of Debian and Ubuntu, and those of Red Hat, have MySQL's options.
std::string default_mysql_options() {
  auto ignored = std::error_code{};
  for (const auto* const path :
       {"/etc/mysql/mysql.conf.d/", "/etc/mysql/my.cnf", "/etc/my.cnf"})
    if (fs::exists(path, ignored))
      return path;
  return {};
}

sql::process describe(const fs::path& process) {
  auto result = sql::process{};
  result.command = command_of(process);
  auto ignored = std::error_code{};
  result.folder = fs::read_symlink(process / "cwd", ignored).string();
  struct stat owner {};
  ::stat(process.c_str(), &owner);
  result.user = owner.st_uid;
  result.group = owner.st_gid;
  // "0::/system.slice/mariadb.service"
  auto unit = read_file(process / "cgroup");
  while (unit.ends_with('\n'))
    unit.pop_back();
  unit = unit.substr(unit.rfind('/') + 1);
  if (
    unit.ends_with(".service")
    && (has_substring(unit, "mariadb") || has_substring(unit, "mysql")))
    result.unit = unit;
  // MariaDB's `mysqld` is a link to `mariadbd`.
  const auto program = fs::read_symlink(process / "exe", ignored);
  if (program.filename().string().starts_with("mysqld") && !result.command.empty()) {
    result.dialect = sql_dialect::mysql;
    result.options = default_mysql_options();
    if (!result.command.front().starts_with('/')) // The server has left that folder.
      result.command.front() = (program.parent_path() / "mysqld").string();
  }
  return result;
}

bool is_sql_server(const std::vector<std::string>& command) {
  return !command.empty()
         && (command.front().ends_with("mariadbd") || command.front().ends_with("mysqld"));
}

/// Whether the process runs outside `x.data`. Returns false if its working directory was deleted
/// or cannot be read, as for the process of another user.
bool has_other_data(const fs::path& process, const sql::process& x) {
  struct stat its {};
  struct stat ours {};
  if (::stat((process / "cwd").c_str(), &its) != 0 || its.st_nlink == 0)
    return false;
  if (::stat(x.data.c_str(), &ours) != 0)
    return errno == ENOENT;
  return its.st_dev != ours.st_dev || its.st_ino != ours.st_ino;
}

fs::path process_folder(int number) { return fs::path{"/proc"} / std::to_string(number); }

int process_in_pid_file(const process& x) {
  const auto number = number_at_start<int>(read_file(x.pid_file));
  if (number <= 0)
    return 0;
  const auto folder = process_folder(number);
  const auto about = read_file(folder / "stat");
  const auto after_name = about.rfind(')');
  const auto has_ended = after_name == std::string::npos || after_name + 2 >= about.size()
                         || about[after_name + 2] == 'Z';
  if (has_ended || !is_sql_server(command_of(folder)))
    return 0;
  // After a boot, another server can have the number in a file that a crash has left.
  return has_other_data(folder, x) ? 0 : number;
}

int process_in_data_directory(const process& x) {
  auto ignored = std::error_code{}; // It has ended, or belongs to somebody else.
  for (auto at = fs::directory_iterator{"/proc", ignored}; at != fs::directory_iterator{};
       at.increment(ignored)) {
    const auto number = number_at_start<int>(at->path().filename().string());
    if (number <= 0)
      continue;
    // The name comes first, because a hung program can block who reads its command or directory.
    const auto name = read_file(at->path() / "comm");
    if (
      (has_substring(name, "mariadbd") || has_substring(name, "mysqld"))
      && is_sql_server(command_of(at->path()))
      && fs::equivalent(at->path() / "cwd", x.data, ignored))
      return number;
  }
  return 0;
}

constexpr auto inspection_query = std::string_view{
  "SELECT @@datadir, @@pid_file, @@server_id, @@version, IFNULL(@@report_host, ''), "
  "@@report_port, IFNULL(@@log_bin_basename, ''), IFNULL((SELECT GROUP_CONCAT(schema_name) "
  "FROM information_schema.schemata WHERE schema_name NOT IN ('mysql', 'sys', "
  "'information_schema', 'performance_schema', 'test')), ''), @@event_scheduler"};

/// MySQL has a second socket for its X Protocol, which only a login tells from the first.
expected<std::string> ask_at_any_socket(const fs::path& process, sql::process& x) {
  auto result = expected<std::string>{fail(ec::not_found, "it has none")};
  for (const auto& socket : unix_sockets_of(process)) {
    x.socket = socket;
    result = query_locally(x, inspection_query);
    if (result || is_refused_login(result.error()))
      break;
  }
  return result;
}

/// Finds what would keep a MySQL server from working in a group.
error inspect_mysql(instance& x) {
  const auto plugins = query_locally(
    x.process, "SELECT plugin_name FROM information_schema.plugins WHERE plugin_name IN "
               "('rpl_semi_sync_master', 'rpl_semi_sync_slave')");
  const auto tables = query_locally(x.process, mysql_uncopyable_query);
  if (!plugins || !tables)
    return plugins ? tables.error() : plugins.error();
  if (!plugins->empty())
    return fail(
      ec::wrong_state,
      "it has the plugin rpl_semi_sync_master or rpl_semi_sync_slave, which excludes the "
      "ones that troupe loads; use UNINSTALL PLUGIN, and remove them from its options");
  x.uncopyable = tables->substr(0, tables->find('\n'));
  return {};
}

/// Returns the name of the my.cnf section for this MySQL version, such as "mysqld-8.4".
expected<std::string> versioned_group_of(const process& x) {
  const auto shown = actors::run_program(
    {.command = {program_beside(x, "mysqld"), "--no-defaults", "--version"}}, {},
    answer_deadline);
  if (!shown)
    return shown.error();
  const auto words = words_of(*shown); // "/usr/sbin/mysqld  Ver 8.4.3 for Linux"
  const auto label = std::ranges::find(words, "Ver");
  if (words.end() - label < 2)
    return fail(ec::system, "mysqld does not print its version");
  const auto& version = *(label + 1);
  return "mysqld-" + version.substr(0, version.find('.', version.find('.') + 1));
}

/// What its files of options have, as one argument in each line.
expected<std::string> options_in_files(const process& x) {
  auto command = std::vector<std::string>{program_beside(x, "my_print_defaults")};
  for (const auto& each : x.command)
    if (each.starts_with("--defaults-"))
      command.push_back(each);
  if (x.dialect == sql_dialect::mysql) {
    const auto group = versioned_group_of(x);
    if (!group)
      return group.error();
    command.insert(command.end(), {"mysqld", "server", *group});
  } else {
    command.emplace_back("--mysqld");
  }
  return actors::run_program({.command = command}, {}, answer_deadline);
}

/// Refuses the settings that the options of troupe cannot override.
error inspect_settings(const instance& server) {
  const auto& x = server.process;
  const auto refuse = [](const sql_wrong_settings& wrong, std::string_view place) {
    return fail(
      ec::wrong_state,
      fmt::format(
        "with {}, a failover could lose writes; remove that from its {}, and restart it",
        to_string(wrong), place));
  };
  if (const auto wrong = wrong_arguments_in(x.dialect, x.command); !wrong.empty())
    return refuse(wrong, "command line");
  const auto filters
    = query_local_row(x, "SELECT " + precondition_columns(x.dialect, true));
  const auto binlog = query_local_row(x, binlog_query(x.dialect, server.version));
  if (!filters || !binlog)
    return filters ? binlog.error() : filters.error();
  auto wrong = wrong_settings_in(x.dialect, {*filters, *binlog});
  // A server without a binlog does not show the filters that it will have. If its files cannot
  // be read, the first check finds them.
  if (const auto options = options_in_files(x); options && wrong.empty())
    wrong = wrong_arguments_in(x.dialect, words_of(*options));
  std::erase_if(
    wrong, [](const auto& y) { return y.wanted.remedy != sql::remedy::remove; });
  return wrong.empty() ? error{} : refuse(wrong, "options");
}

error inspect_role(instance& server) {
  auto row = query_local_row(
    server.process, fmt::format(
                      "SELECT {} AS gtids, IFNULL(IS_USED_LOCK('{}'), 0) AS supervisor",
                      server.process.dialect == sql_dialect::mysql
                        ? "REPLACE(@@global.gtid_executed, CHAR(10 USING ascii), '')"
                        : "@@global.gtid_current_pos",
                      control_lock));
  if (!row)
    return row.error();
  server.position = (*row)["gtids"];
  server.supervisor = number_of<std::uint64_t>(*row, "supervisor").value_or(0);
  return {};
}

// -- TLS

/// Also true if its options cannot be read, so that none of them is overridden.
bool decides_about_tls(const process& x) {
  const auto in_files = options_in_files(x);
  return !in_files
         || has_own_tls(fmt::format("{}\n{}", fmt::join(x.command, "\n"), *in_files));
}

/// Returns the file, or nothing if it cannot be made: the server can work without TLS, but
/// does not start with a missing or damaged file.
std::string provide_certificate(const process& x) {
  const auto path = fs::path{x.data} / certificate_file;
  auto ignored = std::error_code{};
  if (fs::exists(path, ignored))
    return path.string();
  const auto text = make_server_certificate();
  auto temporary = path.string() + ".new-XXXXXX";
  const auto file = text ? ::mkostemp(temporary.data(), O_CLOEXEC) : -1; // Mode 0600.
  if (file < 0)
    return {};
  const auto is_written = (::geteuid() != 0 || ::fchown(file, x.user, x.group) == 0)
                          && write_durably(file, *text) == 0;
  ::close(file);
  if (is_written && ::rename(temporary.c_str(), path.c_str()) == 0)
    return sync_folder(path.parent_path()) == 0 ? path.string() : std::string{};
  ::unlink(temporary.c_str());
  return {};
}

// A dump may have replaced the node's account. The server can rejoin without it.
bool answers_locally(const process& x) {
  const auto why = execute_locally(x, "SELECT 1");
  return !why || is_refused_login(why);
}

/// Provides a certificate if the one that troupe's option file names is missing, because the server
/// would not start without it. That happens when an operator deletes a former data directory.
error replace_lost_certificate(const process& x) {
  const auto place = options_place_of(x);
  const auto text = place ? read_file(place->file) : std::string{};
  const auto lost = certificate_in(text);
  auto ignored = std::error_code{};
  if (lost.empty() || fs::exists(lost, ignored))
    return {};
  const auto made = provide_certificate(x);
  if (made.empty() || made == lost)
    return {};
  return write_file(place->file, replace_all(text, lost, made));
}

// -- a server whose data has moved

// A process with a different command line may be an unrelated server. Following that process
// would let a copy erase the unrelated server's data.
bool runs_with_its_command(const process& x) {
  const auto number = process_id(x);
  return number != 0 && describe(process_folder(number)).command == x.command;
}

/// Asks the running server for its data directory, or reads that from /proc if the server hangs.
/// Returns nothing if the server is down, or has a different command line.
std::optional<process> running_elsewhere(const process& x) {
  const auto folder_in = [](const std::string& pid_file) {
    return process_folder(number_at_start<int>(read_file(pid_file)));
  };
  auto moved = x;
  auto ignored = std::error_code{}; // After a failure, `is_same` is false.
  if (const auto answer = query_locally(x, "SELECT @@datadir, @@pid_file", 5s)) {
    auto values = split(answer->substr(0, answer->find('\n')), '\t');
    values.resize(2);
    moved.data = values[0];
    moved.pid_file = (fs::path{values[0]} / values[1]).string();
  } else { // The server is down or hangs.
    moved.data = (fs::read_symlink(folder_in(x.pid_file) / "cwd", ignored) / "").string();
  }
  const auto folder = folder_in(moved.pid_file);
  const auto is_same = fs::equivalent(folder / "cwd", moved.data, ignored)
                       && fs::exists(fs::path{moved.data} / "mysql", ignored)
                       && describe(folder).command == x.command;
  return is_same ? std::optional{moved} : std::nullopt;
}

/// Whether the crashed server was using a directory other than `x.data`. A clean shutdown deletes
/// `ibtmp1` (InnoDB's temporary tablespace), which updates the directory's modification time. So if
/// that file is missing and the pid file is newer than the directory, the last run was elsewhere.
bool has_crashed_with_other_data(const process& x) {
  const auto data = fs::path{x.data};
  auto ignored = std::error_code{}; // A missing pid file has the earliest time.
  if (
    !fs::exists(data / "mysql", ignored) || fs::exists(data / "ibtmp1", ignored)
    || fs::last_write_time(x.pid_file, ignored) <= fs::last_write_time(data, ignored))
    return false;
  const auto in_files = options_in_files(x);
  if (!in_files)
    return false;
  auto all = fmt::format("{}\n{}", fmt::join(x.command, "\n"), *in_files);
  std::ranges::replace(all, '_', '-');
  // With these options, `ibtmp1` can be elsewhere, so its absence proves nothing.
  return !has_substring(all, "innodb-temp-data")
         && !has_substring(all, "innodb-data-home");
}

} // namespace

expected<instance> inspect_server(std::uint16_t port) {
  const auto process = process_with(listening_sockets(port));
  auto result = instance{};
  if (process)
    result.process = describe(*process);
  if (!is_sql_server(result.process.command))
    return fail(
      ec::not_found,
      "no MariaDB server listens on port " + std::to_string(port)
        + ", and no MySQL server, that the node can see. Start it, and run the node as root or as its user. "
          "Under systemd, see docs/operate/install.md#supervise-sql-servers");
  const auto answer = ask_at_any_socket(*process, result.process);
  if (!answer)
    return explain_refusal(result.process.dialect, port, answer.error());
  auto values = split(answer->substr(0, answer->find('\n')), '\t');
  values.resize(9);
  auto& x = result.process;
  x.data = values[0];
  x.pid_file = fs::path{values[1]}.is_absolute() ? values[1] : values[0] + values[1];
  x.binlog = values[6].empty() ? "troupe-bin" : values[6];
  if (x.binlog.starts_with(x.data)) // So it moves with the data.
    x.binlog.erase(0, x.data.size());
  result.id = number_at_start<std::uint32_t>(values[2]);
  result.version = values[3];
  result.report_host = values[4];
  result.report_port
    = static_cast<std::uint16_t>(number_at_start<std::uint32_t>(values[5]));
  result.databases = values[7];
  result.runs_events = values[8] == "ON";
  if (x.dialect == sql_dialect::mysql)
    if (auto why = inspect_mysql(result))
      return why;
  if (version_failure(x.dialect, result.version).empty()) // Else the caller refuses it.
    if (auto why = first_error({inspect_settings(result), inspect_role(result)}))
      return why;
  return result;
}

// -- its life

// A server enters its data directory first, and writes its pid file only after crash recovery.
int process_id(const process& x) {
  const auto number = process_in_pid_file(x);
  return number != 0 ? number : process_in_data_directory(x);
}

bool is_running(const process& x) { return process_id(x) != 0; }

// A clean shutdown removes both files. The pid file is usually in /run, which a boot empties, and
// an option can move InnoDB's temporary tablespace, so either one counts. But after a shutdown,
// that tablespace may be part of the data that an operator is copying from another server.
bool has_crashed(const process& x, bool was_shut_down) {
  auto ignored = std::error_code{};
  return !is_running(x)
         && (fs::exists(x.pid_file, ignored) || (!was_shut_down && fs::exists(fs::path{x.data} / "ibtmp1", ignored)));
}

expected<std::uint64_t> free_disk_of(const process& x) {
  auto failure = std::error_code{};
  const auto data = fs::space(x.data, failure);
  if (failure)
    return fail(ec::system, "cannot measure the disk of " + x.data);
  // Its path is absolute, or relative to the data.
  const auto binlogs = fs::space((fs::path{x.data} / x.binlog).parent_path(), failure);
  return failure ? data.available : std::min(data.available, binlogs.available);
}

expected<process> follow_datadir(const process& x) {
  if (runs_with_its_command(x))
    return x;
  const auto in_files = options_in_files(x);
  auto next = in_files ? with_configured_paths(x, *in_files) : x;
  auto ignored = std::error_code{};
  const auto has_moved
    = next.data != x.data && !fs::equivalent(next.data, x.data, ignored);
  if (!has_moved)
    return is_running(x) ? x : running_elsewhere(x).value_or(x);
  // The options name a new directory, so a process in the old one is taken for another server.
  if (!is_running(next))
    return running_elsewhere(x).value_or(next);
  if (runs_with_its_command(next))
    return next;
  if (!is_running(x))
    return x;
  return fail(
    ec::wrong_state,
    fmt::format(
      "servers with other arguments than its own run in both {} and {}; remove it from the "
      "group and add it again",
      x.data, next.data));
}

// `is_running` only finds a server that runs in `x.data`. So a server that answers on its socket
// without being found must run in a different directory.
error check_data_directory(const process& x) {
  // Check `is_running` again, because the server may have started after the first check.
  if (is_running(x) || !answers_locally(x) || is_running(x))
    return {};
  return fail(
    ec::wrong_state,
    "it runs with other data than that in " + x.data
      + "; restore its arguments, link or mount, or remove it from the group and add it again");
}

error end_server(const sql::process& x, bool at_once) {
  if (auto why = check_data_directory(x))
    return why;
  const auto process = process_id(x);
  if (process == 0)
    return {};
  ::kill(process, at_once ? SIGKILL : SIGTERM);
  return await_exit(x, process);
}

error await_exit(const sql::process& x, int process) {
  for (auto left = end_deadline; process != 0 && process_id(x) == process;
       left -= poll_time) {
    if (left <= duration{0})
      return fail(ec::deadline_exceeded, "the server does not end");
    sleep_for(poll_time);
  }
  return {};
}

error start_server(const process& x) {
  if (!is_sql_server(x.command))
    return fail(ec::invalid_argument, "it is not known how the server was started");
  if (auto why = check_data_directory(x))
    return why;
  if (!is_running(x)) {
    if (has_crashed_with_other_data(x))
      return fail(
        ec::wrong_state,
        "it crashed while it used a data directory other than the one that is now at "
          + x.data
          + ", which may lack writes; start it with the data that it had. If that data is gone, "
            "start it by hand");
    if (auto why = replace_lost_certificate(x))
      return why;
    // The former working directory is gone if an operator has moved the data.
    auto ignored = std::error_code{};
    const auto folder = fs::exists(x.folder, ignored) ? x.folder : "/";
    // MySQL does not start while the process in this file exists, even as a zombie.
    if (x.dialect == sql_dialect::mysql)
      ::unlink((fs::path{x.data} / (x.socket + ".lock")).c_str());
    if (!x.unit.empty()) {
      if (const auto done = actors::run_program(
            {.command = {"systemctl", "restart", x.unit}}, {}, recovery_deadline);
          !done)
        return done.error();
    } else if (const auto begun = actors::launch(
                 {.command = x.command,
                  .folder = folder,
                  .user = x.user,
                  .group = x.group,
                  .is_independent = true});
               !begun) {
      return begun.error();
    }
  }
  return await_server(x);
}

namespace {

error failed_start(const process& x) {
  auto failure = std::error_code{};
  const auto lacks_data = !fs::exists(x.data, failure) && !failure;
  return fail(
    ec::system,
    "the server does not start; "
      + (lacks_data ? "its data directory " + x.data + " does not exist" : "its error log, by default in " + x.data + ", or the system's journal says why"));
}

} // namespace

error await_server(const process& x, duration absence_max) {
  const auto begin = std::chrono::steady_clock::now();
  for (auto seen_at = begin, recovered_at = begin; !answers_locally(x);) {
    const auto now = std::chrono::steady_clock::now();
    if (process_in_pid_file(x) != 0)
      seen_at = now;
    else if (process_in_data_directory(x) != 0)
      seen_at = recovered_at = now;
    if (
      now - begin > recovery_deadline || now - recovered_at > start_deadline
      || now - seen_at > absence_max)
      return failed_start(x);
    sleep_for(poll_time);
  }
  return {};
}

error write_options(const process& x, sql::options options) {
  const auto place = options_place_of(x);
  if (!place)
    return place.error();
  const auto is_mysql = x.dialect == sql_dialect::mysql; // It makes a certificate itself.
  if (!is_mysql && !decides_about_tls(x))
    options.certificate = provide_certificate(x);
  const auto text = options_text(x.dialect, *place, options);
  if (read_file(place->file) != text)
    if (auto why = write_file(place->file, text))
      return why;
  if (place->including.empty())
    return {};
  // A file that cannot be read would count as empty, and lose the operator's options.
  const auto main = actors::read_text("the options in", place->including);
  if (!main)
    return fail(ec::system, sentence_of(main.error()));
  const auto with = with_include(*main, *place);
  return *main == with ? error{} : write_file(place->including, with);
}

// Other wrong settings raise an alert. They must not fail the copies of an existing group.
error check_options(const member& on, std::uint32_t domain) {
  const auto& x = on.process;
  const auto found = query_local_row(
    x, fmt::format(
         "SELECT @@read_only AND @@log_bin AND @@server_id = {} AS is_member, {}",
         server_id_of(domain, on.id, 0), precondition_columns(x.dialect)));
  if (!found)
    return found.error();
  auto wrong = wrong_settings_in(x.dialect, {*found});
  std::erase_if(
    wrong, [](const auto& y) { return y.wanted.remedy != sql::remedy::essential; });
  if (wrong.empty() && value_of(*found, "is_member") == "1")
    return {};
  return fail(
    ec::wrong_state,
    fmt::format(
      "it does not use the options of troupe; remove {} from its command line, and from the "
      "files that it reads after that of troupe",
      wrong.empty() ? "read_only, log_bin and server_id" : to_string(wrong)));
}

} // namespace troupe::sql

#include "router/sql/supervisor/posix_server_work.hpp"

#include "actors/base/noncopyable.hpp"
#include "actors/base/text.hpp"
#include "router/sql/supervisor/accounts.hpp"
#include "router/sql/supervisor/domains.hpp"
#include "router/sql/supervisor/posix_client.hpp"
#include "router/sql/supervisor/posix_server.hpp"
#include "router/sql/supervisor/relay_log.hpp"
#include "router/sql/supervisor/statements.hpp"
#include "router/sql/supervisor/stored_programs.hpp"

#include <array>
#include <chrono>
#include <csignal>
#include <deque>
#include <filesystem>
#include <fstream>
#include <optional>
#include <set>
#include <system_error>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;

namespace fs = std::filesystem;

constexpr auto copy_deadline = duration{24h};
constexpr auto part_bytes = std::size_t{1} << 20;

// A program of a copy that moves no byte for this long is killed.
constexpr auto copy_silence_max = 10min;

struct pipe_ends {
  int read = -1;
  int write = -1;
};

pipe_ends make_pipe() {
  auto ends = std::array<int, 2>{-1, -1};
  // Without descriptors, the programs fail to read and say so.
  [[maybe_unused]] const auto failed = ::pipe2(ends.data(), O_CLOEXEC);
  return {ends[0], ends[1]};
}

fs::path folder_of(const process& x) {
  const auto path = fs::path{x.data};
  return path.has_filename() ? path : path.parent_path();
}

fs::path copy_folder(const process& x) { return folder_of(x).string() + ".troupe-copy"; }

/// A call of mariadb-backup that knows the server's settings.
std::vector<std::string>
backup_command(const process& x, const std::vector<std::string>& arguments) {
  auto result = std::vector<std::string>{"mariadb-backup"};
  for (const auto& each : x.command)
    if (each.starts_with("--defaults-"))
      result.push_back(each);
  result.push_back("--datadir=" + x.data);
  result.insert(result.end(), arguments.begin(), arguments.end());
  return result;
}

error restart_with(const member& on, std::uint32_t domain, bool cuts_log, bool at_once) {
  const auto& x = on.process;
  if (auto why = write_options(x, {on.id, domain, x.binlog, cuts_log}))
    return why;
  if (auto why = end_server(x, at_once))
    return why;
  return start_server(x);
}

error start_after_crash(const member& on, server_history& history) {
  const auto& x = on.process;
  if (is_running(x)) // It is starting, or shutting down.
    if (auto why = await_server(x, 0s); !why || is_running(x))
      return why;
  // This comes first, because after a boot the volume with the data can be mounted at any time.
  auto unreadable = std::error_code{};
  const auto has_data = fs::exists(fs::path{x.data} / "mysql", unreadable);
  if (has_crashed(x, history.was_shut_down)) {
    history.was_shut_down = false;
    return start_server(x);
  }
  if (!has_data && !unreadable && !history.was_shut_down)
    return fail(
      ec::wrong_state, "its node finds no data in " + x.data
                         + "; mount its volume, or remove the server from the group");
  if (has_data)
    history.was_shut_down = true;
  // A start that fails late ends like a clean shutdown.
  return fail(
    ec::wrong_state,
    fmt::format(
      "somebody has stopped it, or its start has failed; start it, {}",
      on.task == member_task::leave ? "so that it can hand over its writes and leave"
                                    : "or remove it from the group"));
}

error install(const member& on, std::uint32_t domain, const sql::owner& owner) {
  if (auto why = restart_with(on, domain, false, false))
    return why;
  if (auto why = check_options(on, domain))
    return why;
  const auto account = quote_text(owner.user) + "@'%'";
  return execute_locally(
    on.process, "SET sql_log_bin = 0, sql_mode = ''; CREATE USER IF NOT EXISTS " + account
                  + "; ALTER USER " + account + " IDENTIFIED BY "
                  + quote_text(owner.password) + "; GRANT ALL ON *.* TO " + account
                  + " WITH GRANT OPTION;" + create_tables());
}

error check_socket_login(const member& on) {
  const auto dialect = on.process.dialect;
  const auto found = query_locally(on.process, socket_login_query(dialect));
  if (!found && !is_refused_login(found.error()))
    return found.error();
  if (found && found->starts_with('1'))
    return {};
  return explain_refusal(
    dialect, on.own_port,
    found
      ? fail(ec::unauthorized, "Access denied after the next FLUSH PRIVILEGES or restart")
      : found.error());
}

error repair_through_socket(const member& on, const sql::owner& owner) {
  const auto dialect = on.process.dialect;
  const auto why
    = execute_locally(on.process, account_repair(dialect, owner.user, owner.password));
  return why && is_refused_login(why) ? explain_refusal(dialect, on.own_port, why) : why;
}

// -- the relay log of a server that was restarted

/// The bytes of a file, without reading all of them at once.
class mapped_file : public noncopyable {
public:
  explicit mapped_file(const fs::path& path) {
    const auto file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    struct stat about {};
    if (file >= 0 && ::fstat(file, &about) == 0 && about.st_size > 0) {
      const auto size = static_cast<std::size_t>(about.st_size);
      start_ = ::mmap(nullptr, size, PROT_READ, MAP_PRIVATE, file, 0);
      if (start_ != MAP_FAILED)
        bytes_ = {static_cast<const char*>(start_), size};
    }
    ::close(file);
  }
  ~mapped_file() {
    if (!bytes_.empty())
      ::munmap(start_, bytes_.size());
  }

  [[nodiscard]] std::string_view bytes() const { return bytes_; }

private:
  void* start_ = nullptr;
  std::string_view bytes_;
};

/// What a slave has received and not applied.
expected<std::optional<relay_range>> unapplied_by(const process& x) {
  const auto logged = query_locally(x, "SELECT @@global.gtid_binlog_pos");
  const auto replicated = query_locally(x, "SELECT @@global.gtid_slave_pos");
  if (!logged || !replicated)
    return logged ? replicated.error() : logged.error();
  auto applied = position{*logged};
  applied.add(position{*replicated});
  auto names = std::set<std::string>{};
  auto failure = std::error_code{};
  for (const auto& entry : fs::directory_iterator{folder_of(x), failure})
    if (const auto name = entry.path().filename().string();
        name.starts_with("troupe-relay.0"))
      names.insert(name);
  if (failure)
    return fail(
      ec::system, "cannot read the relay log in " + x.data + ": " + failure.message());
  auto contents = std::deque<mapped_file>{};
  auto files = std::vector<relay_file>{};
  for (const auto& name : names)
    files.push_back({name, contents.emplace_back(folder_of(x) / name).bytes()});
  return find_unapplied(files, applied);
}

/// Applies what a slave had received before its restart, which is in its relay log only.
/// With GTIDs, the start of its threads would delete that log.
error replay(const member& on, std::uint32_t domain) {
  const auto& x = on.process;
  const auto part = unapplied_by(x);
  if (!part)
    return part.error();
  if (auto why = check_data_directory(x))
    return why;
  if (!*part)
    return {};
  const auto& [begin, end, last] = **part;
  const auto place = [](const relay_place& at) {
    return "RELAY_LOG_FILE = " + quote_text(at.file)
           + ", RELAY_LOG_POS = " + std::to_string(at.offset);
  };
  const auto begun = query_locally(
    x, "STOP SLAVE; SET GLOBAL server_id = " + std::to_string(replay_id)
         + "; CHANGE MASTER TO MASTER_USE_GTID = no, " + place(begin)
         + "; START SLAVE SQL_THREAD UNTIL " + place(end) + ";");
  if (!begun)
    return begun.error();
  const auto wait = "SELECT COUNT(*) FROM information_schema.processlist "
                    "WHERE command = 'Slave_SQL'; SELECT MASTER_GTID_WAIT("
                    + quote_text(to_string(last)) + ", 1);";
  auto progress = expected<std::string>{std::string{}};
  do
    progress = query_locally(x, wait);
  while (progress && *progress == "1\n-1\n");
  if (!progress)
    return progress.error();
  if (!progress->ends_with("\n0\n"))
    return fail(
      ec::wrong_state, "it cannot apply its relay log; SHOW SLAVE STATUS there says why");
  return execute_locally(
    x, fmt::format(
         "STOP SLAVE; SET GLOBAL server_id = {};", server_id_of(domain, on.id, 0)));
}

// -- copies

/// The GTID at which a copy ends.
std::string position_in(const fs::path& folder) {
  for (const auto* const name :
       {"xtrabackup_binlog_info", "mariadb_backup_binlog_info"}) {
    auto file = std::ifstream{folder / name};
    auto log = std::string{};
    auto offset = std::string{};
    auto result = std::string{};
    if (file >> log >> offset >> result)
      return result;
  }
  return {};
}

error give_to(const fs::path& folder, const process& x) {
  auto failure = std::error_code{};
  auto paths = std::vector<fs::path>{folder};
  for (const auto& entry : fs::recursive_directory_iterator{folder, failure})
    paths.push_back(entry.path());
  for (const auto& path : paths)
    if (::lchown(path.c_str(), x.user, x.group) != 0)
      return fail(
        ec::system, "cannot give " + path.string() + " to the user of the server");
  return {};
}

// -- MySQL

constexpr auto mysql_work_deadline = std::chrono::hours{24};

/// The next start uses the options of troupe.
error configure_mysql(const member& on, std::uint32_t domain) {
  const auto& x = on.process;
  if (auto why = write_options(x, {on.id, domain, x.binlog}))
    return why;
  if (auto why = start_server(x))
    return why;
  const auto resets = query_locally(x, mysql_persisted_query());
  return resets ? execute_locally(x, *resets) : resets.error();
}

error restart_mysql(const process& x) {
  auto why = end_server(x, false);
  return why ? why : start_server(x);
}

/// Waits while the server applies its relay log. MySQL 8.0 then stops with an error if a
/// crash has interrupted the last event, which no master was told of.
error await_relay_log(const process& x) {
  const auto query = mysql_queries().slave;
  auto was_idle = false;
  for (auto left = std::chrono::seconds{mysql_work_deadline}.count(); left > 0; --left) {
    const auto row = query_local_row(x, query);
    if (!row)
      return row.error();
    const auto received = position{value_of(*row, "Retrieved_Gtid_Set")};
    if (position{value_of(*row, "Executed_Gtid_Set")}.covers(received))
      return {};
    const auto is_idle
      = value_of(*row, "Replica_SQL_Running") != "Yes"
        || has_substring(value_of(*row, "Replica_SQL_Running_State"), "has read all");
    if (is_idle && was_idle)
      break;
    was_idle = is_idle;
    if (
      auto why = execute_locally(
        x, fmt::format(
             "DO WAIT_FOR_EXECUTED_GTID_SET({}, 1)", quote_text(to_string(received)))))
      return why;
  }
  return fail(
    ec::wrong_state, "it cannot apply its relay log; SHOW REPLICA STATUS there says why");
}

/// Returns when the server runs with the data of `from`.
error fetch_clone(const sql::process& x, const member& from, const sql::owner& owner) {
  const auto process = process_id(x);
  const auto done = query_locally(
    x,
    fmt::format(
      "SET sql_mode = ''; STOP REPLICA; SET GLOBAL read_only = 1; "
      "SET GLOBAL super_read_only = 0; SET GLOBAL clone_valid_donor_list = {};\n"
      "CLONE INSTANCE FROM {}@{}:{} IDENTIFIED BY {};",
      quote_text(fmt::format("{}:{}", from.address.host, from.address.port)),
      quote_text(owner.user), quote_text(from.address.host), from.address.port,
      quote_text(owner.password)),
    mysql_work_deadline);
  // The copy is complete, and the server ends, but no systemd or mysqld_safe restarts it.
  const auto needs_start
    = !done && has_substring(sentence_of(done.error()), "ERROR 3707 ");
  if (!done && !needs_start)
    return fail(ec::system, "CLONE: " + sentence_of(done.error()));
  if (auto why = await_exit(x, process))
    return why;
  return needs_start ? start_server(x) : await_server(x);
}

} // namespace

error run_server_job(
  server_job_kind what, const member& on, std::uint32_t domain, const sql::owner& owner,
  server_history& history) {
  using enum server_job_kind;
  if (is_running(on.process))
    history.was_shut_down = false;
  const auto is_mysql = on.process.dialect == sql_dialect::mysql;
  switch (what) {
    case server_job_kind::install:
      return is_mysql ? install_mysql(on, domain, owner)
                      : sql::install(on, domain, owner);
    case start:
      return start_after_crash(on, history);
    case restart:
      if (is_mysql)
        return restart_with(on, domain, false, true);
      // MariaDB does not start if it would have to cut DDL or a write to a table without
      // transactions. With its whole binlog, it follows the master or waits for an operator.
      return restart_with(on, domain, true, true) ? restart_with(on, domain, false, true)
                                                  : error{};
    case server_job_kind::replay:
      return is_mysql ? replay_mysql(on, domain) : sql::replay(on, domain);
    case cut_log:
    case keep_log:
      return write_options(
        on.process, {on.id, domain, on.process.binlog, what == cut_log});
    case repair_account:
      return repair_through_socket(on, owner);
    case check_login:
      return check_socket_login(on);
    case copy:
      break;
  }
  return fail(ec::invalid_argument, "a copy needs a source");
}

// -- the source of a copy

expected<std::unique_ptr<copy_source>> copy_source::open(const sql::process& from) {
  if (auto why = check_data_directory(from))
    return fail(ec::wrong_state, "the source cannot be copied: " + sentence_of(why));
  auto errors = std::make_unique<actors::memory_descriptor>();
  const auto ends = make_pipe();
  const auto process = actors::launch(
    {.command = backup_command(
       from, {"--backup", "--stream=mbstream", "--socket=" + from.socket,
              "--target-dir=" + copy_folder(from).string()}),
     .output = ends.write,
     .errors = errors->get()});
  ::close(ends.write);
  if (process)
    return std::make_unique<copy_source>(*process, ends.read, std::move(errors));
  ::close(ends.read);
  return process.error();
}

copy_source::~copy_source() {
  ::close(stream_);
  if (process_ == 0)
    return;
  ::kill(process_, SIGKILL);
  // It was not needed any more.
  [[maybe_unused]] const auto killed
    = actors::await_program(process_, errors_->get(), 10s);
}

expected<std::string> copy_source::read() {
  auto result = actors::read_from_program(stream_, part_bytes, copy_silence_max);
  if (result && result->empty())
    if (
      auto why = actors::await_program(std::exchange(process_, 0), errors_->get(), 1min))
      return fail(ec::system, "mariadb-backup: " + sentence_of(why));
  return result;
}

// -- the target

error check_erasable(const process& x) {
  const auto data = fs::path{x.data};
  auto failure = std::error_code{};
  // An interrupted copy leaves its folder, and may have erased the data already.
  if (
    fs::exists(data / "mysql" / "db.frm", failure) || fs::exists(copy_folder(x), failure))
    return {};
  auto is_empty = true;
  for (const auto& entry : fs::directory_iterator{data, failure})
    is_empty = is_empty && entry.path().filename() == certificate_file;
  if (is_empty && !failure)
    return {};
  return fail(
    ec::wrong_state, "its options name the directory " + x.data
                       + ", which has no server's data; correct datadir, or provide an "
                         "empty directory there");
}

expected<std::unique_ptr<copy_target>> copy_target::open(const member& to) {
  const auto folder = copy_folder(to.process);
  auto failure = std::error_code{};
  fs::remove_all(folder, failure);
  fs::create_directories(folder, failure);
  if (failure)
    return fail(
      ec::system, "cannot create " + folder.string() + ": " + failure.message());
  auto errors = std::make_unique<actors::memory_descriptor>();
  const auto ends = make_pipe();
  const auto process = actors::launch(
    {.command = {"mbstream", "--extract", "--directory=" + folder.string()},
     .input = ends.read,
     .errors = errors->get()});
  ::close(ends.read);
  if (process)
    return std::make_unique<copy_target>(to, *process, ends.write, std::move(errors));
  ::close(ends.write);
  return process.error();
}

copy_target::~copy_target() {
  // A copy that has not been finished is deleted by the next one.
  [[maybe_unused]] const auto ended = close();
}

error copy_target::close() {
  if (process_ == 0)
    return {};
  ::close(stream_);
  return actors::await_program(std::exchange(process_, 0), errors_->get(), 1min);
}

error copy_target::write(std::string_view bytes) {
  const auto unwritten = actors::write_to_program(stream_, bytes, copy_silence_max);
  if (!unwritten)
    return {};
  // mbstream also ends with the code 0 after a failure, and then only its last line tells.
  const auto ended = close();
  auto why = ended ? sentence_of(ended) : errors_->content();
  while (why.ends_with('\n'))
    why.pop_back();
  if (!ended)
    why.erase(0, why.rfind('\n') + 1);
  return fail(
    ec::system,
    fmt::format(
      "mbstream cannot write the copy into {}: {}", copy_folder(to_.process).string(),
      why.empty() ? sentence_of(unwritten) : why));
}

error copy_target::finish(std::uint32_t domain) {
  if (auto why = close())
    return why;
  const auto& x = to_.process;
  const auto folder = copy_folder(x);
  const auto run = [&](const std::string& step) {
    const auto done = actors::run_program(
      {.command = backup_command(x, {step, "--target-dir=" + folder.string()})}, {},
      copy_deadline);
    return done ? error{} : done.error();
  };
  if (auto why = run("--prepare"))
    return why;
  const auto position = position_in(folder);
  if (auto why = end_server(x, true))
    return why;
  auto ignored = std::error_code{};
  for (const auto& entry : fs::directory_iterator{folder_of(x), ignored})
    fs::remove_all(entry.path(), ignored);
  if (auto why = run("--move-back"))
    return why;
  fs::remove_all(folder, ignored);
  if (auto why = give_to(folder_of(x), x))
    return why;
  if (auto why = write_options(x, {to_.id, domain, x.binlog, false}))
    return why;
  if (auto why = start_server(x))
    return why;
  if (auto why = check_data_directory(x))
    return why;
  if (auto why = check_options(to_, domain))
    return why;
  // As a master, it would not check the position of slaves in domains that its binlog lacks.
  return execute_locally(
    x,
    fmt::format(
      "RESET MASTER; SET GLOBAL gtid_binlog_state = {0}; SET GLOBAL gtid_slave_pos = {0};",
      quote_text(position)));
}

// A supervisor of 0.3 opens the server as soon as it can log in. So the account is unlocked
// last, and `super_read_only` is not turned on again.
error install_mysql(const member& on, std::uint32_t domain, const sql::owner& owner) {
  if (auto why = configure_mysql(on, domain))
    return why;
  if (auto why = restart_mysql(on.process))
    return why;
  if (auto why = check_options(on, domain))
    return why;
  return execute_locally(
    on.process,
    fmt::format(
      "SET sql_log_bin = 0, sql_mode = ''; SET GLOBAL super_read_only = 0; {0} "
      "CREATE USER IF NOT EXISTS {1}@'%' {2} ACCOUNT LOCK; "
      "GRANT ALL ON *.* TO {1}@'%' WITH GRANT OPTION; ALTER USER {1}@'%' {2} ACCOUNT UNLOCK;",
      create_tables(), quote_text(owner.user), mysql_identified_by(owner.password)));
}

error replay_mysql(const member& on, std::uint32_t domain) {
  const auto stop_as = [&on](std::uint32_t id) {
    return execute_locally(
      on.process,
      fmt::format("STOP REPLICA FOR CHANNEL ''; SET GLOBAL server_id = {};", id));
  };
  auto why = stop_as(replay_id);
  if (!why)
    why = execute_locally(on.process, "START REPLICA SQL_THREAD FOR CHANNEL ''");
  if (!why)
    why = await_relay_log(on.process);
  auto unstopped = stop_as(server_id_of(domain, on.id, 0));
  return why ? why : unstopped;
}

error check_mysql_donor(const process& x) {
  const auto found = query_locally(x, mysql_uncopyable_query);
  if (!found)
    return found.error();
  const auto tables = found->substr(0, found->find('\n'));
  return tables.empty() ? error{} : fail(ec::wrong_state, text_for_uncopyable(tables));
}

error clone_mysql(
  const member& on, const member& from, std::uint32_t domain, const sql::owner& owner) {
  const auto& x = on.process;
  if (auto why = configure_mysql(on, domain))
    return why;
  // A new server lacks the plugins.
  if (!query_locally(x, "DO @@clone_valid_donor_list, @@rpl_semi_sync_source_enabled"))
    if (auto why = restart_mysql(x))
      return why;
  if (auto why = check_data_directory(x))
    return why;
  // It starts with a new server_uuid. With the former one, it would use the GTIDs of the
  // erased transactions again. A copy of a machine even has that of another server.
  auto failure = std::error_code{};
  std::filesystem::remove(std::filesystem::path{x.data} / "auto.cnf", failure);
  if (failure)
    return fail(
      ec::system,
      fmt::format("cannot delete auto.cnf in {}: {}", x.data, failure.message()));
  if (auto why = fetch_clone(x, from, owner))
    return why;
  if (auto why = check_options(on, domain))
    return why;
  return execute_locally(x, "RESET REPLICA ALL"); // The copy has the channels of `from`.
}

} // namespace troupe::sql

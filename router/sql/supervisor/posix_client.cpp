#include "router/sql/supervisor/posix_client.hpp"

#include "actors/base/text.hpp"
#include "actors/os/posix_program.hpp"
#include "router/sql/supervisor/statements.hpp"

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <vector>

#include <fmt/format.h>
#include <pwd.h>
#include <unistd.h>

namespace troupe::sql {

namespace {

std::string own_user() {
  auto entry = passwd{};
  auto buffer = std::vector<char>(std::size_t{1} << 14);
  passwd* found = nullptr;
  ::getpwuid_r(::geteuid(), &entry, buffer.data(), buffer.size(), &found);
  return found != nullptr ? found->pw_name : "USER";
}

/// Quoted if SQL needs that.
std::string own_account() {
  const auto name = own_user();
  const auto is_plain
    = std::ranges::all_of(name, [](char x) { return x >= 'a' && x <= 'z'; });
  return (is_plain ? name : quote_text(name)) + "@localhost";
}

expected<std::string> run_client(
  const process& x, std::string_view statements, duration deadline, bool has_names) {
  auto command = std::vector<std::string>{
    program_beside(x, x.dialect == sql_dialect::mysql ? "mysql" : "mariadb"),
    "--no-defaults",
    "--socket=" + (x.socket.starts_with('/') ? x.socket : x.data + x.socket),
    "--batch",
    has_names ? "--column-names" : "--skip-column-names",
    "--binary-mode"};
  if (x.dialect == sql_dialect::mariadb) { // The statement may have a password.
    command.emplace_back("--loose-skip-print-query-on-error");
    return actors::run_program({.command = command}, statements, deadline);
  }
  const auto user = own_user();
  command.insert(command.end(), {"--default-character-set=utf8mb4", "--user=" + user});
  auto result = actors::run_program({.command = command}, statements, deadline);
  if (result || user == "root" || !is_refused_login(result.error()))
    return result;
  command.back() = "--user=root";
  auto as_root = actors::run_program({.command = command}, statements, deadline);
  if (as_root || !is_refused_login(as_root.error()))
    return as_root;
  return result;
}

/// The client writes a line break within a value as `\n`.
std::string without_line_breaks(std::string_view x) {
  auto result = std::string{};
  for (auto i = std::size_t{0}; i < x.size(); ++i) {
    const auto is_escape = x[i] == '\\' && i + 1 < x.size();
    i += is_escape ? 1 : 0;
    if (!is_escape || x[i] != 'n')
      result += x[i];
  }
  return result;
}

} // namespace

std::string program_beside(const process& x, const std::string& name) {
  const auto beside
    = std::filesystem::path{x.command.empty() ? "" : x.command.front()}.replace_filename(
      name);
  return ::access(beside.c_str(), X_OK) == 0 ? beside.string() : name;
}

expected<std::string>
query_locally(const process& x, std::string_view statements, duration deadline) {
  return run_client(x, statements, deadline, false);
}

expected<sql_row> query_local_row(const process& x, std::string_view query) {
  const auto answer = run_client(x, query, std::chrono::minutes{1}, true);
  if (!answer)
    return answer.error();
  auto lines = std::istringstream{*answer};
  const auto next_line = [&lines] {
    auto line = std::string{};
    std::getline(lines, line);
    return std::istringstream{line};
  };
  auto names = next_line();
  auto values = next_line();
  auto result = sql_row{};
  auto value = std::string{};
  for (auto name = std::string{};
       std::getline(names, name, '\t') && std::getline(values, value, '\t');)
    result.emplace(name, without_line_breaks(value));
  return result;
}

// The error of a statement has "at line" before its colon.
bool is_refused_login(const error& x) {
  return has_substring(sentence_of(x), "(28000): Access denied");
}

error explain_refusal(sql_dialect x, std::uint16_t port, const error& why) {
  const auto text = sentence_of(why);
  if (!has_substring(text, "Access denied"))
    return fail(
      ec::unauthorized,
      fmt::format(
        "the node cannot ask the server on port {} through its Unix socket: {}", port,
        text));
  const auto is_mysql = x == sql_dialect::mysql;
  return fail(
    ec::unauthorized,
    fmt::format(
      "the server on port {0} refuses the node's login through its Unix socket: {1}. Run "
      "there: {2}CREATE USER {3} IDENTIFIED {4}; GRANT ALL ON *.* TO {3} WITH GRANT OPTION "
      "(ALTER USER, if the account exists)",
      port, text, is_mysql ? "INSTALL PLUGIN auth_socket SONAME 'auth_socket.so'; " : "",
      own_account(), is_mysql ? "WITH auth_socket" : "VIA unix_socket"));
}

error execute_locally(const process& x, const std::string& statements) {
  const auto done = query_locally(x, statements);
  return done ? error{} : done.error();
}

} // namespace troupe::sql

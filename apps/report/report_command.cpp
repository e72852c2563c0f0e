#include "apps/report/report_command.hpp"

#include "actors/base/config.hpp"
#include "actors/base/iso_time.hpp"
#include "actors/os/system_error.hpp"
#include "actors/parts/readable.hpp"
#include "apps/base/build_words.hpp"
#include "apps/base/key_command.hpp"
#include "apps/report/info.hpp"

#include <cerrno>
#include <chrono>
#include <iostream>
#include <memory>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::apps {

namespace {

// As that of the shell.
constexpr auto exit_unreached = 3;

struct report_options {
  std::string program;
  std::function<std::vector<std::string>()> own_logs;
  actors::address address{"127.0.0.1", 7400};
  std::string out{};
  std::vector<std::string> logs{};
  std::chrono::milliseconds timeout{30'000};
};

/// "troupe-report-20261222T215426.json"
std::string name_of_report(const std::string& program, std::string time) {
  std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
  return fmt::format("{}-report-{}.json", program, time.substr(0, time.find('.')));
}

/// Closes `file`, and removes it unless it is complete.
error write_report(int file, const std::string& path, std::string_view text) {
  auto number = 0;
  while (!text.empty() && number == 0)
    if (const auto count = ::write(file, text.data(), text.size()); count >= 0)
      text.remove_prefix(static_cast<std::size_t>(count));
    else if (errno != EINTR)
      number = errno;
  if (::close(file) != 0 && number == 0)
    number = errno;
  if (number == 0)
    return {};
  ::unlink(path.c_str());
  return actors::system_error("cannot write " + path, number);
}

/// A node uses only some of these places, so the others are no gaps.
report::document logs_of_machine(const report_options& x) {
  const auto has_lines = [](const report::document& log) {
    return log.contains("lines") && !log["lines"].empty();
  };
  auto result = report::document::array();
  for (const auto& path : x.own_logs())
    if (auto log = report::log_of_file(path); has_lines(log) || log.contains("error"))
      result.push_back(std::move(log));
  if (auto log = report::log_of_unit(x.program, x.timeout / 5);
      has_lines(log) || result.empty())
    result.push_back(std::move(log));
  return result;
}

report::document
logs_for_report(const report_options& x, std::vector<std::string>& gaps) {
  auto result = x.logs.empty() ? logs_of_machine(x) : report::document::array();
  for (const auto& path : x.logs)
    result.push_back(report::log_of_file(path));
  for (const auto& log : result)
    if (log.contains("error"))
      gaps.push_back(fmt::format(
        "a log is missing: {}; --log names a file", log["error"].get<std::string>()));
    else if (log["lines"].empty())
      gaps.push_back(fmt::format(
        "{} has no line of a node; --log names a file",
        log["source"].get<std::string>()));
  return result;
}

expected<int> run_report(const report_options& x) {
  using namespace std::chrono_literals;
  if (const auto failure = check_range("--timeout", x.timeout, 1s, 1h))
    return fail(ec::invalid_argument, sentence_of(failure));
  const auto end = report::report_clock::now() + x.timeout;
  const auto time
    = iso_time(wall_point{std::chrono::system_clock::now().time_since_epoch()});
  const auto path = x.out.empty() ? name_of_report(x.program, time) : x.out;
  auto all = report::document::object();
  auto gaps = std::vector<std::string>{};
  all["format"] = 1;
  all["time"] = time;
  all["program"] = x.program + " " + build_words();
  all["machine"] = report::info_of_machine();
  auto logs = logs_for_report(x, gaps);
  auto info = report::ask_cluster(to_string(x.address), end);
  gaps.insert(gaps.end(), info.gaps.begin(), info.gaps.end());
  all["gaps"] = gaps;
  all["nodes"] = std::move(info.nodes);
  all["logs"] = std::move(logs);
  const auto text
    = all.dump(1, ' ', false, report::document::error_handler_t::replace) + "\n";
  const auto file
    = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
  if (file < 0)
    return actors::system_error("cannot create " + path, errno);
  if (auto failure = write_report(file, path, text))
    return failure;
  for (const auto& gap : gaps)
    std::cerr << "warning: " << parts::printable(gap) << '\n';
  std::cout
    << "wrote " << path << " (" << parts::readable_bytes(static_cast<double>(text.size()))
    << "). It has the names and addresses of your nodes and services; read it before you "
       "publish it.\n";
  if (!info.why_unreached)
    return 0;
  std::cerr << "error: the report lacks the cluster; "
            << (info.why_unreached == ec::unauthorized
                  ? "name a key that the node accepts with --key-file"
                  : "no node has answered at " + to_string(x.address)
                      + ", so name the link port of one that runs with --connect")
            << '\n';
  return exit_unreached;
}

} // namespace

app_command report_command(
  const std::string& program, std::function<std::vector<std::string>()> own_logs) {
  auto x = std::make_shared<report_options>(report_options{program, std::move(own_logs)});
  return {
    .name = "report",
    .about = "pack what a bug report needs into one file",
    .flags
    = {{"--connect", "HOST:PORT", "link address of a node that runs", &x->address}, {"--out", "FILE", "the new file [" + program + "-report-TIME.json]", &x->out}, {"--log", "FILE", "log of a node, instead of this machine's; can be repeated", &x->logs}, {"--timeout", "TIME", "time for all questions", &x->timeout}, key_file_flag()},
    .run = [x] { return run_report(*x); },
    .details
    = "It asks all nodes that it reaches, and reads the logs of this machine. Keys, passwords\n"
      "and stored data are left out. The key of a viewer is enough. Exit code 3: no node was\n"
      "reached, and the file has only the logs."};
}

} // namespace troupe::apps

#include "apps/report/info.hpp"

#include "actors/base/text.hpp"
#include "actors/base/text_gate.hpp"
#include "actors/os/posix_program.hpp"
#include "actors/os/read_text.hpp"
#include "actors/parts/parts.pb.h"
#include "apps/base/connection.hpp"
#include "cluster/membership/admin.pb.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <thread>
#include <utility>

#include <fmt/format.h>
#include <sys/utsname.h>

namespace troupe::apps::report {

namespace {

// Longer than nodes wait for each other, and short enough that one that hangs leaves time.
constexpr auto step_max = duration{std::chrono::seconds{3}};

constexpr auto workers_max = std::size_t{8};

constexpr auto own_commands = std::array{"tree", "stats", "traffic", "services"};

// For these a node asks all others, so only some nodes get them. Their views may differ.
constexpr auto view_commands
  = std::array{"members", "shards", "settings", "status", "alerts"};
constexpr auto views_max = 5;

/// A request may take twice its deadline.
expected<duration> next_step(report_clock::time_point end) {
  const auto left = duration{end - report_clock::now()} / 2;
  if (left < std::chrono::milliseconds{10})
    return fail(ec::deadline_exceeded, "the time of --timeout is over");
  return std::min(left, step_max);
}

expected<document>
answer_to(admin_client& node, const char* command, report_clock::time_point end) {
  const auto deadline = next_step(end);
  if (!deadline)
    return deadline.error();
  auto request = parts::v1::RunCommand{};
  request.set_name(command);
  const auto reply = node.ask(request, *deadline);
  if (!reply)
    return reply.error();
  auto answer = document::parse(gated_json(reply->json()), nullptr, false);
  if (answer.is_discarded())
    return fail(ec::malformed, "the answer is not JSON");
  return harmless_answer(command, std::move(answer));
}

struct node_report {
  std::string name;
  std::string address;
  document answers = document::object();
  std::string gap{};

  void ask(admin_client& node, const char* command, report_clock::time_point end) {
    auto answer = answer_to(node, command, end);
    if (answer) {
      answers[command] = std::move(*answer);
      return;
    }
    answers[command]["error"] = render(answer.error());
    if (gap.empty())
      gap = fmt::format(
        "{} has not answered '{}': {}", name, command, sentence_of(answer.error()));
  }

  void lacks(const error& why) {
    answers["error"] = render(why);
    gap = fmt::format("{} was not reached: {}", name, sentence_of(why));
  }
};

/// Dead members may only be cut off from the first node, so they are tried, too, but last.
void add_members(
  admin_client& first, report_clock::time_point end, std::vector<node_report>& out) {
  const auto deadline = next_step(end);
  if (!deadline)
    return;
  const auto all = first.ask(cluster::v1::MembersQuery{}, *deadline);
  if (!all)
    return; // The command `members` reports it.
  for (const auto* state : {"alive", "suspect", "dead"})
    for (const auto& x : all->members())
      if (
        x.state() == state && !x.self()
        && std::ranges::count(out, x.link(), &node_report::address) == 0)
        out.push_back({x.name(), x.link()});
}

void ask_node(
  admin_client& node, bool with_view, report_clock::time_point end, node_report& out) {
  for (const auto* command : own_commands)
    out.ask(node, command, end);
  if (with_view)
    for (const auto* command : view_commands)
      out.ask(node, command, end);
}

void ask_nodes(
  admin_client& first, report_clock::time_point end, std::vector<node_report>& all) {
  auto next = std::atomic<std::size_t>{1};
  auto views = std::atomic<int>{1};
  const auto work = [&] {
    for (auto i = next++; i < all.size(); i = next++) {
      const auto deadline = next_step(end);
      if (!deadline)
        all[i].lacks(deadline.error());
      else if (const auto node = first.at(all[i].address, *deadline))
        ask_node(**node, views++ < views_max, end, all[i]);
      else
        all[i].lacks(node.error());
    }
  };
  auto workers = std::vector<std::thread>{};
  while (workers.size() < std::min(all.size() - 1, workers_max))
    workers.emplace_back(work);
  ask_node(first, true, end, all.front());
  all.front().ask(first, "journal", end);
  for (auto& x : workers)
    x.join();
}

constexpr auto log_lines_max = std::size_t{2'000};
constexpr auto log_bytes_max = std::uintmax_t{2} * 1'024 * 1'024;

/// The rest of the first line that begins with `start`, or empty.
std::string line_after(const char* path, std::string_view start) {
  const auto text = actors::read_text("the file", path);
  for (const auto& line : split(text ? *text : std::string{}, '\n'))
    if (line.starts_with(start)) {
      const auto begin = line.find_first_not_of(" \t:\"", start.size());
      return begin == std::string::npos
               ? std::string{}
               : line.substr(begin, line.find('"', begin) - begin);
    }
  return {};
}

document log_of_text(const std::string& source, const expected<std::string>& text) {
  auto result = document::object();
  result["source"] = source;
  if (!text) {
    result["error"] = sentence_of(text.error());
    return result;
  }
  auto all = split(*text, '\n');
  std::erase(all, "");
  const auto count = std::min(all.size(), log_lines_max);
  auto lines = document::array();
  for (auto i = all.size() - count; i < all.size(); ++i)
    if (auto line = harmless_line(all[i]))
      lines.push_back(std::move(*line));
  result["omitted_lines"] = count - lines.size();
  result["lines"] = std::move(lines);
  return result;
}

expected<std::string> end_of_file(const std::string& path) {
  auto failure = std::error_code{};
  const auto size
    = std::filesystem::file_size(path, failure); // Fails for pipes, which could block.
  if (failure)
    return fail(ec::system, fmt::format("cannot read {}: {}", path, failure.message()));
  auto file = std::ifstream{path, std::ios::binary};
  if (!file)
    return fail(
      ec::system, fmt::format("cannot open {}; check its owner and mode", path));
  auto result = std::string(std::min(size, log_bytes_max), '\0');
  const auto skipped = size - result.size();
  file.seekg(static_cast<std::streamoff>(skipped));
  file.read(result.data(), static_cast<std::streamsize>(result.size()));
  result.resize(static_cast<std::size_t>(file.gcount()));
  if (skipped > 0) // The rest of a line could look like a whole one.
    result.erase(0, result.find('\n'));
  return result;
}

} // namespace

cluster_info ask_cluster(const std::string& address, report_clock::time_point end) {
  auto result = cluster_info{};
  auto all = std::vector{node_report{address, address}};
  auto first = connection{reach::one_node};
  const auto deadline = next_step(end);
  if (
    const auto failure
    = deadline ? first.connect(address, *deadline) : deadline.error()) {
    all.front().lacks(failure);
    result.why_unreached = failure;
  } else {
    all.front().name = first.node().name.value();
    add_members(first, end, all);
    ask_nodes(first, end, all);
  }
  for (const auto& x : all) {
    auto node = document::object();
    node["name"] = x.name;
    node["address"] = x.address;
    node.update(x.answers);
    result.nodes.push_back(std::move(node));
    if (!x.gap.empty())
      result.gaps.push_back(x.gap);
  }
  return result;
}

document info_of_machine() {
  auto result = document::object();
  result["system"] = line_after("/etc/os-release", "PRETTY_NAME=");
  if (auto names = utsname{}; ::uname(&names) == 0)
    result["kernel"]
      = fmt::format("{} {} {}", names.sysname, names.release, names.machine);
  result["processor"] = line_after("/proc/cpuinfo", "model name");
  result["cores"] = std::thread::hardware_concurrency();
  result["load"] = line_after("/proc/loadavg", "");
  result["memory"] = line_after("/proc/meminfo", "MemTotal");
  result["memory_available"] = line_after("/proc/meminfo", "MemAvailable");
  return result;
}

document log_of_file(const std::string& path) {
  return log_of_text(path, end_of_file(path));
}

document log_of_unit(const std::string& unit, std::chrono::nanoseconds deadline) {
  auto start = actors::program_start{
    {"journalctl", "--unit=" + unit, "--output=cat", "--no-pager",
     fmt::format("--lines={}", log_lines_max)}};
  return log_of_text(
    "journalctl --unit=" + unit, actors::run_program(std::move(start), {}, deadline));
}

} // namespace troupe::apps::report

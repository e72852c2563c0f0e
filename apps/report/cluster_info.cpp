#include "actors/base/text_gate.hpp"
#include "actors/parts/parts.pb.h"
#include "apps/base/connection.hpp"
#include "apps/report/info.hpp"
#include "cluster/membership/admin.pb.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <thread>
#include <utility>

#include <fmt/format.h>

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

} // namespace troupe::apps::report

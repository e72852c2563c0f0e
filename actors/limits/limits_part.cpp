#include "actors/limits/limits_config.hpp"
#include "actors/limits/parts.hpp"
#include "actors/limits/posix_resources.hpp"
#include "actors/limits/ticker_actor.hpp"
#include "actors/net/port_budget.hpp"
#include "actors/parts/alerts.hpp"
#include "actors/parts/node_values.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include <fmt/format.h>

namespace troupe::actors {

namespace {

using namespace std::chrono_literals;

constexpr auto budget_interval = 250ms;
constexpr auto idle_budget_interval = 4s;

// The alert stands for so long after the last refusal.
constexpr auto refusal_memory = 10s;

constexpr auto descriptors_low = "descriptors_low";

/// Sweeps the memory, measures the descriptors, and reports both.
class budget_watch {
public:
  budget_watch(parts::environment& in, port_budget& budget)
      : context_{in.context}, budget_{budget}, troubles_{parts::alerts_of(*in.locator)},
        node_{in.get<parts::own_name>().text} {
    show(
      "troupe_limits_descriptors_max", "The process's limit of file descriptors.",
      budget.plan().limit);
    show(
      "troupe_limits_client_memory_max_bytes",
      "Memory that the requests and replies of all clients may take.",
      budget.memory().bytes());
  }

  duration look() {
    sweep_memory();
    count_descriptors();
    watch_ports();
    const auto is_idle = budget_.memory().held_bytes() == 0 && !refused_at_;
    return is_idle ? duration{idle_budget_interval} : duration{budget_interval};
  }

private:
  void
  show(const char* name, const char* help, std::size_t value, metric_labels of = {}) {
    context_.metrics->make_gauge(name, help, std::move(of))
      .set(static_cast<double>(value));
  }

  /// Returns by how much the counter has grown.
  std::uint64_t count_up(
    const char* name, const char* help, std::uint64_t total, metric_labels of = {}) {
    auto& shown = context_.metrics->make_counter(name, help, std::move(of));
    const auto more = total - shown.value();
    shown.add(more);
    return more;
  }

  void sweep_memory() {
    auto& memory = budget_.memory();
    memory.sweep();
    show(
      "troupe_limits_client_memory_bytes",
      "Memory of the requests and replies of all clients.", memory.held_bytes());
    const auto closed = count_up(
      "troupe_limits_closed_clients_total",
      "Connections closed because of limits.client_memory.", memory.closed_count());
    if (closed > 0)
      context_.log.warn(
        "clients were disconnected because their requests and replies took too much memory",
        "count", closed, "remedy",
        "let clients read their replies, or raise limits.client_memory");
  }

  // Counting takes a microsecond for each descriptor, so many are counted less often.
  void count_descriptors() {
    const auto now = context_.clock->now();
    if (now < count_at_)
      return;
    const auto before = budget_.clients_used();
    const auto open = count_open_descriptors();
    if (!open)
      return;
    // Clients that have left meanwhile must not be taken for files.
    const auto left = before - std::min(before, budget_.clients_used());
    budget_.measured(*open - std::min(*open, left));
    count_at_ = now + 900ms + 200us * static_cast<std::int64_t>(*open);
    show("troupe_limits_descriptors", "Open file descriptors.", *open);
  }

  void watch_ports() {
    show(
      "troupe_limits_client_descriptors_max",
      "File descriptors that the clients of all ports may take.", budget_.clients_max());
    auto refused = std::uint64_t{0};
    for (const auto kind : port_kinds) {
      const auto& account = budget_.of(kind);
      const auto of = metric_labels{{"port", std::string{to_string(kind)}}};
      show(
        "troupe_limits_client_descriptors", "File descriptors of a port's connections.",
        account.used(), of);
      refused += count_up(
        "troupe_limits_refused_clients_total",
        "Connections refused or closed for lack of file descriptors.",
        account.refusal_count(), of);
    }
    const auto now = context_.clock->now();
    if (refused > 0 && !std::exchange(refused_at_, now))
      raise_failure();
    if (refused_at_ && now >= *refused_at_ + refusal_memory) {
      refused_at_.reset();
      troubles_->end(descriptors_low, node_);
    }
  }

  void raise_failure() {
    const auto text = fmt::format(
      "{} refuses connections, because clients have taken the {} file descriptors that its "
      "limit of {} leaves them. Close idle connections, or raise the limit (ulimit -n, or "
      "LimitNOFILE of systemd) and restart the node.",
      node_, budget_.clients_max(), budget_.plan().limit);
    context_.log.warn("file descriptors are used up", "why", text);
    troubles_->raise({.condition = descriptors_low, .subject = node_, .text = text});
  }

  const actor_context& context_;
  port_budget& budget_;
  std::shared_ptr<parts::alerts> troubles_;
  std::string node_;
  time_point count_at_ = time_point::min();
  std::optional<time_point> refused_at_;
};

std::vector<child_spec> limits_children(parts::environment& in) {
  auto* budget = in.get<port_budget*>();
  if (budget == nullptr)
    return {};
  const auto watch = std::make_shared<budget_watch>(in, *budget);
  return {ticker(in, "budgets", task_kind::blocking, [watch] { return watch->look(); })};
}

} // namespace

parts::part limits_part() {
  return {
    .name = "limits",
    .config = {schema_of<limits_config>()},
    .children = limits_children};
}

} // namespace troupe::actors

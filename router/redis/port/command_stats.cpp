#include "router/redis/port/command_stats.hpp"

#include "actors/base/text.hpp"

#include <algorithm>

namespace troupe::router::redis {

namespace {

// Scripts can make up any error code.
constexpr auto error_codes_max = std::size_t{128};
constexpr auto error_code_bytes_max = std::size_t{32};

/// Returns the first word of an error, if it can be a name in INFO.
std::string_view error_code_of(std::string_view reply) {
  reply.remove_prefix(reply.starts_with('-') ? 1 : 0);
  const auto word
    = reply.substr(0, reply.substr(0, error_code_bytes_max + 1).find_first_of(" \r"));
  const auto is_plain = [](char c) { return is_alnum(c) || c == '_'; };
  return !word.empty() && word.size() <= error_code_bytes_max
             && std::ranges::all_of(word, is_plain)
           ? word
           : "ERR";
}

template <class Visit>
void for_each_counted_command(Visit visit) {
  for (const auto& spec : all_commands()) {
    visit(spec);
    for (const auto& subcommand : spec.subcommands)
      visit(subcommand);
  }
}

} // namespace

void command_tally::rejected(const command_spec* spec, std::string_view reply) {
  if (spec != nullptr)
    cells_of(*spec).rejected.add(1);
  count_error(reply);
}

void command_tally::count_error(std::string_view reply) {
  const auto code = error_code_of(reply);
  const auto lock = std::scoped_lock{errors_mutex_};
  if (const auto found = errors_.find(code); found != errors_.end())
    ++found->second;
  else
    ++errors_[std::string{errors_.size() < error_codes_max ? code : "ERR"}];
}

command_tally& command_stats::add_tally() {
  const auto lock = std::scoped_lock{mutex_};
  return tallies_.emplace_back();
}

command_counts command_stats::sum_of(const command_spec& spec) const {
  auto result = command_counts{};
  for (const auto& tally : tallies_) {
    const auto& x = tally.cells_.at(static_cast<std::size_t>(spec.id));
    result.calls += x.calls.value();
    result.nanoseconds += x.nanoseconds.value();
    result.rejected += x.rejected.value();
    result.failed += x.failed.value();
  }
  return result;
}

command_totals command_stats::totals() const {
  auto result = command_totals{};
  const auto lock = std::scoped_lock{mutex_};
  for_each_counted_command([&](const command_spec& spec) {
    auto x = sum_of(spec);
    if (const auto before = at_reset_.find(spec.id); before != at_reset_.end()) {
      x.calls -= before->second.calls;
      x.nanoseconds -= before->second.nanoseconds;
      x.rejected -= before->second.rejected;
      x.failed -= before->second.failed;
    }
    if (x != command_counts{})
      result.commands.emplace(spec.name, x);
  });
  for (const auto& tally : tallies_) {
    const auto errors_lock = std::scoped_lock{tally.errors_mutex_};
    for (const auto& [code, count] : tally.errors_)
      result.errors[code] += count;
  }
  return result;
}

void command_stats::reset() {
  const auto lock = std::scoped_lock{mutex_};
  for_each_counted_command(
    [&](const command_spec& spec) { at_reset_[spec.id] = sum_of(spec); });
  for (auto& tally : tallies_) {
    const auto errors_lock = std::scoped_lock{tally.errors_mutex_};
    tally.errors_.clear();
  }
}

resp_metrics::resp_metrics(metrics_registry& registry)
    : connections{registry.make_gauge(
      "troupe_router_resp_connections", "Connections of Redis clients.")},
      accepted{registry.make_counter(
        "troupe_router_resp_accepted_total", "Connections that were accepted.")},
      refused{registry.make_counter(
        "troupe_router_resp_refused_total",
        "Connections refused because of resp.clients_max, or for lack of file descriptors.")},
      overflows{registry.make_counter(
        "troupe_router_resp_overflows_total",
        "Connections closed because the client did not read its replies.")},
      unfinished{registry.make_counter(
        "troupe_router_resp_unfinished_total",
        "Connections closed because of an incomplete command.")},
      received_bytes{registry.make_counter(
        "troupe_router_resp_received_bytes_total", "Bytes from Redis clients.")},
      sent_bytes{registry.make_counter(
        "troupe_router_resp_sent_bytes_total", "Bytes to Redis clients.")},
      commands{registry.make_counter(
        "troupe_router_resp_commands_total", "Commands of Redis clients.")},
      rejected{registry.make_counter(
        "troupe_router_resp_rejected_total",
        "Protocol errors, and unknown or malformed commands.")},
      redirects{registry.make_counter(
        "troupe_router_resp_redirects_total", "Commands that were answered with MOVED.")},
      cross_slots{registry.make_counter(
        "troupe_router_resp_cross_slot_total",
        "Errors about keys of several slots, for clients that do not speak Redis Cluster.")},
      read_latency{registry.make_histogram(
        "troupe_router_resp_command_seconds",
        "Time from a command of a Redis client to its reply.", {{"kind", "read"}})},
      write_latency{registry.make_histogram(
        "troupe_router_resp_command_seconds",
        "Time from a command of a Redis client to its reply.", {{"kind", "write"}})},
      blocked{registry.make_gauge(
        "troupe_router_resp_blocked_connections",
        "Connections that wait in a blocking command.")} {
  for (auto status :
       {data_status::no_quorum, data_status::busy, data_status::unknown,
        data_status::too_large, data_status::record_lost, data_status::disk_full})
    failures[static_cast<std::size_t>(status)] = &registry.make_counter(
      "troupe_router_resp_failures_total", "Commands that no shard answered.",
      {{"outcome", std::string{to_string(status)}}});
}

void resp_tally::publish() {
  const auto move_to = [](counter& target, std::uint64_t& count) {
    if (count > 0)
      target.add(std::exchange(count, 0));
  };
  move_to(metrics.received_bytes, received_bytes);
  move_to(metrics.commands, commands);
  move_to(metrics.rejected, rejected);
  move_to(metrics.redirects, redirects);
  read_latency.publish();
  write_latency.publish();
}

} // namespace troupe::router::redis

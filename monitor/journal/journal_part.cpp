#include "actors/base/assert.hpp"
#include "actors/base/config_value.hpp"
#include "actors/base/iso_time.hpp"
#include "actors/parts/journal_note.hpp"
#include "actors/parts/view.hpp"
#include "cluster/founding/identity_store.hpp"
#include "monitor/journal/journal.pb.h"
#include "monitor/journal/journal_actor.hpp"
#include "monitor/stats/parts.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <caf/send.hpp>
#include <fmt/format.h>

namespace troupe::monitor {

namespace {

using journal::v1::EventsQuery;
using parts::tone;

constexpr auto age_flag = std::string_view{"--minutes"};
constexpr auto kind_flag = std::string_view{"--kind"};
constexpr auto node_flag = std::string_view{"--node"};
constexpr auto age_minutes_max = std::uint64_t{10} * 365 * 24 * 60;

constexpr auto shown_count = std::uint32_t{200}; // Without --minutes.

std::vector<actors::child_spec> journal_children(parts::environment& in) {
  const auto start = [&in](caf::actor_system& engine) -> expected<actors::child_handle> {
    const auto self = in.get<cluster::stored_identity>();
    const auto actor = engine.spawn(
      make_journal,
      journal_environment{
        &in.context, in.get<router::data_client_actor>(), in.config_of<journal_config>(),
        to_string(self.id) + "/" + std::to_string(self.incarnation.value())
          + (in.restart_count > 0 ? "." + std::to_string(in.restart_count) : "") + "/"});
    in.locator->put(actor);
    in.locator->put(parts::journal_writer{[actor](parts::journal_note x) {
      const auto kind = std::ranges::find(
        all_event_kinds(), x.kind, [](event_kind y) { return to_string(y); });
      TROUPE_ASSERT(kind != all_event_kinds().end());
      caf::anon_send(
        actor, journal_event{
                 .kind = *kind,
                 .node = std::move(x.node),
                 .subject = std::move(x.subject),
                 .text = std::move(x.text),
                 .author = std::move(x.author),
                 .time = x.time});
    }});
    return actors::child_handle{actor};
  };
  return {{"journal", start}};
}

expected<std::optional<event_kind>> read_kind(const std::string& text) {
  if (text.empty())
    return std::optional<event_kind>{};
  auto known = std::vector<std::string>{};
  for (const auto x : all_event_kinds()) {
    if (to_string(x) == text)
      return std::optional{x};
    known.emplace_back(to_string(x));
  }
  auto all = std::string{};
  for (const auto& x : known)
    all += " " + x;
  return fail(ec::invalid_argument, "no kind '" + text + "'; there are" + all);
}

void events(
  const parts::rpc_context& in, const EventsQuery& x,
  const parts::answer<EventsQuery>& to) {
  if (!in.need<journal_actor>(to))
    return;
  const auto kind = read_kind(x.kind());
  if (!kind)
    return to.fail(kind.error());
  auto query = journal_query{{}, *kind, x.node(), x.count_max()};
  if (x.minutes() > 0)
    query.since = in.node->context.clock->wall_time()
                  - std::min(
                    std::chrono::minutes{x.minutes()},
                    std::chrono::floor<std::chrono::minutes>(duration_max));
  in.request<journal_actor>(to, std::move(query), [to](const journal_excerpt& found) {
    auto reply = EventsQuery::Reply{};
    for (const auto& event : found.events) {
      auto& row = *reply.add_events();
      row.set_time(iso_time(event.time));
      row.set_kind(std::string{to_string(event.kind)});
      row.set_node(event.node);
      row.set_subject(event.subject);
      row.set_text(event.text);
      row.set_author(event.author);
    }
    to(std::move(reply));
  });
}

// -- the command

expected<EventsQuery> ask_events(const parts::invocation& call) {
  auto result = EventsQuery{};
  result.set_kind(call.value_of(kind_flag));
  result.set_node(call.value_of(node_flag));
  result.set_count_max(shown_count);
  if (const auto kind = read_kind(result.kind()); !kind)
    return kind.error();
  if (!call.has_flag(age_flag))
    return result;
  const auto minutes = read_number(call.value_of(age_flag), age_minutes_max);
  if (!minutes || *minutes == 0)
    return fail(
      ec::invalid_argument,
      "'" + call.value_of(age_flag) + "' is not a number of minutes, from 1");
  result.set_minutes(static_cast<std::uint32_t>(*minutes));
  result.set_count_max(0);
  return result;
}

tone tone_of(std::string_view kind) {
  const auto is_one_of = [&](std::initializer_list<event_kind> kinds) {
    return std::ranges::find(kinds, kind, [](auto x) { return to_string(x); })
           != kinds.end();
  };
  if (is_one_of({event_kind::dead, event_kind::server_down, event_kind::alert_raised}))
    return tone::bad;
  return is_one_of({event_kind::suspect, event_kind::fault}) ? tone::warning
                                                             : tone::plain;
}

parts::shown view_events(const EventsQuery::Reply& x, const parts::invocation&) {
  auto text = parts::empty_table("no events");
  for (const auto& row : x.events()) {
    auto time = row.time().substr(0, row.time().find('.'));
    std::ranges::replace(time, 'T', ' ');
    text.add(
      {{"TIME (UTC)", time},
       {"KIND", row.kind(), tone_of(row.kind())},
       {"EVENT", row.text()},
       {"BY", row.author()}});
  }
  return {parts::to_json_array(x.events()), std::move(text)};
}

std::string journal_details() {
  auto kinds = std::vector<std::string>{};
  for (const auto x : all_event_kinds()) {
    const auto is_return = x == event_kind::alive || x == event_kind::started;
    kinds.push_back(fmt::format("{}{}", to_string(x), is_return ? " (again)" : ""));
  }
  return fmt::format(
    "Shows the last {} events; with --minutes, all of the last N minutes. It is the same "
    "on all nodes, and survives restarts.\nThe kinds are {} and {}.",
    shown_count, fmt::join(kinds.begin(), kinds.end() - 1, ", "), kinds.back());
}

} // namespace

parts::part journal_part() {
  static const auto details = journal_details(); // A command has only a view of it.
  return {
    .name = "journal",
    .stage = parts::part_stage::member,
    .needs = {"data"},
    .config = {schema_of<journal_config>()},
    .children = journal_children,
    .rpcs = {parts::read_only(events)},
    .commands
    = {{.name = "journal", .flags = {{age_flag, "N"}, {kind_flag, "KIND"}, {node_flag, "NODE"}}, .about = "show what happened in the cluster, and who did what", .details = details, .run = parts::showing(ask_events, view_events)}},
  };
}

} // namespace troupe::monitor

#include "router/sql/supervisor/outages.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// On top of the waits that a failover or a planned switch may include.
constexpr auto outage_margin = duration{std::chrono::seconds{5}};

// So that people and their monitors see what has been corrected at once.
constexpr auto risk_shown_for = duration{std::chrono::minutes{1}};

std::string_view advice_for(remedy x) {
  if (x == remedy::remove)
    return "remove the filter, and compare the data of the servers before you switch the "
           "master or copy a server";
  return x == remedy::set ? "troupe sets that back" : "restart it without that option";
}

bool waits_for_operator(const member& x) {
  return x.task == member_task::ask_copy || x.task == member_task::ask_restart;
}

std::vector<outage> risks_at(const observed_group& in, member_id id, time_point now) {
  auto result = std::vector<outage>{};
  const auto* x = in.find(id);
  if (x == nullptr)
    return result;
  const auto add = [&](const char* condition, bool is_critical, const std::string& text) {
    const auto address = in.record->name_of(id);
    result.push_back(
      {condition, address,
       fmt::format("{} of the databases {} {}", address, in.group, text), is_critical});
  };
  const auto is_wrong = x->wrong_at >= x->checked_at;
  if (is_wrong || x->wrong_at > now - risk_shown_for)
    for (const auto& each : x->wrong_settings) {
      const auto text = to_string(sql_wrong_settings{each});
      add(
        "sql_unsafe_setting", is_wrong,
        is_wrong ? fmt::format(
          "has {}, so a failover can lose writes; {}", text,
          advice_for(each.wanted.remedy))
                 : fmt::format("had {}, which has been corrected", text));
      // An alert keeps its first text, and would hide a further setting.
      result.back().subject += fmt::format(" {}", each.wanted.name);
    }
  if (x->unconfirmed_at > now - risk_shown_for)
    add(
      "sql_commit_unconfirmed", x->unconfirmed || x->stranger_since,
      x->stranger_since
        ? "has a semi-synchronous slave that is no member, so no slave can replace it; stop that "
          "slave, or add it to the group"
        : "has acknowledged commits that no slave had confirmed; it is replaced only when a slave "
          "has them");
  if (x->has_lone_writes)
    add(
      "sql_lone_transactions", true,
      "has transactions that no slave gets, so the next master would lack them; give the slaves a "
      "copy of it: 'sql remove' all of them, and then 'sql add --overwrite'");
  if (const auto& session = in.record->find(id)->unlogged; !session.empty())
    add(
      "sql_unlogged_session", false,
      fmt::format(
        "had the {}, whose writes the slaves may lack; compare the servers, and end this "
        "alert with 'sql rejoin'",
        session));
  if (!x->accounts.failure().empty())
    add(
      "sql_accounts_damaged", true,
      "lacks an account that troupe needs: " + x->accounts.failure());
  else if (x->accounts.is_damaged() || x->accounts.damaged_at() > now - risk_shown_for)
    add(
      "sql_accounts_changed", false,
      "has got other accounts, as from a dump of all databases; troupe restores its own");
  if (x->info && !x->info->version.empty())
    if (const auto text = text_for_untested(in.record->dialect, x->info->version);
        !text.empty())
      add(
        "sql_untested_version", false,
        fmt::format("is {}; try a failover with your load", text));
  return result;
}

} // namespace

server_view view_server(const observed_group& in, member_id id, time_point now) {
  const auto* x = in.find(id);
  if (x == nullptr)
    return {};
  // Others may not reach it while its node works on it. Until then it lacks our account.
  const auto* member = in.record ? in.record->find(id) : nullptr;
  const auto is_in_work
    = x->job
      || (member != nullptr && (member->task == member_task::install || member->task == member_task::copy));
  return {
    x->is_connected,
    x->info,
    x->job_failure.empty() && !is_in_work ? x->failure : x->job_failure,
    x->disk_free_bytes,
    in.is_short_of_disk(id),
    x->receives_nothing,
    member != nullptr ? risks_at(in, id, now) : std::vector<outage>{}};
}

std::optional<commit_wait> commit_wait_of(const observed_group& in, time_point now) {
  if (!in.is_in_charge() || in.record->what != record::state::serving)
    return std::nullopt;
  const auto* master = in.find(in.record->master);
  if (master == nullptr)
    return std::nullopt;
  const auto since
    = std::min(master->unproven_since.value_or(now), master->stalled_since.value_or(now));
  if (now - since < in.rules.silent_max)
    return std::nullopt;
  auto result = sql::commit_wait{now - since, {}};
  if (!master->is_connected)
    result.why = "it does not answer; start it if it is down";
  else if (master->stalled_since)
    result.why = in.rules.alone_after > duration{0}
                   ? "no slave confirms them; start a slave, or wait for sql.alone_after"
                   : "no slave confirms them; start a slave";
  else if (in.is_short_of_disk(in.record->master))
    result.why = "its disk is almost full; delete files there, or enlarge it";
  else if (!master->beat_failure.empty())
    result.why = "the write of a check fails: " + master->beat_failure;
  else
    result.why = "a lock or its disk holds them up; see SHOW PROCESSLIST there";
  return result;
}

std::vector<outage> outages_of(const observed_group& in, time_point now) {
  auto result = std::vector<outage>{};
  if (!in.is_in_charge())
    return result;
  const auto lasts = [&](const std::optional<time_point>& since) {
    return since
           && now - *since >= in.rules.silent_max + in.rules.drain_max + outage_margin;
  };
  if (lasts(in.masterless_since))
    result.push_back(
      {"sql_group_down", in.group,
       fmt::format(
         "the databases {} have no master, so statements fail: {}", in.group,
         in.record->failure.empty()
           ? "see 'sql status', and start any server that is down"
           : in.record->failure),
       true});
  for (const auto& x : in.record->members) {
    const auto address = to_string(x.address);
    const auto* server = in.find(x.id);
    for (auto& risk : risks_at(in, x.id, now))
      result.push_back(std::move(risk));
    // During a switch, a former master may still get its role back.
    if (waits_for_operator(x) && in.record->former == 0) {
      result.push_back(
        {"sql_server_waits", address,
         fmt::format(
           "{} of the databases {} waits for you: {}", address, in.group,
           x.why.empty() ? with_rejoin_advice("it was the master before") : x.why)});
    } else if (server != nullptr && lasts(server->out_since)) {
      const auto why = view_server(in, x.id, now).failure;
      result.push_back(
        {"sql_server_down", address,
         fmt::format(
           "{} of the databases {} is down: {}", address, in.group,
           why.empty() ? "see 'sql status'" : why)});
    }
  }
  return result;
}

} // namespace troupe::sql

#include "router/sql/supervisor/supervisor.hpp"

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
  return x.task == sql_task::ask_copy || x.task == sql_task::ask_restart;
}

void note_outage(std::optional<time_point>& since, bool is_out, time_point now) {
  since = is_out ? std::optional{since.value_or(now)} : std::nullopt;
}

} // namespace

/// The state alone does not tell: it stays `serving` if no server answers at all.
bool supervisor::lacks_master() const {
  const auto* member = record_->find(record_->master);
  if (member != nullptr && member->task == sql_task::install)
    return is_out(*member);
  return record_->what != sql::record::state::serving || member == nullptr
         || !find(member->id)->is_connected;
}

bool supervisor::is_out(const member& x) const {
  const auto& server = *find(x.id);
  if (x.task == sql_task::none || x.task == sql_task::restart)
    return !server.is_connected;
  // These take as long as the data need, so only a failure counts.
  return (x.task == sql_task::install || x.task == sql_task::copy)
         && !server.job_failure.empty();
}

void supervisor::watch_outages(time_point now) {
  for (const auto& x : record_->members)
    note_outage(servers_[x.id].out_since, is_out(x), now);
  note_outage(masterless_since_, lacks_master(), now);
}

std::vector<outage> supervisor::risks_at(sql_server_id id, time_point now) const {
  auto result = std::vector<outage>{};
  const auto* x = find(id);
  if (x == nullptr)
    return result;
  const auto add = [&](const char* condition, bool is_critical, const std::string& text) {
    const auto address = name_of(*record_, id);
    result.push_back(
      {condition, address,
       fmt::format("{} of the databases {} {}", address, group_, text), is_critical});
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
  return result;
}

std::vector<outage> supervisor::outages(time_point now) const {
  auto result = std::vector<outage>{};
  if (!is_in_charge())
    return result;
  const auto lasts = [&](const std::optional<time_point>& since) {
    return since && now - *since >= rules_.silent_max + rules_.drain_max + outage_margin;
  };
  if (lasts(masterless_since_))
    result.push_back(
      {"sql_group_down", group_,
       fmt::format(
         "the databases {} have no master, so statements fail: {}", group_,
         record_->failure.empty() ? "see 'sql status', and start any server that is down"
                                  : record_->failure),
       true});
  for (const auto& x : record_->members) {
    const auto address = to_string(x.address);
    const auto* server = find(x.id);
    for (auto& risk : risks_at(x.id, now))
      result.push_back(std::move(risk));
    // During a switch, a former master may still get its role back.
    if (waits_for_operator(x) && record_->former == 0) {
      result.push_back(
        {"sql_server_waits", address,
         fmt::format(
           "{} of the databases {} waits for you: {}", address, group_,
           x.why.empty() ? with_rejoin_advice("it was the master before") : x.why)});
    } else if (server != nullptr && lasts(server->out_since)) {
      const auto why = view(x.id, now).failure;
      result.push_back(
        {"sql_server_down", address,
         fmt::format(
           "{} of the databases {} is down: {}", address, group_,
           why.empty() ? "see 'sql status'" : why)});
    }
  }
  return result;
}

} // namespace troupe::sql

#include "router/sql/supervisor/supervisor.hpp"

#include <fmt/format.h>

namespace troupe::router {

namespace {

// On top of the waits that a failover or a planned switch may include.
constexpr auto outage_margin = duration{std::chrono::seconds{5}};

bool waits_for_operator(const sql_member& x) {
  return x.task == sql_task::ask_copy || x.task == sql_task::ask_restart;
}

void note_outage(std::optional<time_point>& since, bool is_out, time_point now) {
  since = is_out ? std::optional{since.value_or(now)} : std::nullopt;
}

} // namespace

/// The state alone does not tell: it stays `serving` if no server answers at all.
bool sql_supervisor::lacks_master() const {
  const auto* member = record_->find(record_->master);
  if (member != nullptr && member->task == sql_task::install)
    return is_out(*member);
  return record_->what != sql_record::state::serving || member == nullptr
         || !find(member->id)->is_connected;
}

bool sql_supervisor::is_out(const sql_member& x) const {
  const auto& server = *find(x.id);
  if (x.task == sql_task::none || x.task == sql_task::restart)
    return !server.is_connected;
  // These take as long as the data need, so only a failure counts.
  return (x.task == sql_task::install || x.task == sql_task::copy)
         && !server.job_trouble.empty();
}

void sql_supervisor::watch_outages(time_point now) {
  for (const auto& x : record_->members)
    note_outage(servers_[x.id].out_since, is_out(x), now);
  note_outage(masterless_since_, lacks_master(), now);
}

std::vector<sql_outage> sql_supervisor::outages(time_point now) const {
  auto result = std::vector<sql_outage>{};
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
         record_->trouble.empty() ? "start the servers that 'sql status' shows as down"
                                  : record_->trouble),
       true});
  for (const auto& x : record_->members) {
    const auto address = to_string(x.address);
    const auto* server = find(x.id);
    // During a switch, a former master may still get its role back.
    if (waits_for_operator(x) && record_->former == 0) {
      result.push_back(
        {"sql_server_waits", address,
         fmt::format(
           "{} of the databases {} waits for you: {}", address, group_,
           x.why.empty() ? "use 'sql rejoin' to let it follow" : x.why)});
    } else if (server != nullptr && lasts(server->out_since)) {
      const auto why = view(x.id).trouble;
      result.push_back(
        {"sql_server_down", address,
         fmt::format(
           "{} of the databases {} is down: {}", address, group_,
           why.empty() ? "see 'sql status'" : why)});
    }
  }
  return result;
}

} // namespace troupe::router

#include "router/sql/port/session_claims.hpp"

#include "actors/base/containers.hpp"

#include <cstddef>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// Nodes of all versions must agree on this name.
constexpr auto claim_prefix = std::string_view{"troupe.session."};

constexpr auto claims_at_once_max = std::size_t{100};
constexpr auto former_connections_max = std::size_t{16};
constexpr auto searched_sessions_max = std::size_t{20'000};
constexpr auto claim_retry_pause = duration{std::chrono::seconds{1}};

// These come on top of `sql.check_deadline`, after which a node that runs but cannot reach the
// server gives up its sessions itself.
constexpr auto claimant_silence_margin = duration{std::chrono::seconds{5}};
constexpr auto orphan_found_min = duration{std::chrono::seconds{3}};

} // namespace

void session_claims::opened(server_thread session) { open_.insert(session); }

void session_claims::closed(server_thread session) { open_.erase(session); }

void session_claims::reconnected(server_thread own) {
  if (former_.size() >= former_connections_max)
    former_.erase(former_.begin());
  former_.push_back(std::exchange(own_, own));
  held_.clear();
  retry_at_ = {};
}

time_point session_claims::reconnect_by(time_point now) const {
  return open_.empty() ? time_point::max() : now + claim_retry_pause;
}

// A column is named "+ID" or "-ID". The value of the former is the claim's holder.
std::string session_claims::query(time_point now) const {
  if (now < retry_at_ || open_ == held_)
    return {};
  auto columns = std::vector<std::string>{};
  for (const auto x : open_)
    if (!held_.contains(x) && columns.size() < claims_at_once_max)
      columns.push_back(fmt::format(
        "IF(GET_LOCK('{0}{1}', 0), {2}, IFNULL(IS_USED_LOCK('{0}{1}'), 0)) "
        "AS `+{1}`",
        claim_prefix, x, own_));
  for (const auto x : held_)
    if (!open_.contains(x) && columns.size() < 2 * claims_at_once_max)
      columns.push_back(
        fmt::format("IFNULL(RELEASE_LOCK('{0}{1}'), 0) AS `-{1}`", claim_prefix, x));
  return fmt::format("SELECT {}", fmt::join(columns, ", "));
}

std::optional<server_thread> session_claims::answered(
  const std::optional<std::vector<sql_row>>& rows, time_point now) {
  auto result = std::optional<server_thread>{};
  if (!rows || rows->empty() || rows->front().empty()) {
    retry_at_ = now + claim_retry_pause;
    return result;
  }
  for (const auto& [column, value] : rows->front()) {
    const auto session = parse_number<server_thread>(column.substr(1)).value_or(0);
    const auto holder = parse_number<server_thread>(value).value_or(0);
    if (column.starts_with('-')) {
      held_.erase(session);
    } else if (holder == own_) {
      held_.insert(session);
    } else {
      retry_at_ = now + claim_retry_pause;
      if (holder != 0 && has_element(former_, holder))
        result = holder;
    }
  }
  return result;
}

std::string orphan_search::listed(
  const std::vector<sql_row>& rows, std::string_view user, duration check_deadline) {
  const auto silence_min
    = std::chrono::ceil<std::chrono::seconds>(check_deadline + claimant_silence_margin);
  silent_.clear();
  asked_.clear();
  for (const auto& row : rows) {
    const auto id = number_of<server_thread>(row, "Id");
    const auto command = value_of(row, "Command");
    if (!id || command == "Killed") // It stays in the list while it rolls back.
      continue;
    if (asked_.size() < searched_sessions_max)
      asked_.push_back(*id);
    if (
      command == "Sleep" && value_of(row, "User") == user
      && number_of<std::int64_t>(row, "Time").value_or(0) >= silence_min.count())
      silent_.emplace(*id, value_of(row, "Host"));
  }
  if (silent_.empty()) {
    found_since_.clear();
    return {};
  }
  auto result = std::string{"SELECT CONCAT_WS(','"};
  for (const auto x : asked_)
    result += fmt::format(", IFNULL(IS_USED_LOCK('{}{}'), 0)", claim_prefix, x);
  return result + ") AS holders";
}

std::vector<orphan>
orphan_search::answered(const std::vector<sql_row>& rows, time_point now) {
  auto result = std::vector<orphan>{};
  const auto before = std::exchange(found_since_, {});
  const auto text = rows.empty() ? std::string{} : value_of(rows.front(), "holders");
  auto holders = std::string_view{text};
  for (const auto session : asked_) {
    const auto holder = silent_.find(take_number<server_thread>(holders).value_or(0));
    holders.remove_prefix(holders.starts_with(',') ? 1 : 0);
    if (holder == silent_.end())
      continue;
    const auto found = before.find(session);
    const auto since = found != before.end() ? found->second : now;
    if (now - since >= orphan_found_min)
      result.push_back({session, holder->second});
    else
      found_since_.emplace(session, since);
  }
  return result;
}

} // namespace troupe::sql

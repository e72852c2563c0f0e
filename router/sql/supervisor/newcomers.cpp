#include "router/sql/supervisor/newcomers.hpp"

#include <cstddef>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

/// Two nodes on one machine give one address, and `report_host` may change the address.
bool is_same_server(const member& x, const member& y) {
  return x.address == y.address
         || (!x.node.empty() && x.node == y.node && x.own_port == y.own_port);
}

} // namespace

error check_not_member(
  const member& x, const std::string& group, const sql::record& record) {
  for (const auto& each : record.members)
    if (is_same_server(x, each))
      return fail(
        ec::already_exists,
        fmt::format(
          "{} is {} of the group '{}' already; see 'sql status'", to_string(each.address),
          each.id == record.master ? "the master" : "a member", group));
  return {};
}

error check_dialect(const member& x, sql_dialect of_group) {
  if (x.process.dialect == of_group)
    return {};
  return fail(
    ec::wrong_state,
    fmt::format(
      "{} is {}, but the group has {} servers; one cannot follow the other",
      to_string(x.address), to_string(x.process.dialect), to_string(of_group)));
}

error check_newcomers(std::span<const new_server> all, const record_map& groups) {
  for (auto i = std::size_t{0}; i < all.size(); ++i) {
    for (const auto& other : all.first(i))
      if (is_same_server(all[i].member, other.member))
        return fail(
          ec::invalid_argument, to_string(other.member.address) + " is named twice");
    if (auto why = check_dialect(all[i].member, all.front().member.process.dialect))
      return why;
    for (const auto& [group, record] : groups)
      if (auto why = check_not_member(all[i].member, group, record))
        return why;
    if (all[i].supervisor != 0)
      return fail(
        ec::wrong_state,
        fmt::format(
          "{}: another cluster supervises it; stop that cluster, or use 'sql remove' there. If "
          "its machines are gone, end its connection at the server: KILL {}",
          all[i].name, all[i].supervisor));
  }
  for (const auto& x : all)
    if (const auto& first = all.front(); !first.position.empty()
                                         && x.position.covers(first.position)
                                         && !first.position.covers(x.position))
      return fail(
        ec::wrong_state,
        fmt::format(
          "{0} is ahead of {1} ({2} against {3}), and would lose those writes; name {0} first. "
          "To erase it, leave it out, and use 'sql add' afterwards",
          x.name, first.name, to_string(x.position), to_string(first.position)));
  for (const auto& x : all)
    if (!x.databases_at_risk.empty())
      return fail(
        ec::wrong_state,
        fmt::format(
          "{}: it has databases of its own ({}), which would be erased, and may be "
          "the only copy; add --overwrite to agree",
          x.name, x.databases_at_risk));
  return {};
}

} // namespace troupe::sql

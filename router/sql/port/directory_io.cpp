#include "router/sql/port/directory_io.hpp"

#include "router/sql/port/errors.hpp"

#include <algorithm>
#include <set>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// Only a server knows which account the client has. The connection is not of the pool, because
// the statements that are to be ended may occupy all of those. If the question fails, `done`
// gets the cause instead of the rights.
void find_rights(
  sql::servers& servers, const credentials& by,
  std::function<void(std::optional<rights>, const std::string&)> done) {
  const auto& roles = servers.group().roles();
  if (!roles.master && roles.readers.empty())
    return done(std::nullopt, "none is available");
  servers.log_in_once(
    roles.master ? *roles.master : roles.readers.front(), by, "SHOW GRANTS",
    [done = std::move(done)](const auto& rows, const sql_error& why) {
      done(rows ? std::optional{read_sql_rights(*rows)} : std::nullopt, why.text);
    });
}

} // namespace

std::string directory::servers_name() const {
  auto all = std::set<std::string>{};
  for (const auto& x : config_.servers)
    all.insert(to_string(x));
  return fmt::format("{}{}", config_.group, fmt::join(all, ","));
}

clients_query directory::question(sql::servers& servers) const {
  const auto master = servers.group().roles().master;
  return {servers_name(), master ? servers.metrics_of(*master).name : std::string{}};
}

void directory::list(
  sql::servers& servers, const credentials& by, bool only_locking,
  std::function<void(process_list)> done) {
  auto asked = question(servers);
  asked.only_locking = only_locking;
  if (only_locking) // Everybody may know who has a lock.
    return ask_(asked, std::move(done));
  find_rights(
    servers, by,
    [this, asked, user = by.user,
     done = std::move(done)](std::optional<sql::rights> rights, const std::string&) {
      ask_(asked, [user, rights, done](process_list x) {
        if (!rights || !rights->sees_all)
          x.only_of = user;
        done(std::move(x));
      });
    });
}

void directory::kill(
  sql::servers& servers, const credentials& by, const sql_kill& x,
  std::function<void(const std::optional<sql_error>&)> done) {
  auto asked = question(servers);
  asked.kill = x;
  asked.only_of = by.user;
  ask_(
    asked,
    [this, &servers, asked, by, x, done = std::move(done)](const process_list& found) {
      if (found.clients.empty() && x.number != 0)
        return done(sql_error{
          unknown_thread, "HY000", fmt::format("Unknown thread id: {}", x.number)});
      if (std::ranges::all_of(
            found.clients, [&by](const auto& each) { return each.user == by.user; }))
        return done(std::nullopt);
      find_rights(
        servers, by,
        [this, asked, number = found.clients.front().number,
         done](std::optional<sql::rights> rights, const std::string& why) {
          if (!rights)
            return done(sql_error{
              1105, "HY000",
              fmt::format(
                "Cannot ask a server whether you may end thread {}: {}", number, why)});
          if (!rights->kills_all)
            return done(sql_error{
              1095, "HY000", fmt::format("You are not owner of thread {}", number)});
          auto unlimited = asked;
          unlimited.only_of.reset();
          ask_(unlimited, [done](const process_list&) { done(std::nullopt); });
        });
    });
}

} // namespace troupe::sql

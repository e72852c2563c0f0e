#include "router/sql/port/groups_io.hpp"

#include "router/sql/port/errors.hpp"
#include "router/sql/protocol/vocabulary.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>

namespace troupe::sql {

namespace {

// So a port notices a database that was made or dropped without it.
constexpr auto listing_interval = duration{std::chrono::seconds{1}};

// An empty name says that the server has marks.
constexpr auto schemas_query
  = "SELECT schema_name AS name FROM information_schema.schemata UNION ALL SELECT '' FROM "
    "information_schema.tables WHERE table_schema = 'mysql' AND table_name = 'troupe_map'";
constexpr auto marks_query = "SELECT db, version FROM mysql.troupe_map ORDER BY version";

/// 0 is best.
int health_of(servers& x) {
  const auto& roles = x.group().roles();
  return roles.master                   ? 0
         : !roles.readers.empty()       ? 1
         : !x.group().version().empty() ? 2
                                        : 3;
}

} // namespace

port_groups::port_groups(
  boost::asio::io_context& context, const sql::config& config, servers_maker make,
  keeper_caller ask_keeper, std::uint64_t seed)
    : serves_all_{config.group == all_groups}, make_{std::move(make)},
      ask_keeper_{std::move(ask_keeper)}, random_{seed},
      without_servers_{make_()}, base_{without_servers_.get()},
      places_{serves_all_ ? std::nullopt : std::optional{config.group}},
      listing_{context, [this](const auto& done) { send_listing(done); }} {
  if (!serves_all_)
    all_.emplace(config.group, std::move(without_servers_));
}

void port_groups::follow(const std::string& group, const published_roles& roles) {
  if (is_closed_)
    return;
  auto& servers = all_[group];
  if (!servers)
    servers = make_();
  places_.add(group);
  servers->follow(roles);
}

/// The best one last.
std::vector<servers*> port_groups::by_health() const {
  auto result = std::vector<servers*>{};
  result.reserve(all_.size());
  for (const auto& x : all_)
    result.push_back(x.second.get());
  std::ranges::reverse(result);
  std::ranges::stable_sort(
    result, std::greater{}, [](servers* x) { return health_of(*x); });
  return result;
}

servers& port_groups::first() const {
  return all_.empty() ? *base_ : *by_health().back();
}

servers* port_groups::find(std::string_view group) const {
  const auto found = all_.find(group);
  return found == all_.end() ? nullptr : found->second.get();
}

std::string_view port_groups::name_of(const servers& x) const {
  const auto found = std::ranges::find_if(
    all_, [&x](const auto& each) { return each.second.get() == &x; });
  return found == all_.end() ? std::string_view{} : found->first;
}

void port_groups::find_for_login(
  const std::string& database,
  const std::function<void(std::vector<sql::servers*>, const sql_error&)>& done) {
  const auto answer = [this, database, done] {
    if (!map().database_of(database).empty())
      return done({}, slot_is_hidden());
    const auto place = places_.find(database);
    if (place.why && !places_.doubt(database))
      return done({}, *place.why);
    if (auto* servers = place.group ? find(*place.group) : nullptr)
      return done({servers}, {});
    // Otherwise a wrong password would wait for a group that is down.
    auto groups = by_health();
    std::erase_if(groups, [](sql::servers* x) { return health_of(*x) > 1; });
    done(groups.empty() ? std::vector{&first()} : std::move(groups), {});
  };
  if (
    serves_all_ ? database.empty() || is_sql_server_database(database)
                    || places_.find(database).group
                : !places_.has_doubts())
    return answer();
  list_schemas(answer);
}

// -- schemas

void port_groups::list_schemas(std::function<void()> done) {
  if (config().group.empty())
    return done();
  listing_.ask([done = std::move(done)](const sql::places*) { done(); });
}

void port_groups::send_listing(const master_query<sql::places>::callback& done) {
  const auto one_less
    = [this, missing = std::make_shared<std::size_t>(all_.size() + 1), done] {
        if (--*missing == 0)
          done(&places_);
      };
  for (const auto& each : all_) {
    each.second->ask(
      schemas_query, [this, one_less, group = each.first](const auto& rows) {
        if (!rows)
          return one_less();
        auto names = sql::places::names{};
        for (const auto& row : *rows)
          names.insert(value_of(row, "name"));
        if (names.erase("") == 0) {
          places_.listed(group, std::move(names));
          return one_less();
        }
        find(group)->ask(marks_query, [this, one_less, group, names](const auto& found) {
          if (found) {
            auto marks = sql::places::versions{};
            for (const auto& row : *found)
              marks[value_of(row, "db")]
                = number_of<std::uint64_t>(row, "version").value_or(0);
            places_.listed(group, names, std::move(marks));
          }
          one_less();
        });
      });
  }
  one_less();
}

// -- the keeper

void port_groups::ask_keeper(
  const keeper_query& x, time_point deadline, reply_callback done) {
  ask_keeper_(x, [this, x, deadline, done = std::move(done)](const keeper_reply& reply) {
    if (is_closed_)
      return;
    if (reply.unanswered.empty() || now() >= deadline)
      return done(reply);
    later([this, x, deadline, done] { ask_keeper(x, deadline, done); });
  });
}

void port_groups::take_ids(
  const id_request& x, std::shared_ptr<id_claim>& claim, const reply_callback& done) {
  auto& ids = ids_[{x.database, x.table}];
  if (!claim)
    claim = ids.add_claim();
  const auto settled = ids.map_version == map().version ? ids.settled : 0;
  if (x.count > 0) {
    if (const auto first = ids.block.take(x.count, std::max(x.above, ids.floor), now())) {
      claim->generated[*first + x.count - 1] = *first;
      return done({.number = *first});
    }
  } else if (settled > 0 && x.above <= settled) {
    return done({});
  }
  if (
    map().find(x.database) == nullptr
    || places_.is_outdated(x.database)) // So may the counter be.
    return done({.unanswered = text_for_outdated(x.database)});
  if (ids.contests(x.given))
    return done({.is_contested = true});
  claim->given.insert(x.given.begin(), x.given.end());
  auto asked = x;
  asked.count = ids.block.wanted(x.count, now());
  asked.above = std::max(x.above, x.count > 0 ? ids.floor : 0);
  ask_keeper(
    asked, now() + config().wait_max,
    [&ids, claim, count = asked.count, used = x.count, above = x.above, since = now(),
     done](keeper_reply reply) {
      if (reply.settled > 0) {
        ids.settled = reply.settled;
        ids.map_version = reply.map_version;
      }
      if (reply.unanswered.empty())
        ids.floor = std::max(ids.floor, above);
      if (reply.unanswered.empty() && used > 0) {
        ids.block.granted(reply.number, count, used, since);
        reply.is_contested
          = reply.number <= ids.floor; // A given id has overtaken the answer.
        if (!reply.is_contested)
          claim->generated[reply.number + used - 1] = reply.number;
      }
      done(reply);
    });
}

bool port_groups::yield_ids(const id_request& x) {
  auto& ids = ids_[{x.database, x.table}];
  ids.floor = std::max(ids.floor, x.above);
  return ids.contests(x.given);
}

// -- all groups

std::vector<std::uint32_t> port_groups::threads_at(std::string_view server) const {
  auto result = std::vector<std::uint32_t>{};
  for (const auto& x : all_)
    std::ranges::copy(x.second->threads_at(server), std::back_inserter(result));
  return result;
}

void port_groups::wake() {
  for (const auto& what : std::exchange(waiting_, {}))
    what();
}

void port_groups::sweep() {
  for (const auto& x : all_)
    x.second->sweep();
  if (now() >= listing_due_) {
    listing_due_ = time_point::max();
    list_schemas([this] { listing_due_ = now() + listing_interval; });
  }
  wake();
}

void port_groups::close() {
  is_closed_ = true;
  waiting_.clear();
  for (const auto& x : all_)
    x.second->close();
  if (without_servers_)
    without_servers_->close();
}

} // namespace troupe::sql

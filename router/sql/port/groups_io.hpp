/// The server groups (each a master with its slaves) behind the SQL proxy ("port"), and their
/// schemas. The *keeper* is the cluster's coordinator of sharded databases. Runs on the port's
/// loop.
#pragma once

#include "actors/base/random.hpp"
#include "actors/base/time.hpp"
#include "router/sql/map/map.hpp"
#include "router/sql/port/ids.hpp"
#include "router/sql/port/keeper_messages.hpp"
#include "router/sql/port/master_query_io.hpp"
#include "router/sql/port/places.hpp"
#include "router/sql/port/servers_io.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>

namespace troupe::sql {

class port_groups {
public:
  using servers_maker = std::function<std::unique_ptr<servers>()>;
  using by_name = std::map<std::string, std::unique_ptr<servers>, std::less<>>;
  using reply_callback = std::function<void(const keeper_reply&)>;

  /// @pre `config` outlives it.
  /// @param ask_keeper calls back on the loop. `make` creates a group; `seed` seeds `draw_ticket`.
  port_groups(
    boost::asio::io_context& context, const sql::config& config, servers_maker make,
    keeper_caller ask_keeper, std::uint64_t seed);

  /// These adopt a group's new master and slaves, and a new map of schemas to groups.
  void follow(const std::string& group, const published_roles& roles);
  void follow(std::shared_ptr<const sharding_map> x) { places_.follow(std::move(x)); }

  /// Whether statements have to be planned. Otherwise all go to the port's only group.
  [[nodiscard]] bool needs_plans() const {
    return serves_all_ || !map().groups.empty() || places_.has_doubts();
  }

  /// Returns the group that provides the settings, clock and poller. It may have no servers.
  [[nodiscard]] servers& base() const { return *base_; }

  /// Returns the healthiest group. The handshake with clients uses its version and defaults.
  [[nodiscard]] servers& first() const;

  /// Returns the group of this name, or null if its roles have not been published yet.
  [[nodiscard]] servers* find(std::string_view group) const;
  [[nodiscard]] std::string_view name_of(const servers& x) const;

  /// Finds the groups that may check a login, the best one last. If none, the error says why.
  void find_for_login(
    const std::string& database,
    const std::function<void(std::vector<servers*>, const sql_error&)>& done);

  /// Asks all groups for their schemas. What a group has told stays known if it does not answer.
  void list_schemas(std::function<void()> done);

  /// Calls `what` after the next change of the map, or the next sweep.
  void later(std::function<void()> what) { waiting_.push_back(std::move(what)); }
  void wake(); ///< Runs the callbacks that `later` has queued.

  /// Repeats the query until the keeper answers, or `deadline` has passed.
  void ask_keeper(const keeper_query& x, time_point deadline, reply_callback done);

  /// Reserves AUTO_INCREMENT ids, from this node's block if possible. `done` may run at once.
  /// @param claim records the ids that the statement is about to write. Created if null.
  /// @pre `x` has either a count or given ids.
  void take_ids(
    const id_request& x, std::shared_ptr<id_claim>& claim, const reply_callback& done);

  /// Stops generating ids up to `x.above`. Returns whether a claim conflicts with `x.given`.
  [[nodiscard]] bool yield_ids(const id_request& x);

  /// Returns a random number other than 0, such as the id that a request keeps across retries.
  [[nodiscard]] std::uint64_t draw_ticket() {
    return random_.between(1, ~std::uint64_t{1});
  }

  /// Returns the ids that a server has given to this node's connections for clients.
  [[nodiscard]] std::vector<std::uint32_t> threads_at(std::string_view server) const;

  void sweep(); ///< Drives health checks, timeouts and retries. Call it regularly.
  void close();

  [[nodiscard]] const by_name& all() const { return all_; }
  [[nodiscard]] const sql::places& places() const { return places_; }
  [[nodiscard]] const sharding_map& map() const { return *places_.map(); }
  [[nodiscard]] const sql::config& config() const { return base_->config(); }
  [[nodiscard]] time_point now() const { return base_->now(); }

  /// Runs `work` on a worker, and later `then` on the loop: with false if `work` could not run, or
  /// has thrown. Empty: there are no workers.
  std::function<void(std::function<void()> work, std::function<void(bool)> then)>
    in_worker;

private:
  void send_listing(const master_query<sql::places>::callback& done);
  [[nodiscard]] std::vector<servers*> by_health() const;

  bool serves_all_;
  servers_maker make_;
  keeper_caller ask_keeper_;
  random_source random_;
  by_name all_;
  std::unique_ptr<servers> without_servers_; // Null unless it serves all.
  servers* base_;
  sql::places places_;
  master_query<sql::places> listing_;
  time_point listing_due_;
  std::vector<std::function<void()>> waiting_;
  std::map<std::pair<std::string, std::string>, table_ids> ids_;
  bool is_closed_ = false;
};

} // namespace troupe::sql

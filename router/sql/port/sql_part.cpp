#include "actors/base/saved_text.hpp"
#include "actors/engine/asio_loop.hpp"
#include "actors/net/port_budget.hpp"
#include "cluster/membership/ask_peer_actor.hpp"
#include "router/http/client_certificates_io.hpp"
#include "router/sql/map/admin.pb.h"
#include "router/sql/port/clients_wire.hpp"
#include "router/sql/port/follower_actor.hpp"
#include "router/sql/port/keeper_rpcs.hpp"
#include "router/sql/port/keeper_wire.hpp"
#include "router/sql/port/parts.hpp"
#include "router/sql/port/port_io.hpp"
#include "router/sql/port/server_tls_io.hpp"
#include "router/sql/protocol/admin.pb.h"
#include "router/sql/protocol/lexer.hpp"

#include <chrono>
#include <fstream>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include <caf/event_based_actor.hpp>

namespace troupe::sql {

namespace {

// A client waits so long for a node that does not answer, and then gets a list without it.
constexpr auto peer_deadline = duration{std::chrono::seconds{2}};

/// The port of the node, as long as it is open. Thread-safe.
class open_sql {
public:
  void is(sql_port* port) {
    const auto lock = std::lock_guard{mutex_};
    port_ = port;
  }

  template <class... News>
  void follow(News... news) const {
    const auto lock = std::lock_guard{mutex_};
    if (port_ != nullptr)
      port_->follow(std::move(news)...);
  }

  /// None while it is not open. @pre called on the loop of the node.
  [[nodiscard]] std::optional<sql::held_users> held_users(const id_wish& ids) const {
    const auto lock = std::lock_guard{mutex_};
    return port_ != nullptr ? std::optional{port_->held_users(ids)} : std::nullopt;
  }

  /// @pre called on the loop of the node.
  [[nodiscard]] std::vector<status_row> status() const {
    const auto lock = std::lock_guard{mutex_};
    return port_ != nullptr ? port_->status() : std::vector<status_row>{};
  }

  /// @pre called on the loop of the node.
  [[nodiscard]] process_list clients(const clients_query& x) const {
    const auto lock = std::lock_guard{mutex_};
    return port_ != nullptr ? port_->clients(x) : process_list{};
  }

private:
  mutable std::mutex mutex_;
  sql_port* port_ = nullptr;
};

class port_of_node final : public parts::port {
public:
  port_of_node(open_sql& open, std::unique_ptr<sql_port> opened)
      : open_{open}, port_{std::move(opened)} {
    open_.is(port_.get());
  }
  ~port_of_node() override { open_.is(nullptr); }
  void drain(duration deadline, std::function<void()> done) override {
    if (port_)
      port_->drain(deadline, std::move(done));
    else
      done();
  }

private:
  open_sql& open_;
  std::unique_ptr<sql_port> port_; // Null without `sql.listen`.
};

/// Asks the admin actor of this node, from outside of an actor. Null: it has not answered.
template <class Query>
void ask_own_node(
  const parts::environment& in, const Query& query,
  std::function<void(const typename Query::Reply*)> done) {
  const auto admin
    = caf::actor_cast<parts::admin_actor>(in.names->find(parts::admin_name));
  if (!admin)
    return done(nullptr);
  const auto request = parts::admin_request{
    parts::method_of(Query::descriptor()), parts::serialize(query), peer_deadline};
  in.engine->spawn(
    [admin, request, done = std::move(done)](caf::event_based_actor* self) {
      self->request(admin, 3 * peer_deadline, request)
        .then(
          [done](const parts::admin_reply& x) {
            auto reply = typename Query::Reply{};
            done(parts::parse(x.body, reply) ? &reply : nullptr);
          },
          [done](const error&) { done(nullptr); });
    });
}

void prepare(parts::environment& in) { in.locator->put(in.make<open_sql>()); }

expected<std::unique_ptr<parts::port>> open_port(parts::environment& in) {
  const auto& config = in.config_of<sql::config>();
  auto& open = *in.get<open_sql*>();
  if (!config.is_on())
    return {std::make_unique<port_of_node>(open, nullptr)};
  auto password = read_sql_password(config.password_file);
  if (!password)
    return password.error();
  auto certificates = router::client_certificates(in);
  if (!certificates)
    return certificates.error();
  auto port = sql_port::open(
    config,
    {.loop = &in.loops->of_node(),
     .clock = in.context.clock,
     .metrics = in.context.metrics,
     .log = in.context.log,
     .password = std::move(*password),
     .certificates = std::move(*certificates),
     .seed = in.random(),
     .account
     = actors::open_account(in.get<actors::port_budget*>(), actors::port_kind::sql),
     .ask_all =
       [&in](const clients_query& x, auto done) {
         auto query = to_wire(x);
         query.set_of_cluster(true);
         ask_own_node(in, query, [done](const sql::v1::ClientsQuery::Reply* reply) {
           done(reply != nullptr ? std::optional{from_wire(*reply)} : std::nullopt);
         });
       },
     .ask_range =
       [&in](auto done) {
         ask_own_node(
           in, sql::v1::NumbersQuery{},
           [done](const sql::v1::NumbersQuery::Reply* reply) {
             done(reply != nullptr ? std::optional{reply->range()} : std::nullopt);
           });
       },
     .ask_keeper
     = [&in](
         const keeper_query& x, auto done) { ask_sql_keeper(in, x, std::move(done)); },
     .workers = in.context.workers});
  if (!port)
    return port.error();
  return {std::make_unique<port_of_node>(open, std::move(*port))};
}

std::vector<actors::child_spec> children(parts::environment& in) {
  const auto& config = in.config_of<sql::config>();
  if (in.loops == nullptr || !config.is_on() || config.group.empty())
    return {};
  return {in.child("sql-follower", [&in, &config] {
    const auto* open = in.get<open_sql*>();
    return in.engine->spawn(
      make_sql_follower, &in.context, in.get<registry::registry_actor>(), config.group,
      follower_callbacks{
        [open](std::string group, published_roles x) {
          open->follow(std::move(group), std::move(x));
        },
        [open](std::shared_ptr<const sharding_map> x) { open->follow(std::move(x)); }});
  })};
}

// -- other nodes

void list_clients(
  const parts::rpc_context& in, const sql::v1::ClientsQuery& x,
  const parts::answer<sql::v1::ClientsQuery>& to) {
  using reply = sql::v1::ClientsQuery::Reply;
  if (!x.of_cluster())
    return to(to_wire(in.get<open_sql*>()->clients(from_wire(x))));
  auto local = x;
  local.set_of_cluster(false);
  const auto all = std::make_shared<reply>();
  cluster::ask_all<sql::v1::ClientsQuery>(
    in, local, peer_deadline,
    [all](const std::string&, expected<reply> part) {
      if (part) // Older nodes do not know the question.
        all->MergeFrom(*part);
    },
    [all, to](const error& why) {
      if (why)
        to.fail(why);
      else
        to(std::move(*all));
    });
}

void find_range(
  const parts::rpc_context& in, const sql::v1::NumbersQuery&,
  const parts::answer<sql::v1::NumbersQuery>& to) {
  const auto membership = in.get<cluster::membership_actor>();
  if (!membership)
    return to.fail(fail(ec::wrong_state, "this node has not joined its cluster yet"));
  const auto hash_of = [](const node_id& x) { return sql_id(to_string(x.value())); };
  const auto own = hash_of(in.get<cluster::stored_identity>().id);
  in.self->request(membership, in.deadline, cluster::atom::members_v)
    .then(
      [to, own, hash_of](const std::vector<cluster::member>& members) {
        auto nodes = std::vector<std::uint64_t>{};
        for (const auto& x : members)
          nodes.push_back(hash_of(x.node.id));
        auto reply = sql::v1::NumbersQuery::Reply{};
        reply.set_range(range_of(own, std::move(nodes)));
        to(std::move(reply));
      },
      to.failed());
}

void count_users(
  const parts::rpc_context& in, const sql::v1::SqlUsersQuery& query,
  const parts::answer<sql::v1::SqlUsersQuery>& to) {
  auto reply = sql::v1::SqlUsersQuery::Reply{};
  const auto users = in.get<open_sql*>()->held_users(ids_from_wire(query.ids()));
  reply.set_has_port(users && !in.node->config_of<config>().group.empty());
  if (users) {
    reply.set_serves_all(in.node->config_of<config>().group == all_groups);
    reply.set_map_version(users->map_version);
    reply.set_users(users->count);
    reply.set_contests_ids(users->contests_ids);
  }
  to(std::move(reply));
}

// -- the shell

void status(
  const parts::rpc_context& in, const sql::v1::StatusQuery&,
  const parts::answer<sql::v1::StatusQuery>& to) {
  auto reply = sql::v1::StatusQuery::Reply{};
  for (const auto& x : in.get<open_sql*>()->status()) {
    auto& row = *reply.add_servers();
    row.set_server(x.server);
    row.set_state(x.state);
    if (x.lag)
      row.set_lag_seconds(to_seconds(*x.lag));
    row.set_connections(x.connections);
    row.set_reads(x.reads);
    row.set_writes(x.writes);
    row.set_position(x.position);
    row.set_remedy(x.remedy);
    row.set_group(x.group);
    for (const auto& warning : x.warnings)
      row.add_warnings(warning);
  }
  to(std::move(reply));
}

error check_sql_files(const config_set& all) {
  const auto& config = all.of<sql::config>();
  if (!config.is_on())
    return {};
  if (const auto password = read_sql_password(config.password_file); !password)
    return password.error();
  const auto tls = server_tls::load(config.server_ca);
  return tls ? error{} : tls.error();
}

} // namespace

expected<std::string> read_sql_password(const std::string& path) {
  auto result = std::string{};
  if (path.empty())
    return result;
  auto file = std::ifstream{path};
  if (!file || (!std::getline(file, result) && !file.eof()))
    return fail(
      ec::invalid_config,
      "cannot read '" + path + "' (sql.password_file): check the path and its rights",
      "sql.password_file");
  auto password = password_in(result, path);
  if (!password)
    return invalid_setting(
      "sql.password_file", "is wrong: " + sentence_of(password.error()));
  return password;
}

parts::part sql_part() {
  auto rpcs = std::vector{
    parts::for_viewers(parts::answering(status)),
    parts::among_nodes(parts::answering(list_clients)),
    parts::among_nodes(parts::answering(find_range)),
    parts::among_nodes(parts::answering(count_users))};
  return {
    .name = "sql",
    .stage = parts::part_stage::member,
    .needs = {"registry"},
    .config = {schema_of<sql::config>()},
    .prepare = prepare,
    .children = children,
    .open_port = open_port,
    .rpcs = std::move(rpcs),
    .port_setting = [](const config_set& x) -> std::string_view {
      return x.of<sql::config>().is_on() ? "sql.listen" : "";
    },
    .check_files = check_sql_files,
  };
}

} // namespace troupe::sql

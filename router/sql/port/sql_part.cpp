#include "actors/engine/asio_loop.hpp"
#include "actors/net/port_budget.hpp"
#include "router/http/client_certificates_io.hpp"
#include "router/sql/port/follower_actor.hpp"
#include "router/sql/port/parts.hpp"
#include "router/sql/port/port_io.hpp"
#include "router/sql/protocol/admin.pb.h"

#include <chrono>
#include <fstream>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace troupe::router {

namespace {

/// The port of the node, as long as it is open. Thread-safe.
class open_sql {
public:
  void is(sql_port* port) {
    const auto lock = std::lock_guard{mutex_};
    port_ = port;
  }

  void follow(sql_published_roles roles) const {
    const auto lock = std::lock_guard{mutex_};
    if (port_ != nullptr)
      port_->follow(std::move(roles));
  }

  /// @pre called on the loop of the node.
  [[nodiscard]] std::vector<sql_status_row> status() const {
    const auto lock = std::lock_guard{mutex_};
    return port_ != nullptr ? port_->status() : std::vector<sql_status_row>{};
  }

private:
  mutable std::mutex mutex_;
  sql_port* port_ = nullptr;
};

class sql_port_of_node final : public parts::port {
public:
  sql_port_of_node(open_sql& open, std::unique_ptr<sql_port> opened)
      : open_{open}, port_{std::move(opened)} {
    open_.is(port_.get());
  }
  ~sql_port_of_node() override { open_.is(nullptr); }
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

void prepare(parts::environment& in) { in.board->put(in.make<open_sql>()); }

expected<std::unique_ptr<parts::port>> open_port(parts::environment& in) {
  const auto& config = in.config_of<sql_config>();
  auto& open = *in.board->get<open_sql*>();
  if (!config.is_on())
    return {std::make_unique<sql_port_of_node>(open, nullptr)};
  auto password = read_sql_password(config.password_file);
  if (!password)
    return password.error();
  auto certificates = client_certificates(in);
  if (!certificates)
    return certificates.error();
  auto port = sql_port::open(
    config, {.loop = &in.loops->of_node(),
             .clock = in.context.clock,
             .metrics = in.context.metrics,
             .log = in.context.log,
             .password = std::move(*password),
             .certificates = std::move(*certificates),
             .seed = in.random(),
             .account = actors::open_account(
               in.board->get<actors::port_budget*>(), actors::port_kind::sql)});
  if (!port)
    return port.error();
  return {std::make_unique<sql_port_of_node>(open, std::move(*port))};
}

std::vector<actors::child_spec> children(parts::environment& in) {
  const auto& config = in.config_of<sql_config>();
  if (in.loops == nullptr || !config.is_on() || config.group.empty())
    return {};
  const auto start
    = [&in, &config](caf::actor_system& engine) -> expected<actors::child_handle> {
    return actors::child_handle{engine.spawn(
      make_sql_follower, &in.context, in.board->get<registry::registry_actor>(),
      config.group, [open = in.board->get<open_sql*>()](sql_published_roles x) {
        open->follow(std::move(x));
      })};
  };
  return {{"sql-follower", start}};
}

// -- the shell

void status(
  const parts::asked& in, const sql::v1::StatusQuery&,
  const parts::answer<sql::v1::StatusQuery>& to) {
  auto reply = sql::v1::StatusQuery::Reply{};
  const auto& group = in.node->config_of<sql_config>().group;
  for (const auto& x : in.node->board->get<open_sql*>()->status()) {
    auto& row = *reply.add_servers();
    row.set_server(x.server);
    row.set_state(x.state);
    if (x.lag)
      row.set_lag_seconds(std::chrono::duration<double>{*x.lag}.count());
    row.set_connections(x.connections);
    row.set_reads(x.reads);
    row.set_writes(x.writes);
    row.set_position(x.position);
    row.set_remedy(x.remedy);
    row.set_group(group);
  }
  to(std::move(reply));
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
  return result;
}

parts::part sql_part() {
  return {
    .name = "sql",
    .stage = parts::part_stage::member,
    .needs = {"registry"},
    .config = {schema_of<sql_config>()},
    .prepare = prepare,
    .children = children,
    .open_port = open_port,
    .questions = {parts::seeing(parts::answering(status))},
    .port_setting = [](const config_set& x) -> std::string_view {
      return x.of<sql_config>().is_on() ? "sql.listen" : "";
    },
  };
}

} // namespace troupe::router

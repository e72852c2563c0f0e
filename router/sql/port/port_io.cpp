#include "router/sql/port/port_io.hpp"

#include "actors/engine/asio_loop.hpp"
#include "actors/net/port_server_io.hpp"
#include "router/sql/port/clients_io.hpp"
#include "router/sql/port/servers_io.hpp"
#include "router/sql/protocol/password.hpp"

#include <utility>

namespace troupe::router {

namespace {

class asio_sql_port final : public sql_port {
public:
  asio_sql_port(const sql_config& config, sql_environment environment)
      : environment_{std::move(environment)},
        servers_{
          loop().sockets(),
          *environment_.clock,
          *environment_.metrics,
          config,
          sql_key(environment_.password),
          environment_.log},
        clients_{
          servers_, *environment_.metrics, environment_.seed, environment_.certificates},
        port_{loop(), clients_, environment_.log} {
    servers_.poller().charge_to(environment_.account);
    port_.limit(environment_.account);
  }

  error start(const actors::address& where) {
    if (auto why = port_.listen(where, "sql.listen"))
      return why;
    port_.start();
    return {};
  }

  [[nodiscard]] std::vector<sql_status_row> status() override {
    auto result = std::vector<sql_status_row>{};
    for (std::size_t i = 0; i < servers_.size(); ++i) {
      if (!servers_.group().is_member(i))
        continue;
      const auto& row = servers_.group().row(i);
      const auto& metrics = servers_.metrics_of(i);
      result.push_back(
        {.server = metrics.name,
         .state = std::string{to_string(row.state)},
         .remedy = row.remedy,
         .position = to_string(row.position),
         .lag = row.lag,
         .connections = servers_.pool(i).size(),
         .reads = metrics.read_seconds.snapshot().count(),
         .writes = metrics.write_seconds.snapshot().count()});
    }
    return result;
  }

  void follow(sql_published_roles roles) override {
    loop().post([this, roles = std::move(roles)] { servers_.follow(roles); });
  }

  void drain(duration within, std::function<void()> done) override {
    port_.drain(within, std::move(done));
  }

private:
  [[nodiscard]] actors::event_loop& loop() const { return *environment_.loop; }

  sql_environment environment_;
  sql_servers servers_;
  sql_clients clients_;
  actors::port_server port_;
};

} // namespace

expected<std::unique_ptr<sql_port>>
sql_port::open(const sql_config& config, sql_environment environment) {
  auto port = std::make_unique<asio_sql_port>(config, std::move(environment));
  if (auto why = port->start(config.listen))
    return why;
  return std::unique_ptr<sql_port>{std::move(port)};
}

} // namespace troupe::router

/// The Redis port's plug-in for PUBSUB and CLIENT UNBLOCK (`run`), and for CONFIG GET
/// (`add_config`) and CONFIG SET (`set_config`) of `notify-keyspace-events`. `done` receives the
/// RESP reply.
#pragma once

#include "router/redis/commands/port_feature.hpp"

namespace troupe::router::redis {

class pubsub_hub; ///< The node's shared Pub/Sub state.

class pubsub_feature final : public port_feature {
public:
  explicit pubsub_feature(pubsub_hub& hub) : hub_{&hub} {}

  [[nodiscard]] bool serves(const command_spec& spec) const override;
  void run(port_task task, task_done done) override;
  void add_config(const port_client& client, config_values& out) const override;
  void set_config(
    const port_client& client, const std::string& name, const std::string& value,
    task_done done) override;

private:
  pubsub_hub* hub_;
};

} // namespace troupe::router::redis

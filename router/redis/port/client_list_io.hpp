/// Serves CLIENT LIST and CLIENT KILL: visits the connections on each loop of the port.
#pragma once

#include "router/redis/commands/port_feature.hpp"
#include "router/redis/port/mailbox_io.hpp"

#include <memory>
#include <utility>
#include <vector>

namespace troupe::router::redis {

class client_list_feature final : public port_feature {
public:
  /// Call it for each loop before the port starts.
  void add_loop(std::shared_ptr<resp_mailbox> x) { loops_.push_back(std::move(x)); }

  [[nodiscard]] bool serves(const command_spec& spec) const override {
    return spec.id == command_id::client_list || spec.id == command_id::client_kill;
  }
  void run(port_task task, task_done done) override;

private:
  std::vector<std::shared_ptr<resp_mailbox>> loops_;
};

} // namespace troupe::router::redis

#include "apps/inject/fault_client_actor.hpp"

#include "apps/base/connection.hpp"
#include "apps/inject/inject_commands.hpp"

#include <chrono>

namespace troupe::apps {

namespace {

using namespace std::chrono_literals;

// Short, because a node that ends waits for it.
constexpr auto answer_deadline = duration{2s};

} // namespace

fault_client_actor::behavior_type make_fault_client(
  fault_client_actor::pointer self, const actors::actor_context* context,
  const std::string& node, const std::shared_ptr<const cluster::tls_keys>& keys) {
  actors::install_defaults(self, context);
  return {[=](const fault_request& x) -> caf::result<std::string> {
    auto client = connection{reach::one_node, keys};
    if (auto why = client.connect(node, answer_deadline))
      return why;
    auto done = run_inject(client, answer_deadline, x.name, x.given);
    if (!done)
      return std::move(done.error());
    return std::move(done->json);
  }};
}

} // namespace troupe::apps

/// A client for the admin rpcs of a cluster. Shells, `troupe up` and load generators use it.
/// The program speaks the node-to-node protocol, but is not a member of the cluster. Each
/// connection has its own actor system and transport, and talks to one node at a time (see `reach`
/// and connection_actor.hpp). Environment variables name its access keys (own_keys.hpp).
#pragma once

#include "apps/base/admin_client.hpp"

#include <memory>
#include <string>

namespace troupe::cluster {
class tls_keys;
} // namespace troupe::cluster

namespace troupe::apps {

/// Which nodes may answer requests.
enum class reach {
  cluster,  ///< Any node: the connection switches when its node leaves or is lost.
  one_node, ///< Only the node that `connect` reached.
};

/// Call `connect`, then the blocking `ask`, or `ask_later` from any thread. `at` opens a second
/// connection.
class connection final : public admin_client {
public:
  explicit connection(reach asked = reach::cluster);

  /// Uses `keys` instead of those of the environment. Null: none.
  connection(reach asked, std::shared_ptr<const cluster::tls_keys> keys);
  ~connection() override;

  [[nodiscard]] cluster::peer_identity node() const override; ///< Safe from any thread.
  [[nodiscard]] error connect(const std::string& address, duration deadline) override;
  [[nodiscard]] expected<std::unique_ptr<admin_client>>
  at(const std::string& address, duration deadline) const override;

private:
  struct engine;

  [[nodiscard]] expected<std::string> exchange(
    const std::string& method, const std::string& body, duration deadline) override;
  void exchange_later(
    const std::string& method, const std::string& body, duration deadline,
    const parts::receiver<std::string>& done) override;

  error no_keys_; // Why the keys of this process cannot be used.
  std::shared_ptr<const cluster::tls_keys> keys_;
  std::unique_ptr<engine> engine_;
};

} // namespace troupe::apps

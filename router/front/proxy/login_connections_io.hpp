/// The connections to servers that belong to one connection of a client, because a server may
/// have bound the client's login to them. There is at most one for each group.
#pragma once

#include "router/front/proxy/server_io.hpp"
#include "router/http/exchange.hpp"

#include <memory>
#include <vector>

namespace troupe::router::front {

class login_connections final : public connection_attachment {
public:
  ~login_connections() override;

  /// Returns the client's connection to this group, or null.
  [[nodiscard]] static std::shared_ptr<front_connection>
  find(http_client& client, const front_servers& group);

  /// Gives `x` to the client, and closes its former connection to that group. Returns false if
  /// this client can have none.
  [[nodiscard]] static bool
  keep(http_client& client, const std::shared_ptr<front_connection>& x);

private:
  std::vector<std::weak_ptr<front_connection>> all_; // Their groups own them.
};

} // namespace troupe::router::front

/// Further names by which gRPC clients can call services, such as the names of Java interfaces.
/// Published in the node's service locator. `resolve` replaces an alias, and leaves other names.
#pragma once

#include <map>
#include <memory>
#include <string>

namespace troupe::router::grpc {

struct service_aliases {
  using table = std::map<std::string, std::string>; ///< Service names by alias.

  void resolve(std::string& interface_name) const {
    if (all)
      if (const auto found = all->find(interface_name); found != all->end())
        interface_name = found->second;
  }

  std::shared_ptr<const table> all; ///< May be null.
};

} // namespace troupe::router::grpc

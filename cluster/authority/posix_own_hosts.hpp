/// The names and addresses under which clients may reach this machine.
#pragma once

#include <string>
#include <vector>

namespace troupe::cluster {

/// Returns localhost, the host name and the addresses of the interfaces, in a stable order. Uses
/// no DNS, but can wait for the kernel while interfaces change.
[[nodiscard]] std::vector<std::string> hosts_of_machine();

} // namespace troupe::cluster

/// The name of this node, in the locator, for parts that cannot see the folder `cluster`.
#pragma once

#include <string>

namespace troupe::parts {

struct own_name {
  std::string text;
};

} // namespace troupe::parts

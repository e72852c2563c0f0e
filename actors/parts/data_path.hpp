/// Where the node stores its data. Published in the locator.
#pragma once

#include <string>

namespace troupe::parts {

struct data_path {
  std::string folder;
};

} // namespace troupe::parts

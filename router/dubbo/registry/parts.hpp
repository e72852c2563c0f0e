/// Creates the node module that lets Apache Dubbo apps and troupe discover each other's services.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::dubbo {

[[nodiscard]] parts::part dubbo_part();

} // namespace troupe::dubbo

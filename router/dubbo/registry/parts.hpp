/// The part of a node that shares providers between Dubbo's registry and troupe's.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::dubbo {

[[nodiscard]] parts::part dubbo_part();

} // namespace troupe::dubbo

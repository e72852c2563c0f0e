/// Where the records of imports are stored, in `space::app`.
#pragma once

#include "storage/model/record.hpp"

namespace troupe::router::redis {

inline constexpr auto import_record_slot = slot{0};

/// The id of a database follows.
inline constexpr auto import_record_prefix = "import/";

} // namespace troupe::router::redis

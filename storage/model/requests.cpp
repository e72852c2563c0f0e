#include "storage/model/requests.hpp"

namespace troupe::storage {

const char* to_string(answer_status x) {
  static constexpr auto names
    = std::array{"none",   "ok",          "not_master", "no_quorum",       "moved",
                 "busy",   "unknown",     "answered",   "session_expired", "too_large",
                 "behind", "record_lost", "disk_full",  "restoring"};
  return names.at(static_cast<std::size_t>(x));
}

} // namespace troupe::storage

#include "storage/model/record.hpp"

#include "storage/model/record_bytes.hpp"

#include <array>

namespace troupe::storage {

record::record(position where, record_payload what)
    : at{where}, payload{std::move(what)}, bytes{encode(at, payload)} {}

std::string to_string(const slot_range& x) {
  return to_string(x.first) + (x.first == x.last ? "" : "-" + to_string(x.last));
}

std::string kind_of(const record& x) {
  // In the order of `record_payload`.
  static constexpr auto names
    = std::array{"write", "epoch_start", "config", "slot_own", "dedup_trim", "slot_move"};
  return names.at(x.payload.index());
}

} // namespace troupe::storage

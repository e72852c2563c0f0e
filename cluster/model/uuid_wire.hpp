/// Converts uuids to Protobuf fields of type `bytes`: 16 bytes, or none for the nil uuid.
#pragma once

#include "actors/base/ids.hpp"

#include <algorithm>
#include <string>

namespace troupe::cluster {

[[nodiscard]] inline std::string uuid_to_wire(const uuid& x) {
  return x.nil() ? std::string{} : std::string{x.value().begin(), x.value().end()};
}

/// Parses `bytes` into `out`. Returns false and keeps `out` unless the length is 0 or 16.
[[nodiscard]] inline bool uuid_from_wire(const std::string& bytes, uuid& out) {
  auto value = uuid::bytes{};
  if (!bytes.empty() && bytes.size() != value.size())
    return false;
  std::copy(bytes.begin(), bytes.end(), value.begin());
  out = uuid{value};
  return true;
}

/// Reads a strong type that wraps a uuid.
template <class Strong>
[[nodiscard]] bool uuid_from_wire(const std::string& bytes, Strong& out) {
  auto value = uuid{};
  if (!uuid_from_wire(bytes, value))
    return false;
  out = Strong{value};
  return true;
}

} // namespace troupe::cluster

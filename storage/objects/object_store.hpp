/// Named byte strings outside the cluster: in a folder, or in a bucket of S3.
#pragma once

#include "actors/base/error.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::storage {

/// Objects are held in memory as a whole, so larger data is stored in pieces.
inline constexpr auto object_bytes_max = std::size_t{64} << 20;

/// A longer listing fails with ec::too_large.
inline constexpr auto listed_objects_max = std::size_t{2'000'000};

struct listed_object {
  std::string name;
  std::uint64_t bytes = 0;

  friend bool operator==(const listed_object&, const listed_object&) = default;
};

/// Names are paths with '/' between their parts. Each call sees the effect of all calls that have
/// ended before it. All functions block. Not thread-safe.
class object_store {
public:
  object_store() = default;
  object_store(const object_store&) = delete;
  object_store& operator=(const object_store&) = delete;
  virtual ~object_store() = default;

  /// Creates or replaces an object, atomically and durably. After an error, it may have done so.
  [[nodiscard]] virtual error put(const std::string& name, std::string_view bytes) = 0;

  /// Fails with ec::not_found only if the store says that it has no such object.
  [[nodiscard]] virtual expected<std::string> get(const std::string& name) = 0;

  /// Succeeds if there is no such object.
  [[nodiscard]] virtual error remove(const std::string& name) = 0;

  /// Returns the objects at any depth below `folder` with their whole names, ascending.
  [[nodiscard]] virtual expected<std::vector<listed_object>>
  list(const std::string& folder) = 0;

  /// Returns the first parts of all names that have several, ascending.
  [[nodiscard]] virtual expected<std::vector<std::string>> top_folders() = 0;

  /// The URL or path, for messages. It has no secret.
  [[nodiscard]] virtual std::string location() const = 0;
};

} // namespace troupe::storage

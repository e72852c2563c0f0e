/// A thread-safe LRU cache of Redis scripts by SHA-1 digest, for EVALSHA. It fronts the *catalog*,
/// the cluster's replicated metadata, whose entry versions order scripts and SCRIPT FLUSH.
#pragma once

#include "actors/base/lru_map.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::redis {

class script_cache {
public:
  using text_ptr = std::shared_ptr<const std::string>;

  explicit script_cache(
    std::size_t count_max = 10'000, std::size_t bytes_max = std::size_t{32} << 20)
      : count_max_{count_max}, bytes_max_{bytes_max} {}

  /// Returns null if there is no such script.
  [[nodiscard]] text_ptr find(std::string_view digest);

  /// Adds a script with the `version` of its catalog entry. None: the next new flush removes it.
  /// Ignores a version from before the last flush. Beyond either limit, it evicts in LRU order.
  void
  add(const std::string& digest, std::string text, std::optional<std::uint64_t> version);

  /// Forgets the scripts from before a SCRIPT FLUSH, which has this version in the catalog.
  void flushed_at(std::uint64_t version);

private:
  struct entry {
    text_ptr text;
    mutable std::uint64_t version = 0; // An update does not change the LRU order.
  };

  void forget(const lru_map<std::string, entry>::entry& x);

  std::size_t count_max_;
  std::size_t bytes_max_;

  std::mutex mutex_; // Guards all below.
  lru_map<std::string, entry> by_digest_;
  std::size_t bytes_ = 0;
  std::uint64_t flushed_at_ = 0;
};

} // namespace troupe::router::redis

/// Keys that are not valid any more, although they have not expired. Thread-safe.
#pragma once

#include "cluster/keys/keys.hpp"

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

namespace troupe::cluster {

class revocations {
public:
  /// Adds revocations. Each line of `text` has a name and a time in seconds since 1970: the keys
  /// of this name that were issued until then are revoked. Skips lines of another form.
  void read(std::string_view text);

  [[nodiscard]] bool covers(const key_owner& x) const;

  /// Grows with each change.
  [[nodiscard]] std::uint64_t version() const { return version_; }

private:
  mutable std::mutex mutex_; // Guards the map.
  std::map<std::string, std::int64_t, std::less<>> until_;
  std::atomic<std::uint64_t> version_ = 0;
};

} // namespace troupe::cluster

/// An `object_store` (named byte strings, for backups) in an S3 bucket, with retries. It needs
/// PutObject, GetObject, DeleteObject and ListObjectsV2.
#pragma once

#include "actors/base/random.hpp"
#include "actors/fetch/web_client.hpp"
#include "storage/objects/s3_credentials.hpp"
#include "storage/objects/s3_place.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <string>

namespace troupe::storage {

struct s3_access {
  s3_place place{}; ///< Endpoint, region, bucket and prefix.

  /// Is called for each attempt, because temporary credentials are replaced while a backup runs.
  std::function<expected<s3_credentials>()> credentials{};
  /// Called when the store says that the credentials have expired. May be empty.
  std::function<void()> on_expiry{};

  std::string ca_file{};                 ///< Trusted CAs; empty: those of the system.
  std::chrono::milliseconds timeout{};   ///< Longest time without progress in an attempt.
  std::chrono::milliseconds retry_for{}; ///< How long a failing request is retried.
  int attempts_max = 0;                  ///< Per request; unless 0, replaces `retry_for`.
  /// Called with the first failure of a request that will be retried. May be empty.
  std::function<void(const std::string&)> on_retry{};
  actors::cancellation is_cancelled{};

  /// Waits between two attempts. It may return early if the store is cancelled.
  std::function<void(std::chrono::milliseconds)> pause{};
  std::function<time_point()> now{};
  std::function<wall_point()> wall_time{}; ///< For the signatures.
  random_source jitter{0};                 ///< Randomizes the pauses.
};

/// Returns a store that sends its requests through `client`. `credentials`, `pause`, `now` (a
/// monotonic clock) and `wall_time` must be set. `open_object_store` builds `access` from the
/// settings.
[[nodiscard]] std::unique_ptr<object_store>
make_s3_store(s3_access access, std::unique_ptr<actors::web_client> client);

} // namespace troupe::storage

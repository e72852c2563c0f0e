/// Provides and reloads the TLS *server* certificates that the Redis, HTTP and SQL ports present.
#pragma once

#include "actors/base/log.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/net/tls_io.hpp"
#include "actors/parts/part.hpp"

#include <chrono>
#include <condition_variable>
#include <filesystem>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace troupe::router {

/// Certificates from PEM files. Reads their files again when they change, with a thread of
/// its own, because a slow disk must not delay requests.
class certificate_files : public noncopyable {
public:
  /// Loads `paths`, and checks them for changes every `interval`. Fails as
  /// `tls_certificates::load`.
  [[nodiscard]] static expected<std::unique_ptr<certificate_files>> open(
    const std::vector<std::string>& paths, std::chrono::milliseconds interval,
    const logger& log);

  certificate_files(
    std::vector<std::string> paths, std::chrono::milliseconds interval, logger log,
    std::shared_ptr<const actors::tls_certificates> first);
  ~certificate_files();

  /// Returns the latest certificates, for a new connection. Thread-safe.
  [[nodiscard]] std::shared_ptr<const actors::tls_certificates> current() const;

private:
  using times = std::vector<std::filesystem::file_time_type>;

  void run();
  void look();
  [[nodiscard]] times times_of_files() const;

  const std::vector<std::string> paths_;
  const std::chrono::milliseconds interval_;
  logger log_;
  times read_at_; // The files' modification times at the last read.
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::shared_ptr<const actors::tls_certificates> current_;
  bool ended_ = false;
  std::thread thread_;
};

/// Returns a function that yields the certificates for a new connection, as the settings
/// `tls.certificates` and `tls.automatic` say. Empty: no TLS. Fails with ec::invalid_config if a
/// file is unusable, or if `tls.automatic` lacks the cluster key (the nodes' shared secret).
[[nodiscard]] expected<std::function<std::shared_ptr<const actors::tls_certificates>()>>
client_certificates(const parts::environment& in);

} // namespace troupe::router

/// The TLS certificate that a node issues for its own ports, signed by the cluster's built-in CA.
/// It exists only in memory. It is renewed when a client connects, so an idle node has no timer,
/// and a machine that has slept never shows an expired one.
#pragma once

#include "actors/base/log.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/base/secret.hpp"
#include "actors/net/tls_io.hpp"
#include "cluster/authority/authority.hpp"
#include "cluster/keys/tls_channel.hpp"

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace troupe::cluster {

struct own_certificate_settings {
  std::string node;               ///< The node's name.
  std::vector<std::string> hosts; ///< From the configuration. Invalid ones are left out.
  std::chrono::seconds life{};    ///< How long each certificate is valid.

  /// Returns further hosts, which can change. Runs at the start, and then on another thread.
  std::function<std::vector<std::string>()> find_hosts;
  /// The minimum time between calls of `find_hosts`, which runs only while clients connect.
  std::chrono::seconds find_interval{};
};

/// Holds and renews the certificate. Create it with `open`. Thread-safe.
class own_certificate : public noncopyable {
public:
  /// Makes the first certificate. Fails with ec::system.
  /// @pre `keys` has the cluster key (from which the CA derives), and outlives calls of `current`.
  [[nodiscard]] static expected<std::shared_ptr<own_certificate>>
  open(const tls_keys& keys, own_certificate_settings settings, logger log);

  own_certificate(const tls_keys& keys, own_certificate_settings settings, logger log);
  ~own_certificate();

  /// Returns the certificate for a new connection. A renewal, if due, costs about two handshakes.
  /// Never null: a failed renewal is logged, and the old certificate stays.
  [[nodiscard]] std::shared_ptr<const actors::tls_certificates> current();

private:
  [[nodiscard]] std::vector<std::string> all_hosts() const;
  [[nodiscard]] error renew(std::int64_t now);
  void watch_hosts();

  const tls_keys& keys_;
  const own_certificate_settings settings_;
  logger log_;

  std::mutex mutex_; // Guards all that follows.
  std::condition_variable wake_;
  std::vector<std::string> hosts_;
  std::int64_t hosts_asked_at_ = 0;
  bool hosts_wanted_ = false;
  bool ended_ = false;
  secret seed_; // `authority_` is derived from it.
  certificate_authority authority_;
  certificate_spec order_; // The last one.
  std::shared_ptr<const actors::tls_certificates> current_;
  std::int64_t failed_at_ = 0;
  std::thread thread_;
};

/// Returns localhost, the host name and the addresses of the interfaces, in a stable order. Uses
/// no DNS, but can wait for the kernel while interfaces change.
[[nodiscard]] std::vector<std::string> hosts_of_machine();

} // namespace troupe::cluster

/// Keeps the TLS certificates of a node's load balancer up to date. One thread reads files and the
/// catalog (the cluster's replicated metadata), and raises alerts. A second thread, which starts
/// with the first site (virtual host) that has `tls = "auto"`, orders certificates by ACME. All
/// public functions are thread-safe, and none blocks except the constructor and `release`.
#pragma once

#include "actors/base/metrics.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/parts/journal_note.hpp"
#include "cluster/keys/tls_channel.hpp"
#include "router/front/certificates/orderer.hpp"
#include "router/front/certificates/store_io.hpp"
#include "router/front/proxy/site_certificates_io.hpp"

#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace troupe::router::front {

/// A command for the catalog. `done` may be called on any thread, or never if the node stops.
struct catalog_call {
  storage::catalog_command command;
  duration deadline{};
  std::function<void(const expected<storage::catalog_reply>&)> done{};
};

/// What the manager needs of its node. Everything pointed to must be valid until `release`.
struct manager_environment {
  const actors::actor_context* context = nullptr;
  const cluster::tls_keys* keys = nullptr; ///< Encrypt stored secrets. Null: no key.
  std::shared_ptr<parts::alerts> alerts;
  std::function<void(catalog_call)> catalog;
  parts::journal_writer journal; ///< Writes to the cluster's event log.
  std::string node;              ///< This node's name.
  bool has_tls_port = false;
  std::vector<std::string> files;             ///< `front.certificates`
  std::chrono::milliseconds files_interval{}; ///< How often the files are read again.
  certificate_config config;
  acme_config acme;
};

class certificate_manager final : public site_certificates, private orderer_node {
public:
  /// Reads the files of `front.certificates`.
  explicit certificate_manager(manager_environment in);
  ~certificate_manager() { release(); }

  /// Why the constructor could not use the files, or none.
  [[nodiscard]] const error& first_mistake() const { return first_mistake_; }

  void sites_are(const std::vector<site>& sites) override;
  [[nodiscard]] bool has_caught_up() const override;
  [[nodiscard]] std::shared_ptr<const actors::tls_certificates> current() const override;
  [[nodiscard]] std::string challenge(std::string_view token) const override;

  /// Sets the catalog's TLS entries, and serves their ACME challenge at once. Returns its token.
  std::string entries_are(tls_entries entries);

  /// Sets the challenge tokens that the cluster's load balancers report serving, one for each.
  void served_are(std::set<std::string> tokens);

  /// The certificates in this node's files.
  [[nodiscard]] std::vector<known_certificate> of_files() const;

  /// Re-encrypts the secrets that still use former cluster keys, then calls `done`. Call it before
  /// the node leaves and forgets those keys. Tries until shortly before `deadline`; logs a failure.
  void leave(duration deadline, const std::function<void()>& done);

  /// Ends the threads, within about a second.
  void release();

private:
  struct inputs {
    std::shared_ptr<const std::vector<site>> sites
      = std::make_shared<std::vector<site>>();
    std::shared_ptr<const tls_entries> entries; // Null: the catalog is not known yet.

    friend bool operator==(const inputs&, const inputs&) = default;
  };

  struct departure {
    time_point end;
    std::function<void()> done;
  };

  void keep();
  void depart(const departure& x, const tls_entries& entries);
  [[nodiscard]] error reseal(const std::string& key, time_point end);
  [[nodiscard]] expected<storage::catalog_reply>
  ask_catalog_until(const storage::catalog_command& x, time_point end);
  void look(const inputs& x);
  void publish(const std::vector<site>& sites, std::vector<secret> tickets);
  void maintain(const tls_entries& entries, const std::set<std::string>& automatic);
  void report(const inputs& x, const std::set<std::string>& automatic);
  void order_certificates();

  expected<storage::catalog_reply>
  ask_catalog(const storage::catalog_command& x) override;
  expected<actors::web_response> fetch(const actors::web_request& x) override;
  bool sleep(duration length) override;
  [[nodiscard]] time_point now() const override { return in_.context->clock->now(); }
  [[nodiscard]] wall_point wall_time() const override {
    return in_.context->clock->wall_time();
  }
  sealer seals() override;
  [[nodiscard]] bool is_changing_keys() const override;
  [[nodiscard]] bool is_served(const std::string& token) const override;
  void order_begins(const std::string& host) override;
  void order_ended(const certificate_record& result) override;

  const manager_environment in_;
  error first_mistake_;

  mutable std::mutex current_mutex_; // Guards the next two, which the ports read.
  std::shared_ptr<const actors::tls_certificates> current_;
  acme_challenge challenge_;

  mutable std::mutex mutex_; // Guards this group.
  std::condition_variable wake_;
  inputs inputs_;
  inputs published_;
  sealer sealer_;
  std::set<std::string> served_;
  std::vector<known_certificate> known_;
  std::string order_failure_;
  std::optional<departure> departure_;
  bool ended_ = false;

  // Only the first thread uses these.
  certificate_store store_;
  std::shared_ptr<const std::vector<site>> sites_read_;
  time_point reads_at_{};
  time_point maintains_at_{};
  std::vector<secret> tickets_;
  std::vector<bool> validity_; // Which of `known_` were valid when published.
  std::map<metric_labels, std::shared_ptr<gauge>> gauges_;
  std::set<std::pair<std::string, std::string>> raised_; // Conditions and subjects.

  std::unique_ptr<actors::web_client> web_; // Only the second thread uses it.
  std::thread orders_;
  std::thread thread_;
};

} // namespace troupe::router::front

/// Keeps the public keys of the JWT issuers that have a `jwks_uri` up to date.
/// The fetcher has its own thread, which starts with the first such issuer. Each node fetches for
/// itself, so it accepts tokens even while the cluster's configuration store is unavailable.
#pragma once

#include "actors/base/disk.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/parts/alerts.hpp"
#include "cluster/keys/client_keys.hpp"
#include "router/issuers/fetch_plan.hpp"
#include "router/issuers/stored_keys.hpp"

#include <atomic>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

namespace troupe::router {

/// What the fetcher needs of its node. Everything pointed to must be valid until `release`.
struct fetcher_environment {
  const actors::actor_context* context = nullptr;
  std::shared_ptr<cluster::client_gate> gate; ///< Checks tokens; gets the keys.
  disk* data = nullptr;                  ///< The data directory, which caches the keys.
  std::shared_ptr<parts::alerts> alerts; ///< Told when fetches keep failing.
  std::string node;                      ///< This node's name, for alerts.
  cluster::token_config config;
};

class key_fetcher : public noncopyable {
public:
  /// Passes the keys stored by an earlier run to `gate`, which checks tokens. Blocks on the disk.
  explicit key_fetcher(fetcher_environment in);
  ~key_fetcher() { release(); }

  /// Ends the thread, within about a second.
  void release();

private:
  void load();
  void issuers_changed(const std::vector<cluster::token_issuer>& issuers);
  void key_missed(const std::string& url);
  void run();
  void use(const key_source& from, const fetched_keys& x);
  void store();
  void report(const std::vector<fetch_plan::failure>& failures);

  const fetcher_environment in_;
  std::atomic<bool> ended_ = false;

  std::mutex mutex_; // Guards the next two. Never held while the issuers are used.
  fetch_plan plan_;
  bool plan_changed_ = false;
  std::condition_variable wake_;

  // Only the thread uses these, once it runs.
  stored_key_sets sets_;
  std::string stored_; // The content of the file.
  std::set<std::string> alerted_;
  std::thread thread_;
};

} // namespace troupe::router

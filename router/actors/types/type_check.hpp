/// Keeps a service from misreading stored data: compares its Protobuf types with the schema
/// *records* in the catalog (the cluster's metadata store). The service is held (gets no calls)
/// until its types are recorded. So no data of an unknown type is written, and of two conflicting
/// programs only one starts. While the catalog has no master, a replica's record will do if it has
/// these types already. If no replica answers, so will the record that this node has read last.
///
/// The check is repeated every minute, because a restore or `types.allow_change` can replace a
/// record. A difference is then an alert: ending the node would end all nodes at once.
#pragma once

#include "actors/base/config_key.hpp"
#include "actors/base/log.hpp"
#include "actors/parts/alerts.hpp"
#include "router/calls/service.hpp"

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace troupe::router {

/// The `[types]` section of the configuration.
struct types_config {
  std::vector<std::string> allow_change; ///< Types whose records may be overwritten.

  [[nodiscard]] static const std::vector<config_key>& keys();
};

/// A callback that stops a node whose types are incompatible. Other modules look it up by its type.
struct refuse_program {
  /// Lets the node leave its cluster, and end with this error. Safe from any thread.
  std::function<void(const error&)> because;
};

/// The schema that this program declares for one table or entity type (persistent actor).
struct declared_types {
  std::string key;    ///< The catalog key, such as "types/shop.Item".
  std::string record; ///< This program's schema, encoded by `declare_types`.
};

/// The records that a node has last had from the master of the catalog.
struct known_types {
  using by_key = std::map<std::string, std::string>;

  by_key records{};
  /// Persists the records for the next start. Called in any thread, under a lock.
  std::function<void(const by_key&)> store = [](const by_key&) {};
};

/// The checks of one node. Thread-safe.
class type_checks {
public:
  type_checks(
    types_config config, logger log, std::shared_ptr<parts::alerts> alerts,
    refuse_program refuse, known_types known = {})
      : config_{std::move(config)}, log_{std::move(log)}, alerts_{std::move(alerts)},
        refuse_{std::move(refuse)}, known_{std::move(known)} {}

  /// Lists the service in `unchecked`, until it passes its check or `dismiss` is called.
  void expect(const std::string& service);
  void dismiss(const std::string& service);
  [[nodiscard]] std::vector<std::string> unchecked() const;

  /// Starts the check. Calls `runtime.resume()` if the types are compatible, else stops the node.
  /// @pre Called in the actor behind `runtime`, which this object outlives.
  void
  check(service_runtime& runtime, std::string service, std::vector<declared_types> all);

  /// Like `check`, for an external gRPC server, whose types must not stop the node. If they differ,
  /// the service stays held and has an alert, until `forget_server`.
  void check_server(service_runtime& runtime, std::string service, declared_types types);
  void forget_server(const std::string& service);

private:
  class service_check;

  [[nodiscard]] bool knows(const declared_types& x) const;
  void remember(const std::string& key, const std::string& record);

  const types_config config_;
  const logger log_;
  const std::shared_ptr<parts::alerts> alerts_;
  const refuse_program refuse_;
  mutable std::mutex mutex_;
  std::set<std::string> unchecked_;
  known_types known_;
};

} // namespace troupe::router

/// Lets clients watch an entity (a persistent actor) through a streaming RPC. Not thread-safe.
/// The method's handler is a *view*: it replies once, and changes nothing. It runs as an ordinary
/// call when a stream opens and after each stored change. A reply that differs from the one before
/// is the next message. So a stream shows only stored states, holds no other call up, and skips
/// states while its reader lags. Streams with the same request and metadata share their calls.
#pragma once

#include "router/calls/service.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <tuple>

namespace troupe::router {

class entity_watches : public std::enable_shared_from_this<entity_watches> {
public:
  explicit entity_watches(service_runtime& runtime) : runtime_{runtime} {}

  /// Makes `method` a streaming method, with its handler as the view. `key_field` is the number of
  /// the request field with the entity's key. @pre a `std::shared_ptr` owns this object.
  void serve(method_definition& method, std::uint32_t key_field);

  /// Schedules the views of the entity `key` after a stored change. Runs no app code itself.
  void changed(const std::string& key);

private:
  class view;
  class watcher;

  /// The key of the entity, the method, the request, and the attachments.
  using view_name = std::tuple<std::string, std::string, std::string, attachments>;

  service_runtime& runtime_;
  std::map<view_name, std::weak_ptr<view>> views_;
  std::uint64_t calls_count_ = 0;
};

} // namespace troupe::router

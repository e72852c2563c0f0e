/// The cache on one loop of the front. Owns the fetches that began there.
#pragma once

#include "router/front/cache/shared_cache_io.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <unordered_set>

namespace troupe::router::front {

class cache_fetch;

class loop_cache final : public cache_of_loop {
public:
  /// @pre the references outlive it.
  loop_cache(shared_cache& shared, actors::event_loop& loop)
      : shared_{shared}, loop_{loop} {}

  [[nodiscard]] std::unique_ptr<http_exchange>
  begin(cache_client& client, route_walk& walk, std::string& status) override;
  [[nodiscard]] bool note(
    const request_head& request, const response_start& response,
    std::string& rest) override;

  /// Purges what a response names in `purge_field`. Returns whether it has that field.
  bool purge_as_told(std::string_view fields);

  /// Whether a fetch may run without a client.
  [[nodiscard]] bool has_room_for_fetch() const;
  void keep(std::shared_ptr<cache_fetch> x) { fetches_.insert(std::move(x)); }
  void drop(const std::shared_ptr<cache_fetch>& x) { fetches_.erase(x); }

  [[nodiscard]] shared_cache& shared() const { return shared_; }
  [[nodiscard]] actors::event_loop& loop() const { return loop_; }

  // For the request that is being treated. They keep their memory.
  std::string key;
  std::string fields;

private:
  shared_cache& shared_;
  actors::event_loop& loop_;
  std::unordered_set<std::shared_ptr<cache_fetch>> fetches_;
};

} // namespace troupe::router::front

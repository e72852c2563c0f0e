/// Typed calls of the demo shop's service `mall.Inventory`. Subclasses send them to a real or a
/// simulated cluster.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "apps/base/connection.hpp"
#include "apps/mall/stock.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace troupe::mall {

class inventory_calls : public noncopyable {
public:
  virtual ~inventory_calls() = default;

  // `stock` reads an item's stock (none: not on sale); `initial` first puts that many on sale.
  // `reserve` places the order with the id `name`; `find_order` reads it. Each calls `done` once.

  // Retries are safe: an item on sale ignores `initial`, and an order counts once.
  void stock(
    const std::string& item, std::optional<std::uint64_t> initial,
    std::function<void(expected<std::optional<mall::stock>>)> done);
  void reserve(
    const std::string& item, const std::string& name, const order& what,
    std::function<void(expected<reservation>)> done);
  void find_order(
    const std::string& item, const std::string& name,
    std::function<void(expected<std::optional<order>>)> done);

private:
  /// Calls a method of the inventory. Request and reply are Protobuf.
  virtual void call(
    const char* method, std::string request,
    std::function<void(expected<std::string>)> done)
    = 0;
};

/// Calls the inventory from outside the cluster, through any live node. Call `connect` first. Use
/// it from one thread; the `done` callbacks run on the client's own threads.
class mall_client final : public inventory_calls {
public:
  /// Connects to the node at `address`, and learns of the others. Fails as `connection::connect`.
  [[nodiscard]] error connect(const std::string& address);

  /// The node that is connected to.
  [[nodiscard]] std::string node_name() const;

  /// The addresses of the nodes that were alive at `connect`. The connected node comes last.
  [[nodiscard]] const std::vector<std::string>& nodes() const { return nodes_; }

private:
  void call(
    const char* method, std::string request,
    std::function<void(expected<std::string>)> done) override;
  void learn(const std::string& connected);

  apps::connection client_;
  std::vector<std::string> nodes_;
};

} // namespace troupe::mall

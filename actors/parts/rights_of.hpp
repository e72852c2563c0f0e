/// Access control: looks up the permissions that restrict a client within the role of its key.
#pragma once

#include "actors/access/rights.hpp"
#include "actors/parts/locator.hpp"

#include <memory>
#include <string_view>

namespace troupe::parts {

/// Returns the rights of the client with the authenticated `name`; null means all rights of its
/// role. `name` is empty if the client needs no key or has the cluster key (the nodes' secret).
/// `on` is the node's service locator, which holds the `rights_store`; it may be null.
[[nodiscard]] inline actors::rights_ptr
rights_of(std::string_view name, const locator* on) {
  const auto book
    = on != nullptr ? on->get<std::shared_ptr<actors::rights_store>>() : nullptr;
  return book ? book->of(name) : nullptr;
}

/// Returns the rights of the authenticated client `who`, considering the groups in its token too.
[[nodiscard]] inline actors::rights_ptr
rights_of(const actors::peer_proof& who, const locator* on) {
  const auto book
    = on != nullptr ? on->get<std::shared_ptr<actors::rights_store>>() : nullptr;
  return book ? book->of(who.name, who.groups) : nullptr;
}

} // namespace troupe::parts

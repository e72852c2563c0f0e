/// Finds out what a client of this node may do.
#pragma once

#include "actors/access/rights.hpp"
#include "actors/parts/locator.hpp"

#include <memory>
#include <string_view>

namespace troupe::parts {

/// Looks up a client in the `rights_store` of `on`, which may be null. A null result means all
/// rights of the client's role. `name` is the authenticated name; it is empty if the client needs
/// no key or has the cluster key.
[[nodiscard]] inline actors::rights_ptr
rights_of(std::string_view name, const locator* on) {
  const auto book
    = on != nullptr ? on->get<std::shared_ptr<actors::rights_store>>() : nullptr;
  return book ? book->of(name) : nullptr;
}

/// Also considers the groups that the client's token has.
[[nodiscard]] inline actors::rights_ptr
rights_of(const actors::peer_proof& who, const locator* on) {
  const auto book
    = on != nullptr ? on->get<std::shared_ptr<actors::rights_store>>() : nullptr;
  return book ? book->of(who.name, who.groups) : nullptr;
}

} // namespace troupe::parts

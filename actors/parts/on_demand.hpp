/// Lazy start: a part (module) that only answers rpcs can start its actors at the first rpc.
#pragma once

#include "actors/parts/part.hpp"

#include <functional>
#include <map>
#include <string>

namespace troupe::parts {

/// The parts that have not started yet, by name. The node fills in the start functions. Use it only
/// on the node's event loop.
struct unused_parts {
  std::map<std::string, std::function<void()>> starts;
};

/// Defers the start of the actors of `part` until `demand`. Call it in `part::children`.
inline void start_on_demand(locator& of, const std::string& part) {
  auto all = of.get<unused_parts>();
  all.starts.try_emplace(part);
  of.put(all);
}

/// Starts the deferred actors of `part`, if the node is ready. Their handles are then in `of`.
inline void demand(locator& of, const std::string& part) {
  auto all = of.get<unused_parts>();
  if (const auto found = all.starts.extract(part); found && of.get<health>().ready) {
    of.put(all);
    found.mapped()();
  }
}

} // namespace troupe::parts

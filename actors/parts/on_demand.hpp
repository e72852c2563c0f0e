/// Lets a part that only answers rpcs start its actors with the first one.
#pragma once

#include "actors/parts/part.hpp"

#include <functional>
#include <map>
#include <string>

namespace troupe::parts {

/// The parts that have not started yet. It is used only on the node's loop. The node adds the functions.
struct unused_parts {
  std::map<std::string, std::function<void()>> starts;
};

/// For `part::children`: these start only with `demand`.
inline void start_on_demand(locator& of, const std::string& part) {
  auto all = of.get<unused_parts>();
  all.starts.try_emplace(part);
  of.put(all);
}

/// Afterwards the actors of the part are in the locator, if the node is ready.
inline void demand(locator& of, const std::string& part) {
  auto all = of.get<unused_parts>();
  if (const auto found = all.starts.extract(part); found && of.get<health>().ready) {
    of.put(all);
    found.mapped()();
  }
}

} // namespace troupe::parts

#include "router/sessions/session_stores.hpp"

#include "actors/base/text.hpp"

#include <utility>

namespace troupe::router {

storage::store_opener session_stores::watch(storage::store_opener open) {
  return [this, open = std::move(open)](
           const std::string& directory, storage::store_number number) {
    auto result = open(directory, number);
    if (result) {
      const auto lock = std::lock_guard{mutex_};
      std::erase_if(stores_, [](const auto& x) { return x.second.expired(); });
      stores_.insert_or_assign(std::pair{directory, number}, *result);
    }
    return result;
  };
}

std::shared_ptr<const storage::store> session_stores::find(shard_id shard) const {
  const auto name = "/shard-" + to_string(shard) + "-";
  const auto lock = std::lock_guard{mutex_};
  for (const auto& [where, rows] : stores_)
    if (has_substring(where.first, name))
      if (auto result = rows.lock())
        return result;
  return nullptr;
}

} // namespace troupe::router

/// Searches in containers, without the comparison with `end()`.
#pragma once

#include <algorithm>

namespace troupe {

template <class Items, class T>
[[nodiscard]] constexpr bool has_element(const Items& items, const T& wanted) {
  return std::find(items.begin(), items.end(), wanted) != items.end();
}

/// Returns a pointer to the value of `key` in `map`, or null.
template <class Map, class Key = typename Map::key_type>
[[nodiscard]] auto* find_or_null(Map& map, const Key& key) {
  const auto found = map.find(key);
  return found == map.end() ? nullptr : &found->second;
}

/// Returns a copy of the value of `key` in `map`, or `otherwise`.
template <class Map, class Key = typename Map::key_type>
[[nodiscard]] auto
find_or(const Map& map, const Key& key, const typename Map::mapped_type& otherwise = {}) {
  const auto found = map.find(key);
  return found == map.end() ? otherwise : found->second;
}

} // namespace troupe

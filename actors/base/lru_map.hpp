/// A hash map that keeps its entries in the order of their last use.
///
/// It evicts nothing by itself, because owners limit different things: entries, bytes or age.
/// An entry keeps its address until it is erased. Not thread-safe. All operations are O(1).
#pragma once

#include "actors/base/noncopyable.hpp"

#include <cstddef>
#include <list>
#include <string>
#include <string_view>
#include <type_traits>
#include <unordered_map>
#include <utility>

namespace troupe {

template <class Key, class Value>
class lru_map : public noncopyable {
public:
  using entry = std::pair<const Key, Value>;
  /// The key type of look-ups. It is a view for strings, so that the index needs no second copy.
  using key_view
    = std::conditional_t<std::is_same_v<Key, std::string>, std::string_view, Key>;

  /// Returns the value, or null. Counts as a use.
  [[nodiscard]] Value* find(key_view key) {
    const auto found = index_.find(key);
    if (found == index_.end())
      return nullptr;
    entries_.splice(entries_.begin(), entries_, found->second);
    return &found->second->second;
  }

  /// Returns the value, or null. Does not count as a use.
  [[nodiscard]] const Value* peek(key_view key) const {
    const auto found = index_.find(key);
    return found == index_.end() ? nullptr : &found->second->second;
  }

  /// Adds or replaces an entry, which becomes the most recently used one.
  Value& put(Key key, Value value) {
    erase(key);
    entries_.emplace_front(std::move(key), std::move(value));
    index_.emplace(entries_.front().first, entries_.begin());
    return entries_.front().second;
  }

  void erase(key_view key) {
    if (const auto node = index_.extract(key))
      entries_.erase(node.mapped());
  }

  /// Returns the least recently used entry.
  /// @pre the map is not empty.
  [[nodiscard]] const entry& oldest() const { return entries_.back(); }
  void erase_oldest() { erase(oldest().first); }

  void clear() {
    index_.clear();
    entries_.clear();
  }

  [[nodiscard]] std::size_t size() const { return entries_.size(); }
  [[nodiscard]] bool empty() const { return entries_.empty(); }

  /// Iterates from the most recently used entry.
  [[nodiscard]] auto begin() const { return entries_.begin(); }
  [[nodiscard]] auto end() const { return entries_.end(); }

private:
  std::list<entry> entries_;
  std::unordered_map<key_view, typename std::list<entry>::iterator> index_;
};

} // namespace troupe

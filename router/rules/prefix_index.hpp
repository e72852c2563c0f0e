/// Finds which of many prefixes a text begins with, to look up routing rules by a request's field.
/// Immutable once built. A lookup costs one binary search.
#pragma once

#include <cstddef>
#include <limits>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

class prefix_index {
public:
  /// Maps each prefix to numbers, such as the indexes of rules.
  using prefixes = std::map<std::string, std::vector<std::size_t>>;

  prefix_index() = default;
  explicit prefix_index(const prefixes& all);

  [[nodiscard]] bool empty() const { return entries_.empty(); }

  /// Calls `visit(number)` for each number of each stored prefix of `text`.
  template <class Visit>
  void find(std::string_view text, Visit visit) const {
    for (auto i = last_of(text); i != none; i = entries_[i].shorter)
      for (const auto number : entries_[i].numbers)
        visit(number);
  }

private:
  static constexpr auto none = std::numeric_limits<std::size_t>::max();

  struct entry {
    std::string text;
    std::vector<std::size_t> numbers;
    std::size_t shorter = none; // The entry of the longest proper prefix of `text`.
  };

  /// Returns the index of the longest stored prefix of `text`, or `none`.
  [[nodiscard]] std::size_t last_of(std::string_view text) const;

  std::vector<entry> entries_; // Ascending.
};

} // namespace troupe::router

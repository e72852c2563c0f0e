/// Counts the marks (actors/base/marks.hpp) that a simulated run reaches.
#pragma once

#include "actors/base/marks.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace troupe::lab {

/// A number for each name of a mark.
using mark_counts = std::map<std::string, std::uint64_t>;

/// The names of all marks in this program.
[[nodiscard]] std::set<std::string_view> all_marks();

/// Observes all marks while it exists, and lets the code take its usual paths.
class mark_tally : public mark_observer {
public:
  virtual ~mark_tally() = default;

  void reached(const mark_site& x) override { count(x); }
  [[nodiscard]] double buggify(const mark_site&) override { return 0; }

  [[nodiscard]] mark_counts counts() const { return {counts_.begin(), counts_.end()}; }

protected:
  /// Returns how often the mark has been reached, including this time.
  std::uint64_t count(const mark_site& x) { return ++counts_[x.name()]; }

private:
  std::map<std::string_view, std::uint64_t> counts_;
};

} // namespace troupe::lab

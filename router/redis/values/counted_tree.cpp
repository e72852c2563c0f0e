// Reads of a tree. Changes are in `tree_editor.cpp`.
#include "router/redis/values/counted_tree.hpp"

#include "router/redis/values/tree_path.hpp"
#include "storage/model/families.hpp"

#include <algorithm>
#include <utility>

#include <boost/container/small_vector.hpp>

namespace troupe::router::redis {

namespace {

/// A visit asks for so many lacking rows, plus as many as the tree has found. So the rows double
/// with each round, and a visit that stops early has loaded at most twice as many as it needs.
constexpr auto tree_rows_asked_min = std::uint64_t{256};

} // namespace

/// One call of `counted_tree::visit`.
class tree_walk {
public:
  const counted_tree& tree;
  std::uint64_t from;
  std::uint64_t to;
  tree_direction direction;
  const tree_visitor& visitor;

  /// Returns whether to continue.
  [[nodiscard]] bool
  through(std::string_view page, std::size_t level, std::uint64_t rank) const {
    struct place {
      std::size_t at;
      std::uint64_t rank;
    };
    auto backward = boost::container::small_vector<place, 64>{};
    for (auto in = tree_page_reader{page}; !in.at_end() && rank < to;) {
      const auto here = place{in.at(), rank};
      rank += in.skip(level == 0);
      if (rank <= from)
        continue;
      if (direction == tree_direction::backward)
        backward.push_back(here);
      else if (!into({page, here.at}, level, here.rank))
        return false;
    }
    return std::all_of(backward.rbegin(), backward.rend(), [&](const place& x) {
      return into({page, x.at}, level, x.rank);
    });
  }

private:
  [[nodiscard]] bool into(
    std::pair<std::string_view, std::size_t> entry, std::size_t level,
    std::uint64_t rank) const {
    if (tree.lacking_count_ >= tree_rows_asked_min + tree.found_count_)
      return false;
    auto in = tree_page_reader{entry.first, entry.second};
    if (level == 0) {
      const auto key = in.text();
      return visitor(tree_entry{tree, rank, key, in.text()});
    }
    const auto below = tree.read_row(in.child().row);
    return !below || through(*below, level - 1, rank);
  }
};

std::string_view tree_entry::key() const { return tree_->whole(key_); }

std::string_view tree_entry::value() const { return tree_->whole(value_); }

counted_tree::counted_tree(
  tree_family& family, std::string_view prefix, std::string_view root)
    : family_{&family}, prefix_{prefix}, root_{root} {
  constexpr auto height_max
    = std::uint64_t{64}; // Bounds the recursion, whatever the bytes are.
  auto in = tree_page_reader{root_};
  height_ = std::min(in.number(), height_max);
  last_row_ = in.number();
  page_at_ = in.at();
  while (!in.at_end())
    size_ += in.skip(height_ == 0);
}

std::string counted_tree::key_of_row(std::uint64_t row) const {
  auto result = family_->id();
  result += prefix_;
  put_packed(result, row);
  return result;
}

std::optional<std::string_view> counted_tree::read_row(std::uint64_t row) const {
  const auto result = family_->rows().find_part(key_of_row(row));
  ++(result ? found_count_ : lacking_count_);
  return result;
}

std::string_view counted_tree::whole(const tree_text& x) const {
  return x.row == 0 ? x.start : read_row(x.row).value_or(x.start);
}

int counted_tree::compare(const tree_text& x, std::string_view key) const {
  if (x.row == 0)
    return x.start.compare(key);
  if (const auto order = x.start.compare(key.substr(0, x.start.size())); order != 0)
    return order;
  return key.size() == x.start.size() ? 1 : whole(x).compare(key);
}

std::optional<tree_entry> counted_tree::at(std::uint64_t rank) const {
  if (rank >= size_)
    return std::nullopt;
  const auto path = tree_path::to_rank(*this, rank);
  auto in = tree_page_reader{path.leaf, path.offset_of(rank)};
  if (in.at_end())
    return std::nullopt;
  const auto key = in.text();
  return tree_entry{*this, rank, key, in.text()};
}

void counted_tree::visit(
  std::uint64_t from, std::uint64_t to, tree_direction direction,
  const tree_visitor& visitor) const {
  if (from < std::min(to, size_))
    static_cast<void>( // The visitor knows whether it has stopped.
      tree_walk{*this, from, to, direction, visitor}.through(root_page(), height_, 0));
}

counted_tree::key_place counted_tree::place_of(std::string_view key) const {
  const auto path = tree_path::to_key(*this, key);
  auto rank = path.first_rank;
  for (auto in = tree_page_reader{path.leaf}; !in.at_end(); ++rank) {
    const auto here = in.text();
    const auto value = in.text();
    const auto order = compare(here, key);
    if (order == 0)
      return {rank, tree_entry{*this, rank, here, value}};
    if (order > 0)
      break;
  }
  return {rank};
}

std::optional<tree_entry> counted_tree::find(std::string_view key) const {
  return place_of(key).entry;
}

std::uint64_t counted_tree::lower_bound(std::string_view key) const {
  return place_of(key).rank;
}

std::uint64_t counted_tree::upper_bound(std::string_view key) const {
  const auto place = place_of(key);
  return place.rank + (place.entry ? 1 : 0);
}

void counted_tree::forget() {
  root_.clear();
  page_at_ = 0;
  height_ = 0;
  last_row_ = 0;
  size_ = 0;
}

// -- tree_value

tree_value::tree_value(
  live_rows& rows, std::string_view key, std::uint8_t small_type, std::uint8_t owner_type)
    : tree_value{rows, key, small_type, owner_type, rows.find(key)} {}

tree_value::tree_value(
  live_rows& rows, std::string_view key, std::uint8_t small_type, std::uint8_t owner_type,
  const std::optional<storage::row_ref>& found)
    : key_{key}, small_type_{small_type}, owner_type_{owner_type},
      is_other_{found && found->type != small_type && found->type != owner_type},
      expire_at_ms_{found ? found->expire_at_ms : 0},
      family_{rows, found && !is_other_ ? storage::family_of(*found) : ""},
      tree_{
        family_, "t",
        found && !is_other_ ? found->bytes.substr(family_.id().size()) : ""} {}

void tree_value::save() {
  if (tree_.empty())
    return remove();
  auto bytes = std::string{};
  bytes.reserve(family_.id().size() + tree_.root().size());
  bytes.append(family_.id()).append(tree_.root());
  rows().put(
    key_,
    {family_.exists() ? owner_type_ : small_type_, 0, expire_at_ms_, std::move(bytes)});
}

void tree_value::remove() {
  rows().remove(key_);
  start_over();
  expire_at_ms_ = 0;
}

} // namespace troupe::router::redis

#include "router/redis/values/counted_tree.hpp"

#include "storage/model/families.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include <boost/container/small_vector.hpp>

namespace troupe::router::redis {

/// An inner page, and the entry of it that the path follows.
struct tree_step {
  std::string_view page{};
  std::size_t previous_at = 0; ///< The offset of the entry before, if there is one.
  std::size_t at = 0;
  std::size_t end = 0;
  tree_child child{};

  [[nodiscard]] bool is_first() const { return at == 0; }
  [[nodiscard]] bool is_last() const { return end >= page.size(); }
};

/// The pages from the root to one leaf. Valid until the tree changes.
class tree_path {
public:
  /// A rank behind all entries leads to the last leaf.
  [[nodiscard]] static tree_path to_rank(const counted_tree& tree, std::uint64_t rank);
  [[nodiscard]] static tree_path to_key(const counted_tree& tree, std::string_view key);

  [[nodiscard]] bool is_leftmost() const;
  [[nodiscard]] bool is_rightmost() const;

  /// Returns where the entry with this rank begins in the leaf.
  [[nodiscard]] std::size_t offset_of(std::uint64_t rank) const;

  boost::container::small_vector<tree_step, 6> steps; ///< From the root on.
  std::string_view leaf;
  std::uint64_t first_rank = 0; ///< The first rank in the leaf.
  std::uint64_t end_rank = 0;
  /// Keys from this one on belong to later leaves. None: there are no later leaves.
  std::optional<tree_text> limit;
  /// If not, `leaf` is empty, and the ranks and the limit are those of the lacking page.
  bool is_complete = true;

private:
  template <class IsBehind>
  static tree_path descend(const counted_tree& tree, IsBehind is_behind);
};

/// @param is_behind takes the first rank and the bound of a child. Returns whether the target is
///   in that child or a later one.
template <class IsBehind>
tree_path tree_path::descend(const counted_tree& tree, IsBehind is_behind) {
  tree_path result; // Braces would fill the room for all steps with zeros.
  result.end_rank = tree.size_;
  auto page = tree.root_page();
  for (auto level = tree.height_; level > 0; --level) {
    auto in = tree_page_reader{page};
    auto step = tree_step{.page = page, .child = in.child()};
    step.end = in.at();
    while (!in.at_end()) {
      const auto next = in.child();
      if (!is_behind(result.first_rank + step.child.count, next.bound)) {
        result.limit = next.bound;
        break;
      }
      result.first_rank += step.child.count;
      step = {page, step.at, step.end, in.at(), next};
    }
    result.end_rank = result.first_rank + step.child.count;
    result.steps.push_back(step);
    if (level == 1 && !tree.family_->rows().is_reading())
      tree.family_->rows().prefetch_for_revision(tree.key_of_row(step.child.row));
    const auto below = tree.read_row(step.child.row);
    if (!below) {
      result.is_complete = false;
      return result;
    }
    page = *below;
  }
  result.leaf = page;
  return result;
}

tree_path tree_path::to_rank(const counted_tree& tree, std::uint64_t rank) {
  return descend(
    tree, [rank](std::uint64_t first, const tree_text&) { return rank >= first; });
}

tree_path tree_path::to_key(const counted_tree& tree, std::string_view key) {
  return descend(tree, [&](std::uint64_t, const tree_text& bound) {
    return tree.compare(bound, key) <= 0;
  });
}

bool tree_path::is_leftmost() const { return first_rank == 0; }

bool tree_path::is_rightmost() const { return !limit; }

std::size_t tree_path::offset_of(std::uint64_t rank) const {
  if (rank >= end_rank)
    return leaf.size();
  auto in = tree_page_reader{leaf};
  for (auto i = first_rank; i < rank && !in.at_end(); ++i)
    in.skip(true);
  return in.at();
}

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
    return compare_keys(x.start, key);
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

// -- changes

// Each change builds the new bytes of one leaf, and `rewrite` then adapts the
// pages above it.

namespace {

/// A smaller page is merged with a neighbour, if both fit into `tree_merged_bytes_max`. The gap to
/// the size of a full page keeps one entry that comes and goes from splitting and merging each time.
constexpr auto tree_page_bytes_min = tree_page_bytes_max / 4;
constexpr auto tree_merged_bytes_max = tree_page_bytes_max * 3 / 4;

/// Where the tree has grown. At its ends, splits leave full pages behind, because queues and
/// streams never insert into these again.
enum class tree_growth : std::uint8_t { inside, front, back };

/// Where an entry begins, and how many entries of leaves are before it in its page.
struct tree_cut {
  std::size_t at = 0;
  std::size_t previous_at = 0;
  std::uint64_t count = 0;
};

std::string with_stretch_replaced(
  std::string_view page, std::size_t at, std::size_t end, std::string_view bytes) {
  auto result = std::string{};
  result.reserve(page.size() - (end - at) + bytes.size());
  result.append(page.substr(0, at)).append(bytes).append(page.substr(end));
  return result;
}

/// Is enough unless a text is long.
std::size_t room_for_entry(const tree_item& x) {
  constexpr auto length_bytes = std::size_t{2};
  return std::min(x.key.size(), tree_key_bytes_in_page)
         + std::min(x.value.size(), tree_value_bytes_in_page) + 2 * length_bytes;
}

/// Returns where the pieces of a page that is too large begin, and then its end.
std::vector<tree_cut>
cuts_of_page(std::string_view page, bool is_leaf, tree_growth growth) {
  constexpr auto usual_count = std::size_t{32};
  auto all = std::vector<tree_cut>{};
  all.reserve(usual_count);
  all.emplace_back();
  for (auto in = tree_page_reader{page}; !in.at_end();) {
    const auto count = all.back().count + in.skip(is_leaf);
    all.push_back({in.at(), all.back().at, count});
  }
  const auto piece_count = page.size() / tree_merged_bytes_max + 1;
  const auto enough
    = growth == tree_growth::inside ? page.size() / piece_count + 1 : tree_page_bytes_max;
  if (growth == tree_growth::front)
    std::ranges::reverse(all);
  auto result = std::vector<tree_cut>{all.front()};
  const auto size_up_to = [&](const tree_cut& x) {
    return std::max(x.at, result.back().at) - std::min(x.at, result.back().at);
  };
  for (auto i = std::size_t{1}; i + 1 < all.size(); ++i)
    if (size_up_to(all[i]) >= enough || size_up_to(all[i + 1]) > tree_page_bytes_max)
      result.push_back(all[i]);
  result.push_back(all.back());
  if (growth == tree_growth::front)
    std::ranges::reverse(result);
  return result;
}

/// @param at where the first new entry is in the leaf
tree_growth growth_at(const tree_path& path, std::size_t at) {
  if (at == path.leaf.size() && path.is_rightmost())
    return tree_growth::back;
  return at == 0 && path.is_leftmost() ? tree_growth::front : tree_growth::inside;
}

} // namespace

class tree_editor {
public:
  explicit tree_editor(counted_tree& tree) : tree_{tree}, rows_{tree.family_->rows()} {}

  void put_key(std::string& out, std::string_view key) {
    put_text(out, key, tree_key_bytes_in_page, tree_key_bytes_in_page);
  }
  void put_value(std::string& out, std::string_view value) {
    put_text(out, value, tree_value_bytes_in_page, 0);
  }

  void drop(const tree_text& x) {
    if (x.row != 0)
      rows_.remove_part(tree_.key_of_row(x.row));
  }

  /// Reads an entry of a leaf, and deletes its rows.
  void drop_entry(tree_page_reader& in) {
    drop(in.text());
    drop(in.text());
  }

  /// Puts or erases the items. Returns how many entries are new or gone.
  std::uint64_t merge(std::span<const tree_item> items, bool erases);

  /// Replaces the leaf of `path` by `page`, which has any size.
  void rewrite(
    const tree_path& path, std::string page, std::uint64_t added, std::uint64_t erased,
    tree_growth growth = tree_growth::inside);

private:
  void put_text(
    std::string& out, std::string_view x, std::size_t bytes_max, std::size_t kept) {
    put_tree_text(
      out, x.size() <= bytes_max
             ? tree_text{x}
             : tree_text{x.substr(0, kept), x.size(), add_row(std::string{x})});
  }

  std::uint64_t add_row(std::string bytes) {
    tree_.family_->ensure();
    rows_.add_part(tree_.key_of_row(++tree_.last_row_), std::move(bytes));
    return tree_.last_row_;
  }

  std::uint64_t
  merge_into_leaf(const tree_path& path, std::span<const tree_item> items, bool erases);
  void put_bound(std::string& out, std::string_view leaf, const tree_cut& cut);

  // These return the new bytes of the page of `step`, or entries for it.
  std::string
  split(std::string_view page, bool is_leaf, const tree_child& old, tree_growth growth);
  std::string without_child(const tree_step& step);
  std::optional<std::string>
  join(const tree_step& step, std::string_view page, std::uint64_t count, bool is_leaf);

  bool overwrite_in_root(const tree_step& step, std::string_view entry);
  void set_root(std::string page, tree_growth growth);

  counted_tree& tree_;
  live_rows& rows_;
};

/// Appends the shortest key that divides the leaf at `cut`.
void tree_editor::put_bound(
  std::string& out, std::string_view leaf, const tree_cut& cut) {
  const auto before = tree_page_reader{leaf, cut.previous_at}.text();
  const auto behind = tree_page_reader{leaf, cut.at}.text();
  const auto bound_of = [](std::string_view low, std::string_view high) {
    const auto differs = std::mismatch(low.begin(), low.end(), high.begin(), high.end());
    return high.substr(0, static_cast<std::size_t>(differs.second - high.begin()) + 1);
  };
  const auto starts_decide = behind.row == 0 || before.start != behind.start;
  put_key(
    out, starts_decide ? bound_of(before.start, behind.start)
                       : bound_of(tree_.whole(before), tree_.whole(behind)));
}

/// @param old the entry of the page; its row is 0 for the root
std::string tree_editor::split(
  std::string_view page, bool is_leaf, const tree_child& old, tree_growth growth) {
  const auto cuts = cuts_of_page(page, is_leaf, growth);
  // The old row keeps the old entries, so that the log needs only a small patch for it.
  const auto heir = growth == tree_growth::front ? cuts.size() - 2 : 0;
  auto result = std::string{};
  for (auto i = std::size_t{0}; i + 1 < cuts.size(); ++i) {
    auto piece = std::string{};
    auto in = tree_page_reader{page, cuts[i].at};
    if (i == 0) {
      put_tree_text(result, old.bound);
    } else if (is_leaf) {
      put_bound(result, page, cuts[i]);
    } else {
      put_tree_text(result, in.text()); // The bound of the first child moves up.
      put_tree_text(piece, {});
    }
    piece += page.substr(in.at(), cuts[i + 1].at - in.at());
    auto row = old.row;
    if (i == heir && row != 0)
      rows_.revise_part(tree_.key_of_row(row), std::move(piece));
    else
      row = add_row(std::move(piece));
    put_packed(result, row);
    put_packed(result, cuts[i + 1].count - cuts[i].count);
  }
  return result;
}

std::string tree_editor::without_child(const tree_step& step) {
  rows_.remove_part(tree_.key_of_row(step.child.row));
  drop(step.child.bound);
  if (!step.is_first() || step.is_last())
    return with_stretch_replaced(step.page, step.at, step.end, {});
  auto in = tree_page_reader{step.page, step.end};
  drop(in.text()); // The first child has no bound.
  auto no_bound = std::string{};
  put_tree_text(no_bound, {});
  return with_stretch_replaced(step.page, 0, in.at(), no_bound);
}

/// Merges the changed child with a neighbour. Returns none if neither has room.
std::optional<std::string> tree_editor::join(
  const tree_step& step, std::string_view page, std::uint64_t count, bool is_leaf) {
  for (const auto is_left : {true, false}) {
    if (is_left ? step.is_last() : step.is_first())
      continue;
    const auto at = is_left ? step.at : step.previous_at;
    auto in = tree_page_reader{step.page, at};
    auto left = in.child();
    const auto right = in.child();
    const auto& other = is_left ? right : left;
    const auto found = tree_.read_row(other.row);
    if (!found || found->size() + page.size() > tree_merged_bytes_max)
      continue;
    auto joined = std::string{is_left ? page : *found};
    const auto rest = is_left ? *found : page;
    auto in_rest = tree_page_reader{rest};
    if (is_leaf) {
      drop(right.bound);
    } else {
      in_rest.text();
      put_tree_text(
        joined, right.bound); // It moves down to the first child of the right page.
    }
    joined += rest.substr(in_rest.at());
    rows_.revise_part(tree_.key_of_row(left.row), std::move(joined));
    rows_.remove_part(tree_.key_of_row(right.row));
    left.count = count + other.count;
    auto entry = std::string{};
    put_tree_child(entry, left);
    return with_stretch_replaced(step.page, at, in.at(), entry);
  }
  return std::nullopt;
}

void tree_editor::rewrite(
  const tree_path& path, std::string page, std::uint64_t added, std::uint64_t erased,
  tree_growth growth) {
  // A queue empties the pages at its ends anyway, so their neighbours need not be read.
  const auto may_join = erased > 0 && !path.is_leftmost() && !path.is_rightmost();
  tree_.size_ = tree_.size_ + added - erased;
  auto is_leaf = true;
  for (auto step = path.steps.rbegin(); step != path.steps.rend();
       ++step, is_leaf = false) {
    auto child = step->child;
    child.count = child.count + added - erased;
    if (page.empty()) {
      page = without_child(*step);
      continue;
    }
    if (may_join && page.size() < tree_page_bytes_min) {
      if (auto above = join(*step, page, child.count, is_leaf)) {
        page = *std::move(above);
        continue;
      }
    }
    auto entries = std::string{};
    if (page.size() > tree_page_bytes_max) {
      entries = split(page, is_leaf, child, growth);
    } else {
      rows_.revise_part(tree_.key_of_row(child.row), std::move(page));
      if (
        added == erased) // The pages above stay, but the root has the last row's number.
        return set_root(std::string{tree_.root_page()}, growth);
      put_tree_child(entries, child);
      if (&*step == &path.steps.front() && overwrite_in_root(*step, entries))
        return;
    }
    page = with_stretch_replaced(step->page, step->at, step->end, entries);
  }
  set_root(std::move(page), growth);
}

/// Most changes only alter one count of the root. Returns false if the root needs more than that.
bool tree_editor::overwrite_in_root(const tree_step& step, std::string_view entry) {
  auto head = tree_page_reader{tree_.root_};
  if (
    head.number() != tree_.height_ || head.number() != tree_.last_row_
    || entry.size() != step.end - step.at || (step.is_first() && step.is_last()))
    return false;
  entry.copy(&tree_.root_[tree_.page_at_ + step.at], entry.size());
  return true;
}

void tree_editor::set_root(std::string page, tree_growth growth) {
  if (page.empty())
    return tree_.forget();
  for (; page.size() > tree_page_bytes_max; ++tree_.height_)
    page = split(page, tree_.height_ == 0, {}, growth);
  for (; tree_.height_ > 0; --tree_.height_) {
    auto in = tree_page_reader{page};
    const auto only = in.child().row;
    const auto below = in.at_end() ? tree_.read_row(only) : std::nullopt;
    if (!below)
      break;
    page = *below;
    rows_.remove_part(tree_.key_of_row(only));
  }
  auto& root = tree_.root_;
  root.clear();
  put_packed(root, tree_.height_);
  put_packed(root, tree_.last_row_);
  tree_.page_at_ = root.size();
  root += page;
}

std::uint64_t tree_editor::merge(std::span<const tree_item> items, bool erases) {
  auto result = std::uint64_t{0};
  while (!items.empty()) {
    const auto path = tree_path::to_key(tree_, items.front().key);
    auto count = std::size_t{1};
    while (count < items.size()
           && (!path.limit || tree_.compare(*path.limit, items[count].key) > 0))
      ++count;
    if (path.is_complete)
      result += merge_into_leaf(path, items.first(count), erases);
    items = items.subspan(count);
  }
  return result;
}

std::uint64_t tree_editor::merge_into_leaf(
  const tree_path& path, std::span<const tree_item> items, bool erases) {
  auto page = std::string{};
  auto copied = std::size_t{0};
  auto first_change = std::optional<std::size_t>{};
  auto count = std::uint64_t{0};
  auto at = std::size_t{0};
  for (const auto& item : items) {
    auto in = tree_page_reader{path.leaf, at};
    auto key = tree_text{};
    auto value = tree_text{};
    auto order = -1;
    for (; !in.at_end(); at = in.at()) {
      key = in.text();
      value = in.text();
      if (order = tree_.compare(key, item.key); order >= 0)
        break;
    }
    const auto is_same = [&] {
      return order == 0 && value.size == item.value.size()
             && tree_.whole(value) == item.value;
    };
    if (erases ? order != 0 : is_same())
      continue;
    if (!first_change) {
      first_change = at;
      page.reserve(path.leaf.size() + (erases ? 0 : room_for_entry(item)));
    }
    page += path.leaf.substr(copied, at - copied);
    if (order == 0) {
      drop(value);
      at = in.at();
    }
    copied = at;
    count += erases || order != 0 ? 1 : 0;
    if (erases) {
      drop(key);
      continue;
    }
    if (order == 0)
      put_tree_text(page, key);
    else
      put_key(page, item.key);
    put_value(page, item.value);
  }
  if (!first_change)
    return 0;
  page += path.leaf.substr(copied);
  const auto growth = erases ? tree_growth::inside : growth_at(path, *first_change);
  rewrite(path, std::move(page), erases ? 0 : count, erases ? count : 0, growth);
  return count;
}

// -- the changes that callers ask for

void counted_tree::insert_at(
  std::uint64_t rank, std::span<const std::string_view> values) {
  const auto path = tree_path::to_rank(*this, rank);
  if (!path.is_complete || values.empty())
    return;
  auto editor = tree_editor{*this};
  const auto at = path.offset_of(rank);
  auto page = std::string{};
  page.reserve(path.leaf.size() + room_for_entry({{}, values.front()}));
  page += path.leaf.substr(0, at);
  for (const auto value : values) {
    put_tree_text(page, {});
    editor.put_value(page, value);
  }
  page += path.leaf.substr(at);
  editor.rewrite(path, std::move(page), values.size(), 0, growth_at(path, at));
}

void counted_tree::replace_at(std::uint64_t rank, std::string_view value) {
  const auto path = tree_path::to_rank(*this, rank);
  auto in = tree_page_reader{path.leaf, path.offset_of(rank)};
  if (in.at_end())
    return;
  auto editor = tree_editor{*this};
  in.text();
  const auto at = in.at();
  editor.drop(in.text());
  auto text = std::string{};
  editor.put_value(text, value);
  editor.rewrite(path, with_stretch_replaced(path.leaf, at, in.at(), text), 0, 0);
}

void counted_tree::erase_range(std::uint64_t from, std::uint64_t to) {
  auto editor = tree_editor{*this};
  for (to = std::min(to, size_); from < to;) {
    const auto path = tree_path::to_rank(*this, from);
    auto in = tree_page_reader{path.leaf, path.offset_of(from)};
    if (in.at_end()) // Ask for the later pages in the same round.
      return visit(
        from, to, tree_direction::forward, [](const tree_entry&) { return true; });
    const auto at = in.at();
    auto count = std::uint64_t{0};
    for (; from + count < to && !in.at_end(); ++count)
      editor.drop_entry(in);
    editor.rewrite(path, with_stretch_replaced(path.leaf, at, in.at(), {}), 0, count);
    to -= count;
  }
}

void counted_tree::erase_ranks(std::span<const std::uint64_t> ranks) {
  auto editor = tree_editor{*this};
  // From the back, so that the remaining ranks stay right.
  while (!ranks.empty()) {
    const auto path = tree_path::to_rank(*this, ranks.back());
    auto kept = ranks.size() - 1;
    while (kept > 0 && ranks[kept - 1] >= path.first_rank)
      --kept;
    const auto here = ranks.subspan(kept);
    ranks = ranks.first(kept);
    auto page = std::string{};
    auto count = std::size_t{0};
    auto copied = std::size_t{0};
    auto in = tree_page_reader{path.leaf};
    for (auto rank = path.first_rank; count < here.size() && !in.at_end(); ++rank) {
      if (rank != here[count]) {
        in.skip(true);
        continue;
      }
      page += path.leaf.substr(copied, in.at() - copied);
      editor.drop_entry(in);
      copied = in.at();
      ++count;
    }
    page += path.leaf.substr(copied);
    if (count > 0)
      editor.rewrite(path, std::move(page), 0, count);
  }
}

bool counted_tree::put(std::string_view key, std::string_view value) {
  return put_sorted(std::array{tree_item{key, value}}) > 0;
}

bool counted_tree::erase(std::string_view key) {
  return erase_sorted(std::array{tree_item{key}}) > 0;
}

std::uint64_t counted_tree::put_sorted(std::span<const tree_item> items) {
  return tree_editor{*this}.merge(items, false);
}

std::uint64_t counted_tree::erase_sorted(std::span<const tree_item> items) {
  return tree_editor{*this}.merge(items, true);
}

} // namespace troupe::router::redis

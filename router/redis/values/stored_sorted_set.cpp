#include "router/redis/values/stored_sorted_set.hpp"

#include "router/redis/values/packed_bytes.hpp"
#include "router/redis/values/row_types.hpp"

#include <algorithm>
#include <bit>
#include <iterator>
#include <utility>

namespace troupe::router::redis {

namespace {

constexpr auto score_key_bytes = std::size_t{8};
constexpr auto score_sign = std::uint64_t{1} << 63;

/// Returns a number that has the order of the score.
std::uint64_t ordered_score(double score) {
  const auto bits = std::bit_cast<std::uint64_t>(score == 0 ? 0.0 : score);
  return (bits & score_sign) != 0 ? ~bits : bits | score_sign;
}

double score_in(const tree_entry& x) {
  const auto bits = packed_reader{x.key_start()}.ordered();
  return std::bit_cast<double>((bits & score_sign) != 0 ? bits ^ score_sign : ~bits);
}

std::string_view member_in(const tree_entry& x) {
  return x.key().substr(score_key_bytes);
}

std::string scored_key(double score, std::string_view member) {
  auto result = std::string{};
  result.reserve(score_key_bytes + member.size());
  put_ordered(result, ordered_score(score));
  result += member;
  return result;
}

} // namespace

void sort_by_score(std::span<scored_member> members) {
  std::ranges::sort(members, [](const scored_member& a, const scored_member& b) {
    return a.score != b.score ? a.score < b.score : a.member < b.member;
  });
}

stored_sorted_set::stored_sorted_set(live_rows& rows, std::string_view key)
    : stored_sorted_set{rows, key, rows.find(key)} {}

stored_sorted_set::stored_sorted_set(
  live_rows& rows, std::string_view key, const std::optional<storage::row_ref>& found)
    : key_{key}, is_other_{found && value_type_of(found->type) != value_type::sorted_set},
      expire_at_ms_{found ? found->expire_at_ms : 0},
      family_{
        rows, found && !is_other_ ? storage::family_of(*found) : std::string_view{}},
      scores_{family_}, order_{family_, "t", read_head(found)} {}

std::string_view
stored_sorted_set::read_head(const std::optional<storage::row_ref>& found) {
  if (!found || is_other_)
    return {};
  auto in = packed_reader{found->bytes.substr(family_.id().size())};
  if (family_.exists())
    scores_.read_head(in);
  return in.rest();
}

std::optional<double> stored_sorted_set::score_of(std::string_view member) const {
  if (scores_.exists())
    return scores_.find(member);
  auto result = std::optional<double>{};
  order_.visit(0, size(), tree_direction::forward, [&](const tree_entry& x) {
    if (x.key_size() == score_key_bytes + member.size() && member_in(x) == member)
      result = score_in(x);
    return !result;
  });
  return result;
}

std::optional<std::uint64_t> stored_sorted_set::rank_of(std::string_view member) const {
  const auto score = score_of(member);
  if (!score)
    return std::nullopt;
  return order_.lower_bound(scored_key(*score, member));
}

std::uint64_t stored_sorted_set::count_below(double score, bool with_equal) const {
  auto key = std::string{};
  put_ordered(key, ordered_score(score) + (with_equal ? 1 : 0));
  return order_.lower_bound(key);
}

std::uint64_t
stored_sorted_set::count_below(std::string_view member, bool with_equal) const {
  const auto first = order_.at(0);
  const auto last = order_.at(size() - 1);
  if (!first || !last)
    return 0;
  if (score_in(*first) == score_in(*last)) {
    const auto key = scored_key(score_in(*first), member);
    return with_equal ? order_.upper_bound(key) : order_.lower_bound(key);
  }
  auto left = rank_range{0, size()};
  while (left.size() > 0) {
    const auto middle = left.from + left.size() / 2;
    const auto found = order_.at(middle);
    if (!found)
      break;
    if (with_equal ? member_in(*found) <= member : member_in(*found) < member)
      left.from = middle + 1;
    else
      left.to = middle;
  }
  return left.from;
}

void stored_sorted_set::visit(
  rank_range ranks, tree_direction direction, const scored_visitor& each) const {
  if (ranks.size() > 0)
    order_.visit(ranks.from, ranks.to, direction, [&each](const tree_entry& x) {
      return each(member_in(x), score_in(x));
    });
}

std::uint64_t
stored_sorted_set::bytes_of(rank_range ranks, std::uint64_t bytes_max) const {
  auto result = std::uint64_t{0};
  if (ranks.size() > 0)
    order_.visit(ranks.from, ranks.to, tree_direction::forward, [&](const tree_entry& x) {
      result += x.key_size() - score_key_bytes;
      return result <= bytes_max;
    });
  return result;
}

std::vector<scored_member> stored_sorted_set::copy(rank_range ranks) const {
  auto result = std::vector<scored_member>{};
  visit(ranks, tree_direction::forward, [&result](std::string_view member, double score) {
    result.push_back({std::string{member}, score});
    return true;
  });
  return result;
}

std::uint32_t
stored_sorted_set::scan(std::uint32_t from, const scored_visitor& each) const {
  if (scores_.exists())
    return scores_.scan(from, each);
  visit(0, [&each](std::string_view member, double score) {
    each(member, score);
    return true;
  });
  return 0;
}

bool stored_sorted_set::put(std::string_view member, double score) {
  const auto old_score = score_of(member);
  put(member, score, old_score);
  return !old_score;
}

void stored_sorted_set::put(
  std::string_view member, double score, std::optional<double> old_score) {
  if (old_score == score)
    return;
  if (old_score)
    order_.erase(scored_key(*old_score, member));
  order_.put(scored_key(score, member), {});
  if (scores_.exists()) {
    scores_.put(member, score);
    scores_.fit(size());
  } else if (family_.exists()) {
    scores_.create(copy({0, size()}));
  }
}

bool stored_sorted_set::remove(std::string_view member) {
  const auto score = score_of(member);
  if (!score)
    return false;
  order_.erase(scored_key(*score, member));
  if (scores_.exists()) {
    scores_.remove(member);
    scores_.fit(size());
  }
  return true;
}

bool stored_sorted_set::is_faster_to_rebuild(rank_range removed) const {
  return size() - removed.size() <= removed.size() / 2;
}

std::vector<rank_range> stored_sorted_set::ranks_to_read(rank_range removed) const {
  if (is_faster_to_rebuild(removed))
    return {rank_range{0, removed.from}, rank_range{removed.to, size()}};
  return {removed};
}

void stored_sorted_set::remove(rank_range ranks) {
  if (ranks.size() == 0)
    return;
  if (is_faster_to_rebuild(ranks)) {
    auto kept = copy({0, ranks.from});
    std::ranges::move(copy({ranks.to, size()}), std::back_inserter(kept));
    return assign(kept);
  }
  if (scores_.exists())
    for (const auto& x : copy(ranks))
      scores_.remove(x.member);
  order_.erase_range(ranks.from, ranks.to);
  if (scores_.exists())
    scores_.fit(size());
}

void stored_sorted_set::assign(std::span<const scored_member> members) {
  if (family_.rows().lacks_rows())
    return; // Long members may be cut short, and so out of order.
  // The old family ends when the key is saved without it.
  family_.forget();
  scores_.forget();
  order_.forget();
  auto keys = std::vector<std::string>{};
  auto items = std::vector<tree_item>{};
  keys.reserve(members.size());
  items.reserve(members.size());
  for (const auto& x : members)
    items.push_back({keys.emplace_back(scored_key(x.score, x.member))});
  order_.put_sorted(items);
  if (family_.exists())
    scores_.create(members);
}

void stored_sorted_set::save() {
  if (order_.empty()) {
    family_.rows().remove(key_);
    family_.forget();
    scores_.forget();
    order_.forget();
    expire_at_ms_ = 0;
    return;
  }
  constexpr auto head_bytes_max = std::size_t{32};
  auto bytes = std::string{};
  bytes.reserve(head_bytes_max + order_.root().size());
  bytes += family_.id();
  if (family_.exists())
    scores_.write_head(bytes);
  bytes += order_.root();
  const auto type = family_.exists() ? sorted_set_row : small_sorted_set_row;
  family_.rows().put(key_, {type, 0, expire_at_ms_, std::move(bytes)});
}

} // namespace troupe::router::redis

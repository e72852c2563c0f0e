#include "router/redis/values/stored_set.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/sip_hash.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace troupe::router::redis {

namespace {

constexpr auto set_position_bytes = std::size_t{4};

/// The hash needs no secret: the tree is balanced whatever its keys are. Members with the same
/// position only make one reply of a scan longer, and each takes 2^32 attempts to find.
std::uint32_t position_in_set(std::string_view member) {
  return static_cast<std::uint32_t>(sip_hash({0, 0}, member));
}

void put_set_key(std::string& out, std::uint32_t position, std::string_view member) {
  append_big_endian(out, position, set_position_bytes);
  out += member;
}

std::uint32_t position_of_set_entry(const tree_entry& x) {
  return static_cast<std::uint32_t>(
    load_big_endian(x.key_start().substr(0, set_position_bytes)));
}

std::string_view member_of_set_entry(const tree_entry& x) {
  const auto key = x.key();
  return key.substr(std::min(set_position_bytes, key.size()));
}

/// Returns the keys of members, ascending and each once. They point into `bytes`.
std::vector<tree_item>
ordered_member_keys(std::span<const std::string_view> members, std::string& bytes) {
  auto order = std::vector<std::pair<std::uint32_t, std::string_view>>{};
  order.reserve(members.size());
  auto size = std::size_t{0};
  for (const auto x : members) {
    order.emplace_back(position_in_set(x), x);
    size += set_position_bytes + x.size();
  }
  std::sort(order.begin(), order.end());
  order.erase(std::unique(order.begin(), order.end()), order.end());
  bytes.reserve(size); // So that the keys do not move.
  auto result = std::vector<tree_item>{};
  result.reserve(order.size());
  for (const auto& [position, member] : order) {
    const auto at = bytes.size();
    put_set_key(bytes, position, member);
    result.push_back({std::string_view{bytes}.substr(at)});
  }
  return result;
}

} // namespace

bool stored_set::contains(std::string_view member) const {
  auto key = std::string{};
  put_set_key(key, position_in_set(member), member);
  return value_.tree().find(key).has_value();
}

std::string_view stored_set::at(std::uint64_t rank) const {
  const auto found = value_.tree().at(rank);
  return found ? member_of_set_entry(*found) : std::string_view{};
}

void stored_set::visit(
  std::uint64_t from, std::uint64_t to, const set_visitor& visitor) const {
  value_.tree().visit(from, to, tree_direction::forward, [&](const tree_entry& x) {
    return visitor(member_of_set_entry(x));
  });
}

std::vector<set_member> stored_set::members() const {
  auto result = std::vector<set_member>{};
  result.reserve(size());
  value_.tree().visit(0, size(), tree_direction::forward, [&](const tree_entry& x) {
    result.push_back({position_of_set_entry(x), member_of_set_entry(x)});
    return true;
  });
  return result;
}

void stored_set::filter(std::vector<set_member>& candidates, bool keeps_members) const {
  if (candidates.size() * set_lookup_cost < size()) {
    std::erase_if(
      candidates, [&](const set_member& x) { return contains(x.name) != keeps_members; });
    return;
  }
  auto kept = candidates.begin();
  auto next = candidates.begin();
  const auto pass = [&](bool is_member) {
    if (is_member == keeps_members)
      *kept++ = *next;
    ++next;
  };
  value_.tree().visit(0, size(), tree_direction::forward, [&](const tree_entry& x) {
    const auto position = position_of_set_entry(x);
    while (next != candidates.end() && next->position < position)
      pass(false);
    while (next != candidates.end() && next->position == position) {
      const auto order = next->name.compare(member_of_set_entry(x));
      if (order > 0)
        break;
      pass(order == 0);
    }
    return next != candidates.end();
  });
  while (next != candidates.end())
    pass(false);
  candidates.erase(kept, candidates.end());
}

std::uint32_t stored_set::scan(std::uint32_t from, const set_visitor& visitor) const {
  auto key = std::string{};
  put_set_key(key, from, {});
  const auto& tree = value_.tree();
  auto last = std::optional<std::uint32_t>{}; // Set when the visitor has had enough.
  auto result = std::uint32_t{0};
  tree.visit(
    tree.lower_bound(key), size(), tree_direction::forward, [&](const tree_entry& x) {
      const auto position = position_of_set_entry(x);
      if (last && position != *last) {
        result = position;
        return false;
      }
      if (!visitor(member_of_set_entry(x)))
        last = position;
      return true;
    });
  return result;
}

std::uint64_t stored_set::add(std::span<const std::string_view> members) {
  auto bytes = std::string{};
  const auto result = value_.tree().put_sorted(ordered_member_keys(members, bytes));
  if (result > 0)
    value_.save();
  return result;
}

std::uint64_t stored_set::remove(std::span<const std::string_view> members) {
  auto bytes = std::string{};
  const auto result = value_.tree().erase_sorted(ordered_member_keys(members, bytes));
  if (result > 0)
    value_.save();
  return result;
}

void stored_set::remove_ranks(std::span<const std::uint64_t> ranks) {
  if (ranks.empty())
    return;
  if (ranks.size() == size())
    return value_.remove();
  value_.tree().erase_ranks(ranks);
  value_.save();
}

} // namespace troupe::router::redis

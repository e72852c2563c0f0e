#include "router/redis/values/stored_list.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <vector>

namespace troupe::router::redis {

std::string_view stored_list::at(std::uint64_t index) const {
  const auto found = value_.tree().at(index);
  return found ? found->value() : std::string_view{};
}

void stored_list::for_each(const std::function<bool(std::string_view)>& visitor) const {
  visit(0, size(), tree_direction::forward, [&](const tree_entry& x) {
    return visitor(x.value());
  });
}

void stored_list::push(list_end at, std::span<const std::string_view> elements) {
  if (at == list_end::right)
    value_.tree().insert_at(size(), elements);
  else if (elements.size() == 1)
    value_.tree().insert_at(0, elements);
  else
    value_.tree().insert_at(
      0, std::vector<std::string_view>{elements.rbegin(), elements.rend()});
  value_.save();
}

void stored_list::insert(std::uint64_t index, std::string_view element) {
  value_.tree().insert_at(index, std::array{element});
  value_.save();
}

void stored_list::replace(std::uint64_t index, std::string_view element) {
  value_.tree().replace_at(index, element);
  value_.save();
}

void stored_list::drop(list_end at, std::uint64_t count) {
  if (count == 0 || size() == 0)
    return;
  if (count >= size())
    return value_.remove();
  const auto from = at == list_end::left ? 0 : size() - count;
  value_.tree().erase_range(from, from + count);
  value_.save();
}

bool stored_list::keep_only(std::uint64_t from, std::uint64_t to) {
  constexpr auto copied_bytes_max = std::uint64_t{4} << 20;
  auto kept = std::vector<std::string>{};
  auto bytes = std::uint64_t{0};
  visit(from, to, tree_direction::forward, [&](const tree_entry& x) {
    bytes += x.value_size() + sizeof(std::string);
    if (bytes <= copied_bytes_max)
      kept.emplace_back(x.value());
    return bytes <= copied_bytes_max;
  });
  if (bytes > copied_bytes_max)
    return false;
  if (!value_.rows().lacks_rows()) {
    value_.start_over();
    push(list_end::right, std::vector<std::string_view>{kept.begin(), kept.end()});
  }
  return true;
}

bool stored_list::trim(std::uint64_t from, std::uint64_t to) {
  // A record has room for the deletion of so many rows, but a family ends with one change.
  constexpr auto deleted_rows_max = std::uint64_t{100'000};
  constexpr auto many = std::uint64_t{1'000};
  if (from == to) {
    drop(list_end::left, size());
    return true;
  }
  if (size() > many && to - from < size() / 8 && keep_only(from, to))
    return true;
  if (size() - (to - from) > deleted_rows_max) {
    auto bytes_left = deleted_rows_max * tree_page_bytes_max;
    const auto count = [&bytes_left](const tree_entry& x) {
      const auto is_long = x.value_size() > tree_value_bytes_in_page;
      bytes_left
        -= std::min(bytes_left, is_long ? tree_page_bytes_max : x.value_size() + 2);
      return bytes_left > 0;
    };
    visit(0, from, tree_direction::forward, count);
    visit(to, size(), tree_direction::forward, count);
    if (bytes_left == 0)
      return false;
  }
  drop(list_end::right, size() - to);
  if (!value_.rows().lacks_rows())
    drop(list_end::left, from);
  return true;
}

void stored_list::erase(std::span<const std::uint64_t> indexes) {
  if (indexes.empty())
    return;
  if (indexes.size() == size())
    return value_.remove();
  value_.tree().erase_ranks(indexes);
  value_.save();
}

} // namespace troupe::router::redis

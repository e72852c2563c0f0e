#include "router/redis/values/stored_list.hpp"

#include <array>
#include <string>
#include <vector>

namespace troupe::router {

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

void stored_list::trim(std::uint64_t from, std::uint64_t to) {
  // A record has room for the deletion of some 200,000 rows, but a family ends with one change.
  constexpr auto many = std::uint64_t{1'000};
  constexpr auto copied_bytes_max = std::uint64_t{4} << 20;
  if (from == to)
    return drop(list_end::left, size());
  if (size() > many && to - from < size() / 8) {
    auto kept = std::vector<std::string>{};
    auto bytes = std::uint64_t{0};
    visit(from, to, tree_direction::forward, [&](const tree_entry& x) {
      bytes += x.value_size() + sizeof(std::string);
      if (bytes <= copied_bytes_max)
        kept.emplace_back(x.value());
      return bytes <= copied_bytes_max;
    });
    if (value_.rows().lacks_rows())
      return;
    if (kept.size() == to - from) {
      value_.start_over();
      return push(
        list_end::right, std::vector<std::string_view>{kept.begin(), kept.end()});
    }
  }
  drop(list_end::right, size() - to);
  if (!value_.rows().lacks_rows())
    drop(list_end::left, from);
}

void stored_list::erase(std::span<const std::uint64_t> indexes) {
  if (indexes.empty())
    return;
  if (indexes.size() == size())
    return value_.remove();
  value_.tree().erase_ranks(indexes);
  value_.save();
}

} // namespace troupe::router

#include "router/redis/values/stored_list.hpp"

#include <array>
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

void stored_list::erase(std::span<const std::uint64_t> indexes) {
  if (indexes.empty())
    return;
  if (indexes.size() == size())
    return value_.remove();
  value_.tree().erase_ranks(indexes);
  value_.save();
}

} // namespace troupe::router

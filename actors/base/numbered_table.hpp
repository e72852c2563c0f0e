/// A map that assigns its own keys: ascending numbers, never reused, so a stale one finds nothing.
///
/// Values are stored in an array of "places", at their number modulo its size, a power of two. A
/// number whose place is still occupied is skipped. Places are reused, so a table of constant size
/// allocates nothing. Cost: `add`, `find` and `erase` O(1); growing O(size).
#pragma once

#include "actors/base/assert.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace troupe {

/// @param PlacesMin Number of places at first; a power of two.
template <class T, std::size_t PlacesMin = 256>
class numbered_table {
public:
  numbered_table() : places_(PlacesMin) {}

  /// Adds a default-constructed value. Returns its number, from 1, and a reference that is valid
  /// until the next `add` or `erase`.
  std::pair<std::uint64_t, T&> add() {
    if (size_ * 2 >= places_.size())
      grow();
    do
      ++last_;
    while (place_of(last_).number != 0);
    ++size_;
    auto& place = place_of(last_);
    place.number = last_;
    return {last_, place.value.emplace()};
  }

  /// Uses up the next number and returns it, without storing a value.
  std::uint64_t skip() { return ++last_; }

  /// Returns null if there is no such number, or if it was erased.
  [[nodiscard]] T* find(std::uint64_t number) {
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): this table is not const.
    return const_cast<T*>(std::as_const(*this).find(number));
  }
  [[nodiscard]] const T* find(std::uint64_t number) const {
    const auto& found = places_[number & (places_.size() - 1)];
    return number != 0 && found.number == number ? &*found.value : nullptr;
  }

  /// Returns the number of a value for which `matches` is true, or 0. Cost: O(places).
  template <class Predicate>
  [[nodiscard]] std::uint64_t find_if(const Predicate& matches) const {
    for (const auto& x : places_)
      if (x.number != 0 && matches(*x.value))
        return x.number;
    return 0;
  }

  /// @pre there is such a number.
  void erase(std::uint64_t number) {
    auto& place = place_of(number);
    TROUPE_ASSERT(number != 0 && place.number == number);
    place.number = 0;
    place.value.reset();
    --size_;
    if (size_ == 0 && places_.size() > places_kept)
      places_ = std::vector<numbered>(PlacesMin); // Frees the memory of a burst.
  }

  /// Returns the numbers of all stored values, ascending. Cost: O(places).
  [[nodiscard]] std::vector<std::uint64_t> numbers() const {
    auto result = std::vector<std::uint64_t>{};
    result.reserve(size_);
    for (const auto& x : places_)
      if (x.number != 0)
        result.push_back(x.number);
    std::ranges::sort(result);
    return result;
  }

  [[nodiscard]] std::size_t size() const { return size_; }

private:
  static constexpr auto places_kept = std::size_t{4'096};

  struct numbered {
    std::uint64_t number = 0; // 0: the place is free.
    std::optional<T> value;
  };

  numbered& place_of(std::uint64_t number) {
    return places_[number & (places_.size() - 1)];
  }

  void grow() {
    auto before = std::exchange(places_, std::vector<numbered>(places_.size() * 2));
    for (auto& x : before)
      if (x.number != 0)
        place_of(x.number) = std::move(x);
  }

  std::vector<numbered> places_;
  std::uint64_t last_ = 0;
  std::size_t size_ = 0;
};

} // namespace troupe

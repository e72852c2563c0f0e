/// Wrappers of `std::string` and `std::map` for option structs. They avoid a double free in g++ 12.
/// For a struct in braces inside a `co_await` expression, g++ 12.2 constructs each member as a
/// temporary, copies its bytes into the struct, and destroys both at the end of the expression.
/// A wrapper remembers where it was constructed, and only the object at that address frees memory.
#pragma once

#include <concepts>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

namespace troupe::detail {

/// A `T` whose bytewise copy can be destroyed safely. `original()` is the object that owns memory.
template <class T>
class braced : public T {
public:
  braced() = default;
  template <class From>
    requires(
      !std::is_base_of_v<braced, std::decay_t<From>> && std::constructible_from<T, From>)
  // NOLINTNEXTLINE(bugprone-forwarding-reference-overload): the constraint excludes copies.
  braced(From&& x) : T(std::forward<From>(x)) {}
  braced(const char* text, std::size_t size) requires std::same_as<T, std::string>
      : T(text, size) {}

  braced(const braced& x) : T(x.original()) {}
  braced& operator=(const braced& x) {
    if (this != &x)
      T::operator=(x.original());
    return *this;
  }
  ~braced() {
    if (original_ != this) // Leaves nothing for the destructor of the base.
      std::construct_at(static_cast<T*>(this));
  }

  [[nodiscard]] const T& original() const { return *original_; }

private:
  const T* original_ = this;
};

using text_map = std::map<std::string, std::string, std::less<>>;

/// A string map built from a map or from `{{"a", "1"}, {"b", "2"}}`. For g++ 12 the pairs are up to
/// 16 parameters, because it cannot compile a `std::initializer_list` in a `co_await` expression.
class braced_map : public braced<text_map> {
public:
  struct entry {
    entry() = default;
    entry(std::string_view name, std::string_view value)
        : texts{std::in_place, name, value} {}
    template <class Name, class Value>
    entry(const std::pair<Name, Value>& x) : entry{x.first, x.second} {}

    std::optional<std::pair<std::string_view, std::string_view>> texts;
  };

  using braced::braced;

  braced_map(
    entry a, entry b = {}, entry c = {}, entry d = {}, entry e = {}, entry f = {},
    entry g = {}, entry h = {}, entry i = {}, entry j = {}, entry k = {}, entry l = {},
    entry m = {}, entry n = {}, entry o = {}, entry p = {}) {
    for (const auto& x : {a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p})
      if (x.texts)
        emplace(*x.texts);
  }

  template <class Iterator, class = decltype(std::declval<Iterator>()->second)>
  braced_map(Iterator first, Iterator last) {
    insert(first, last);
  }

#if defined(__clang__) || __GNUC__ > 12
  braced_map(std::initializer_list<value_type> all) { insert(all); }
#endif

  braced_map& operator=(std::initializer_list<value_type> all) {
    text_map::operator=(all);
    return *this;
  }

  // A map's end node is inside the map object, so a bytewise copy must use the original's `end()`.
  [[nodiscard]] iterator end() { return text_map::end(); }
  [[nodiscard]] const_iterator end() const { return original().end(); }
  [[nodiscard]] const_iterator cend() const { return original().end(); }
  [[nodiscard]] iterator find(std::string_view x) { return text_map::find(x); }
  [[nodiscard]] const_iterator find(std::string_view x) const {
    return original().find(x);
  }
  [[nodiscard]] iterator lower_bound(std::string_view x) {
    return text_map::lower_bound(x);
  }
  [[nodiscard]] const_iterator lower_bound(std::string_view x) const {
    return original().lower_bound(x);
  }
  [[nodiscard]] iterator upper_bound(std::string_view x) {
    return text_map::upper_bound(x);
  }
  [[nodiscard]] const_iterator upper_bound(std::string_view x) const {
    return original().upper_bound(x);
  }
};

} // namespace troupe::detail

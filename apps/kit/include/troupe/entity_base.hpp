/// The members that only entities have. troupe/entity.hpp describes entities.
#pragma once

#include <string>
#include <utility>

#include <troupe/service.hpp>

/// Lets argument-dependent lookup search the global namespace. Not for apps.
template <class T>
struct troupe_global_argument {
  T&& value;

  operator T&&() const { return std::forward<T>(value); }
};

namespace troupe::detail {

// A member hides all free functions with its name. These find them again, by their arguments.
namespace hidden {

void key();
void erase();

template <class First, class... Rest>
decltype(auto) call_key(First&& x, Rest&&... rest) {
  using global = troupe_global_argument<First>;
  if constexpr (requires { key(std::declval<First>(), std::declval<Rest>()...); })
    return key(std::forward<First>(x), std::forward<Rest>(rest)...);
  else if constexpr (requires { key(std::declval<global>(), std::declval<Rest>()...); })
    return key(global{std::forward<First>(x)}, std::forward<Rest>(rest)...);
  else
    static_assert(
      never<First>,
      "key() of an entity has no arguments; call your own function as ::key(x), or with "
      "its namespace");
}

template <class First, class... Rest>
decltype(auto) call_erase(First&& x, Rest&&... rest) {
  using global = troupe_global_argument<First>;
  if constexpr (requires { erase(std::declval<First>(), std::declval<Rest>()...); })
    return erase(std::forward<First>(x), std::forward<Rest>(rest)...);
  else if constexpr (requires { erase(std::declval<global>(), std::declval<Rest>()...); })
    return erase(global{std::forward<First>(x)}, std::forward<Rest>(rest)...);
  else
    static_assert(
      never<First>,
      "erase() of an entity has no arguments; call your own function as ::erase(x), or "
      "with its namespace");
}

} // namespace hidden

/// The base of the generated classes of entities.
class entity_base : public service {
protected:
  /// The key of this entity. The constructor can use it, too.
  [[nodiscard]] const std::string& key() const { return entity_access_.key(); }

  /// Deletes the state, the rows and the timers when the method ends, including those that it
  /// has changed. Its messages and its changes of jobs count. A later call begins anew.
  void erase() { entity_access_.erase(); }

  /// Does nothing if the entity has no timer with this name.
  void cancel_timer(const std::string& name) { entity_access_.cancel_timer(name); }

  /// Erases the entity at this time: `set_expiry(troupe::in(1h))`. Replaces an earlier expiry.
  void set_expiry(const job_time& when) { entity_access_.set_expiry(when); }
  void cancel_expiry() { entity_access_.set_expiry(std::nullopt); }

  template <class First, class... Rest>
  static decltype(auto) key(First&& x, Rest&&... rest) {
    return hidden::call_key(std::forward<First>(x), std::forward<Rest>(rest)...);
  }
  template <class First, class... Rest>
  static decltype(auto) erase(First&& x, Rest&&... rest) {
    return hidden::call_erase(std::forward<First>(x), std::forward<Rest>(rest)...);
  }

private:
  entity_access& entity_access_ = entity_of(*this);
};

} // namespace troupe::detail

/// The members that only entities have: virtual actors with durable state (troupe/entity.hpp).
#pragma once

#include <string>
#include <utility>

#include <troupe/hidden.hpp>
#include <troupe/service.hpp>

namespace troupe::detail {

/// The base of the generated classes of entities. Call its members from the methods of your entity.
class entity_base : public service {
protected:
  /// The key of this entity. The constructor can use it, too.
  [[nodiscard]] const std::string& key() const { return entity_access_.key(); }

  /// Deletes the entity's stored data and timers when the method ends, even what it has just set.
  /// Its deferred calls and changes of scheduled jobs still take effect. A later call starts empty.
  void erase() { entity_access_.erase(); }

  /// Cancels the timer (a stored, delayed call) that `later` has set under `name`, if there is one.
  void cancel_timer(const std::string& name) { entity_access_.cancel_timer(name); }

  /// Erases the entity at this time: `set_expiry(troupe::in(1h))`. Replaces an earlier expiry.
  void set_expiry(const job_time& when) { entity_access_.set_expiry(when); }

  /// Cancels the expiry that `set_expiry` has set, if there is one.
  void cancel_expiry() { entity_access_.set_expiry(std::nullopt); }

  /// Internal: the members `key` and `erase` hide the app's free functions of those names. These
  /// overloads forward calls with arguments to the free functions.
  template <class First, class... Rest, class File = troupe_this_file>
  static decltype(auto) key(First&& x, Rest&&... rest) {
    if constexpr (hidden::has_key<File, First, Rest...>)
      return hidden::call_key<File>(std::forward<First>(x), std::forward<Rest>(rest)...);
    else
      static_assert(
        never<First>,
        "key() of an entity has no arguments; call your own function as ::key(x), or with "
        "its namespace");
  }
  template <class First, class... Rest, class File = troupe_this_file>
  static decltype(auto) erase(First&& x, Rest&&... rest) {
    if constexpr (hidden::has_erase<File, First, Rest...>)
      return hidden::call_erase<File>(
        std::forward<First>(x), std::forward<Rest>(rest)...);
    else
      static_assert(
        never<First>,
        "erase() of an entity has no arguments; call your own function as ::erase(x), or with "
        "its namespace");
  }

private:
  entity_access& entity_access_ = entity_of(*this);
};

} // namespace troupe::detail

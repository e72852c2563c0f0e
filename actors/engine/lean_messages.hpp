/// Cuts compile time by type-erasing messages that CAF (the C++ Actor Framework) never serialises.
///
/// For each type of message, CAF generates three classes that print, save, load and copy it.
/// They would be a third of all functions that the compiler optimises. The overloads here store
/// one value of a type with `CAF_ALLOW_UNSAFE_MESSAGE_TYPE` in a common class instead. Such a
/// message prints as the name of its type.
///
/// CAF's templates find the overloads only if this header comes first, so the build puts it
/// before each source. Code that is compiled without it makes CAF's own messages, and
/// receivers cannot tell the two kinds apart.
#pragma once

#include <cstddef>
#include <memory>
#include <new>
#include <type_traits>
#include <typeinfo>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/fwd.hpp>

namespace troupe::actors::lean {

template <class T>
concept message_type
  = caf::allowed_unsafe_message_type<std::remove_cvref_t<T>>::value && alignof(
      std::remove_cvref_t<T>)
    <= alignof(std::max_align_t);

/// All the code that is generated for one type.
struct type_operations {
  const std::type_info* type;
  std::size_t size;
  void (*copy)(void* to, const void* from);
  void (*move)(void* to, void* from);
  void (*destroy)(void* x);
};

template <class T>
inline constexpr auto operations_of = type_operations{
  &typeid(T), sizeof(T),
  [](void* to, const void* from) { ::new (to) T(*static_cast<const T*>(from)); },
  [](void* to, void* from) { ::new (to) T(static_cast<T&&>(*static_cast<T*>(from))); },
  [](void* x) { static_cast<T*>(x)->~T(); }};

/// A type-erased reference to the value that is copied or moved into a new message.
struct source {
  const type_operations* operations;
  const void* value;
  bool may_move;
};

/// Makes the `source` for a forwarded argument `T&& x`. Only non-const rvalues may be moved.
template <class T>
source source_of(const std::remove_reference_t<T>& x) {
  return {
    &operations_of<std::remove_cvref_t<T>>, std::addressof(x),
    !std::is_reference_v<T> && !std::is_const_v<T>};
}

caf::message message_of(const source& x);

/// Makes a mailbox entry that holds `x`. `stages` is CAF's stack of actors to forward to.
caf::mailbox_element_ptr element_of(
  caf::strong_actor_ptr&& sender, caf::message_id id,
  std::vector<caf::strong_actor_ptr>&& stages, const source& x);

} // namespace troupe::actors::lean

namespace caf {

template <troupe::actors::lean::message_type T>
message make_message(T&& x);

template <troupe::actors::lean::message_type T>
mailbox_element_ptr make_mailbox_element(
  strong_actor_ptr sender, message_id id, std::vector<strong_actor_ptr> stages, T&& x);

} // namespace caf

// Only after the declarations above.
#include <caf/mailbox_element.hpp>

template <troupe::actors::lean::message_type T>
caf::message caf::make_message(T&& x) {
  return troupe::actors::lean::message_of(troupe::actors::lean::source_of<T>(x));
}

template <troupe::actors::lean::message_type T>
caf::mailbox_element_ptr caf::make_mailbox_element(
  strong_actor_ptr sender, message_id id, std::vector<strong_actor_ptr> stages, T&& x) {
  return troupe::actors::lean::element_of(
    std::move(sender), id, std::move(stages), troupe::actors::lean::source_of<T>(x));
}

/// How a service's storage members (`troupe::state`, `rows` and `table`) report their Protobuf
/// types, so that the node can check them against the stored schema. Not for apps.
#pragma once

#include <concepts>
#include <cstdint>
#include <string>

#include <google/protobuf/message.h>

namespace troupe::detail {

enum class stored_in : std::uint8_t { state, rows, table };

/// Gets each `declare_stored`: the member's kind, its name, and a default instance of its type.
class type_listener {
public:
  virtual void declared(
    stored_in where, const std::string& name, const google::protobuf::Message& type)
    = 0;

protected:
  ~type_listener() = default;
};

/// Not null while the thread creates the first object of a service.
inline thread_local type_listener* listener_of_types = nullptr;

/// A placeholder for `as_message`. Has no definition, because no program that calls it compiles.
google::protobuf::Message& no_message();

/// Returns `x` as a message. For another type it compiles too, so that `declare_stored` gives
/// the only error.
template <class T>
[[nodiscard]] auto& as_message(T& x) {
  if constexpr (std::derived_from<T, google::protobuf::Message>)
    return x;
  else
    return no_message();
}

/// Reports to `listener_of_types`, if there is one, that the member `name` stores a `T`.
template <class T>
void declare_stored(stored_in where, const std::string& name) {
  constexpr auto is_message = std::derived_from<T, google::protobuf::Message>;
  static_assert(
    is_message,
    "troupe: state, rows and table store a Protobuf message; declare one in the .proto file");
  if constexpr (is_message)
    if (listener_of_types != nullptr)
      listener_of_types->declared(where, name, T::default_instance());
}

} // namespace troupe::detail

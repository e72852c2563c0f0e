/// How `state`, `rows` and `table` tell the node which types they store. Not for apps.
#pragma once

#include <cstdint>
#include <string>

#include <google/protobuf/message.h>

namespace troupe::detail {

enum class stored_in : std::uint8_t { state, rows, table };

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

inline void declare_stored(
  stored_in where, const std::string& name, const google::protobuf::Message& type) {
  if (listener_of_types != nullptr)
    listener_of_types->declared(where, name, type);
}

} // namespace troupe::detail

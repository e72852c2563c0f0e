/// Reads the fields of a request that routing rules and balancers can use.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "registry/entries.hpp"
#include "router/rules/lua_script.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

class request_fields : public noncopyable {
public:
  request_fields() = default;

  /// @param content The request in Protobuf. It must outlive this object.
  /// @param wanted The routable fields of all methods of the service.
  request_fields(
    std::string_view method, std::string_view content,
    const std::vector<registry::routable_field>& wanted);

  /// Texts that are empty are absent.
  [[nodiscard]] const std::vector<request_field>& all() const { return all_; }

  /// The value of a field; the values of all fields if `name` is empty.
  [[nodiscard]] std::string joined(std::string_view name) const;

private:
  std::vector<std::string> values_;
  std::vector<request_field> all_; // Refers to `values_`.
};

} // namespace troupe::router

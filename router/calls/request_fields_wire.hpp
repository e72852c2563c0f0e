/// Extracts fields of a serialized RPC request as text, for routing rules and load balancers.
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
  /// @param wanted The service's fields that routing may use. Only those of `method` are read.
  request_fields(
    std::string_view method, std::string_view content,
    const std::vector<registry::routable_field>& wanted);

  /// Returns the names and values of the extracted fields, except empty strings.
  [[nodiscard]] const std::vector<request_field>& all() const { return all_; }

  /// Returns the value of the field `name` (of all fields if empty), with '\n' after each value.
  [[nodiscard]] std::string joined(std::string_view name) const;

private:
  std::vector<std::string> values_;
  std::vector<request_field> all_; // Refers to `values_`.
};

} // namespace troupe::router

/// A statement that is the same in each slot, but for the name of the schema.
#pragma once

#include "router/sql/protocol/lexer.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

class slot_text {
public:
  slot_text() = default;

  /// @param text names `schema` in backticks, and with a dot behind it.
  slot_text(std::string text, std::string_view schema, const sql::syntax& syntax);

  [[nodiscard]] std::string in(std::string_view schema) const;

private:
  std::string text_;
  std::vector<std::size_t> names_; // Where the name begins, behind its backtick.
  std::size_t name_bytes_ = 0;
};

} // namespace troupe::sql

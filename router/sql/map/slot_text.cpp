#include "router/sql/map/slot_text.hpp"

#include <utility>

namespace troupe::sql {

slot_text::slot_text(std::string text, std::string_view schema, const sql::syntax& syntax)
    : text_{std::move(text)}, name_bytes_{schema.size()} {
  auto words = lexer{text_, syntax};
  auto before = lexeme{};
  for (auto x = words.next(); x.what != lexeme::kind::end; x = words.next()) {
    if (x.is(".") && before.what == lexeme::kind::quoted && before.inner == schema)
      names_.push_back(static_cast<std::size_t>(before.inner.data() - text_.data()));
    before = x;
  }
}

std::string slot_text::in(std::string_view schema) const {
  auto result = std::string{};
  auto done = std::size_t{0};
  for (const auto at : names_) {
    result.append(text_, done, at - done).append(schema);
    done = at + name_bytes_;
  }
  return result.append(text_, done);
}

} // namespace troupe::sql

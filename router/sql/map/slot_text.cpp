#include "router/sql/map/slot_text.hpp"

#include <utility>

namespace troupe::router {

sql_slot_text::sql_slot_text(
  std::string text, std::string_view schema, const sql_syntax& syntax)
    : text_{std::move(text)}, name_bytes_{schema.size()} {
  auto words = sql_words{text_, syntax};
  auto before = sql_word{};
  for (auto x = words.next(); x.what != sql_word::kind::end; x = words.next()) {
    if (x.is(".") && before.what == sql_word::kind::quoted && before.inner == schema)
      names_.push_back(static_cast<std::size_t>(before.inner.data() - text_.data()));
    before = x;
  }
}

std::string sql_slot_text::in(std::string_view schema) const {
  auto result = std::string{};
  auto done = std::size_t{0};
  for (const auto at : names_) {
    result.append(text_, done, at - done).append(schema);
    done = at + name_bytes_;
  }
  return result.append(text_, done);
}

} // namespace troupe::router

#include "actors/parts/text_table.hpp"

#include <utility>

namespace troupe::parts {

table_field::table_field(std::string_view heading, std::string_view text, tone meaning)
    : cell{std::string{text}, meaning} {
  column.right_aligned = heading.starts_with('>');
  column.heading = heading.substr(column.right_aligned ? 1 : 0);
}

void text_table::add(std::initializer_list<table_field> fields) {
  rows.emplace_back();
  for (const auto& x : fields)
    extend(x);
}

void text_table::extend(const table_field& field) {
  if (columns.size() == rows.back().size())
    columns.push_back(field.column);
  rows.back().push_back(field.cell);
}

text_table empty_table(std::string when_empty) { return {{}, {}, std::move(when_empty)}; }

text_table one_line(std::string text, tone meaning) {
  return {{table_column{}}, {{table_cell{std::move(text), meaning}}}, {}};
}

} // namespace troupe::parts

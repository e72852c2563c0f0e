#include "actors/parts/json.hpp"
#include "actors/parts/text_table.hpp"

#include <doctest/doctest.h>

namespace troupe::parts {

TEST_CASE(
  "text_table: the first row defines the columns, and numbers are aligned right") {
  auto text = empty_table();
  for (const auto count : {1, 20}) {
    text.add({{"NAME", "a"}, {"COUNT", count, tone::bad}});
    text.extend({">SIZE", "1 KiB"});
  }
  CHECK(
    text.columns == std::vector<table_column>{{"NAME"}, {"COUNT", true}, {"SIZE", true}});
  CHECK(text.rows.at(1) == std::vector<table_cell>{{"a"}, {"20", tone::bad}, {"1 KiB"}});
}

TEST_CASE("json_object: texts are quoted, and other values are not") {
  const auto list = raw_json{json_array(std::vector<std::string>{"", "x"})};
  const auto wanted = std::string{R"({"a":"\"","b":-7,"c":true,"d":["","x"]})"};
  CHECK(json_object({{"a", "\""}, {"b", -7}, {"c", true}, {"d", list}}) == wanted);
}

} // namespace troupe::parts

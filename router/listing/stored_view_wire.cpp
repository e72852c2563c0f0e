#include "router/listing/stored_view_wire.hpp"

#include "actors/base/encoding.hpp"
#include "actors/base/text.hpp"
#include "actors/parts/readable.hpp"
#include "router/calls/command_views.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace troupe::router {

namespace {

using parts::json_text;
using parts::tone;

constexpr auto value_cell_bytes_max = std::size_t{100};

/// JSON and tables cannot carry other texts. `json_text` puts U+FFFD in place of wrong bytes.
bool is_unicode(std::string_view x) {
  return json_text(x).find("\xef\xbf\xbd") == std::string::npos;
}

std::string cut_for_cell(std::string x) {
  if (x.size() <= value_cell_bytes_max)
    return x;
  auto size = value_cell_bytes_max;
  while ((static_cast<std::uint8_t>(x[size]) & 0xc0) == 0x80) // Within a character.
    --size;
  return x.substr(0, size) + "...";
}

std::string stored_json_of(const v1::StoredValue& x) {
  return fmt::format(
    R"({{"key":{},"key_hex":{},"version":{},"size":{},"value":{},"hex":{},"problem":{}}})",
    json_text(x.key()), is_unicode(x.key()) ? "null" : json_text(to_hex(x.key())),
    x.version(), x.size(), x.has_json() ? x.json() : "null",
    x.has_json() ? "null" : json_text(to_hex(x.raw())),
    x.has_json() ? "null" : json_text(x.problem()));
}

} // namespace

parts::shown view_page(const v1::StoredQuery::Reply& x, std::string when_empty) {
  auto text = parts::empty_table(std::move(when_empty));
  const auto items = join(x.items(), ",", stored_json_of);
  for (const auto& item : x.items())
    text.add(
      {{"KEY", is_unicode(item.key())
                 ? parts::table_cell{item.key()}
                 : parts::table_cell{"0x" + to_hex(item.key()), tone::warning}},
       {"VERSION", item.version()},
       {">SIZE", parts::readable_bytes(static_cast<double>(item.size()))},
       {"VALUE", item.has_json() ? parts::table_cell{cut_for_cell(item.json())}
                                 : parts::table_cell{item.problem(), tone::warning}}});
  if (!x.next().empty())
    text.notes.push_back({"for more, add --cursor " + x.next(), tone::faint});
  return {
    fmt::format(R"({{"items":[{}],"next":{}}})", items, json_text(x.next())),
    std::move(text)};
}

parts::shown view_value(const v1::StoredValue& x) {
  auto text
    = table_of_lines(x.has_json() ? parts::indented_json(x.json()) : to_hex(x.raw()));
  if (!x.has_json())
    text.rows.push_back({{x.problem(), tone::warning}});
  text.rows.push_back(
    {{fmt::format(
        "version {}, {}", x.version(),
        parts::readable_bytes(static_cast<double>(x.size()))),
      tone::faint}});
  return {stored_json_of(x), std::move(text)};
}

} // namespace troupe::router

#include "actors/base/text.hpp"
#include "router/listing/parts.hpp"
#include "router/listing/stored_values_wire.hpp"
#include "router/listing/stored_view_wire.hpp"
#include "router/types/admin.pb.h"
#include "storage/model/row_scan.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::router {

namespace {

constexpr auto shell_page_size = std::uint32_t{50};
constexpr auto table_mark = std::string_view{"table:"};

// -- names

bool is_first_of_its_name(const v1::TypesQuery::Reply& x, int index) {
  return index == 0 || x.types(index - 1).name() != x.types(index).name();
}

template <bool Tables>
std::vector<std::string> stored_names(const v1::TypesQuery::Reply& x, std::string_view) {
  auto result = std::vector<std::string>{};
  for (auto i = 0; i < x.types_size(); ++i)
    if (const auto& name = x.types(i).name();
        name.starts_with(table_mark) == Tables && is_first_of_its_name(x, i))
      result.push_back(name.substr(Tables ? table_mark.size() : 0));
  return result;
}

parts::shown view_stored_names(const v1::TypesQuery::Reply& x, const parts::invocation&) {
  auto text = parts::empty_table("no program has declared entities or tables");
  auto json = std::vector<std::string>{};
  const auto add = [&](const std::string& name, const char* kind, const char* command) {
    json.push_back(parts::json_object({{"name", name}, {"kind", kind}}));
    text.add(
      {{"NAME", name},
       {"KIND", kind},
       {"LIST IT WITH", fmt::format("{} {}", command, name), parts::tone::faint}});
  };
  for (const auto& name : stored_names<false>(x, {}))
    add(name, "entity", "stored");
  for (const auto& name : stored_names<true>(x, {}))
    add(name, "table", "table");
  return {"[" + join(json, ",") + "]", std::move(text)};
}

// -- values

template <v1::StoredQuery::What What>
expected<v1::StoredQuery> ask_stored(const parts::invocation& x) {
  auto result = v1::StoredQuery{};
  result.set_what(What);
  result.set_name(x.arguments[0]);
  if (x.arguments.size() > 1)
    result.set_key(x.arguments[1]);
  if (result.has_key() && What != v1::StoredQuery::ROWS && !x.flags.empty())
    return fail(ec::invalid_argument, "the flags are for a list; leave them or KEY out");
  result.set_prefix(x.value_of("--prefix"));
  result.set_cursor(x.value_of("--cursor"));
  auto count = shell_page_size;
  if (x.has_flag("--count")) {
    count = parse_number<std::uint32_t>(x.value_of("--count")).value_or(0);
    if (count == 0 || count > storage::scan_rows_max)
      return fail(
        ec::invalid_argument,
        fmt::format("--count takes a number from 1 to {}", storage::scan_rows_max));
  }
  result.set_count_max(count);
  return result;
}

parts::shown
view_listed(const v1::StoredQuery::Reply& x, const parts::invocation& typed) {
  const auto* when_empty = typed.has_flag("--cursor")   ? "nothing more is stored"
                           : typed.has_flag("--prefix") ? "no key begins like this"
                                                        : "nothing is stored there";
  return view_page(x, when_empty);
}

parts::shown
view_one_or_page(const v1::StoredQuery::Reply& x, const parts::invocation& typed) {
  return typed.arguments.size() > 1 && x.items_size() == 1 ? view_value(x.items(0))
                                                           : view_listed(x, typed);
}

error run_stored(
  const parts::rpc_context& in, const parts::invocation& x,
  const parts::receiver<parts::shown>& done) {
  if (!x.arguments.empty())
    return parts::showing(ask_stored<v1::StoredQuery::STATES>, view_listed)(in, x, done);
  if (!x.flags.empty())
    return fail(ec::invalid_argument, "the flags need a SERVICE");
  return parts::showing<v1::TypesQuery>(view_stored_names)(in, x, done);
}

} // namespace

parts::part listing_part() {
  const auto prefix = parts::flag{"--prefix", "TEXT"};
  const auto count = parts::flag{"--count", "N"};
  const auto cursor = parts::flag{"--cursor", "CURSOR"};
  auto reading = parts::answering(read_stored);
  reading.print = nullptr; // The log would call it a change, and show keys of users.
  return {
    .name = "listing",
    .rpcs = {std::move(reading)},
    .commands
    = {{.name = "stored",
        .parameters = {{"SERVICE", "entity"}},
        .flags = {count, cursor},
        .about = "list the entity types and tables, or the stored entities of a service",
        .details = "Entities come in pages of 50, in no order. The last line of a page has "
                   "the cursor of the next one.",
        .run = run_stored},
       {.name = "state",
        .parameters = {{"SERVICE", "entity", true}, {"KEY", {}, true}},
        .about = "show the stored state of an entity",
        .run = parts::showing(ask_stored<v1::StoredQuery::STATES>, view_one_or_page)},
       {.name = "rows",
        .parameters = {{"SERVICE", "entity", true}, {"KEY", {}, true}},
        .flags = {prefix, count, cursor},
        .about = "list the rows of an entity",
        .details = "Their keys are NAME/KEY, where NAME is that of a troupe::rows. They "
                   "come in this order, in pages of 50.",
        .run = parts::showing(ask_stored<v1::StoredQuery::ROWS>, view_listed)},
       {.name = "table",
        .parameters = {{"NAME", "table", true}, {"KEY"}},
        .flags = {prefix, count, cursor},
        .about = "list the rows of a table, or show one",
        .details = "Rows come in pages of 50, in no order.",
        .run = parts::showing(ask_stored<v1::StoredQuery::TABLE>, view_one_or_page)}},
    .names
    = {parts::names_from<v1::TypesQuery>("entity", stored_names<false>),
       parts::names_from<v1::TypesQuery>("table", stored_names<true>)},
  };
}

} // namespace troupe::router

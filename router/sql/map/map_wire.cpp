#include "router/sql/map/map_wire.hpp"

#include "router/sql/map/map.pb.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

namespace troupe::sql {

namespace {

bool is_known_layout(const v1::TableLayout& x) {
  for (const auto& column : x.columns())
    if (!v1::TableColumn::Kind_IsValid(column.kind()))
      return false;
  return v1::TableLayout::Kind_IsValid(x.kind());
}

table_layout layout_from_wire(const v1::TableLayout& x) {
  auto result
    = table_layout{static_cast<table_layout::kind>(x.kind()), x.key(), x.schema()};
  for (const auto& each : x.columns())
    result.columns.push_back(
      {each.name(), static_cast<table_column::kind>(each.kind()), each.size(),
       each.is_unsigned(), each.is_id(), each.is_invisible(),
       each.has_varying_default()});
  return result;
}

void layout_to_wire(const table_layout& x, v1::TableLayout& to) {
  to.set_kind(static_cast<v1::TableLayout::Kind>(x.what));
  to.set_key(x.key);
  to.set_schema(x.schema);
  for (const auto& each : x.columns) {
    auto& column = *to.add_columns();
    column.set_name(each.name);
    column.set_kind(static_cast<v1::TableColumn::Kind>(each.what));
    column.set_size(each.size);
    column.set_is_unsigned(each.is_unsigned);
    column.set_is_id(each.is_id);
    column.set_is_invisible(each.is_invisible);
    column.set_has_varying_default(each.has_varying_default);
  }
}

} // namespace

expected<sharding_map> read_sql_map(std::string_view value) {
  const auto malformed
    = [] { return fail(ec::malformed, "the map of SQL databases cannot be read"); };
  auto record = v1::MapRecord{};
  if (!record.ParseFromArray(value.data(), static_cast<int>(value.size())))
    return malformed();
  auto result = sharding_map{.version = record.version()};
  for (const auto& x : record.groups())
    result.groups.emplace(x.first, x.second);
  result.held.insert(record.held().begin(), record.held().end());
  for (const auto& x : record.sharded()) {
    if (x.second.slots() == 0 || x.second.slots() > slots_max)
      return malformed();
    auto& database = result.sharded[x.first];
    database = {x.second.slots(), {}, x.second.job(), x.second.jobs_begun()};
    for (const auto& table : x.second.tables()) {
      if (!is_known_layout(table.second))
        return malformed();
      database.tables.emplace(table.first, layout_from_wire(table.second));
    }
  }
  return result;
}

std::string print_sql_map(const sharding_map& x) {
  auto record = v1::MapRecord{};
  record.set_version(x.version);
  for (const auto& [schema, group] : x.groups)
    (*record.mutable_groups())[schema] = group;
  for (const auto& schema : x.held)
    record.add_held(schema);
  for (const auto& [name, each] : x.sharded) {
    auto& database = (*record.mutable_sharded())[name];
    database.set_slots(each.slots);
    database.set_job(each.job);
    database.set_jobs_begun(each.jobs_begun);
    for (const auto& [table, layout] : each.tables)
      layout_to_wire(layout, (*database.mutable_tables())[table]);
  }
  auto result = std::string{};
  {
    auto stream = google::protobuf::io::StringOutputStream{&result};
    auto out = google::protobuf::io::CodedOutputStream{&stream};
    out.SetSerializationDeterministic(true);
    record.SerializeToCodedStream(&out);
  }
  return result;
}

} // namespace troupe::sql

#include "actors/base/text.hpp"
#include "actors/parts/view.hpp"
#include "router/actors/types/admin.pb.h"
#include "router/actors/types/parts.hpp"
#include "router/actors/types/record_wire.hpp"
#include "router/actors/types/type_check.hpp"
#include "router/actors/types/type_record.hpp"
#include "router/calls/command_views.hpp"
#include "router/data/catalog_access.hpp"
#include "router/documents/policy_file_actor.hpp"

#include <cstddef>
#include <memory>
#include <utility>

#include <caf/send.hpp>
#include <fmt/format.h>

namespace troupe::router {

namespace {

constexpr auto known_types_path = "stored-types";
constexpr auto known_types_bytes_max = std::size_t{64} << 20U;

// A damaged file needs no checksum: a record counts only if it has the types of the program.
known_types known_types_of(parts::environment& in) {
  auto result = known_types{};
  auto file = v1::KnownTypes{};
  const auto bytes = read_file(*in.get<disk*>(), known_types_path, known_types_bytes_max);
  if (bytes && file.ParseFromString(std::string{as_text(*bytes)}))
    for (const auto& x : file.entries())
      result.records.emplace(x.key(), x.record());
  result.store = [locator = in.locator](const known_types::by_key& records) {
    auto all = v1::KnownTypes{};
    for (const auto& [key, record] : records) {
      auto& entry = *all.add_entries();
      entry.set_key(key);
      entry.set_record(record);
    }
    caf::anon_send(
      locator->get<policy_file_actor>(),
      store_policy{all.SerializeAsString(), {}, known_types_path});
  };
  return result;
}

void publish_checks(parts::environment& in) {
  in.locator->put(std::make_shared<type_checks>(
    in.config_of<types_config>(), in.context.log, parts::alerts_of(*in.locator),
    in.get<refuse_program>(), known_types_of(in)));
}

// -- rpcs

void add_type_rows(const storage::catalog_entry& x, v1::TypesQuery::Reply& to) {
  const auto record = read_type_record(x.value);
  if (!record)
    return;
  const auto is_table = x.key.starts_with(table_types_prefix);
  for (const auto& root : record->roots()) {
    const auto& message = record->messages(static_cast<int>(root.message()));
    auto& row = *to.add_types();
    row.set_name(x.key.substr(types_prefix.size()));
    row.set_part(is_table ? "table" : root.has_rows() ? "rows" : "state");
    row.set_rows(root.rows());
    row.set_message(message.name());
    for (const auto& field : message.fields())
      row.add_fields(fmt::format(
        "{} = {}{}", declaration_of(last_form(field), field, *record), field.number(),
        field.removed() ? " (removed)" : ""));
  }
}

void list_types(
  const parts::rpc_context& in, const v1::TypesQuery&,
  const parts::answer<v1::TypesQuery>& to) {
  catalog_access{in, in.deadline}.list(
    std::string{types_prefix}, or_fail(to, [to](const catalog_access::entries& all) {
      auto reply = v1::TypesQuery::Reply{};
      for (const auto& entry : all)
        add_type_rows(entry, reply);
      to(std::move(reply));
    }));
}

void list_unchecked(
  const parts::rpc_context& in, const v1::UncheckedTypesQuery&,
  const parts::answer<v1::UncheckedTypesQuery>& to) {
  auto reply = v1::UncheckedTypesQuery::Reply{};
  for (const auto& x : in.get<std::shared_ptr<type_checks>>()->unchecked())
    reply.add_services(x);
  to(std::move(reply));
}

void forget_types(
  const parts::rpc_context& in, const v1::ForgetTypes& x,
  const parts::answer<v1::ForgetTypes>& to) {
  const auto key = std::string{types_prefix} + x.name();
  catalog_access{in, in.deadline}.write(
    types_prefix, storage::catalog_delete{key, {}},
    [to, name = x.name()](const catalog_written& y) {
      if (y.why)
        to.fail(y.why);
      else if (y.status == storage::catalog_status::not_found)
        to.fail(fail(
          ec::not_found,
          fmt::format("'{}' has no stored types; 'types' lists all", name)));
      else
        to({});
    });
}

// -- commands

parts::shown view_types(const v1::TypesQuery::Reply& x) {
  auto text = parts::empty_table("no service has stored types");
  for (const auto& row : x.types())
    text.add(
      {{"NAME", row.name()},
       {"PART", row.rows().empty() ? row.part() : row.part() + " " + row.rows()},
       {"MESSAGE", row.message()},
       {"FIELDS", troupe::join(row.fields(), "; ")}});
  return {parts::to_json_array(x.types()), std::move(text)};
}

error run_types(
  const parts::rpc_context& in, const parts::invocation& x,
  const parts::receiver<parts::shown>& done) {
  if (x.arguments.empty())
    return ask_and_show(in, v1::TypesQuery{}, done, view_types);
  if (x.arguments.size() != 2 || x.arguments[0] != "forget")
    return fail(ec::invalid_argument, "write 'types' or 'types forget NAME'");
  auto query = v1::ForgetTypes{};
  query.set_name(x.arguments[1]);
  return ask_and_show(in, query, done, [name = x.arguments[1]](const auto&) {
    return parts::shown{
      parts::json_text(name), parts::one_line("forgot the types of " + name)};
  });
}

} // namespace

parts::part types_part() {
  return {
    .name = "types",
    .config = {schema_of<types_config>()},
    .prepare = publish_checks,
    .rpcs
    = {parts::read_only(list_types),
       parts::read_only(list_unchecked), parts::answering(forget_types)},
    .commands
    = {{.name = "types",
        .parameters = {{"ACTION"}, {"NAME"}},
        .about = "list the types that entities and tables store",
        .details = "A program that would misread them does not start. 'types forget NAME' "
                   "deletes the types of an entity type or a table that exists no more.",
        .effect = parts::command_effect::cluster,
        .run = run_types}},
  };
}

} // namespace troupe::router

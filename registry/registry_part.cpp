#include "actors/parts/view.hpp"
#include "cluster/founding/identity_store.hpp"
#include "cluster/link/messages.hpp"
#include "cluster/membership/messages.hpp"
#include "registry/admin.pb.h"
#include "registry/outside_rows_wire.hpp"
#include "registry/parts.hpp"
#include "registry/provider_controls.hpp"
#include "registry/registry_actor.hpp"
#include "registry/registry_config.hpp"
#include "registry/registry_wire.hpp"

#include <map>
#include <set>

namespace troupe::registry {

namespace {

using parts::tone;

std::vector<actors::child_spec> children(parts::environment& in) {
  const auto start = [&in] {
    const auto self = in.get<cluster::stored_identity>();
    auto core = registry_core{
      in.config_of<registry_config>(), self.id, self.incarnation, in.random(),
      in.context.clock->now()};
    return in.engine->spawn(
      make_registry, &in.context, in.get<cluster::links_actor>(),
      in.get<cluster::membership_actor>(), std::move(core));
  };
  return {in.child("registry", start, registry_name)};
}

using entries = std::vector<view_entry>;

struct info {
  std::map<node_id, node_name> names;
  entries providers;
  entries consumers;
  provider_controls controls;

  [[nodiscard]] std::string name_of(const node_id& id) const {
    const auto found = names.find(id);
    return found == names.end() ? "?" : found->second.value();
  }
};

std::string state_of(const provider_entry& x, bool unconfirmed, admin_mode mode) {
  if (mode != admin_mode::ready)
    return std::string{to_string(mode)};
  return unconfirmed ? "unconfirmed" : x.draining ? "drain" : "ready";
}

/// A server is one provider, however many nodes have adopted it.
void join_adopters(v1::ProviderRow& row, v1::ProviderRow other) {
  if (row.state() != "ready")
    row.Swap(&other);
  row.mutable_other_nodes()->MergeFrom(other.other_nodes());
  row.add_other_nodes(other.node());
}

v1::ServicesQuery::Reply reply_of(const info& x) {
  auto result = v1::ServicesQuery::Reply{};
  auto servers = std::map<std::pair<std::string, std::string>, v1::ProviderRow*>{};
  for (const auto& entry : x.providers)
    if (const auto found = decode_provider(entry.value)) {
      auto row = v1::ProviderRow{};
      row.set_service(to_string(found->service));
      row.set_node(x.name_of(found->node));
      row.set_id(to_string(found->node));
      row.set_name(found->server_name.empty() ? row.node() : found->server_name);
      row.set_address(found->server_address);
      for (const auto& [name, value] : found->tags)
        row.add_tags()->append(name).append("=").append(value);
      const auto control = x.controls.of(row.name(), row.service());
      row.set_weight(control.weight.value_or(found->weight));
      row.set_state(state_of(*found, entry.unconfirmed, control.mode));
      for (const auto& method : found->methods)
        row.add_methods(method);
      for (const auto& field : found->routable)
        row.add_routable(field.method + '.' + field.name);
      auto*& same = servers[{row.service(), row.name()}];
      if (same == nullptr || row.address().empty())
        *(same = result.add_providers()) = std::move(row);
      else
        join_adopters(*same, std::move(row));
    }
  for (const auto& entry : x.consumers) // Nodes also consume other kinds, such as shards.
    if (entry.key.instance == to_string(entry_kind::provider)) {
      auto& row = *result.add_consumers();
      row.set_service(entry.key.name);
      row.set_node(x.name_of(entry.owner.node()));
      row.set_id(to_string(entry.owner.node()));
    }
  return result;
}

void services(
  const parts::rpc_context& in, const v1::ServicesQuery& query,
  const parts::answer<v1::ServicesQuery>& to) {
  const auto registry = in.need<registry_actor>(to);
  if (!registry)
    return;
  const auto outside = query.with_outside() ? in.get<outside_rows>() : outside_rows{};
  auto all = parts::gathering<info>::make(4, [in, query, outside, to](const info& x) {
    if (outside.add != nullptr)
      outside.add(in, query, reply_of(x), to);
    else
      to(reply_of(x));
  });
  in.request<registry_actor>(
    to, lookup{entry_kind::provider, {}}, into(all, &info::providers));
  in.request<registry_actor>(
    to, lookup{entry_kind::consumer, {}}, into(all, &info::consumers));
  in.self
    ->request(
      registry, in.deadline,
      lookup{entry_kind::config, std::string{provider_controls::document}})
    .then(
      [all](const entries& found) {
        for (const auto& entry : found)
          if (auto controls = provider_controls::parse(as_text(entry.value));
              controls && entry.owner.is_catalog())
            all->state.controls = std::move(*controls);
        all->one_less();
      },
      to.failed());
  in.request<cluster::membership_actor>(
    to, cluster::atom::members_v, [all](const std::vector<cluster::member>& members) {
      for (const auto& x : members)
        all->state.names.emplace(x.node.id, x.node.name);
      all->one_less();
    });
}

// -- output for people

template <bool Counts>
expected<v1::ServicesQuery> ask_all(const parts::invocation& call) {
  auto result = v1::ServicesQuery{};
  result.set_with_outside(true);
  result.set_counts_outside(Counts);
  result.set_outside_service(call.first_argument());
  return result;
}

parts::text_table with_remark(parts::text_table text, const v1::ServicesQuery::Reply& x) {
  if (!x.remark().empty())
    text.notes.push_back({x.remark(), tone::warning});
  return text;
}

/// Adds nothing if the field is empty in all rows.
template <class Rows, class Field>
void add_column(
  const char* heading, const Rows& rows, Field field, parts::text_table& to) {
  if (std::ranges::all_of(rows, [field](const auto& x) { return (x.*field)().empty(); }))
    return;
  to.columns.push_back({heading});
  for (auto i = std::size_t{0}; i < rows.size(); ++i)
    to.rows[i].push_back({(rows[i].*field)()});
}

std::set<std::string> services_of(const v1::ServicesQuery::Reply& x) {
  auto result = std::set<std::string>{};
  for (const auto& row : x.providers())
    result.insert(row.service());
  for (const auto& row : x.consumers())
    result.insert(row.service());
  for (const auto& row : x.unlisted())
    result.insert(row.service());
  return result;
}

template <class Rows>
auto rows_of(const Rows& rows, const std::string& service) {
  return parts::sorted_rows(
    rows, [&](const auto& row) { return service.empty() || row.service() == service; },
    [](const auto& row) {
      return parts::natural_key{{row.service(), row.node(), row.id(), row.address()}};
    });
}

parts::shown view_services(const v1::ServicesQuery::Reply& x, const parts::invocation&) {
  auto by_name = std::map<std::string, v1::ServiceRow>{};
  for (const auto& name : services_of(x))
    by_name[name].set_service(name);
  for (const auto& row : x.unlisted())
    by_name[row.service()] = row;
  for (const auto& row : x.providers()) {
    auto& service = by_name[row.service()];
    service.set_providers(service.providers() + 1);
    if (row.state() == to_string(admin_mode::ready) || row.state() == "registered")
      service.set_ready(service.ready() + 1);
  }
  for (const auto& row : x.consumers())
    by_name[row.service()].set_consumers(by_name[row.service()].consumers() + 1);
  auto rows = std::vector<v1::ServiceRow>{};
  for (auto& [name, row] : by_name)
    rows.push_back(std::move(row));
  rows = parts::sorted_rows(
    rows, [](const auto&) { return true; },
    [](const auto& row) { return parts::natural_key{{row.service()}}; });
  auto text = parts::empty_table("no services");
  for (const auto& row : rows)
    text.add(
      {{"SERVICE", row.service()},
       {"PROVIDERS", row.providers()},
       {"READY", row.ready(), row.ready() > 0 ? tone::plain : tone::bad},
       {"CONSUMERS", row.consumers()}});
  return {parts::to_json_array(rows), with_remark(std::move(text), x)};
}

expected<parts::shown>
view_providers(const v1::ServicesQuery::Reply& x, const parts::invocation& call) {
  const auto service = call.first_argument();
  const auto known = services_of(x);
  const auto none = parts::none_of("provider", "of", service, known);
  if (!service.empty() && !known.contains(service))
    return fail(ec::not_found, x.remark().empty() ? none : none + "; " + x.remark());
  const auto rows = rows_of(x.providers(), service);
  auto text = parts::empty_table(none);
  for (const auto& row : rows)
    text.add(
      {{"SERVICE", row.service()},
       {"NODE", row.node()},
       {"WEIGHT", row.weight()},
       {"STATE", row.state(), row.state() == "ready" ? tone::good : tone::warning}});
  if (std::ranges::any_of(rows, [](const auto& row) { return !row.address().empty(); })) {
    text.columns.insert(text.columns.begin() + 2, {"SERVER"});
    for (auto i = std::size_t{0}; i < rows.size(); ++i) {
      auto& cells = text.rows[i];
      for (const auto& node : rows[i].other_nodes())
        cells[1].text += ',' + node;
      cells.insert(cells.begin() + 2, {rows[i].address().empty() ? "" : rows[i].name()});
    }
  }
  add_column("PROTOCOL", rows, &v1::ProviderRow::protocol, text);
  add_column("APPLICATION", rows, &v1::ProviderRow::application, text);
  return parts::shown{parts::to_json_array(rows), with_remark(std::move(text), x)};
}

expected<parts::shown>
view_consumers(const v1::ServicesQuery::Reply& x, const parts::invocation& call) {
  const auto service = call.first_argument();
  const auto known = services_of(x);
  const auto none = parts::none_of("consumer", "of", service, known);
  if (!service.empty() && !known.contains(service))
    return fail(ec::not_found, x.remark().empty() ? none : none + "; " + x.remark());
  const auto rows = rows_of(x.consumers(), service);
  auto text = parts::empty_table(none);
  for (const auto& row : rows)
    text.add({{"SERVICE", row.service()}, {"NODE", row.node()}});
  add_column("ADDRESS", rows, &v1::ConsumerRow::address, text);
  add_column("APPLICATION", rows, &v1::ConsumerRow::application, text);
  return parts::shown{parts::to_json_array(rows), with_remark(std::move(text), x)};
}

std::vector<std::string>
service_names(const v1::ServicesQuery::Reply& x, std::string_view) {
  const auto names = services_of(x);
  return {names.begin(), names.end()};
}

std::vector<parts::command> commands() {
  return {
    {.name = "services",
     .about = "list the services, with the numbers of their providers and consumers",
     .details
     = "A service without providers is listed because somebody consumes it. READY counts "
       "the providers that take calls, from troupe or from Dubbo; 'providers' says why others do not.",
     .run = parts::showing(ask_all<true>, view_services)},
    {.name = "providers",
     .parameters = {{"SERVICE", "service"}},
     .about = "list the providers of all services, or of one",
     .details
     = "STATE is ready, drain (it gets no new calls), maint (it is not used), or "
       "unconfirmed (many nodes vanished at once; it is still used). 'provider' changes "
       "it. A row of Dubbo's registry that troupe cannot call is registered, or unadopted if "
       "dubbo.adopt names it.",
     .run = parts::showing(ask_all<false>, view_providers)},
    {.name = "consumers",
     .parameters = {{"SERVICE", "service"}},
     .about = "list the consumers of all services, or of one",
     .run = parts::showing(ask_all<false>, view_consumers)},
  };
}

} // namespace

parts::part registry_part() {
  return {
    .name = "registry",
    .stage = parts::part_stage::member,
    .needs = {"links", "membership"},
    .config = {schema_of<registry_config>()},
    .register_codecs = register_codecs,
    .children = children,
    .rpcs = {parts::read_only(services)},
    .commands = commands(),
    .names = {parts::names_from<v1::ServicesQuery>("service", service_names)},
  };
}

} // namespace troupe::registry

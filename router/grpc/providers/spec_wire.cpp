#include "router/grpc/providers/spec_wire.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/saved_text.hpp"
#include "actors/base/text.hpp"
#include "actors/os/read_text.hpp"
#include "actors/parts/command.hpp"
#include "actors/remote/json_wire.hpp"
#include "registry/provider_controls.hpp"
#include "router/grpc/providers/admin.pb.h"
#include "router/grpc/providers/discovery_wire.hpp"
#include "router/http/gzip.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <google/protobuf/util/json_util.h>

namespace troupe::router::grpc {

namespace {

// Many lines can refer to the same descriptors.
constexpr auto listed_descriptors_bytes_max = std::size_t{64} << 20U;

error read_spec_json(
  const std::string& text, bool allows_later_fields, v1::ServerSpec& result) {
  const auto wrong
    = actors::read_json(text, result, actors::few_json_values, allows_later_fields);
  const auto why = wrong ? sentence_of(wrong) : "";
  return !wrong ? error{}
                : fail(
                  ec::invalid_argument, R"(write a server as {"address": "HOST:PORT"}: )"
                                          + why.substr(0, why.find('\n')));
}

error add_listed(const std::string& line, std::vector<server_spec>& all) {
  auto message = v1::ServerSpec{};
  if (auto why = read_spec_json(line, true, message))
    return why;
  auto x = from_wire(message);
  if (auto why = check_spec(x))
    return why;
  if (std::ranges::count(all, x.address, &server_spec::address) > 0)
    return fail(ec::invalid_argument, x.address + " is listed twice");
  if (const auto same
      = std::ranges::find(all, message.descriptors_of(), &server_spec::address);
      same != all.end()) {
    x.descriptors = same->descriptors;
  } else if (!x.descriptors.empty()) {
    auto plain = from_gzip(x.descriptors, descriptors_bytes_max);
    if (!plain)
      return plain.error();
    x.descriptors = std::move(*plain);
  }
  all.push_back(std::move(x));
  return {};
}

} // namespace

v1::ServerSpec to_wire(const server_spec& x) {
  auto result = v1::ServerSpec{};
  result.set_address(x.address);
  result.mutable_tags()->Assign(x.tags.begin(), x.tags.end());
  result.set_weight(x.weight);
  result.set_group(x.group);
  result.set_version(x.version);
  result.mutable_services()->Assign(x.services.begin(), x.services.end());
  result.mutable_idempotent()->Assign(x.idempotent.begin(), x.idempotent.end());
  result.set_descriptors(x.descriptors);
  result.set_descriptors_file(x.descriptors_file);
  return result;
}

server_spec from_wire(const v1::ServerSpec& x) {
  return {
    x.address(),
    {x.tags().begin(), x.tags().end()},
    x.has_weight() ? x.weight() : server_spec{}.weight,
    x.group(),
    x.version(),
    {x.services().begin(), x.services().end()},
    {x.idempotent().begin(), x.idempotent().end()},
    x.descriptors(),
    x.descriptors_file()};
}

v1::LeaseCommand::Reply to_wire(const lease_state& x) {
  auto result = v1::LeaseCommand::Reply{};
  result.set_name(x.name);
  result.set_state(x.state);
  result.mutable_services()->Assign(x.services.begin(), x.services.end());
  result.set_problem(x.problem);
  result.set_lease_ms(static_cast<std::uint32_t>(x.length.count()));
  return result;
}

std::string lease_json(const lease_state& x) { return parts::to_json(to_wire(x)); }

std::string server_list_text(const std::vector<server_spec>& all) {
  auto options = google::protobuf::util::JsonPrintOptions{};
  options.preserve_proto_field_names = true;
  auto result = std::string{};
  for (const auto& x : all) {
    auto message = to_wire(x);
    if (!x.descriptors.empty()) {
      const auto& first
        = *std::ranges::find(all, x.descriptors, &server_spec::descriptors);
      message.set_descriptors(&first == &x ? to_gzip(x.descriptors) : "");
      message.set_descriptors_of(&first == &x ? "" : first.address);
    }
    auto line = std::string{};
    const auto status
      = google::protobuf::util::MessageToJsonString(message, &line, options);
    TROUPE_ASSERT(status.ok());
    result.append(line).append("\n");
  }
  return result;
}

expected<std::vector<server_spec>> parse_server_list(std::string_view text) {
  auto result = std::vector<server_spec>{};
  auto number = 0;
  auto bytes = std::size_t{0};
  for (const auto& line : split(text, '\n')) {
    ++number;
    if (line.empty() || line.starts_with('#'))
      continue;
    if (const auto why = add_listed(line, result))
      return fail(
        ec::invalid_argument, fmt::format("line {}: {}", number, sentence_of(why)));
    bytes += result.back().descriptors.size();
    if (bytes > listed_descriptors_bytes_max)
      return fail(
        ec::invalid_argument, "the descriptors of all servers have more than 64 MiB");
  }
  return result;
}

expected<server_spec> parse_server_json(const std::string& text) {
  auto message = v1::ServerSpec{};
  if (auto why = read_spec_json(normalised_text(text), false, message))
    return why;
  return from_wire(message);
}

std::string servers_setting_of(const toml_entry& root) {
  auto all = std::vector<server_spec>{};
  for (const auto& table : root.tables("providers")) {
    table.allow_only(
      {"address", "tags", "weight", "group", "version", "services", "idempotent",
       "descriptors"});
    const auto text = [&](std::string_view key) {
      return table.has(key) ? table.need(key).text() : "";
    };
    const auto texts = [&](std::string_view key) {
      const auto found = table.find(key);
      return found && found->as_setting(key_kind::list) != "" ? found->texts()
                                                              : toml_entry::names{};
    };
    auto x = server_spec{
      .address = table.need("address").text(),
      .tags = texts("tags"),
      .group = text("group"),
      .version = text("version"),
      .services = texts("services"),
      .idempotent = texts("idempotent"),
      .descriptors_file = text("descriptors")};
    if (const auto weight = table.find("weight"))
      x.weight = static_cast<std::uint32_t>(
        weight->whole_number(0, registry::provider_controls::weight_max));
    if (const auto why = check_spec(x))
      table.reject(sentence_of(why));
    table.check(
      "address", std::ranges::count(all, x.address, &server_spec::address) == 0,
      "is listed twice");
    all.push_back(std::move(x));
  }
  return server_list_text(all);
}

error load_descriptors(server_spec& x) {
  if (auto why = check_spec(x); why || x.descriptors_file.empty())
    return why;
  const auto path = std::exchange(x.descriptors_file, {});
  const auto content = actors::read_regular_file("the descriptors", path);
  if (!content)
    return content.error();
  const auto why = take_descriptors(*content, x);
  return why ? fail(ec::invalid_argument, path + ": " + sentence_of(why)) : why;
}

} // namespace troupe::router::grpc

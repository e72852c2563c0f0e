#include "router/grpc/providers/spec_file.hpp"

#include "actors/os/read_text.hpp"
#include "registry/provider_controls.hpp"
#include "router/grpc/providers/discovery_wire.hpp"
#include "router/grpc/providers/spec_wire.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router::grpc {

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

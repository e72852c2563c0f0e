#include "router/dubbo/registry/instance_json.hpp"

#include "actors/base/address.hpp"
#include "actors/base/text_gate.hpp"
#include "router/dubbo/import/printable.hpp"

#include <nlohmann/json.hpp>

namespace troupe::dubbo {

namespace {

constexpr auto instance_bytes_max = std::size_t{64} * 1'024;
constexpr auto endpoints_max = std::size_t{8};
constexpr auto word_bytes_max = std::size_t{255};

const nlohmann::json& member_of(const nlohmann::json& x, const char* name) {
  static const auto none = nlohmann::json();
  return x.contains(name) ? x[name] : none;
}

std::string string_of(const nlohmann::json& x, const char* name) {
  const auto& found = member_of(x, name);
  return found.is_string() ? found.get<std::string>() : std::string{};
}

} // namespace

std::vector<url> endpoints_of_instance(std::string_view json) {
  if (json.size() > instance_bytes_max)
    return {};
  const auto instance = nlohmann::json::parse(gated_json(json), nullptr, false);
  const auto host = printable(string_of(instance, "address").substr(0, word_bytes_max));
  auto result = std::vector<url>{};
  const auto add = [&](const nlohmann::json& x) {
    const auto& port = member_of(x, "port");
    if (
      host.empty() || !port.is_number_unsigned() || port.get<std::uint64_t>() > UINT16_MAX
      || result.size() == endpoints_max)
      return;
    const auto protocol = printable(string_of(x, "protocol").substr(0, word_bytes_max));
    result.push_back(
      {protocol.empty() ? "unknown" : protocol,
       to_string(actors::address{host, port.get<std::uint16_t>()})});
  };
  const auto& metadata = member_of(member_of(instance, "payload"), "metadata");
  for (const auto& x : nlohmann::json::parse(
         gated_json(string_of(metadata, "dubbo.endpoints")), nullptr, false))
    add(x);
  if (result.empty())
    add(instance);
  return result;
}

} // namespace troupe::dubbo

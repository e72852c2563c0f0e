#include "router/dubbo/registry/registrations.hpp"

#include "actors/base/address.hpp"
#include "actors/base/config_value.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/encoding.hpp"
#include "actors/base/text.hpp"
#include "actors/base/text_gate.hpp"
#include "registry/provider_controls.hpp"
#include "router/dubbo/import/sanitize.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace troupe::dubbo {

namespace {

// Reads the data of /services/APPLICATION/INSTANCE, which Curator's service discovery writes.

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

/// A URL for each endpoint, without a path. Empty if `json` is no instance.
/// The protocol is "unknown" if the instance does not name it.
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

constexpr auto parameters_max = std::size_t{2'000};

/// Removes the text up to the next `sign` from `rest`, with the sign, and returns it.
std::string_view take_until(char sign, std::string_view& rest) {
  const auto result = rest.substr(0, rest.find(sign));
  rest.remove_prefix(std::min(result.size() + 1, rest.size()));
  return result;
}

constexpr auto name_bytes_max = std::size_t{512};

class registration_reader {
public:
  /// Returns false if the znode has another form than Dubbo's.
  bool read(const std::vector<std::string>& path, std::string_view data) {
    if (path.size() == 5)
      return read_url(url_decoded(path[2]), path[3] == "providers", path[4]);
    if (path.size() != 4 || std::max(path[2].size(), path[3].size()) > name_bytes_max)
      return false;
    if (path[1] != "services") {
      mappings_[printable(path[3])] = data;
      return true;
    }
    const auto found = endpoints_of_instance(data);
    auto& all = endpoints_[printable(path[2])];
    all.insert(all.end(), found.begin(), found.end());
    return !found.empty();
  }

  registrations finish() {
    auto mapped = std::set<std::string>{};
    for (const auto& [interface, applications] : mappings_)
      for (const auto& each : split(applications, ','))
        if (const auto found = endpoints_.find(std::string{trimmed(each)});
            found != endpoints_.end()) {
          mapped.insert(found->first);
          add_instances(interface, found->first);
        }
    for (const auto& [application, endpoints] : endpoints_)
      if (!mapped.contains(application) && !with_urls_.contains(application))
        add_instances(application, application);
    return std::move(result_);
  }

private:
  bool has_room() {
    result_.has_more = ++count_ > registrations::count_max;
    return !result_.has_more;
  }

  bool read_url(const std::string& interface, bool is_provider, const std::string& name) {
    auto found = url_of_znode(name);
    if (!found)
      return false;
    auto& x = *found;
    // The right to provide is checked for the path, so the URL must not name another service.
    if (interface != (x["interface"].empty() ? x.path : x["interface"]))
      return false;
    if (!x[node_parameter].empty()) {
      result_.node_addresses.insert(x.address);
    } else if (has_room()) {
      if (is_provider) {
        listed_.emplace(interface, x.address);
        with_urls_.insert(x["application"]);
      }
      auto service = registry::service_name{
        x["group"], interface, x["version"] == "0.0.0" ? "" : x["version"]};
      (is_provider ? result_.providers : result_.consumers)
        .push_back({std::move(service), std::move(x)});
    }
    return true;
  }

  // By default, Dubbo 3 registers each provider in both ways.
  void add_instances(const std::string& interface, const std::string& application) {
    for (auto x : endpoints_.at(application)) {
      if (!has_room())
        return;
      x.parameters["application"] = application;
      if (listed_.emplace(interface, x.address).second)
        result_.instances.push_back({{"", interface, ""}, std::move(x)});
    }
  }

  registrations result_;
  std::size_t count_ = 0;
  std::map<std::string, std::string_view> mappings_;     // By interface.
  std::map<std::string, std::vector<url>> endpoints_;    // By application.
  std::set<std::pair<std::string, std::string>> listed_; // Interface and address.
  std::set<std::string> with_urls_;                      // Applications.
};

} // namespace

std::string url::operator[](std::string_view name) const {
  return find_or(parameters, name);
}

std::string url_decoded(std::string_view text) {
  return printable(percent_decode_leniently(replace_all(text, "+", " ")));
}

std::optional<url> url_of_znode(std::string_view name) {
  const auto text = url_decoded(name);
  auto query = std::string_view{text};
  auto rest = take_until('?', query);
  const auto protocol = take_until(':', rest);
  if (protocol.empty() || !rest.starts_with("//"))
    return std::nullopt;
  rest.remove_prefix(2);
  auto address = take_until('/', rest);
  address.remove_prefix(address.rfind('@') + 1);
  auto result = url{std::string{protocol}, std::string{address}, std::string{rest}};
  while (!query.empty() && result.parameters.size() < parameters_max) {
    auto value = take_until('&', query);
    const auto key = take_until('=', value);
    result.parameters[std::string{key}] = value;
  }
  if (address.empty() || !query.empty())
    return std::nullopt;
  return result;
}

std::string znode_of(const url& x) {
  auto text = fmt::format("{}://{}/{}?", x.protocol, x.address, x.path);
  for (const auto& [name, value] : x.parameters)
    text += fmt::format("{}={}&", name, value);
  text.pop_back();
  return percent_encode(text, ".-_");
}

std::uint32_t registration::weight() const {
  const auto text = where["weight"];
  if (text.empty() || text.starts_with('-'))
    return text.empty() ? 100 : 0;
  const auto number = read_number(text, INT32_MAX);
  return number ? std::min(
           static_cast<std::uint32_t>(*number), registry::provider_controls::weight_max)
                : 100;
}

bool registration::is_enabled() const {
  return where["disabled"] != "true" && where["enabled"] != "false";
}

std::vector<std::string> registration_patterns(const std::string& root) {
  return {
    '/' + root + "/*/providers/*", '/' + root + "/mapping/*", "/services/*/*",
    '/' + root + "/*/consumers/*"};
}

registrations
read_registrations(const std::map<std::string_view, std::string_view>& znodes) {
  auto reader = registration_reader{};
  auto unreadable_count = std::size_t{0};
  for (const auto& [path, data] : znodes)
    unreadable_count += reader.read(split(path, '/'), data) ? 0 : 1;
  auto result = reader.finish();
  result.unreadable_count = unreadable_count;
  return result;
}

} // namespace troupe::dubbo

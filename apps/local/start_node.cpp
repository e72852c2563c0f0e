#include "apps/local/start_node.hpp"

#include "actors/os/process.hpp"
#include "apps/node/config_environment.hpp"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>

namespace troupe::apps {

namespace {

/// Our environment without the variables for the keys in `settings`. With a
/// TROUPE_NODE_NAME from the caller, for example, all nodes would have the same name.
std::vector<std::string> environment_without(const config_settings& settings) {
  auto result = process_environment();
  std::erase_if(result, [&settings](const std::string& entry) {
    const auto name = std::string_view{entry}.substr(0, entry.find('='));
    return std::ranges::any_of(keys_and_aliases(), [&](const config_key& x) {
      return settings.find(x.main_name()) != nullptr && x.variable() == name;
    });
  });
  return result;
}

/// Returns 0 when the file does not exist.
std::uint64_t size_of(const std::string& path) {
  auto problem = std::error_code{};
  const auto result = std::filesystem::file_size(path, problem);
  return problem ? 0 : result;
}

} // namespace

expected<started_node> start_node(
  const local_node& node, const config_settings& settings, const std::string& program,
  const std::vector<std::string>& wrapper) {
  auto command = wrapper;
  command.push_back(program);
  const auto own = arguments_of(node);
  command.insert(command.end(), own.begin(), own.end());
  auto result = started_node{node, 0, size_of(node.log_file)};
  auto environment = environment_without(settings);
  environment.push_back(
    std::string{standalone_port_variable} + "=" + std::to_string(node.standalone_port));
  const auto number = actors::start_detached(
    {command.front(),
     {command.begin() + 1, command.end()},
     std::move(environment),
     node.folder,
     node.log_file});
  if (!number)
    return number.error();
  result.process = *number;
  return result;
}

} // namespace troupe::apps

#include "apps/setup/commands.hpp"
#include "apps/setup/setup_files.hpp"

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <utility>

#include <apps/setup/entity_code_proto.hpp>
#include <apps/setup/flow_proto.hpp>
#include <apps/setup/http_proto.hpp>
#include <apps/setup/options_proto.hpp>
#include <fmt/format.h>

namespace troupe::apps {

namespace {

expected<int> write_protos(const std::filesystem::path& folder) {
  auto failure = std::error_code{};
  std::filesystem::create_directories(folder, failure);
  if (failure)
    return fail(
      ec::system,
      fmt::format("cannot create the folder {}: {}", folder.string(), failure.message()));
  for (const auto& [name, text] :
       {std::pair{"options.proto", options_proto},
        std::pair{"entity_code.proto", entity_code_proto},
        std::pair{"flow.proto", flow_proto}, std::pair{"http.proto", http_proto}}) {
    const auto path = (folder / name).string();
    if (
      auto why
      = put_file(path, std::string{text}, {.is_secret = false, .replaces = true}))
      return why;
    fmt::print("{}\n", path);
  }
  return EXIT_SUCCESS;
}

} // namespace

app_command protos_command() {
  const auto folder = std::make_shared<std::string>(".");
  return {
    .name = "protos",
    .about = "write the .proto files for services in other languages",
    .flags = {{"--dir", "DIR", "the folder that gets the folder troupe", folder.get()}},
    .run = [folder] { return write_protos(std::filesystem::path{*folder} / "troupe"); },
    .details
    = "Writes or replaces options.proto, entity_code.proto, flow.proto and http.proto."};
}

} // namespace troupe::apps

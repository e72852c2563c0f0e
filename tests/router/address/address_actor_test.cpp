#include "actors/net/port_roster_io.hpp"
#include "router/address/address_actor.hpp"
#include "storage/catalog/catalog_wire.hpp"
#include "tests/support/deterministic_system.hpp"
#include "tests/support/test_context.hpp"

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include <caf/actor_cast.hpp>
#include <caf/event_based_actor.hpp>
#include <doctest/doctest.h>

namespace troupe::router {
namespace {

using namespace std::chrono_literals;

/// While it exists, the only programs in PATH are the scripts of the test.
class scripts_as_path {
public:
  scripts_as_path() {
    REQUIRE(::mkdtemp(folder_.data()) != nullptr);
    const auto* path = std::getenv("PATH");
    REQUIRE(path != nullptr);
    path_ = path;
    REQUIRE(::setenv("PATH", folder_.c_str(), 1) == 0);
  }
  scripts_as_path(const scripts_as_path&) = delete;
  scripts_as_path& operator=(const scripts_as_path&) = delete;
  ~scripts_as_path() {
    ::setenv("PATH", path_.c_str(), 1);
    std::filesystem::remove_all(folder_);
  }

  void add(const std::string& name, const std::string& script) const {
    const auto path = folder_ + "/" + name;
    std::ofstream{path} << "#!/bin/sh\n" << script << "\n";
    std::filesystem::permissions(path, std::filesystem::perms::owner_all);
  }

private:
  std::string folder_ = std::filesystem::temp_directory_path() / "troupe-path-XXXXXX";
  std::string path_;
};

/// Stands in for the registry, and for an empty catalog that accepts every write.
caf::behavior make_agreeable_cluster() {
  const auto agreed = [] {
    auto result = router::data_reply{};
    result.reply = storage::encode(storage::catalog_reply{});
    return result;
  };
  return {
    [](const registry::subscribe_entries&) { return caf::ok_atom_v; },
    [](const registry::put_entry&) { return caf::ok_atom_v; },
    [agreed](const router::data_read_request&) { return agreed(); },
    [agreed](const router::data_write_request&) { return agreed(); },
  };
}

TEST_CASE("address_actor: a program that hangs is killed, and the actor goes on") {
  const auto programs = scripts_as_path{};
  programs.add("ip", "[ \"$2\" = del ] || exec /bin/sleep 60");
  programs.add("arping", "exit 0");
  auto ports = actors::port_roster{};
  auto system = test::deterministic_system{};
  auto context = test::test_context{system};
  const auto others = system.spawn(make_agreeable_cluster);
  const auto holder = system.spawn(
    make_address_holder,
    address_environment{
      .context = &context,
      .data = caf::actor_cast<router::data_client_actor>(others),
      .registry = caf::actor_cast<registry::registry_actor>(others),
      .config
      = {.public_address = "127.0.0.9/8", .public_interface = "none", .lease = 2s},
      .self = "n1",
      .owner = {},
      .ports = &ports,
      .is_node_ready = [] { return true; }});

  system.advance(700ms); // One look at the catalog, and one renewal.
  CHECK(context.logged("ip: a program has taken too long"));

  auto answer = system.self()->request(holder, caf::infinite, release_address{10s});
  system.advance(700ms);
  REQUIRE(context.logged("this node has given up the public address"));
  answer.receive([](caf::ok_atom) {}, [](const error& why) { FAIL(render(why)); });
}

} // namespace
} // namespace troupe::router

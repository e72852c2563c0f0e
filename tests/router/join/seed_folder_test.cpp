#include "router/join/seed_folder.hpp"
#include "tests/support/temporary_directory.hpp"

#include <fstream>

#include <doctest/doctest.h>

namespace troupe::apps {

TEST_CASE("seed_folder: it is read as editors save it, and a mistake is no empty list") {
  const auto folder = test::temporary_directory{};
  const auto read = [&folder](const std::string& text) {
    std::ofstream{folder.path() + "/SEEDS"} << text;
    return router::read_seed_folder(folder.path());
  };
  CHECK(router::read_seed_folder(folder.path())->empty());
  CHECK(
    router::read_seed_folder(folder.path() + "/missing").error() == ec::invalid_config);
  const auto both = std::vector<std::string>{"a:1", "[::1]:2"};
  CHECK(*read(router::seed_file_text(both)) == both);
  CHECK(*read("\xEF\xBB\xBF a:1 \r\n\r\n# b:3\r\n[::1]:2") == both);
  CHECK(read("a\n").error() == ec::invalid_config);
}

} // namespace troupe::apps

// The archive as a program. `archive_app folders ADDRESS` prints the keys of all folders, which it
// lists from outside of the cluster.
#include "tests/apps/kit/archive_app.hpp"

#include <iostream>
#include <string>
#include <string_view>

#include <troupe/connection.hpp>

namespace {

int print_folders(const char* address) {
  auto cluster = troupe::connection{address};
  auto folders = archive::Folder::client{cluster};
  auto cursor = std::string{};
  do {
    const auto found = cluster.wait(folders.keys(cursor, 7));
    if (!found) {
      std::cerr << found.why().why << '\n';
      return 1;
    }
    for (const auto& key : found->items)
      std::cout << key << '\n';
    cursor = found->next;
  } while (!cursor.empty());
  return 0;
}

} // namespace

int main(int argc, char** argv) {
  if (argc == 3 && std::string_view{argv[1]} == "folders")
    return print_folders(argv[2]);
  return troupe::archive_test::archive_app().run(argc, argv);
}

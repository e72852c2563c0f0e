#include "storage/objects/posix_folder_store.hpp"
#include "tests/support/temporary_directory.hpp"

#include <filesystem>

#include <doctest/doctest.h>
#include <sys/stat.h>
#include <unistd.h>

using namespace troupe;
using namespace troupe::storage;

namespace {

namespace fs = std::filesystem;

struct folder_fixture {
  test::temporary_directory above;
  std::string root = above.path() + "/store";
  std::unique_ptr<object_store> store = make_folder_store(root + "/");
};

} // namespace

TEST_CASE_FIXTURE(
  folder_fixture, "folder_store: objects are written, replaced and listed") {
  REQUIRE(!store->put("a/b/2", "old"));
  REQUIRE(!store->put("a/b/2", std::string{"n\0w!", 4}));
  REQUIRE(!store->put("a/1", ""));
  REQUIRE(!store->put("ab/3", "x"));
  CHECK(*store->get("a/b/2") == std::string{"n\0w!", 4});
  CHECK(*store->list("a") == std::vector<listed_object>{{"a/1", 0}, {"a/b/2", 4}});
  CHECK(*store->top_folders() == std::vector<std::string>{"a", "ab"});
  CHECK(store->list("c")->empty());
  CHECK(store->get("a/9").error() == ec::not_found);
}

TEST_CASE_FIXTURE(folder_fixture, "folder_store: only its user has access") {
  REQUIRE(!store->put("a/b", "x"));
  CHECK(fs::status(root).permissions() == fs::perms::owner_all);
  CHECK(fs::status(root + "/a").permissions() == fs::perms::owner_all);
  CHECK(
    fs::status(root + "/a/b").permissions()
    == (fs::perms::owner_read | fs::perms::owner_write));
}

TEST_CASE_FIXTURE(folder_fixture, "folder_store: a removal takes empty folders with it") {
  REQUIRE(!store->put("a/b/c", "x"));
  CHECK(!store->remove("a/b/c"));
  CHECK(!store->remove("a/b/c"));
  CHECK(fs::is_empty(root));
}

TEST_CASE_FIXTURE(folder_fixture, "folder_store: it creates no folder above its own") {
  const auto why = make_folder_store(root + "/mount/backups")->put("a", "x");
  CHECK(why == ec::system);
  CHECK(sentence_of(why).starts_with("cannot create " + root + "/mount/backups: "));
  CHECK(!fs::exists(root));
}

TEST_CASE_FIXTURE(folder_fixture, "folder_store: a failed write leaves no file") {
  REQUIRE(!store->put("a/b/c", "x"));
  CHECK(store->put("a/b", "a file cannot replace a folder") == ec::system);
  CHECK(*store->list("a") == std::vector<listed_object>{{"a/b/c", 1}});
}

TEST_CASE_FIXTURE(
  folder_fixture, "folder_store: objects belong to the owner of the folder") {
  fs::create_directory(root);
  const auto owner = ::chown(root.c_str(), 1, 1) == 0 ? 1 : ::geteuid(); // Only root can.
  REQUIRE(!store->put("a/b", "x"));
  for (const auto& path : {root + "/a", root + "/a/b"}) {
    struct stat found = {};
    REQUIRE(::stat(path.c_str(), &found) == 0);
    CHECK(found.st_uid == owner);
  }
}

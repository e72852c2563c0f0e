#include "cluster/keys/kept_keys.hpp"
#include "cluster/keys/own_keys.hpp"
#include "tests/support/source_path.hpp"
#include "tests/support/temporary_directory.hpp"

#include <cstdint>
#include <filesystem>
#include <string>

#include <doctest/doctest.h>
#include <unistd.h>

namespace troupe::apps {
namespace {

cluster::key_ring ring_of_letter(char x) {
  return *cluster::key_ring::parse(cluster::cluster_key_line(std::string(32, x)));
}

/// The keys with which a node starts.
std::string
started_with(const cluster::key_ring& configured, const std::string& data_dir) {
  auto keys = cluster::tls_keys{configured, [] { return std::int64_t{0}; }};
  const auto why = cluster::use_kept_keys(keys, data_dir);
  return why ? render(why) : keys.keys()->file();
}

cluster::key_ring rotated(cluster::key_ring keys, char to, const std::string& data_dir) {
  for (auto step = 0; step < 3; ++step) {
    const auto next = *cluster::key_ring::parse(keys.next_file(std::string(32, to)));
    REQUIRE_FALSE(cluster::keep_keys(data_dir, keys, next));
    keys = next;
  }
  return keys;
}

} // namespace

TEST_CASE("kept_keys: they replace each key that the node has had, and no other") {
  const auto folder = test::temporary_directory{};
  const auto first = ring_of_letter('a');
  CHECK(started_with(first, folder.path()) == first.file());
  const auto second = rotated(first, 'b', folder.path());
  const auto third = rotated(second, 'c', folder.path());
  CHECK(started_with(first, folder.path()) == third.file());
  CHECK(started_with(second, folder.path()) == third.file());
  CHECK(started_with(ring_of_letter('x'), folder.path()) == ring_of_letter('x').file());
  CHECK(
    started_with(first, folder.path()) == third.file()); // That mistake has cost nothing.
  const auto file
    = cluster::load_keys(cluster::kept_keys_file(folder.path())); // It checks the mode.
  REQUIRE(file);
  CHECK((*file)->keys()->file() == third.file());
}

TEST_CASE("kept_keys: a damaged file is named") {
  const auto folder = test::temporary_directory{};
  REQUIRE_FALSE(cluster::write_key_file(
    cluster::kept_keys_file(folder.path()), "troupe-cluster-key:61"));
  CHECK(
    started_with(ring_of_letter('a'), folder.path()).find("KEYS is damaged")
    != std::string::npos);
}

TEST_CASE("kept_keys: the stored sample is read, whatever its mode") {
  const auto keys
    = started_with(ring_of_letter('a'), test::source_path("tests/data/join"));
  CHECK(keys.starts_with(ring_of_letter('b').file()));
}

TEST_CASE("own_keys: a key file is read as editors save it") {
  const auto line = cluster::cluster_key_line(std::string(32, 'a'));
  for (const auto& text :
       {"\xEF\xBB\xBF" + line, "\xEF\xBB\xBF# x\r\n  " + line + "\t\r\n \r\n"}) {
    const auto keys = cluster::key_ring::parse(text);
    REQUIRE(keys);
    CHECK(keys->file() == line + "\n");
  }
}

TEST_CASE("own_keys: a key file in another encoding is refused as such") {
  const auto line = cluster::cluster_key_line(std::string(32, 'a'));
  const auto complaint = [](const std::string& text) {
    return sentence_of(cluster::key_ring::parse(text).error());
  };
  CHECK(
    complaint(std::string{"#\0\n\0t\0", 6})
    == "line 1 of the keys is in UTF-16; save the file as UTF-8");
  CHECK(complaint("#\n\xa0" + line)
          .starts_with("line 2 of the keys cannot be read: the byte"));
  CHECK(cluster::key_ring::parse("# Z\xfcrich\n" + line));
}

TEST_CASE("own_keys: a replaced file keeps its mode") {
  const auto folder = test::temporary_directory{};
  const auto path = folder.path() + "/key";
  REQUIRE_FALSE(cluster::create_key_file(path, "old"));
  std::filesystem::permissions(path, std::filesystem::perms{0440});
  REQUIRE_FALSE(cluster::replace_key_file(path, "newer"));
  CHECK(std::filesystem::file_size(path) == 5);
  CHECK(std::filesystem::status(path).permissions() == std::filesystem::perms{0440});
}

TEST_CASE(
  "own_keys: a file is replaced through a link, unless another user gives it to root") {
  const auto folder = test::temporary_directory{};
  const auto path = folder.path() + "/key";
  const auto alias = folder.path() + "/alias";
  REQUIRE_FALSE(cluster::create_key_file(path, "old"));
  std::filesystem::create_symlink(path, alias);
  CHECK_FALSE(cluster::check_key_file_replaceable(alias));
  REQUIRE_FALSE(cluster::replace_key_file(alias, "newer"));
  CHECK(std::filesystem::is_symlink(alias));
  CHECK(std::filesystem::file_size(path) == 5);
  const auto is_foreign = ::geteuid() == 0 && ::lchown(alias.c_str(), 1, 1) == 0;
  CHECK((cluster::check_key_file_replaceable(alias) == ec::system) == is_foreign);
  CHECK((cluster::replace_key_file(alias, "newest") == ec::system) == is_foreign);
  CHECK(std::filesystem::file_size(path) == (is_foreign ? 5U : 6U));
}

} // namespace troupe::apps

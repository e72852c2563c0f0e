#include "storage/repository/backup_key.hpp"
#include "tests/support/temporary_directory.hpp"

#include <filesystem>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;

TEST_CASE("backup_key: its text survives editors and shells") {
  const auto key = new_backup_key();
  auto line = file_text_of(key);
  line.pop_back();
  for (const auto& text :
       {line, line + "\r\n\r\n", "\xef\xbb\xbf" + line, "# shop\n \"" + line + "\" \n"})
    CHECK(parse_backup_key(text)->bytes.reveal() == key.bytes.reveal());
  CHECK(new_backup_key().id() != key.id());
}

TEST_CASE("backup_key: a mistyped key is refused, and not repeated") {
  auto line = file_text_of({secret{std::string(32, '\x11')}});
  line.pop_back();
  const auto shorter = line.substr(0, line.size() - 1);
  const auto texts = std::vector<std::string>{
    shorter, shorter + "2", line + "\n" + line, line.substr(27), std::string{}};
  for (const auto& text : texts) {
    const auto key = parse_backup_key(text);
    REQUIRE(!key);
    CHECK(sentence_of(key.error()).find("1111") == std::string::npos);
  }
}

TEST_CASE("backup_key: its file is private, and is never replaced") {
  namespace fs = std::filesystem;
  const auto folder = test::temporary_directory{};
  const auto path = folder.path() + "/key";
  const auto key = new_backup_key();
  REQUIRE(!write_backup_key(path, key));
  CHECK(write_backup_key(path, new_backup_key()) == ec::invalid_argument);
  CHECK(
    fs::status(path).permissions() == (fs::perms::owner_read | fs::perms::owner_write));
  fs::permissions(path, fs::perms::owner_read | fs::perms::group_read);
  CHECK(read_backup_key(path)->id() == key.id());
  fs::permissions(path, fs::perms::others_read, fs::perm_options::add);
  CHECK(!read_backup_key(path));
}

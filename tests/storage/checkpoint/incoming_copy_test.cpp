#include "actors/sim/disk.hpp"
#include "storage/checkpoint/incoming_copy.hpp"
#include "storage/store/directory.hpp"
#include "tests/support/crashes.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::storage {
namespace {

using file_places = std::vector<std::uint32_t>;

/// A copy whose first file needs two pieces.
struct sent_copy {
  std::vector<std::string> contents{
    std::string(copy_piece_bytes, 'a') + "end", "bb", "small"};
  copy_list list{
    "db",
    {epoch{1}, lsn{9}},
    epoch{1},
    {{"1.sst", contents[0].size()}, {"2.sst", 2}, {"CURRENT", 5}}};

  [[nodiscard]] error send(incoming_copy& to, std::uint32_t file) const {
    const auto& bytes = contents[file];
    for (std::size_t at = 0; at < bytes.size(); at += copy_piece_bytes)
      if (auto why = to.write({file, at, bytes.substr(at, copy_piece_bytes)}))
        return why;
    return {};
  }

  /// Sends what is missing, and returns the number of the store.
  [[nodiscard]] expected<store_number> send_rest(disk& files) const {
    auto to = incoming_copy{files, "r"};
    const auto missing = to.begin(list);
    if (!missing)
      return missing.error();
    for (const auto i : *missing)
      if (auto why = send(to, i))
        return why;
    return to.adopt();
  }

  [[nodiscard]] bool is_whole(disk& files, const std::string& path) const {
    for (std::size_t i = 0; i < contents.size(); ++i) {
      const auto found = read_file(files, path + "/" + list.files[i].name, 1'000'000);
      if (!found || as_text(*found) != contents[i])
        return false;
    }
    return files.list(path)->size() == contents.size();
  }
};

struct incoming_copy_fixture {
  sim::memory_disk files;
  sent_copy sent;

  incoming_copy_fixture() {
    REQUIRE(!files.make_directory("r"));
    REQUIRE(!files.make_directory("r/db-1"));
    REQUIRE(!files.sync_directory(""));
    REQUIRE(!files.sync_directory("r"));
  }

  file_places begin(const copy_list& x) {
    const auto missing = incoming_copy{files, "r"}.begin(x);
    REQUIRE_MESSAGE(missing, render(missing.error()));
    return *missing;
  }

  void receive(std::uint32_t file) {
    auto to = incoming_copy{files, "r"};
    REQUIRE(to.begin(sent.list));
    REQUIRE(!sent.send(to, file));
  }
};

} // namespace

TEST_CASE_FIXTURE(
  incoming_copy_fixture, "incoming_copy: a complete copy becomes a store") {
  CHECK(begin(sent.list) == file_places{0, 1, 2});
  CHECK(*sent.send_rest(files) == store_number{2});
  test::drop_unsynced(files);
  CHECK(sent.is_whole(files, "r/db-2"));
  CHECK(*files.list("r") == std::vector<std::string>{"db-1", "db-2"});
}

TEST_CASE_FIXTURE(
  incoming_copy_fixture, "incoming_copy: files that never change are kept") {
  receive(1);
  receive(2);
  CHECK(begin(sent.list) == file_places{0, 2});
  SUBCASE("unless they have another size") {
    sent.list.files[1].bytes = 3;
    CHECK(begin(sent.list) == file_places{0, 1, 2});
  }
  SUBCASE("unless they are of another database") {
    sent.list.database = "other";
    CHECK(begin(sent.list) == file_places{0, 1, 2});
  }
  SUBCASE("unless the next copy does not have them") {
    sent.list.files.erase(sent.list.files.begin() + 1);
    CHECK(begin(sent.list) == file_places{0, 1});
    CHECK(files.list("r/incoming")->size() == 1); // SOURCE
  }
}

TEST_CASE_FIXTURE(incoming_copy_fixture, "incoming_copy: half a file does not count") {
  auto to = incoming_copy{files, "r"};
  REQUIRE(to.begin(sent.list));
  REQUIRE(!to.write({0, 0, sent.contents[0].substr(0, copy_piece_bytes)}));
  CHECK(begin(sent.list) == file_places{0, 1, 2});
}

TEST_CASE_FIXTURE(
  incoming_copy_fixture, "incoming_copy: an empty file need not be sent") {
  sent.list.files[1].bytes = 0;
  CHECK(begin(sent.list) == file_places{0, 2});
  CHECK(files.open("r/incoming/2.sst"));
}

TEST_CASE_FIXTURE(
  incoming_copy_fixture, "incoming_copy: after any crash the rest can be sent") {
  sent.contents[0].resize(700); // The test tries each sector.
  sent.list.files[0].bytes = 700;
  test::for_each_crash(
    files, [this](sim::memory_disk& used) { static_cast<void>(sent.send_rest(used)); },
    [this](const sim::memory_disk& left) {
      auto again = left;
      // As at a start of the node.
      REQUIRE(!remove_other_stores(again, "r", "db-1"));
      const auto number = sent.send_rest(again);
      REQUIRE_MESSAGE(number, render(number.error()));
      test::drop_unsynced(again);
      REQUIRE(sent.is_whole(again, store_path("r", *number)));
    });
}

} // namespace troupe::storage

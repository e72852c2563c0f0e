#include "storage/model/families.hpp"
#include "storage/replica/lost_writes.hpp"
#include "tests/storage/replica/replica_fixture.hpp"

#include <doctest/doctest.h>

namespace troupe::storage::test {

namespace {

struct replaying_master : replica_fixture {
  replaying_master() {
    rule();
    searched = end_of(*this);
  }

  void lose(std::vector<effect> changes) {
    const auto seq = 2 * lost.size() + 3; // Records of other slots are in between.
    auto write = write_in(*make_write(1, seq))->copy();
    write.effects = std::move(changes);
    lost.push_back(make_record(1, seq, write));
  }

  std::string send(std::variant<conditional_write, command> what, slot in = slot{7}) {
    auto request = some_write(++number);
    request.in = in;
    request.what = std::move(what);
    out = core.write(request, now);
    return logged(end_of(*this).seq).reply;
  }
  std::string replay() { return send(replay_command(searched, lost)); }

  [[nodiscard]] write_record logged(lsn seq) const {
    return write_in(**core.state().log.find(seq))->copy();
  }

  position searched;
  std::vector<record_ptr> lost{make_write(1, 3)};
  std::uint64_t number = 0;
};

} // namespace

TEST_CASE_FIXTURE(replaying_master, "lost_writes: one record has the net changes") {
  lose({{"k", row{1, 4, 0, "w"}, space::keys, row_patch{3, 1, 0}}});
  lose({{"family01a", row{}, space::fields}, {"family02a", row{}, space::fields}});
  lose({end_of_family("family01"), removal_mark()});
  REQUIRE(replay() == replay_written);
  CHECK(
    logged(lsn{4}).effects
    == std::vector<effect>{
      {"k", row{1, 4, 0, "vw"}},
      end_of_family("family01"),
      {"family02a", row{0, 4, 0, ""}, space::fields}});
  CHECK(logged(lsn{5}).effects.empty());
}

TEST_CASE_FIXTURE(replaying_master, "lost_writes: a late retry is not executed again") {
  lose({{"other", row{}}});
  REQUIRE(replay() == replay_written);
  const auto end = end_of(*this);
  for (const auto& x : lost) {
    auto retry = some_write(++number);
    retry.in = slot{7};
    retry.request = write_in(*x)->request;
    out = core.write(retry, now);
  }
  CHECK(end_of(*this) == end);
}

TEST_CASE_FIXTURE(
  replaying_master, "lost_writes: the master checks the rest of the log") {
  SUBCASE("a key is deleted") { send(conditional_write{{}, {{"k", {}}}, ":1\r\n", ""}); }
  SUBCASE("an absent key is deleted") { send(conditional_write{{}, {}, ":0\r\n", ""}); }
  SUBCASE("all slots are flushed") {
    send(conditional_write{{}, {}, std::string{flush_mark}, ""}, slot{0});
  }
  SUBCASE("another replay comes first") { REQUIRE(replay() == replay_written); }
  SUBCASE("another log was searched") { searched.at = epoch{1}; }
  const auto end = end_of(*this).seq;
  CHECK(replay() == replay_outdated);
  CHECK(end_of(*this).seq == end.next());
}

TEST_CASE_FIXTURE(replaying_master, "lost_writes: unrelated records do not prevent it") {
  send(conditional_write{{}, {{"k", row{}}}, "+OK\r\n", ""}, slot{8});
  send(conditional_write{{}, {{"entity", row{}, space::app}}, "", ""});
  CHECK(send(replay_command({epoch{9}, lsn{9}}, lost)) == replay_outdated);
  CHECK(replay() == replay_written);
}

TEST_CASE_FIXTURE(replaying_master, "lost_writes: what does not fit changes nothing") {
  SUBCASE("a patch") { lose({{"k", row{}, space::keys, row_patch{2, 1, 0}}}); }
  SUBCASE("too large") {
    lose({{"l", row{1, 4, 0, std::string(replay_bytes_max, 'x')}}});
  }
  SUBCASE("no write") { lost.push_back(make_record(1, 4, epoch_start_record{})); }
  SUBCASE("no record") { lost.clear(); }
  CHECK(replay() == replay_unfit);
  CHECK(logged(lsn{4}).effects.empty());
}

} // namespace troupe::storage::test

#include "apps/migration/marker.hpp"
#include "apps/migration/migration.hpp"
#include "storage/log/replica_files.hpp"
#include "storage/model/storage.pb.h"
#include "tests/apps/migration/old_writer.hpp"
#include "tests/support/crashes.hpp"

#include <map>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace troupe::migration {

namespace {

using storage::position;
using file_contents = std::map<std::string, byte_buffer>;

position record_at(std::uint64_t at, std::uint64_t seq) { return {epoch{at}, lsn{seq}}; }

storage::identity replica_of(std::uint32_t shard) {
  auto raw = uuid::bytes{};
  raw.fill('c');
  return {cluster_id{uuid{raw}}, shard_id{shard}, replica_id{2}};
}

/// Returns the files below `directory`, by their paths within it.
file_contents contents_of(disk& files, const std::string& directory) {
  auto result = file_contents{};
  const auto prefix = directory.empty() ? "" : directory + "/";
  for (auto open = std::vector<std::string>{""}; !open.empty();) {
    const auto path = open.back();
    open.pop_back();
    if (const auto names = files.list(path.empty() ? directory : prefix + path)) {
      for (const auto& name : *names)
        open.push_back(path.empty() ? name : fmt::format("{}/{}", path, name));
    } else if (const auto bytes = read_file(files, prefix + path, 1U << 20U)) {
      result[path] = *bytes;
    }
  }
  return result;
}

/// A node of 7d9aa6a. Shard 1 has the records 11 to 14 in two segments, has applied 12 and
/// has voted in epoch 4. Shard 2 has applied 7, and its log has no records.
struct old_node {
  old_node() {
    put_old_file(files, std::string{marker_name}, as_bytes(marker_text));
    make("shards");
    auto log = old_log_writer{files, add_replica(1), record_at(2, 10)};
    log.append_write(2, 10);
    log.append_write(2, 11);
    log.next_segment();
    offset_of_13 = log.append_write(3, 12);
    log.append_write(3, 12);
    last_segment = log.path();
    static_cast<void>(old_log_writer{files, add_replica(2), record_at(3, 7)});
    auto lost = old_write(13);
    lost.mutable_at()->set_epoch(2);
    lost.mutable_at()->set_lsn(13);
    put_old_file(files, "shards/shard-1-2/lost+found/2-13.rec", sealed(lost));
  }

  void make(const std::string& directory) {
    REQUIRE_FALSE(files.make_directory(directory));
    REQUIRE_FALSE(files.sync_directory(parent_of(directory)));
  }

  std::string add_replica(std::uint32_t shard) {
    auto result = storage::replica_directory("shards", replica_of(shard));
    for (const auto* name : {"", "/log", "/lost+found", "/db-1"})
      make(result + name);
    auto ident = storage::v1::Ident{};
    ident.set_cluster(std::string(16, 'c'));
    ident.set_shard(shard);
    ident.set_replica(2);
    put_old_file(files, result + "/IDENT", sealed(ident));
    put_old_file(files, result + "/CURRENT_DB", storage::seal(as_bytes("db-1")));
    save_vote(result, 7);
    listed.push_back({shard_id{shard}, replica_id{2}, storage::replica_stage::created});
    put_old_file(files, "REPLICAS", storage::seal(storage::encode(listed)));
    return result;
  }

  /// The first slot has the newer state.
  void save_vote(const std::string& directory, std::uint64_t synced_hint) {
    auto vote = v1::HardState{};
    vote.set_epoch(3);
    vote.set_generation(1);
    const auto older = sealed(vote);
    vote.set_epoch(4);
    vote.set_voted_for(3);
    vote.set_synced_hint(synced_hint);
    vote.set_generation(2);
    auto bytes = sealed(vote);
    bytes.resize(4'096);
    append(bytes, older);
    put_old_file(files, directory + "/HARD", bytes);
  }

  /// What a node does at its start. A file stands for each RocksDB database.
  error start(sim::memory_disk& on) const {
    const auto needed = needs_migration(on);
    if (!needed || !*needed)
      return needed ? error{} : needed.error();
    auto tools = migration_tools{};
    tools.files = &on;
    tools.log_config = log_config;
    tools.migrate_store = [&](
                            const std::string& from, const std::string& to,
                            conversion&) -> expected<position> {
      if (from.find("shard-1-") != std::string::npos && !applied)
        return applied;
      if (auto failure = replace_file(on, to + "/rows", as_bytes(from)))
        return failure;
      return from.find("shard-1-") != std::string::npos ? *applied : record_at(3, 7);
    };
    return migrate(tools);
  }

  expected<std::unique_ptr<storage::replica_files>>
  open(sim::memory_disk& on, std::uint32_t shard) const {
    const auto log = storage::node_log::open(on, "shards/log", log_config);
    REQUIRE(log);
    return storage::replica_files::open(on, *log, "shards", replica_of(shard));
  }

  void check_migrated(sim::memory_disk& on, const position& end) const {
    CHECK(needs_migration(on) == false);
    CHECK(on.open("shards/shard-1-2/rows"));
    {
      const auto first = open(on, 1);
      REQUIRE(first);
      CHECK((*first)->records().base() == record_at(2, 10));
      CHECK((*first)->records().end() == end);
      CHECK(((*first)->durable_hard() == storage::hard_state{epoch{4}, replica_id{3}}));
      const auto records = (*first)->read(end.seq, 1);
      REQUIRE(records);
      CHECK(
        std::get<storage::write_record>(records->front()->payload()).effects.at(0).key
        == fmt::format("k{}", end.seq.value()));
      const auto lost = (*first)->lost();
      REQUIRE(lost);
      REQUIRE(lost->size() == 1);
      CHECK(lost->front()->at == record_at(2, 13));
    }
    const auto second = open(on, 2);
    REQUIRE(second);
    CHECK((*second)->records().base() == record_at(3, 7));
    CHECK((*second)->records().end() == record_at(3, 7));
  }

  void check_only_first_is_damaged(const std::string& why) {
    REQUIRE_FALSE(start(files));
    const auto first = open(files, 1);
    REQUIRE_FALSE(first);
    CHECK(first.error() == ec::corrupt);
    INFO(sentence_of(first.error()));
    CHECK(sentence_of(first.error()).find(why) != std::string::npos);
    CHECK(open(files, 2));
  }

  sim::memory_disk files;
  storage::node_log_config log_config{.segment_bytes = 4'096};
  std::vector<storage::replica_entry> listed;
  expected<position> applied = record_at(2, 12);
  std::string last_segment;
  std::size_t offset_of_13 = 0;
};

TEST_CASE_FIXTURE(old_node, "migration: a crash at any point repeats it") {
  const auto before = contents_of(files, "shards");
  const auto work = [&](sim::memory_disk& on) { static_cast<void>(start(on)); };
  test::for_each_crash(files, work, [&](sim::memory_disk& left) {
    // An earlier release either refuses the directory, or finds all replicas.
    const auto marker = read_file(left, std::string{marker_name}, 100);
    REQUIRE(marker);
    if (as_text(*marker) == marker_text) {
      const auto found = storage::list_replicas(left, "shards");
      REQUIRE(found);
      CHECK((*found == listed));
    }
    REQUIRE_FALSE(start(left));
    check_migrated(left, record_at(3, 14));
    CHECK((contents_of(left, old_shards_name) == before));
  });
}

TEST_CASE_FIXTURE(old_node, "migration: its result is durable") {
  REQUIRE_FALSE(start(files));
  test::drop_unsynced(files);
  check_migrated(files, record_at(3, 14));
  CHECK(files.open(old_list_name));
}

TEST_CASE_FIXTURE(old_node, "migration: too little room changes nothing") {
  const auto before = contents_of(files, "");
  REQUIRE(before.size() > 10);
  files.leave_free(1U << 20U);
  const auto why = start(files);
  CHECK(why == ec::too_large);
  CHECK(
    sentence_of(why).find("needs 17 MiB, but the disk has 1 MiB") != std::string::npos);
  CHECK((contents_of(files, "") == before));
  files.make_room();
  REQUIRE_FALSE(start(files));
  check_migrated(files, record_at(3, 14));
}

TEST_CASE_FIXTURE(old_node, "migration: the log of a refused start does no harm") {
  REQUIRE(storage::node_log::open(files, "shards/log", log_config));
  REQUIRE_FALSE(start(files));
  check_migrated(files, record_at(3, 14));
}

TEST_CASE_FIXTURE(old_node, "migration: what an earlier one has kept remains") {
  make(old_shards_name);
  put_old_file(files, std::string{old_shards_name} + "/kept", as_bytes("x"));
  REQUIRE_FALSE(start(files));
  check_migrated(files, record_at(3, 14));
  CHECK(files.open(std::string{old_shards_name} + ".1/kept"));
}

TEST_CASE_FIXTURE(old_node, "migration: a damaged list of replicas is written anew") {
  files.flip_bit("REPLICAS", 10, 0);
  REQUIRE_FALSE(start(files));
  check_migrated(files, record_at(3, 14));
}

TEST_CASE_FIXTURE(old_node, "migration: a torn end that was never durable is dropped") {
  files.flip_bit(last_segment, offset_of_13 + 50, 0);
  REQUIRE_FALSE(start(files));
  check_migrated(files, record_at(2, 12));
}

TEST_CASE_FIXTURE(old_node, "migration: a damaged replica stays damaged, and alone") {
  SUBCASE("a durable record") {
    files.flip_bit(last_segment, offset_of_13 + 50, 0);
    save_vote("shards/shard-1-2", 13);
    check_only_first_is_damaged("was durable up to 13");
  }
  SUBCASE("the vote") {
    REQUIRE_FALSE(files.remove("shards/shard-1-2/HARD"));
    check_only_first_is_damaged("HARD");
  }
  SUBCASE("all files") {
    REQUIRE_FALSE(files.remove("shards/shard-1-2"));
    check_only_first_is_damaged("HARD");
  }
  SUBCASE("the store") {
    applied = fail(ec::corrupt, "a wrong checksum");
    check_only_first_is_damaged("a wrong checksum");
  }
  SUBCASE("a store that is ahead of the log") {
    applied = record_at(3, 20);
    check_only_first_is_damaged("3/20");
  }
}

TEST_CASE_FIXTURE(old_node, "migration: a replica that was never completed is left out") {
  listed.back().stage = storage::replica_stage::creating;
  put_old_file(files, "REPLICAS", storage::seal(storage::encode(listed)));
  REQUIRE_FALSE(start(files));
  CHECK(open(files, 1));
  const auto second = open(files, 2);
  REQUIRE_FALSE(second);
  CHECK(second.error() == ec::not_found);
}

} // namespace

} // namespace troupe::migration

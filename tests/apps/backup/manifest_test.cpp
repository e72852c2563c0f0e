#include "apps/backup/files.hpp"
#include "apps/backup/manifest.hpp"
#include "apps/backup/verify.hpp"

#include <doctest/doctest.h>

namespace troupe::apps::backup::test {

TEST_CASE("manifest: what is written is read") {
  auto x = manifest{};
  x.time = "2026-12-22T21:54:26.120Z";
  x.cluster_name = "the \"mall\"";
  x.partial = true;
  x.missing_slots = {{slot{5}, slot{9}}};
  x.shards = {{shard_id{1}, {epoch{2}, lsn{3}}, {{"CURRENT", 16, sha256_of("")}}}};
  const auto found = parse_manifest(to_json(x));
  REQUIRE(found);
  CHECK(*found == x);
  x.shards.front().files.front().name = "../../secret";
  CHECK(!parse_manifest(to_json(x)));
}

TEST_CASE("manifest: a field that is missing or wrong is an error") {
  for (
    const auto* text :
    {"", "[]", R"({"format":1})", R"({"format":"1","shards":[]})",
     R"({"format":0,"shards":[]})", R"({"format":1,"shards":[7]})",
     R"({"format":1,"shards":[{"shard":-1,"epoch":1,"lsn":1}]})",
     R"({"format":1,"shards":[{"shard":1,"epoch":1,"lsn":1},{"shard":1,"epoch":1,"lsn":1}]})",
     R"({"format":2,"shards":[]})"}) {
    CAPTURE(text);
    const auto found = parse_manifest(text);
    REQUIRE(!found);
    CHECK(code_of(found.error()) == ec::corrupt);
  }
  CHECK(code_of(parse_manifest(R"({"format":3})").error()) == ec::version_mismatch);
}

TEST_CASE("manifest: checksums are those of FIPS 180") {
  CHECK(
    sha256_of("abc")
    == "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
}

TEST_CASE(
  "manifest: a slot that moves is taken from its target as soon as that owns it") {
  const auto moving = storage::slot_range{slot{0}, slot{9}};
  auto books = std::map<shard_id, storage::slot_ownership>{};
  for (const auto source : {shard_id{1}, shard_id{3}}) {
    books.clear();
    books[source] = {{{{slot{0}, slot{99}}, 0}}, {1, storage::move_step::freeze, moving}};
    books[shard_id{2}] = {{}, {1, storage::move_step::receive, moving}};
    CHECK(sources_of(books)[5] == source);
    books[shard_id{2}] = {{{moving, 70}}, {1, storage::move_step::own, moving}};
    CHECK(sources_of(books)[5] == shard_id{2});
    CHECK(sources_of(books)[10] == source);
  }
  CHECK(slots_text(slots_without(sources_of(books))) == "100-16383");
}

} // namespace troupe::apps::backup::test

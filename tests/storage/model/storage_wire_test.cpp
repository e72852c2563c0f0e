#include "actors/base/bytes.hpp"
#include "storage/model/storage.pb.h"
#include "storage/model/storage_wire.hpp"

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;

TEST_CASE("storage_wire: small files come back as they were") {
  auto who = identity{cluster_id{uuid{1, 2}}, shard_id{3}, replica_id{4}};
  CHECK(*decode_identity(encode(who)) == who);
  auto all = std::vector<replica_entry>{
    {shard_id{0}, replica_id{1}, replica_stage::created},
    {shard_id{5}, replica_id{2}, replica_stage::creating},
    {shard_id{5}, replica_id{1}, replica_stage::removed}};
  CHECK(*decode_replicas(encode(all)) == all);
}

TEST_CASE("storage_wire: files of another format are refused by name") {
  auto earlier = v1::Ident{};
  earlier.set_cluster(std::string(16, 'c'));
  const auto bytes = earlier.SerializeAsString();
  const auto found = decode_identity(as_bytes(bytes));
  REQUIRE(!found);
  CHECK(code_of(found.error()) == ec::version_mismatch);
  CHECK(sentence_of(found.error()).find("format 1 and not 2") != std::string::npos);
  CHECK(!decode_identity(byte_buffer{}));
}

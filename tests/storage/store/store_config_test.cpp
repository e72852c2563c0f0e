#include "storage/store/store_config.hpp"

#include <functional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::storage {

TEST_CASE("store_config: the defaults are allowed") {
  CHECK(!validate_config(store_config{}));
}

TEST_CASE("store_config: what cannot work is refused with key, value and range") {
  struct mistake {
    std::string sentence;
    std::function<void(store_config&)> apply;
  };
  const auto rows = std::vector<mistake>{
    {"storage.block_cache_bytes is 0 B; allowed is 1 MiB to 1 TiB",
     [](auto& x) { x.block_cache_bytes = 0; }},
    {"storage.write_buffer_bytes is 1 MiB; allowed is 4 MiB to 64 GiB",
     [](auto& x) { x.write_buffer_bytes = std::size_t{1} << 20; }},
    {"storage.background_threads is 1; allowed is 2 to 64",
     [](auto& x) { x.background_thread_count = 1; }},
  };
  for (const auto& x : rows) {
    auto config = store_config{};
    x.apply(config);
    auto why = validate_config(config);
    REQUIRE(why);
    CHECK(code_of(why) == ec::invalid_config);
    CHECK(sentence_of(why) == x.sentence);
  }
}

TEST_CASE("store_config: automatic sizes follow the budget, and explicit ones stay") {
  const auto plan = plan_memory(gib(4).bytes + mib(384).bytes, mib(256).bytes);
  CHECK(plan.row_table_bytes == gib(1).bytes);
  CHECK(plan.entity_bytes == mib(512).bytes);
  CHECK(plan_memory(mib(512).bytes, mib(256).bytes).entity_bytes == mib(32).bytes);
  auto config = store_config{};
  CHECK(config.following(plan).block_cache_bytes == mib(512).bytes);
  CHECK(config.following(plan).write_buffer_bytes == mib(128).bytes);
  config.block_cache_bytes = mib(64).bytes;
  CHECK(config.following(plan).block_cache_bytes == mib(64).bytes);
}

TEST_CASE("store_config: caches take at most half of a budget") {
  for (auto budget = mib(256).bytes; budget < gib(999).bytes; budget += budget / 2) {
    const auto x = plan_memory(budget, mib(256).bytes);
    CHECK(x.row_table_bytes + x.block_cache_bytes + x.write_buffer_bytes <= budget / 2);
    CHECK(!validate_config(store_config{}.following(x)));
  }
}

TEST_CASE("store_config: a size can be set to auto and back") {
  const auto& key = store_config::keys().front();
  auto all = config_set{};
  CHECK(key.print(all) == "auto");
  REQUIRE(!key.read(all, "2 MiB"));
  CHECK(key.print(all) == "2 MiB");
  REQUIRE(!key.read(all, "auto"));
  CHECK(all.of<store_config>().block_cache_bytes == automatic_bytes);
  CHECK(key.read(all, "automatic"));
}

} // namespace troupe::storage

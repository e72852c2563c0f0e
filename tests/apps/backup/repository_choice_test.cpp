#include "apps/backup/repositories.hpp"

#include <doctest/doctest.h>

namespace troupe::apps::backup::test {

namespace {

struct two_found_backups {
  [[nodiscard]] std::string chosen(const repository_options& x = {}) const {
    const auto result = choose_backups({older, newer}, x, "store");
    return result ? result->at(0).name : "refused";
  }

  storage::found_backup older{
    "000001-20270101T000000Z-00000000", "c", "k",
    storage::backup_list{.cluster_name = "shop"}};
  storage::found_backup newer{"000002-20270102T000000Z-00000000", "c", "k", older.list};
};

} // namespace

TEST_CASE_FIXTURE(two_found_backups, "choose_backups: a partial backup needs its name") {
  CHECK(chosen() == newer.name);
  newer.list.value().partial = true;
  CHECK(chosen() == older.name);
  older.list.value().partial = true;
  CHECK(chosen() == "refused");
  CHECK(chosen({.name = newer.name}) == newer.name);
}

TEST_CASE_FIXTURE(
  two_found_backups,
  "choose_backups: an older backup does not stand in for an unreadable one") {
  newer.list.reset();
  newer.failure = fail(ec::corrupt, "is damaged");
  CHECK(chosen({.cluster = "shop"}) == newer.name);
  newer.key_id = "other";
  newer.failure = fail(ec::unauthorized, "has another key");
  CHECK(chosen() == "refused");
  CHECK(chosen({.name = older.name}) == older.name);
}

} // namespace troupe::apps::backup::test

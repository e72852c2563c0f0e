#include "router/data/catalog_access.hpp"
#include "storage/catalog/catalog_wire.hpp"

#include <chrono>
#include <deque>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using storage::catalog_status;

namespace {

/// Stands in for the calling actor: records each request, and answers it at once with the next of
/// `replies`, or with a timeout if there is none.
struct scripted_catalog {
  scripted_catalog&
  request(const data_client_actor&, duration, const data_read_request& x) {
    reads.push_back(x);
    return *this;
  }

  scripted_catalog&
  request(const data_client_actor&, duration, const data_write_request& x) {
    writes.push_back(x);
    return *this;
  }

  void then(const auto& answered, const auto& failed) {
    if (replies.empty())
      return failed(fail(ec::deadline_exceeded, "no answer"));
    auto reply = data_reply{shard_id{0}, encode(replies.front()), {epoch{1}, lsn{9}}};
    replies.pop_front();
    answered(reply);
  }

  catalog_access catalog() { return {this, {}, std::chrono::seconds{1}}; }

  catalog_written append_line(int attempts) {
    auto result = catalog_written{};
    catalog().update(
      "rules", "rules", attempts,
      [](const storage::catalog_entry& x) { return x.value + "new"; },
      [&](const catalog_written& x) { result = x; });
    return result;
  }

  std::deque<storage::catalog_reply> replies;
  std::vector<data_read_request> reads;
  std::vector<data_write_request> writes;
};

bool carries(const auto& request, const storage::catalog_command& x) {
  return std::get<storage::command>(request.what) == encode(x);
}

} // namespace

TEST_CASE_FIXTURE(
  scripted_catalog, "catalog_access: an update begins again after a conflict") {
  replies = {
    {catalog_status::not_found},
    {catalog_status::conflict},
    {.entries = {{"rules", "old ", 4}}},
    {catalog_status::ok}};
  const auto written = append_line(2);
  CHECK(!written.why);
  CHECK(written.version == 9);
  REQUIRE(writes.size() == 2);
  CHECK(carries(writes[0], storage::catalog_put{"rules", "new", storage::is_absent{}}));
  CHECK(carries(
    writes[1], storage::catalog_put{"rules", "old new", storage::has_version{4}}));
}

TEST_CASE_FIXTURE(
  scripted_catalog, "catalog_access: the last attempt reports its conflict") {
  replies = {{catalog_status::not_found}, {catalog_status::conflict}};
  const auto written = append_line(1);
  CHECK(written.why == ec::wrong_state);
  CHECK(written.status == catalog_status::conflict);
}

TEST_CASE_FIXTURE(
  scripted_catalog, "catalog_access: a write without an answer is not repeated") {
  replies.push_back({catalog_status::not_found});
  const auto written = append_line(2);
  CHECK(written.why == ec::deadline_exceeded);
  CHECK(!written.status);
  CHECK(reads.size() == 1);
}

TEST_CASE_FIXTURE(
  scripted_catalog, "catalog_access: a list continues behind its last key") {
  replies = {
    {.entries = {{"types/a", "", 1}}, .more = true}, {.entries = {{"types/b", "", 2}}}};
  auto found = catalog_access::entries{};
  catalog().list("types/", [&](const auto& x) { found = *x; });
  CHECK(found.size() == 2);
  CHECK(carries(reads.at(1), storage::catalog_list{"types/", "types/a!"}));
}

TEST_CASE_FIXTURE(
  scripted_catalog, "catalog_access: read level and quorum reach the requests") {
  catalog().from_any_replica().get("rules", [](const auto&) {});
  catalog().with_quorum().write(
    "rules", put_at_version("rules", "", 0), [](const auto&) {});
  CHECK(reads.at(0).level == storage::read_level::any);
  CHECK(writes.at(0).mode == storage::ack_mode::quorum);
}

TEST_CASE_FIXTURE(
  scripted_catalog, "catalog_access: without a data client, nothing is sent") {
  auto why = error{};
  catalog_access{this, {}, std::chrono::seconds{1}, parts::not_joined()}.get(
    "rules", [&](const auto& x) { why = x.error(); });
  CHECK(why == ec::wrong_state);
  CHECK(reads.empty());
}

#include "apps/lab/check/replication_checker.hpp"
#include "apps/lab/cores/replication_clients.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace troupe::lab;

namespace {

register_operation write_of(std::string value) {
  return {register_call::write, std::move(value), {}, {}, true, 0, 1, 0};
}

register_operation read_of(std::string value) {
  return {register_call::read, {}, {}, std::move(value), true, 2, 3, 0};
}

/// The text of the violation; empty when there is none.
std::string judge(const key_histories& histories) {
  try {
    histories.check([](const std::string&) {});
  } catch (const property_violated& x) {
    return x.what();
  }
  return {};
}

} // namespace

TEST_CASE("key_histories: a read that no write explains lists the refused writes") {
  auto histories = key_histories{};
  auto refused = write_of("full");
  refused.succeeded = false;
  histories.add("k", write_of("first"));
  histories.add_refused("k", refused);
  histories.add_refused("other", refused);
  CHECK(judge(histories).empty());

  histories.add("k", read_of("full"));
  const auto report = judge(histories);
  CHECK(report.starts_with("I10: the history of k is not linearizable"));
  const auto list = report.find("refused, and so without effect:");
  REQUIRE(list != std::string::npos);
  CHECK(report.find("'full'", list) != std::string::npos);
  CHECK(report.find("'first'", list) == std::string::npos);
}

TEST_CASE("key_histories: unknown results fill a history sooner than known ones") {
  auto histories = key_histories{};
  for (int i = 0; i < 6; ++i) {
    CHECK(!histories.is_full("unknown"));
    histories.add("known", write_of("x"));
    auto unknown = write_of("x");
    unknown.returned.reset();
    histories.add("unknown", unknown);
  }
  CHECK(histories.is_full("unknown"));
  CHECK(!histories.is_full("known"));
}

#include "apps/backup/request_window.hpp"
#include "router/backups/backups.pb.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::apps::backup {
namespace {

/// A node that answers only when the test lets it.
class distant_node final : public admin_client {
public:
  [[nodiscard]] cluster::peer_identity node() const override { return {}; }
  error connect(const std::string&, duration) override { return {}; }
  [[nodiscard]] expected<std::unique_ptr<admin_client>>
  at(const std::string&, duration) const override {
    return fail(ec::unreachable, "there is one node");
  }

  std::vector<parts::receiver<std::string>> unanswered;

private:
  expected<std::string>
  exchange(const std::string&, const std::string&, duration) override {
    return fail(ec::internal, "a request has blocked");
  }
  void exchange_later(
    const std::string&, const std::string&, duration,
    const parts::receiver<std::string>& done) override {
    unanswered.push_back(done);
  }
};

struct request_window_fixture {
  distant_node node;
  request_window<router::v1::RestorePart> window{4};
  std::uint64_t sent_count = 0;
  std::uint64_t taken_count = 0;

  // No request has the full size, so the real time that it takes does not matter.
  std::size_t fill() {
    while (!window.is_full()) {
      auto part = router::v1::RestorePart{};
      part.set_number(sent_count++);
      window.send(node, part, std::chrono::seconds{1}, false);
    }
    return node.unanswered.size();
  }

  /// Answers in reverse order. Returns the number of requests.
  std::size_t round_trip() {
    const auto result = fill();
    for (; !node.unanswered.empty(); node.unanswered.pop_back())
      node.unanswered.back()(std::string{});
    while (!window.empty()) {
      const auto x = window.take();
      CHECK(x.query.number() == taken_count++);
      CHECK(static_cast<bool>(x.reply));
    }
    return result;
  }
};

} // namespace

TEST_CASE_FIXTURE(request_window_fixture, "request_window: it doubles up to its limit") {
  for (const auto count : {1U, 2U, 4U, 4U})
    CHECK(round_trip() == count);
}

TEST_CASE_FIXTURE(
  request_window_fixture, "request_window: a closed connection fails its requests") {
  round_trip();
  REQUIRE(fill() == 2);
  node.unanswered.clear();
  while (!window.empty()) {
    const auto x = window.take();
    REQUIRE(!x.reply);
    CHECK(x.reply.error() == ec::link_lost);
  }
  CHECK(fill() == 1);
}

} // namespace troupe::apps::backup

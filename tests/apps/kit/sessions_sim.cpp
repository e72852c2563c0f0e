#include <chrono>
#include <string>

#include <sessions.troupe.h>
#include <troupe/sessions.hpp>
#include <troupe/test.hpp>

namespace {

using namespace std::chrono_literals;
using desk::Visit;
using troupe::result;

Visit visit_of(const std::string& id, const std::string& user = {}) {
  auto x = Visit{};
  x.set_id(id);
  x.set_user(user);
  return x;
}

class front_desk final : public desk::Desk {
  result<Visit> Begin(const Visit& x) override {
    auto begun = sessions_.begin({{"user", x.user()}});
    co_return visit_of(co_await begun);
  }

  result<Visit> Find(const Visit& x) override {
    auto found = co_await sessions_.find(x.id());
    co_return visit_of(x.id(), found ? (*found)["user"] : "nobody");
  }

  result<Visit> Rename(const Visit& x) override {
    const auto exists = co_await sessions_.set(x.id(), "user", x.user());
    if (!exists)
      co_return troupe::fail("gone", "the session has ended");
    co_return x;
  }

  result<Visit> End(const Visit& x) override {
    co_await sessions_.end(x.id());
    co_return x;
  }

  troupe::sessions sessions_{*this, 10s};
};

class locker final : public desk::Locker {
  result<Visit> Find(const Visit& x) override {
    co_await sessions_.find(x.id());
    co_return x;
  }

  troupe::sessions sessions_{*this};
};

struct with_session {
  std::string user_of(const std::string& session) {
    const auto found = cluster.wait(at_desk.Find(visit_of(session), {.deadline = 5s}));
    return found ? found->user() : found.why().code;
  }

  troupe::app app = troupe::app{"desk"}.serve<front_desk>().serve<locker>();
  troupe::test_cluster cluster{app};
  desk::Desk::client at_desk{cluster.node(1)};
  std::string id
    = cluster.wait(at_desk.Begin(visit_of("", "ann"), {.deadline = 5s}))->id();
};

} // namespace

TEST_CASE_FIXTURE(with_session, "sessions: use renews a session, and idle time ends it") {
  for (auto i = 0; i < 3; ++i) {
    cluster.run_for(9s);
    CHECK(user_of(id) == "ann");
  }
  cluster.run_for(12s);
  CHECK(user_of(id) == "nobody");
}

TEST_CASE_FIXTURE(
  with_session, "sessions: an attribute has any bytes, and outlives a node") {
  REQUIRE(cluster.wait(at_desk.Rename(visit_of(id, "b\xff"))));
  cluster.kill(2);
  cluster.run_for(3s);
  CHECK(user_of(id) == "b\xff");
}

TEST_CASE_FIXTURE(with_session, "sessions: nothing brings an ended session back") {
  REQUIRE(cluster.wait(at_desk.End(visit_of(id))));
  CHECK(cluster.wait(at_desk.End(visit_of(id))));
  CHECK(cluster.wait(at_desk.Rename(visit_of(id, "bob"))).why().code == "gone");
  CHECK(user_of(id) == "nobody");
}

TEST_CASE_FIXTURE(
  with_session, "sessions: other ids find nothing, and entities are refused") {
  CHECK(id.size() == 32);
  for (const auto& other :
       {std::string{}, id + "0", "shop:" + id, std::string(2'000, 'a')})
    CHECK(user_of(other) == "nobody");
  const auto found
    = cluster.wait(desk::Locker::client{cluster.node(1)}.Find(visit_of(id)));
  CHECK(found.why().code == "invalid_argument");
}

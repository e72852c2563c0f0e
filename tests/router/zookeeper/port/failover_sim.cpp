// Clients count, watch and take a lock, while nodes disagree about the master, packets are lost
// or late, and writes have unknown results. TROUPE_ZOOKEEPER_SEEDS sets the number of seeds.
#include "tests/router/zookeeper/port/world.hpp"

#include <cstdlib>

#include <doctest/doctest.h>

namespace troupe::zookeeper::test {
namespace {

/// The counter is the version of the root.
struct history {
  std::set<std::int32_t> counts; // Acknowledged.
  std::int32_t asked_count = 0;
  int lock_count = 0;
  int expiry_count = 0;

  [[nodiscard]] std::int32_t highest() const {
    return counts.empty() ? 0 : *counts.rbegin();
  }
};

class simulated_client {
public:
  simulated_client(world& in, history& all) : in_{in}, all_{all} {}

  void step() {
    while (link_ != nullptr && !link_->input.empty())
      take(link_->take());
    if (link_ == nullptr || !link_->is_open || in_.random.chance(in_.fault_ratio / 10))
      connect();
    else if (is_greeted_ && asked_.size() < 4 && in_.random.chance(0.3))
      act();
  }

  [[nodiscard]] bool is_sure_of_lock() const {
    return has_lock_ && is_greeted_ && link_->is_open;
  }

private:
  struct query {
    std::int32_t xid;
    opcode code;
    std::int32_t highest; // When it was asked.
  };

  void connect() {
    const auto moves = link_ == nullptr || in_.random.chance(0.4);
    link_ = &in_.open(moves ? in_.random.below(in_.nodes.size()) : link_->node);
    is_greeted_ = false;
    asked_.clear();
    in_.send(*link_, framed(encode(session_)));
  }

  void act() {
    const auto all = std::vector<operation>{
      {opcode::set_data, "/"},
      {opcode::sync, "/"},
      {.code = opcode::exists, .path = "/", .watches = true},
      creation("/lock", create_mode::ephemeral),
      {opcode::remove, "/lock"}};
    const auto may_release = has_lock_ && in_.random.chance(0.05);
    const auto& x = all[in_.random.below(may_release ? 5 : 4)];
    has_lock_ &= x.code != opcode::remove;
    all_.asked_count += x.code == opcode::set_data ? 1 : 0;
    asked_.push_back({++xid_, x.code, all_.highest()});
    in_.send(*link_, message_of(x, xid_));
  }

  void greeted(const greeting& x) {
    session_ = {session_.seen_zxid, 0, x.session, x.password};
    is_greeted_ = x.session != 0;
    if (!is_greeted_) {
      has_lock_ = is_watching_ = false;
      ++all_.expiry_count;
    } else if (is_watching_) {
      asked_.push_back({++xid_, opcode::set_watches, 0});
      auto out = jute_writer{};
      out.int32(xid_).code(opcode::set_watches).int64(session_.seen_zxid);
      in_.send(*link_, framed(out.count(1).text("/").count(0).count(0).take()));
    }
  }

  void take(const std::string& message) {
    if (!is_greeted_)
      return greeted(session_in(message));
    auto in = jute_reader{message};
    const auto xid = in.int32();
    if (xid == -1) {
      REQUIRE_MESSAGE(std::exchange(is_watching_, false), "an event without a watch");
      return;
    }
    REQUIRE_MESSAGE(
      (!asked_.empty() && asked_.front().xid == xid), "replies out of order");
    const auto asked = asked_.front();
    asked_.pop_front();
    const auto zxid = in.int64();
    REQUIRE(std::exchange(session_.seen_zxid, zxid) <= zxid);
    if (status{in.int32()} != status::ok)
      return;
    if (asked.code == opcode::create) {
      has_lock_ = true;
      ++all_.lock_count;
    } else if (asked.code == opcode::sync) {
      least_ = std::max(least_, asked.highest);
    } else if (asked.code == opcode::set_data || asked.code == opcode::exists) {
      counted(asked, jute_reader{in.rest().substr(32)}.int32());
    }
  }

  void counted(const query& asked, std::int32_t count) {
    REQUIRE_MESSAGE(count >= least_, "a stale read");
    REQUIRE_MESSAGE((!is_watching_ || count == least_), "a change without its event");
    REQUIRE_MESSAGE(count <= all_.asked_count, "a write is repeated");
    least_ = count;
    is_watching_ = asked.code == opcode::exists;
    if (asked.code == opcode::set_data)
      REQUIRE_MESSAGE(
        (count > asked.highest && all_.counts.insert(count).second), "a write is lost");
  }

  world& in_;
  history& all_;
  noted_client* link_ = nullptr;
  greeting session_;
  std::deque<query> asked_;
  std::int32_t xid_ = 0;
  std::int32_t least_ = 0;
  bool is_greeted_ = false;
  bool is_watching_ = false;
  bool has_lock_ = false;
};

void disturb(world& in) {
  const auto chosen = in.random.below(in.nodes.size());
  if (in.random.chance(0.4))
    in.isolated = in.isolated ? std::nullopt : std::optional{chosen};
  else
    for (std::size_t i = 0; i < in.nodes.size(); ++i)
      in.after(in.random.between(0s, 3s), [&in, i, chosen] { in.tell(i, chosen); });
}

history run_seed(int seed) {
  auto in = world{3, static_cast<std::uint64_t>(seed), {.session_timeout_min = 2s}};
  auto all = history{};
  auto clients = std::vector(5, simulated_client{in, all});
  const auto run = [&](duration time) {
    for (const auto end = in.now + time; in.now < end; in.run(20ms)) {
      for (auto& x : clients)
        x.step();
      REQUIRE_MESSAGE(
        std::ranges::count_if(clients, &simulated_client::is_sure_of_lock) <= 1,
        "two holders of the lock");
    }
  };
  in.fault_ratio = in.random.uniform() / 30;
  for (auto i = 0; i < 12; ++i) {
    disturb(in);
    run(in.random.between(3s, 7s));
  }
  in.fault_ratio = 0;
  in.isolated.reset();
  run(8s);
  const auto before = all.highest();
  run(2s);
  REQUIRE_MESSAGE(all.highest() > before, "no progress without faults");
  in.run(4s);
  const auto stored = in.shard.tree();
  REQUIRE(stored.sessions().empty());
  REQUIRE(stored.find("/lock") == nullptr);
  REQUIRE(stored.find("/")->version >= all.highest());
  for (const auto& x : in.nodes)
    REQUIRE(
      (x.following.tree() != nullptr && x.following.tree()->znodes() == stored.znodes()));
  return all;
}

TEST_CASE("zookeeper: writes, watches and locks hold under faults") {
  const auto* wanted = std::getenv("TROUPE_ZOOKEEPER_SEEDS");
  const auto count = wanted != nullptr ? std::atoi(wanted) : 60;
  auto sum = history{};
  for (auto seed = 1; seed <= count; ++seed) {
    CAPTURE(seed);
    const auto result = run_seed(seed);
    sum.lock_count += result.lock_count;
    sum.expiry_count += result.expiry_count;
  }
  CHECK(sum.lock_count > count);
  CHECK(sum.expiry_count > count);
}

} // namespace
} // namespace troupe::zookeeper::test

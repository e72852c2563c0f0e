#include "actors/base/random.hpp"
#include "storage/model/dedup.hpp"
#include "tests/storage/model/records.hpp"

#include <array>
#include <cstdlib>
#include <new>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace {

thread_local auto allocation_count = std::size_t{0};

} // namespace

#ifdef TROUPE_SANITIZER
// The sanitizer has its own operators, which call this.
// NOLINTNEXTLINE(bugprone-reserved-identifier, readability-identifier-naming): its name.
extern "C" void __sanitizer_malloc_hook(const volatile void*, std::size_t) {
  ++allocation_count;
}
#else
// These replace the operators of the whole program. The number of allocations in a call
// tells how much it copies. They are not inlined, because the compiler would report their
// malloc and free as a mismatch.
[[gnu::noinline]] void* operator new(std::size_t size) {
  ++allocation_count;
  if (auto* result = std::malloc(size == 0 ? 1 : size))
    return result;
  throw std::bad_alloc{};
}
[[gnu::noinline]] void operator delete(void* x) noexcept { std::free(x); }
[[gnu::noinline]] void operator delete(void* x, std::size_t) noexcept { std::free(x); }
#endif

using namespace troupe;
using namespace troupe::storage;
using namespace troupe::storage::test;

namespace {

using verdict = dedup_table::verdict;
const auto some_node = node_id{uuid{0, 9}};

/// Restores the rows in `changes`.
void restore(dedup_table& table, const dedup_changes& changes) {
  for (const auto& [who, row] : changes.clients) {
    if (row)
      table.restore(who, *row);
  }
  for (const auto& [node, row] : changes.nodes)
    table.restore(node, row);
  if (changes.limits)
    table.restore(*changes.limits);
}

/// Adds later changes to `all`.
void merge(dedup_changes& all, const dedup_changes& next) {
  for (const auto& [who, row] : next.clients)
    all.clients.insert_or_assign(who, row);
  for (const auto& [node, row] : next.nodes)
    all.nodes.insert_or_assign(node, row);
  if (next.limits)
    all.limits = next.limits;
}

struct dedup_fixture {
  dedup_table table;
  dedup_changes changes; ///< All changes so far, as a store has them.
  dedup_limits limits;
  std::uint64_t next = 1;

  static client_id client(std::uint64_t incarnation, std::uint64_t connection) {
    return {some_node, troupe::incarnation{incarnation}, connection};
  }

  void apply(record_payload payload) {
    merge(changes, table.apply(std::array{make_record(1, next++, std::move(payload))}));
  }

  void write(
    const client_id& who, std::uint64_t number, std::uint64_t answered_below = 0,
    std::size_t reply_bytes = 0) {
    auto x = write_record{};
    x.request = {who, number};
    x.answered_below = answered_below;
    x.reply = "reply " + std::to_string(number) + std::string(reply_bytes, 'x');
    apply(std::move(x));
  }

  void close(
    std::uint64_t incarnation, std::uint64_t below,
    std::vector<std::uint64_t> open = {}) {
    apply(dedup_trim_record{
      some_node, troupe::incarnation{incarnation}, below, std::move(open)});
  }

  verdict judge(const client_id& who, std::uint64_t number) {
    return table.look_up({who, number}, limits).what;
  }
};

/// Writes of one client that confirms no reply.
std::vector<record_ptr> pipeline(std::uint64_t depth) {
  auto result = std::vector<record_ptr>{};
  for (auto seq = std::uint64_t{1}; seq <= depth; ++seq)
    result.push_back(make_write(1, seq));
  return result;
}

/// Returns the number of allocations for applying them as one batch.
std::size_t work_of(std::uint64_t depth) {
  auto records = pipeline(depth);
  auto table = dedup_table{};
  auto before = allocation_count;
  auto changes = table.apply(records);
  auto result = allocation_count - before;
  REQUIRE(result > 0);
  CHECK(changes.clients.begin()->second->replies.size() == depth);
  return result;
}

} // namespace

TEST_CASE_FIXTURE(dedup_fixture, "dedup: a request that was executed has its reply") {
  CHECK(judge(client(1, 1), 1) == verdict::fresh);
  write(client(1, 1), 1);
  CHECK(table.look_up({client(1, 1), 1}, limits).reply == "reply 1");
  CHECK(judge(client(1, 1), 2) == verdict::fresh);
  CHECK(judge(client(1, 2), 1) == verdict::fresh);
}

TEST_CASE_FIXTURE(dedup_fixture, "dedup: a reply that the client has is forgotten") {
  write(client(1, 1), 1);
  write(client(1, 1), 2, 2);
  CHECK(judge(client(1, 1), 1) == verdict::answered);
  CHECK(judge(client(1, 1), 2) == verdict::stored);
  CHECK(changes.clients[client(1, 1)]->replies.size() == 1);
}

TEST_CASE_FIXTURE(
  dedup_fixture, "dedup: a request of a closed connection is never executed") {
  write(client(1, 1), 1);
  write(client(1, 2), 1);
  close(1, 3, {2});
  CHECK(judge(client(1, 1), 1) == verdict::expired);
  CHECK(judge(client(1, 2), 1) == verdict::stored);
  CHECK(judge(client(1, 3), 1) == verdict::fresh);
  CHECK(table.client_count() == 1);
  CHECK(!changes.clients[client(1, 1)]);
}

TEST_CASE_FIXTURE(dedup_fixture, "dedup: a late statement of closings changes nothing") {
  close(1, 5, {});
  close(1, 3, {2});
  CHECK(judge(client(1, 2), 1) == verdict::expired);
}

TEST_CASE_FIXTURE(
  dedup_fixture, "dedup: a node's next incarnation ends the connections of the last") {
  write(client(1, 1), 1);
  write(client(2, 1), 1);
  CHECK(judge(client(1, 1), 1) == verdict::expired);
  CHECK(judge(client(2, 1), 1) == verdict::stored);
  write(client(1, 1), 2); // Logged before: it gets no row.
  CHECK(judge(client(1, 1), 2) == verdict::expired);
  CHECK(table.client_count() == 1);
}

TEST_CASE_FIXTURE(dedup_fixture, "dedup: a full table is told, to new clients and old") {
  limits.client_count_max = 1;
  limits.reply_count_max = 2;
  write(client(1, 1), 1);
  CHECK(judge(client(1, 2), 1) == verdict::full);
  write(client(1, 1), 2);
  CHECK(judge(client(1, 1), 3) == verdict::full);
  CHECK(judge(client(1, 1), 2) == verdict::stored);
}

TEST_CASE_FIXTURE(dedup_fixture, "dedup: the rows that changed rebuild the table") {
  write(client(1, 1), 1);
  write(client(2, 1), 1);
  write(client(2, 2), 4, 3);
  close(2, 2);
  auto rebuilt = dedup_table{};
  restore(rebuilt, changes);
  CHECK(rebuilt == table);
}

TEST_CASE("dedup: the work for a pipeline grows with its depth, not with its square") {
  CHECK(work_of(2'000) < 3 * work_of(1'000));
}

TEST_CASE_FIXTURE(
  dedup_fixture, "dedup: a reply beyond a client's limit is dropped, and not its write") {
  apply(epoch_start_record{{.client_bytes_max = 1'000, .bytes_max = 0}});
  write(client(1, 1), 1, 0, 1'000);
  CHECK(judge(client(1, 1), 1) == verdict::dropped);
  write(client(1, 1), 2, 0, 600);
  write(client(1, 1), 3, 0, 600);
  write(client(1, 1), 4);
  CHECK(judge(client(1, 1), 2) == verdict::stored);
  CHECK(judge(client(1, 1), 3) == verdict::dropped);
  CHECK(judge(client(1, 1), 4) == verdict::stored); // A short reply does not count.
  write(client(1, 1), 5, 3, 600);                   // The client has confirmed request 2.
  CHECK(judge(client(1, 1), 5) == verdict::stored);
}

TEST_CASE_FIXTURE(
  dedup_fixture, "dedup: the oldest replies are dropped when all are too many") {
  apply(epoch_start_record{{.client_bytes_max = 0, .bytes_max = 1'000}});
  for (auto connection = 1U; connection <= 3; ++connection)
    write(client(1, connection), 1, 0, 400);
  CHECK(judge(client(1, 1), 1) == verdict::dropped);
  CHECK(judge(client(1, 2), 1) == verdict::stored);
  CHECK(table.reply_bytes() <= 1'000);
  apply(epoch_start_record{{.client_bytes_max = 0, .bytes_max = 500}});
  CHECK(judge(client(1, 2), 1) == verdict::dropped);
  CHECK(judge(client(1, 3), 1) == verdict::stored);
  close(1, 4);
  CHECK(table.reply_bytes() == 0);
}

TEST_CASE("dedup: replicas that apply the same log drop the same replies") {
  auto random = random_source{7};
  auto log = dedup_fixture{};
  auto other = dedup_table{};
  for (auto step = 0; step < 5'000; ++step) {
    auto kind = random.below(100);
    auto who = log.client(1 + std::uint64_t(step) / 2'000, 1 + random.below(20));
    auto number = std::uint64_t(step) + 1;
    if (kind == 0)
      log.apply(epoch_start_record{{random.below(2'000), random.below(10'000)}});
    else if (kind < 3)
      log.close(who.incarnation.value(), random.below(10), {3, 5});
    else {
      const auto reply_bytes = random.below(300);
      log.write(who, number, number - random.below(30), reply_bytes);
    }
    if (random.chance(0.01)) { // A replica starts again.
      other = {};
      restore(other, log.changes);
      REQUIRE(other == log.table);
    }
  }
}

TEST_CASE("dedup: a batch leaves the same table as its records one by one") {
  auto random = random_source{11};
  auto singly = dedup_fixture{};
  auto together = dedup_fixture{};
  auto batch = std::vector<record_ptr>{};
  const auto apply = [&](const record_payload& x) {
    batch.push_back(make_record(1, singly.next, x));
    singly.apply(x);
  };
  apply(epoch_start_record{{300, 500}});
  for (auto number = std::uint64_t{30}; number < 10'000; ++number) {
    const auto start = 1 + (number + random.below(50)) / 500;
    auto x = write_record{};
    x.request = {dedup_fixture::client(start, 1 + 4 * random.below(6)), number};
    x.answered_below = number - random.below(30);
    x.reply = std::string(random.chance(0.15) ? 140 : 2, 'x');
    apply(x);
    if (random.chance(0.005))
      apply(dedup_trim_record{some_node, incarnation{start}, random.below(10), {}});
    if (!random.chance(0.04))
      continue;
    merge(together.changes, together.table.apply(std::exchange(batch, {})));
    REQUIRE(together.table == singly.table);
    auto stored = dedup_table{};
    restore(stored, together.changes);
    REQUIRE(stored == singly.table);
  }
}

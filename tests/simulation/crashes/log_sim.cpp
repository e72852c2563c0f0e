// A node that writes its logs crashes after every single change of its disk. What it has
// promised before must hold afterwards. docs/internals/testing.md lists the promises.

#include "tests/simulation/crashes/node_logs.hpp"
#include "tests/storage/model/records.hpp"
#include "tests/support/crashes.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include <doctest/doctest.h>

namespace troupe::test {

namespace {

using namespace storage;
using storage::test::make_write;

constexpr auto a = shard_id{1};
constexpr auto b = shard_id{2};

/// What a crash may leave of a shard.
struct promise {
  hard_state hard;
  hard_state next_hard;          ///< Is being saved, if it differs. Either may be there.
  std::vector<record_ptr> log;   ///< From record 1 on. No other record may be there.
  std::size_t durable_count = 0; ///< So many of them must be there.
  std::vector<record_ptr> copy;  ///< Is being installed, if it is not empty.
};

using promises = std::map<shard_id, promise>;

/// Checks what a start has found. It becomes the new promise, because the replica may
/// already have told others.
void check(const recovered& found, promise& x) {
  REQUIRE_MESSAGE(!found.damage, *found.damage);
  REQUIRE((found.hard == x.hard || found.hard == x.next_hard));
  const auto stored_count = found.applied.at.seq.value();
  if (!x.copy.empty() && stored_count == x.copy.size()) {
    x.log = x.copy;
    x.durable_count = stored_count;
  }
  x.copy.clear();
  const auto count = stored_count + found.tail.size();
  REQUIRE(found.history.base().seq.value() <= stored_count);
  REQUIRE(found.history.end().seq.value() == count);
  REQUIRE(found.durable.value() >= x.durable_count);
  REQUIRE(count <= x.log.size());
  for (auto i = stored_count; i < count; ++i)
    REQUIRE(*found.tail[i - stored_count] == *x.log[i]);
  x.hard = x.next_hard = found.hard;
  x.log.resize(count);
  x.durable_count = found.durable.value();
}

/// A node that uses its logs until its disk fails. Then its functions do nothing.
class busy_node {
public:
  /// Starts on an empty disk.
  explicit busy_node(disk& files) : busy_node{files, first_promises(), new_stores()} {}

  /// Starts again after a crash.
  busy_node(disk& files, const busy_node& before)
      : busy_node{files, before.promised_, before.stores_} {
    REQUIRE_MESSAGE(runs(), render(ended_by_));
  }

  void save(shard_id in, std::uint64_t at) {
    auto& x = promised_.at(in);
    if (!runs())
      return;
    x.next_hard = {epoch{at}, replica_id{at % 3 + 1}};
    if (succeeds(logs_->save(in, x.next_hard)))
      x.hard = x.next_hard;
  }

  /// Appends records in one call.
  void append(shard_id in, std::size_t count) {
    if (!runs())
      return;
    auto& log = promised_.at(in).log;
    auto made = std::vector<record_ptr>{};
    for (std::size_t i = 0; i < count; ++i)
      made.push_back(make_write(
        promised_.at(in).hard.at.value(), log.size() + 1 + i, "key",
        std::string(120 + i % 7, 'x')));
    log.insert(log.end(), made.begin(), made.end());
    static_cast<void>(succeeds(logs_->append(in, made)));
  }

  void sync() {
    if (!runs() || !succeeds(logs_->sync()))
      return;
    for (auto& [shard, x] : promised_)
      x.durable_count = x.log.size();
  }

  /// Removes the newest records.
  void truncate(shard_id in, std::size_t count) {
    if (!runs())
      return;
    auto& x = promised_.at(in);
    const auto left = x.log.size() - count;
    x.durable_count = std::min(x.durable_count, left);
    if (succeeds(logs_->truncate_after(in, lsn{left})))
      x.log.resize(left);
  }

  /// Moves the durable records to the store.
  void release(shard_id in) {
    if (!runs())
      return;
    auto& rows = *rows_.at(in);
    const auto& x = promised_.at(in);
    const auto first = rows.load()->at.seq.value();
    auto moved = apply_batch{};
    for (auto i = first; i < x.durable_count; ++i)
      moved.records.push_back(x.log[i]);
    REQUIRE(!rows.apply(moved));
    REQUIRE(rows.flush());
    static_cast<void>(succeeds(logs_->release(in, moved.last().seq)));
  }

  /// Replaces log and store by those of a replica that has `count` more records.
  void install(shard_id in, std::size_t count) {
    if (!runs())
      return;
    auto& x = promised_.at(in);
    x.copy = x.log;
    for (std::size_t i = 0; i < count; ++i)
      x.copy.push_back(make_write(8, x.copy.size() + 1, "key", "of another"));
    auto copy = std::make_shared<memory_store>();
    REQUIRE(!copy->apply({x.copy, {}}));
    REQUIRE(copy->flush());
    stores_.at(in).copy = copy;
    if (!succeeds(logs_->install(in, x.copy.back()->at)))
      return;
    rows_.at(in) = copy;
    x.log = std::exchange(x.copy, {});
    x.durable_count = x.log.size();
  }

private:
  busy_node(disk& files, promises promised, shard_stores stores)
      : promised_{std::move(promised)}, stores_{std::move(stores)} {
    auto started = start_logs(files, stores_);
    if (!started) {
      ended_by_ = std::move(started.error());
      return;
    }
    for (auto& [shard, found] : started->found)
      check(found, promised_.at(shard));
    logs_ = std::move(started->logs);
    rows_ = std::move(started->rows);
  }

  static shard_stores new_stores() { return {{a, {}}, {b, {}}}; }

  /// Returns what a new shard must have as soon as it exists: the records of its
  /// founding.
  static const promises& first_promises() {
    static const auto result = [] {
      auto all = promises{};
      auto files = sim::memory_disk{};
      auto started = start_logs(files, new_stores());
      for (const auto& [shard, x] : started->found)
        all.emplace(shard, promise{x.hard, x.hard, x.tail, x.tail.size(), {}});
      return all;
    }();
    return result;
  }

  [[nodiscard]] bool runs() const { return !ended_by_; }

  [[nodiscard]] bool succeeds(error failure) {
    ended_by_ = std::move(failure);
    return runs();
  }

  promises promised_;
  shard_stores stores_;
  std::unique_ptr<node_logs> logs_;
  std::map<shard_id, std::shared_ptr<store>> rows_;
  error ended_by_;
};

/// Rounds of a log writer. Each performs the jobs of all shards, and then syncs.
void write_logs(busy_node& node) {
  node.append(a, 2);
  node.append(b, 1);
  node.sync();
  for (int i = 0; i < 6; ++i)
    node.append(a, 8); // Over the ends of several files.
  node.sync();
  node.save(a, 2);
  node.truncate(a, 25); // Over several files.
  node.append(a, 2);
  node.append(b, 3);
  node.sync();
  for (int i = 0; i < 4; ++i) {
    node.append(a, 8);
    node.release(a); // Sometimes just after a new file was begun.
    for (int j = 0; j < 3; ++j)
      node.append(a, 8); // Also in the file that was released.
    node.sync();
  }
  node.save(a, 3);
  node.truncate(a, 3); // Inside of an append.
  node.truncate(b, 1);
  node.append(a, 1);
  node.sync();
  node.save(b, 8);
  node.install(b, 3);
  for (int i = 0; i < 4;
       ++i) { // Frees the file with the last change of b, which has no records.
    for (int j = 0; j < 3; ++j)
      node.append(a, 8);
    node.sync();
    node.release(a);
  }
  node.append(b, 2);
  node.sync();
}

/// The node starts on what a crash has left, and works until the next power loss.
void start_again(const sim::memory_disk& left, const busy_node& before) {
  auto files = left;
  auto node = busy_node{files, before};
  drop_unsynced(files);
  auto again = busy_node{files, node};
  for (auto shard : {a, b}) {
    again.save(shard, 9);
    again.append(shard, 1);
  }
  again.sync();
  drop_unsynced(files);
  busy_node{files, again};
}

} // namespace

TEST_CASE("logs: no promise is broken by a crash after any change of the disk") {
  auto node = std::unique_ptr<busy_node>{};
  auto work = [&](disk& files) {
    node = std::make_unique<busy_node>(files);
    write_logs(*node);
  };
  for_each_crash(
    {}, work, [&](const sim::memory_disk& left) { start_again(left, *node); });
}

} // namespace troupe::test

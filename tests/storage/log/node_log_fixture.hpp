/// A node's log on a simulated disk, with the logs of two replicas, and what it should
/// contain.
#pragma once

#include "actors/base/random.hpp"
#include "actors/sim/disk.hpp"
#include "storage/log/node_log.hpp"
#include "tests/storage/model/records.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::storage::test {

inline constexpr auto small_segments
  = node_log_config{.segment_bytes = 4096, .frame_bytes = 1024, .keep_bytes = 20'000};

struct node_log_fixture {
  struct content {
    std::vector<record_ptr> records;
    std::size_t durable_count = 0;                 ///< So many a crash must leave.
    lsn released;                                  ///< Later ones must not be deleted.
    std::vector<hard_state> saved{{epoch{1}, {}}}; ///< A crash may leave any of them.
    std::uint64_t next_epoch = 1;                  ///< In random steps.
  };

  sim::memory_disk files;
  node_log_ptr log;
  const log_key a{shard_id{1}, replica_id{1}};
  const log_key b{shard_id{2}, replica_id{1}};
  std::map<log_key, content> expected{{a, {}}, {b, {}}};

  node_log_fixture() {
    reopen();
    for (const auto& [key, x] : expected)
      log->create(key, x.saved.back());
    sync();
  }

  void reopen() {
    log.reset();
    auto opened = node_log::open(files, "log", small_segments);
    REQUIRE_MESSAGE(opened, render(opened.error()));
    log = std::move(*opened);
  }

  [[nodiscard]] const replica_log& log_of(const log_key& key) const {
    const auto found = log->find(key);
    REQUIRE_MESSAGE(found, render(found.error()));
    return **found;
  }

  /// Appends `count` records of epoch `at` in one call.
  void append(const log_key& to, std::uint64_t at, std::size_t count) {
    auto& all = expected.at(to).records;
    auto made = std::vector<record_ptr>{};
    for (std::size_t i = 0; i < count; ++i)
      made.push_back(
        make_write(at, all.size() + 1 + i, "key", std::string(40 + (i + at) % 7, 'x')));
    log->append(to, made);
    all.insert(all.end(), made.begin(), made.end());
  }

  void cut(const log_key& of, std::size_t last) {
    log->truncate_after(of, lsn{last});
    expected.at(of).records.resize(last);
  }

  void release(const log_key& of, lsn last) {
    log->release(of, last);
    expected.at(of).released = std::max(expected.at(of).released, last);
  }

  /// What the log writer does at the end of a round, and the segment maker behind it.
  error try_sync() {
    if (auto failure = log->clean())
      return failure;
    if (auto failure = log->sync())
      return failure;
    for (auto& [key, x] : expected) {
      x.durable_count = x.records.size();
      x.saved.erase(x.saved.begin(), x.saved.end() - 1);
    }
    return log->finish_jobs();
  }

  /// Until nothing is left to be cleaned.
  void sync() {
    for (auto i = 0; i < 4; ++i)
      REQUIRE(!try_sync());
  }

  bool holds_expected() {
    return std::ranges::all_of(
      expected, [this](const auto& x) { return holds(x.first, x.second.records); });
  }

  /// Whether the log has exactly these records, except for released ones.
  bool holds(const log_key& key, const std::vector<record_ptr>& all) {
    const auto& records = log_of(key).records;
    if (
      records.end().seq.value() != all.size()
      || records.base().seq > expected.at(key).released)
      return false;
    for (auto next = records.base().seq.next(); next <= records.end().seq;) {
      const auto some = log->read(key, next, 700);
      if (!some || some->empty())
        return false;
      for (const auto& x : *some) {
        if (*x != *all[next.value() - 1] || records.position_of(next) != x->at)
          return false;
        next = next.next();
      }
    }
    return true;
  }

  std::size_t segment_count() { return list_segments(files, "log")->size(); }

  /// Changes something, and sometimes fails at a random change of the disk.
  error random_step(random_source& random) {
    if (random.chance(0.1))
      files.fail_after(random.below(12));
    const auto key = random.chance(0.5) ? a : b;
    auto failure = change(key, expected.at(key), random);
    if (!failure)
      files.recover();
    return failure;
  }

  /// Opens the log after a crash, and checks what it has. Returns whether something was
  /// lost that was not durable.
  bool recover_after_crash() {
    reopen();
    auto result = false;
    for (auto& [key, x] : expected) {
      const auto& found = log_of(key);
      const auto count = found.records.end().seq.value();
      REQUIRE(count >= x.durable_count);
      REQUIRE(count <= x.records.size());
      result = result || count < x.records.size();
      x.records.resize(count);
      x.durable_count = count;
      REQUIRE(std::ranges::count(x.saved, found.hard) == 1);
      x.saved = {found.hard};
      ++x.next_epoch; // What was lost is written again with other content.
    }
    REQUIRE(holds_expected());
    return result;
  }

private:
  error change(const log_key& key, content& x, random_source& random) {
    const auto& found = log_of(key);
    const auto base = found.records.base().seq.value();
    switch (random.below(10)) {
      case 0: {
        const auto last = random.between(base, found.records.end().seq.value());
        x.durable_count = std::min<std::size_t>(x.durable_count, last);
        log->truncate_after(key, lsn{last});
        ++x.next_epoch;
        if (auto failure = log->sync())
          return failure;
        x.records.resize(last);
        return try_sync();
      }
      case 1:
        release(key, lsn{random.between(base, found.durable.value())});
        return {};
      case 2:
        x.saved.push_back({epoch{x.saved.back().at.value() + 1}, replica_id{2}});
        log->save(key, x.saved.back());
        return {};
      case 3:
        log->state_all();
        return {};
      case 4:
        return log->write();
      case 5:
      case 6:
        return try_sync();
      default:
        append(key, x.next_epoch, random.between(1, 6));
        return {};
    }
  }
};

} // namespace troupe::storage::test

/// Commands, requests and callers for tests.
#pragma once

#include "storage/log/replica_files.hpp"
#include "storage/model/data.hpp"
#include "storage/model/evaluator.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::storage::test {

using namespace std::chrono_literals;

/// Executes "get k", "put k v" and "append k v". "expire k v" writes a row that has
/// expired already. A fourth word of a write is its lane, and a fifth its notes. "slow k v"
/// takes a second: it appends to k, and writes two more rows. Reading the key "slow" takes as long.
class word_evaluator final : public evaluator, public precedence {
public:
  /// The notes of the last write that had some. Commands on that key wait, for 100 ms at most.
  mutable std::string held_key;

  void appended(slot, std::string_view notes) const override { held_key = notes; }

  [[nodiscard]] bool
  must_wait(const command& what, slot, bool, duration waited) const override {
    return !held_key.empty() && what.bytes.find(" " + held_key + " ") != std::string::npos
           && waited < 100ms;
  }

  [[nodiscard]] evaluation evaluate(
    const command& what, slot in, const row_view& rows,
    std::uint64_t wall_ms) const override {
    auto words = split(what.bytes);
    auto found = rows.get(in, words[1]);
    auto expired = found && is_expired(*found, wall_ms);
    auto old = found && !expired ? found->bytes : std::string{};
    if (words[0] == "slow") {
      const auto made = row{1, 0, 0, old + words[2]};
      if (!rows.has_time(1s))
        return {{}, "stopped"};
      return {{{"x", made}, {"y", made}, {words[1], made}}, made.bytes};
    }
    if (words[0] == "get" && expired) {
      static_cast<void>(rows.get(in, "deletions")); // As the family of a hash.
      return {{{words[1], std::nullopt}}, "none"};
    }
    if (words[0] == "get")
      return {{}, found ? old : "none"};
    if (words[0] == "append")
      old += words[2];
    else
      old = words[2];
    const auto notes = words.size() > 4 ? words[4] : std::string{};
    return {{{words[1], row{1, 0, words[0] == "expire" ? 1U : 0U, old}}}, old, {}, notes};
  }

  [[nodiscard]] std::uint64_t lane_of(const command& what) const override {
    const auto words = split(what.bytes);
    return words[0] != "get" && words.size() > 3 ? std::stoull(words[3]) : 0;
  }

  /// The key "own" expires by a command.
  [[nodiscard]] std::optional<command>
  command_to_expire(slot, std::span<const std::string_view> keys) const override {
    return keys.front() == "own" ? std::optional{command{"get own"}} : std::nullopt;
  }

  [[nodiscard]] std::optional<std::string> query(
    const command& what, slot in, const row_view& rows,
    std::uint64_t wall_ms) const override {
    auto result = std::string{};
    auto words = split(what.bytes);
    for (auto key = words.begin() + 1; key != words.end(); ++key) {
      if (*key == "slow" && !rows.has_time(1s))
        return "stopped";
      auto found = rows.get(in, *key);
      if (found && is_expired(*found, wall_ms))
        return std::nullopt;
      result += (result.empty() ? "" : " ") + (found ? found->bytes : "none");
    }
    return result;
  }

private:
  static bool is_expired(const row& x, std::uint64_t wall_ms) {
    return x.expire_at_ms > 0 && x.expire_at_ms <= wall_ms;
  }

  static std::vector<std::string> split(const std::string& text) {
    auto result = std::vector<std::string>{""};
    for (auto c : text) {
      if (c == ' ')
        result.emplace_back();
      else
        result.back() += c;
    }
    return result;
  }
};

/// Records answers.
class test_sink final : public answer_sink {
public:
  void take(shard_id, std::vector<data_answer> answers) override {
    batches.push_back(answers.size());
    for (auto& x : answers)
      all.insert_or_assign(x.id, std::move(x));
  }

  [[nodiscard]] const data_answer* find(std::uint64_t id) const {
    auto found = all.find(id);
    return found == all.end() ? nullptr : &found->second;
  }

  std::map<std::uint64_t, data_answer> all;
  std::vector<std::size_t> batches; ///< The size of each batch.
};

inline node_id node_number(std::uint64_t i) { return node_id{uuid{0, i}}; }

inline identity replica_number(std::uint64_t i) {
  return {cluster_id{uuid{1, 1}}, shard_id{1}, replica_id{i}};
}

inline founding founding_of(std::uint64_t replica_count) {
  auto result = founding{};
  for (std::uint64_t i = 1; i <= replica_count; ++i)
    result.config.members.push_back({replica_id{i}, node_number(i), member_role::voter});
  result.slots = {{slot{0}, slot{16'383}}};
  return result;
}

inline data_request
write_of(std::uint64_t id, std::string what, std::uint64_t connection = 1) {
  auto write = data_write{};
  write.request = {{node_number(7), incarnation{1}, connection}, id};
  write.what = command{std::move(what)};
  return {id, slot{7}, std::move(write), 5s};
}

inline data_request read_of(std::uint64_t id, std::vector<std::string> keys) {
  auto get = command{"get"};
  for (const auto& key : keys)
    get.bytes += " " + key;
  return {id, slot{7}, data_read{read_level::lease, std::move(keys), get}, 5s};
}

inline constexpr auto small_log
  = node_log_config{.segment_bytes = 65'536, .frame_bytes = 16'384};

/// Opens the log of a test's only node, whose shards are in `node/`.
inline node_log_ptr open_log(disk& files, const node_log_config& config = small_log) {
  auto result = node_log::open(files, "node/log", config);
  REQUIRE_MESSAGE(result, render(result.error()));
  return std::move(*result);
}

} // namespace troupe::storage::test

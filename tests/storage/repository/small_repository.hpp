/// A repository in memory whose store fails or pauses at any step, and a cluster of two shards.
#pragma once

#include "storage/repository/shard_rows.hpp"

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include <doctest/doctest.h>

namespace troupe::test {

using text_map = std::map<std::string, std::string>;

class stepping_store final : public storage::object_store {
public:
  explicit stepping_store(text_map& objects) : objects_{&objects} {}

  /// Is called before each step with its number. Its error fails the step.
  std::function<error(int)> before_step;
  bool failed_steps_have_effect = false;
  int step_count = 0;

  error put(const std::string& name, std::string_view bytes) override {
    auto why = step();
    if (!why || failed_steps_have_effect)
      (*objects_)[name] = bytes;
    return why;
  }

  expected<std::string> get(const std::string& name) override {
    if (auto why = step())
      return why;
    if (!objects_->contains(name))
      return fail(ec::not_found, name);
    return objects_->at(name);
  }

  error remove(const std::string& name) override {
    auto why = step();
    if (!why || failed_steps_have_effect)
      objects_->erase(name);
    return why;
  }

  expected<std::vector<storage::listed_object>> list(const std::string& folder) override {
    if (auto why = step())
      return why;
    auto result = std::vector<storage::listed_object>{};
    for (const auto& x : *objects_)
      if (x.first.starts_with(folder + "/"))
        result.push_back({x.first, x.second.size()});
    return result;
  }

  expected<std::vector<std::string>> top_folders() override {
    auto result = std::set<std::string>{};
    for (const auto& x : *objects_)
      result.insert(x.first.substr(0, x.first.find('/')));
    return std::vector<std::string>{result.begin(), result.end()};
  }

  [[nodiscard]] std::string location() const override { return "memory"; }

private:
  error step() {
    const auto number = step_count++;
    return before_step ? before_step(number) : error{};
  }

  text_map* objects_;
};

inline text_map numbered_rows(int count, const std::string& value) {
  auto result = text_map{};
  for (auto i = 0; i < count; ++i)
    result["key" + std::to_string(i)] = value + std::to_string(i);
  return result;
}

/// One process that uses the store.
struct small_repository {
  explicit small_repository(text_map& objects)
      : store{std::make_shared<stepping_store>(objects)},
        in{store, {secret{std::string(32, 'k')}}, {}, 256} {}

  expected<storage::backup_run> begin(bool is_full = false) {
    return storage::begin_backup(in, cluster, now, ++unique, is_full);
  }

  /// The catalog is empty, and shard 1 has `rows`.
  expected<storage::backup_list>
  upload(const storage::backup_run& run, const text_map& rows) {
    auto result = storage::backup_list{};
    for (const auto shard : {0U, 1U}) {
      const auto stored = storage::upload_rows(
        in, run, shard_id{shard}, [&](const storage::raw_row_visitor& visit) {
          auto why = error{};
          for (auto i = rows.begin(); shard == 1 && !why && i != rows.end(); ++i)
            why = visit(i->first, i->second);
          return why;
        });
      if (!stored)
        return stored.error();
      result.shards.push_back(*stored);
    }
    result.shards.back().slots = {{slot{0}, slot{storage::slot_count - 1}}};
    return result;
  }

  error finish(const storage::backup_run& run, const text_map& rows) {
    const auto list = upload(run, rows);
    return list ? storage::commit_backup(in, run, *list) : list.error();
  }

  /// As a cluster does it.
  error back_up(const text_map& rows, std::size_t keep = 100, bool is_full = false) {
    const auto run = begin(is_full);
    if (!run)
      return run.error();
    last = *run;
    if (auto why = finish(*run, rows)) {
      static_cast<void>(storage::abandon_backup(in, *run));
      return why;
    }
    const auto pruned = storage::prune_backups(in, *run, keep);
    return pruned ? error{} : pruned.error();
  }

  [[nodiscard]] std::vector<storage::found_backup> found() const {
    return *storage::find_backups(in, cluster);
  }

  [[nodiscard]] storage::backup_list newest() const {
    return found().back().list.value();
  }

  /// Returns the rows of each listed backup, which must be whole.
  [[nodiscard]] std::vector<text_map> restore_all() const {
    auto result = std::vector<text_map>{};
    for (const auto& x : found()) {
      REQUIRE(x.list);
      auto& rows = result.emplace_back();
      for (const auto& shard : x.list->shards) {
        const auto why
          = storage::download_rows(in, *x.list, shard, [&](auto key, auto value) {
              rows.emplace(key, value);
              return error{};
            });
        REQUIRE_MESSAGE(!why, render(why));
      }
    }
    return result;
  }

  std::shared_ptr<stepping_store> store;
  storage::repository in;
  std::string cluster = "c1";
  wall_point now{std::chrono::hours{500'000}};
  std::uint32_t unique = 0;
  storage::backup_run last;
};

} // namespace troupe::test

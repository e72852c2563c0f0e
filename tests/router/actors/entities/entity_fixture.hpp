/// Helpers for tests of entities: rows in memory, and shorthands for calls and results.
#pragma once

#include "router/actors/entities/activation.hpp"
#include "router/actors/entities/entity_rows.hpp"
#include "storage/model/evaluator.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::router::test {

inline const auto some_entity = entity_name{"test.Counter", "x"};

inline call_id call_number(std::uint64_t i) { return {caller_id{uuid{1, 1}}, i}; }

/// Default settings, and a wall clock that the test sets.
struct test_surroundings : entity_surroundings {
  test_surroundings() : entity_surroundings{{}, [this] { return present_ms; }} {}
  test_surroundings(const test_surroundings&) = delete;
  test_surroundings& operator=(const test_surroundings&) = delete;

  std::uint64_t present_ms = 1'000'000;
};

/// The rows of one slot, with the versions that a shard would give them.
class slot_rows final : public storage::row_view {
public:
  [[nodiscard]] std::optional<storage::row>
  get(storage::slot_space in, std::string_view key) const override {
    const auto found = rows.find({in.space, std::string{key}});
    return found == rows.end() ? std::nullopt : std::optional{found->second};
  }
  void scan(
    storage::slot_space, std::string_view, const storage::row_visitor&) const override {}

  /// Returns the version of the written rows; none if a condition does not hold.
  std::optional<std::uint64_t> execute(const storage::conditional_write& what) {
    auto done = storage::evaluate(what, slot{0}, *this);
    ++end;
    for (auto& x : done.effects) {
      if (!x.value) {
        rows.erase({x.space, x.key});
        continue;
      }
      x.value->version = end;
      rows[{x.space, x.key}] = *x.value;
    }
    return done.reply == write_done ? std::optional{end} : std::nullopt;
  }

  /// Answers a fetch of an activation.
  [[nodiscard]] fetched_entity fetch(const activation::fetch& x) const {
    const auto keys = keys_of(some_entity, x.state, x.calls);
    return *read_entity(storage::fetch_rows({}, slot{0}, keys, *this), x.state);
  }

  [[nodiscard]] std::optional<std::uint64_t> version() const {
    const auto found = get({slot{0}, storage::space::app}, state_key(some_entity));
    return found ? std::optional{found->version} : std::nullopt;
  }

  std::map<std::pair<storage::space, std::string>, storage::row> rows;
  std::uint64_t end = 0;
};

} // namespace troupe::router::test

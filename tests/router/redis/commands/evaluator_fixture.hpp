/// The rows of a shard in memory, and the evaluation of commands on them.
#pragma once

#include "router/redis/commands/command_table.hpp"
#include "router/redis/commands/data_command.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/protocol/inline_request.hpp"
#include "router/redis/protocol/reply.hpp"
#include "storage/model/families.hpp"
#include "storage/model/key_slot.hpp"
#include "storage/model/patch.hpp"
#include "storage/model/row_prefetcher.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {

using storage::row;

inline constexpr auto noon = std::uint64_t{1'795'785'762'104};

class rows_in_memory final : public storage::row_view, public storage::row_prefetcher {
public:
  std::optional<row> get(storage::slot_space in, std::string_view key) const override {
    looked_up_ += in.space == storage::space::keys ? 1 : 0;
    if (in.space == storage::space::fields && !announced_.contains(key))
      ++unannounced_;
    auto found = rows_.find({in, std::string{key}});
    if (found == rows_.end() || (hides_parts && in.space == storage::space::fields))
      return std::nullopt;
    read_bytes_ += found->second.bytes.size();
    return found->second;
  }

  void scan(
    storage::slot_space, std::string_view, const storage::row_visitor&) const override {
    FAIL("no command scans");
  }

  void prefetch(
    storage::slot_space, std::string_view prefix,
    std::span<const std::string_view> suffixes) const override {
    for (const auto x :
         suffixes.first(std::min(suffixes.size(), storage::announced_rows_max)))
      announced_.insert(std::string{prefix}.append(x));
  }

  /// How many reads of a family's rows were not prefetched, since the last call.
  [[nodiscard]] std::size_t take_unannounced() {
    announced_.clear();
    return std::exchange(unannounced_, 0);
  }

  void apply(slot in, const std::vector<storage::effect>& effects) {
    for (const auto& x : effects) {
      const auto place = std::pair{storage::slot_space{in, x.space}, x.key};
      if (x.patch)
        REQUIRE(storage::apply_patch(x, rows_.at(place)));
      else if (x.value)
        rows_[place] = *x.value;
      else if (storage::ends_family(x))
        rows_.erase(
          rows_.lower_bound(place),
          rows_.lower_bound({place.first, storage::family_after(x.key)}));
      else
        rows_.erase(place);
    }
  }

  /// Shows the rows for the fields of hashes as absent.
  bool hides_parts = false;

  /// How often the row of a key was read.
  [[nodiscard]] std::size_t looked_up() const { return looked_up_; }

  /// Bytes of the rows that were read since the last call.
  [[nodiscard]] std::size_t take_read_bytes() { return std::exchange(read_bytes_, 0); }

  /// How many rows there are for the fields of hashes.
  [[nodiscard]] std::size_t count_parts() const {
    return static_cast<std::size_t>(std::ranges::count_if(rows_, [](const auto& x) {
      return x.first.first.space == storage::space::fields;
    }));
  }

private:
  std::map<std::pair<storage::slot_space, std::string>, row> rows_;
  mutable std::size_t looked_up_ = 0;
  mutable std::size_t read_bytes_ = 0;
  mutable std::set<std::string, std::less<>> announced_;
  mutable std::size_t unannounced_ = 0;
};

/// A shard, and the port before it.
struct string_evaluator_fixture {
  string_evaluator commands;
  rows_in_memory rows;
  slot in = key_slot("{k}");
  std::uint64_t now = noon;
  std::uint32_t format = 1; ///< From level 3 on, rows have versions and patches.
  std::uint64_t version = 0;
  std::vector<storage::effect> effects; ///< Of the last write.

  explicit string_evaluator_fixture(
    const string_evaluator_config& limits = {.value_max = {100}, .reply_max = {100}})
      : commands{limits} {}

  static storage::command encoded(std::string line) {
    auto parts = std::vector<std::string_view>{};
    REQUIRE(split_inline(line, parts));
    auto found = look_up_command(parts);
    REQUIRE(found.spec != nullptr);
    return encode(std::get<data_command>(parse_data_command(*found.spec, parts)));
  }

  std::string write(const std::string& line) {
    auto done = commands.evaluate_at_level(format, encoded(line), in, rows, now);
    if (format >= storage::patches_format) {
      storage::make_patches(done, in, rows);
      ++version;
    }
    for (auto& x : done.effects)
      if (x.value)
        x.value->version = version;
    effects = std::move(done.effects);
    rows.apply(in, effects);
    return done.reply;
  }

  std::optional<std::string> query(const std::string& line) const {
    return commands.query(encoded(line), in, rows, now);
  }

  /// As a port would have it answered.
  std::string reply_to(const std::string& line) {
    auto copy = line;
    auto parts = std::vector<std::string_view>{};
    REQUIRE(split_inline(copy, parts));
    auto found = look_up_command(parts);
    if (found.spec == nullptr)
      return error_reply(found.trouble);
    auto parsed = parse_data_command(*found.spec, parts);
    if (const auto* wrong = std::get_if<command_syntax_error>(&parsed))
      return error_reply(wrong->text);
    if (is_write(found.spec->id))
      return write(line);
    auto reply = query(line);
    return reply ? *reply : write(line);
  }
};

} // namespace troupe::router

/// The rows of a shard in memory, and the evaluation of commands on them.
#pragma once

#include "router/redis/commands/command_table.hpp"
#include "router/redis/commands/data_command.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/protocol/inline_request.hpp"
#include "router/redis/protocol/reply.hpp"
#include "router/redis/values/notes.hpp"
#include "storage/model/evaluator.hpp"
#include "storage/model/families.hpp"
#include "storage/model/key_slot.hpp"
#include "storage/model/patch.hpp"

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

using namespace troupe::router::redis;

using storage::row;

inline constexpr auto noon = std::uint64_t{1'795'785'762'104};

class rows_in_memory final : public storage::row_view, public storage::row_prefetcher {
public:
  std::optional<row> get(storage::slot_space in, std::string_view key) const override {
    looked_up_ += in.space == storage::space::keys ? 1 : 0;
    if (in.space == storage::space::fields && !announced_.contains(key))
      ++unannounced_;
    const auto place = row_name{in, std::string{key}};
    if (warm_ && !warm_->contains(place)) {
      missing_.insert(place);
      return std::nullopt;
    }
    auto found = rows_.find(place);
    if (found == rows_.end() || (hides_parts && in.space == storage::space::fields))
      return std::nullopt;
    read_bytes_ += found->second.bytes.size();
    return found->second;
  }

  bool lacks_rows() const override { return !missing_.empty(); }

  bool has_time(duration) const override { return !looks_left || (*looks_left)-- > 0; }
  mutable std::optional<int> looks_left;

  void scan(
    storage::slot_space in, std::string_view from,
    const storage::row_visitor& visit) const override {
    REQUIRE_MESSAGE(allows_scans, "a master cannot scan");
    auto at = rows_.lower_bound({in, std::string{from}});
    while (at != rows_.end() && at->first.first == in
           && visit(at->first.second, at->second))
      ++at;
  }

  /// From now on each row is on disk until it is loaded or written, and so is the absence of a row.
  void make_cold() { warm_.emplace(); }

  /// Loads the rows that an evaluation has lacked. Returns false if there are none.
  [[nodiscard]] bool load_missing() const {
    if (missing_.empty())
      return false;
    warm_->insert(missing_.begin(), missing_.end());
    missing_.clear();
    ++load_count_;
    return true;
  }

  /// How often evaluations had to wait for the disk, since the last call.
  [[nodiscard]] std::size_t take_load_count() { return std::exchange(load_count_, 0); }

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
      const auto place = row_name{storage::slot_space{in, x.space}, x.key};
      if (warm_)
        warm_->insert(place);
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
  bool allows_scans = false;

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

  using row_name = std::pair<storage::slot_space, std::string>;
  [[nodiscard]] const std::map<row_name, row>& all() const { return rows_; }

private:
  std::map<row_name, row> rows_;
  mutable std::optional<std::set<row_name>> warm_; // None: all rows are in memory.
  mutable std::set<row_name> missing_;
  mutable std::size_t load_count_ = 0;
  mutable std::size_t looked_up_ = 0;
  mutable std::size_t read_bytes_ = 0;
  mutable std::set<std::string, std::less<>> announced_;
  mutable std::size_t unannounced_ = 0;
};

/// Keeps the notes of committed evaluations.
class noted_in_memory final : public note_reader {
public:
  [[nodiscard]] std::uint16_t wanted_events() const override { return wanted; }
  [[nodiscard]] std::int64_t receiver_count(const note&) const override {
    return receivers;
  }
  void take(std::string_view notes) override { all.append(notes); }

  std::uint16_t wanted = 0;
  std::int64_t receivers = 0;
  std::string all; ///< For `read_notes`.
};

/// A shard, and the port before it.
struct string_evaluator_fixture {
  noted_in_memory notes;
  string_evaluator commands;
  rows_in_memory rows;
  slot in = storage::key_slot("{k}");
  std::uint64_t now = noon;
  std::uint32_t format = 1; ///< From level 3 on, rows have versions and patches.
  std::uint64_t version = 0;
  std::vector<storage::effect> effects; ///< Of the last write.
  command_origin origin{};              ///< Protocol and database of the next commands.
  bool is_always_cold = false;          ///< Each command finds all rows on disk.
  std::int64_t seed = 0;                ///< Of the last random command.

  explicit string_evaluator_fixture(
    const string_evaluator_config& limits = {.value_max = {100}, .reply_max = {100}})
      : commands{with_listener(limits, notes)} {}

  static storage::command encoded(std::string line, const command_origin& from = {}) {
    auto parts = std::vector<std::string_view>{};
    REQUIRE(split_inline(line, parts));
    auto found = look_up_command(parts);
    REQUIRE(found.spec != nullptr);
    auto parsed = std::get<data_command>(parse_data_command(*found.spec, parts));
    parsed.origin = from;
    return encode(parsed);
  }

  /// Evaluates and commits. Repeats the evaluation until it lacks no rows.
  std::string write(const storage::command& what) {
    auto done = storage::evaluation{};
    do
      done = commands.evaluate_at_level(format, what, in, rows, now);
    while (rows.load_missing());
    if (format >= storage::patches_format) {
      storage::make_patches(done, in, rows);
      REQUIRE_FALSE(rows.lacks_rows());
      ++version;
    }
    for (auto& x : done.effects)
      if (x.value)
        x.value->version = version;
    effects = std::move(done.effects);
    rows.apply(in, effects);
    commands.appended(in, done.notes);
    commands.committed(done.notes);
    return done.reply;
  }

  std::optional<std::string> query(const storage::command& what) const {
    auto result = std::optional<std::string>{};
    do
      result = commands.query(what, in, rows, now);
    while (rows.load_missing());
    return result;
  }

  std::string write(const std::string& line) { return write(encoded(line, origin)); }

  std::optional<std::string> query(const std::string& line) const {
    return query(encoded(line, origin));
  }

  /// As a port would have it answered.
  std::string reply_to_request(request_arguments request) {
    auto found = look_up_command(request);
    if (found.spec == nullptr)
      return error_reply(found.failure);
    auto parsed = data_command{};
    parsed.origin = origin;
    if (auto wrong = parse_data_command(*found.spec, request, parsed); !wrong.empty())
      return error_reply(wrong);
    if (found.spec->is_random)
      parsed.number = ++seed;
    if (is_always_cold)
      rows.make_cold();
    const auto what = encode(parsed);
    auto reply = is_write(found.spec->id) ? std::nullopt : query(what);
    return reply ? *reply : write(what);
  }

  /// For arguments that are long or binary.
  std::string reply_to_words(const std::vector<std::string>& words) {
    return reply_to_request(std::vector<std::string_view>{words.begin(), words.end()});
  }

  /// @param line an inline command, with quotes as in redis-cli
  std::string reply_to(std::string line) {
    auto parts = std::vector<std::string_view>{};
    REQUIRE(split_inline(line, parts));
    return reply_to_request(parts);
  }

  /// Returns the keyspace notifications since the last call: "set a, expire a".
  std::string take_events() { return take_notes(note_kind::event); }

  /// Returns the notes of one kind, each as its text and its name, and forgets them.
  std::string take_notes(note_kind kind) {
    auto result = std::string{};
    auto others = std::string{};
    for (const auto& x : read_notes(notes.all)) {
      if (x.kind != kind) {
        put_note(others, x);
        continue;
      }
      result.append(result.empty() ? "" : ", ").append(x.text);
      result.append(x.text.empty() ? "" : " ").append(x.name);
    }
    notes.all = std::move(others);
    return result;
  }

private:
  static string_evaluator_config
  with_listener(string_evaluator_config x, note_reader& listener) {
    if (x.listener == nullptr)
      x.listener = &listener;
    return x;
  }
};

/// The same with the default limits and the format level of collections. It notes all events
/// except "new". In database 0, keys need the hash tag `{k}`.
struct redis_fixture : string_evaluator_fixture {
  explicit redis_fixture(const string_evaluator_config& limits = {})
      : string_evaluator_fixture{limits} {
    format = collections_format;
    notes.wanted = static_cast<std::uint16_t>(event_class::new_key) - 1;
  }

  void speak_resp3() { origin.protocol = resp_version::three; }

  /// In a database other than 0, keys may have any name.
  void select(std::uint32_t id) {
    origin.database.id = id;
    in = id == 0 ? storage::key_slot("{k}") : slot_of_database(id);
    origin.lane = id == 0 ? 0 : 1;
  }
};

} // namespace troupe::router

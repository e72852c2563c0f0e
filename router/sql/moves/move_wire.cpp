#include "router/sql/moves/move.hpp"
#include "router/sql/moves/moves.pb.h"

#include <array>
#include <chrono>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

constexpr auto move_key_prefix = "sql-move/";
constexpr auto move_writes_max = 20;

schema_move move_in(const stored_value& x) {
  auto result = read_move(x.value);
  if (!result)
    fail_task(ec::malformed, "the entry of a move in the catalog cannot be read");
  return std::move(*result);
}

} // namespace

std::string move_key(std::uint64_t id) {
  return fmt::format("{}{:020}", move_key_prefix, id);
}

std::optional<schema_move> read_move(std::string_view value) {
  auto x = v1::MoveRecord{};
  if (
    !x.ParseFromArray(value.data(), static_cast<int>(value.size())) || x.schema().empty()
    || !v1::MoveRecord::Phase_IsValid(x.phase()))
    return std::nullopt;
  return schema_move{
    .id = x.id(),
    .schema = x.schema(),
    .from = x.from(),
    .to = x.to(),
    .now_in = static_cast<schema_move::phase>(x.phase()),
    .claim = x.claim(),
    .has_begun = x.has_begun(),
    .is_cancelled = x.is_cancelled(),
    .is_refused = x.is_refused(),
    .attempts = x.attempts(),
    .failure = x.failure(),
    .rows = x.rows(),
    .bytes = x.bytes(),
    .behind_bytes = x.behind_bytes(),
    .pause = std::chrono::milliseconds{x.pause_ms()},
    .ended = wall_point{std::chrono::milliseconds{x.ended_ms()}},
    .events = {x.events().begin(), x.events().end()}};
}

std::string print_move(const schema_move& x) {
  using std::chrono::milliseconds;
  auto to = v1::MoveRecord{};
  to.set_id(x.id);
  to.set_schema(x.schema);
  to.set_from(x.from);
  to.set_to(x.to);
  to.set_phase(static_cast<v1::MoveRecord::Phase>(x.now_in));
  to.set_claim(x.claim);
  to.set_has_begun(x.has_begun);
  to.set_is_cancelled(x.is_cancelled);
  to.set_is_refused(x.is_refused);
  to.set_attempts(x.attempts);
  to.set_failure(x.failure);
  to.set_rows(x.rows);
  to.set_bytes(x.bytes);
  to.set_behind_bytes(x.behind_bytes);
  to.set_pause_ms(
    static_cast<std::uint32_t>(std::chrono::ceil<milliseconds>(x.pause).count()));
  to.set_ended_ms(std::chrono::floor<milliseconds>(x.ended.time_since_epoch()).count());
  to.mutable_events()->Assign(x.events.begin(), x.events.end());
  return to.SerializeAsString();
}

std::vector<schema_move> all_moves(sql::world& world) {
  auto result = std::vector<schema_move>{};
  for (const auto& x : world.list(move_key_prefix))
    result.push_back(move_in(x.second));
  return result;
}

schema_move change_move(
  sql::world& world, std::uint64_t id, const std::function<void(schema_move&)>& change) {
  const auto key = move_key(id);
  for (auto i = 0; i < move_writes_max; ++i) {
    const auto stored = world.read(key);
    if (stored.version == 0)
      fail_task(ec::not_found, "the move has ended");
    auto result = move_in(stored);
    change(result);
    auto value = print_move(result);
    if (value == stored.value || world.write(key, std::move(value), stored.version))
      return result;
  }
  fail_task(ec::busy, "others change the entry of the move all the time");
}

void forget_move(sql::world& world, std::uint64_t id) {
  set_entry(world, move_key(id), std::nullopt);
}

std::string schema_move::archive() const {
  return std::string{archive_prefix} + std::to_string(id);
}

std::string_view to_string(schema_move::phase x) {
  constexpr auto names = std::array<std::string_view, 9>{
    "waiting",  "copying", "following", "comparing", "switching",
    "cleaning", "done",    "cancelled", "refused"};
  return names.at(static_cast<std::size_t>(x));
}

} // namespace troupe::sql

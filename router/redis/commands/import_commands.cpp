#include "router/redis/commands/import_commands.hpp"

#include "actors/base/bytes.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/expiry.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/protocol/read_reply.hpp"
#include "router/redis/rdb/packed.hpp"
#include "storage/model/key_slot.hpp"

#include <array>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

constexpr auto import_digest_id = std::uint16_t{460};
constexpr auto import_batch_id = std::uint16_t{781};
constexpr auto import_piece_id = std::uint16_t{782};
constexpr auto import_release_id = std::uint16_t{783};

constexpr auto step_head_bytes = std::size_t{9}; // Its position, and `continues`.

// A batch ends early after this, so that the master is soon free again.
constexpr auto batch_work_max = std::size_t{16} << 20;
constexpr auto batch_changed_bytes_max = std::size_t{2} << 20;

constexpr auto digest_count_max = std::uint64_t{8'192};
constexpr auto digest_bytes_max = std::size_t{4} << 20;

// The flags of a piece.
constexpr auto follows_a_piece = data_flag::if_present;
constexpr auto completes_the_value = data_flag::replaces;

std::uint64_t import_number_at(std::string_view bytes, std::size_t index) {
  return load_u64(as_bytes(bytes).data() + 8 * index);
}

data_command import_command_of(std::uint16_t id, const database_terms& database = {}) {
  auto result = data_command{};
  result.spec = find_data_command(command_id{id});
  result.origin.database = database;
  return result;
}

// -- batches

/// Shorter than the id of a family, so it belongs to none.
std::string import_position_key(const database_terms& database) {
  auto result = std::string{"i"};
  append_little_endian(result, database.id, 4);
  return result;
}

/// Returns the error of a step, or "" if there is none.
std::string execute_import_step(
  std::string_view bytes, const command_origin& origin, live_rows& rows,
  const bounds& most) {
  auto x = decode_data_command(bytes);
  if (!x || x->spec->id == command_id{import_batch_id})
    return "ERR the master does not know this command";
  x->origin = origin;
  x->drop(data_flag::blocks);
  auto reply = std::string{};
  execute_on(rows, *x, most, reply);
  return reply.starts_with('-') ? reply.substr(1, reply.size() - 3) : std::string{};
}

std::string import_batch(const data_command& x, live_rows& rows, const bounds& most) {
  const auto run = static_cast<std::uint64_t>(x.number);
  const auto key = import_position_key(rows.database());
  auto done = std::uint64_t{0};
  if (const auto stored = rows.find_part(key); stored && stored->size() == 16) {
    if (import_number_at(*stored, 0) > run)
      return error_reply("FENCED a later import has written to this database");
    if (import_number_at(*stored, 0) == run)
      done = import_number_at(*stored, 1);
  }
  const auto done_before = done;
  auto count = std::int64_t{0};
  for (const auto step : x.from(1)) {
    const auto is_whole = step.size() > step_head_bytes;
    const auto is_busy
      = rows.work() > batch_work_max || rows.changed_bytes() > batch_changed_bytes_max;
    if (is_whole && is_busy && done != done_before && step[step_head_bytes - 1] == 0)
      break;
    if (!is_whole || import_number_at(step, 0) > done) {
      const auto why = execute_import_step(
        is_whole ? step.substr(step_head_bytes) : "", x.origin, rows, most);
      // With cold rows, errors mean nothing, and the later steps ask for theirs in the same round.
      if (!is_whole || (!why.empty() && !rows.lacks_rows())) {
        rows.discard();
        return error_reply(fmt::format("STEP {} {}", count, why));
      }
      done = import_number_at(step, 0);
    }
    ++count;
  }
  if (done != done_before) {
    auto bytes = std::string{};
    append_little_endian(bytes, run, 8);
    append_little_endian(bytes, done, 8);
    rows.put_part(key, std::move(bytes));
  }
  return integer_reply(count);
}

// -- steps

/// Arguments: key, staging key, items.
std::string import_piece(const data_command& x, live_rows& rows, const bounds&) {
  const auto key = x.arguments[0];
  const auto is_whole = !x.has(follows_a_piece) && x.has(completes_the_value);
  const auto growing = is_whole ? key : x.arguments[1];
  const auto has_begun = rows.find(growing).has_value();
  if (x.has(follows_a_piece) && !has_begun)
    return error_reply("ERR the earlier pieces of the value were flushed or evicted");
  if (!x.has(follows_a_piece) && has_begun)
    rows.remove(growing);
  if (!store_piece(rows, growing, x.arguments[2]))
    return error_reply("ERR a piece of the value is malformed");
  const auto made = rows.find(growing);
  if (!made || !x.has(completes_the_value))
    return simple_reply("OK");
  if (!is_whole)
    rows.remove(growing);
  if (x.number != 0)
    put_until(rows, key, made->copy(), x.number);
  else if (!is_whole)
    rows.put(key, made->copy());
  if (rows.find(key))
    rows.notify(event_class::generic, "restore", key);
  return simple_reply("OK");
}

std::string import_release(const data_command& x, live_rows& rows, const bounds&) {
  const auto found = rows.find(x.arguments[0]);
  if (found && found->expire_at_ms >= held_expiry)
    put_until(
      rows, x.arguments[0], found->copy(),
      static_cast<std::int64_t>(found->expire_at_ms - held_expiry));
  return simple_reply("OK");
}

// -- digests

constexpr auto digest_number_count = std::size_t{11};

std::string bytes_of_digest(const digest_progress& x) {
  const auto numbers = std::array<std::uint64_t, digest_number_count>{
    static_cast<std::uint64_t>(x.type),
    x.expire_at_ms,
    x.digest.count,
    x.digest.sum,
    x.at.index,
    x.at.group,
    x.at.consumer,
    x.at.is_in_pending ? 1U : 0U,
    x.at.pending.ms,
    x.at.pending.sequence,
    x.is_done ? 1U : 0U};
  auto result = std::string{};
  for (const auto each : numbers)
    append_little_endian(result, each, 8);
  return result;
}

std::optional<digest_progress> digest_in(std::string_view bytes) {
  if (bytes.size() != 8 * digest_number_count)
    return std::nullopt;
  const auto at = [bytes](std::size_t i) { return import_number_at(bytes, i); };
  if (at(0) > static_cast<std::uint64_t>(value_type::stream))
    return std::nullopt;
  return digest_progress{
    static_cast<value_type>(at(0)),
    at(1),
    {at(2), at(3)},
    {at(4), at(5), at(6), at(7) != 0, {at(8), at(9)}},
    at(10) != 0};
}

void import_digest(
  const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  auto result = digest_in(x.arguments[1]);
  if (!result)
    return put_error(out, "ERR the cursor of a digest is malformed");
  rows.set_reading(false); // A comparison makes neither hits nor misses.
  const auto found = rows.find(x.arguments[0]);
  result->type = found ? value_type_of(found->type) : value_type::unknown;
  result->expire_at_ms = found ? found->expire_at_ms : 0;
  auto bytes = std::size_t{0};
  const auto add = [&](const value_item& each) {
    result->digest.add(each);
    bytes += each.bytes();
    return bytes < digest_bytes_max;
  };
  result->is_done
    = result->type == value_type::unknown
      || walk_value(rows, x.arguments[0], *found, result->at, {digest_count_max}, add);
  put_bulk(out, bytes_of_digest(*result));
}

constexpr auto import_rows = std::to_array<command_spec>({
  data_spec(
    "import.batch", import_batch_id, -3, "internal write", one_key, "generic", "7.0.0",
    "Execute the steps of an import that this slot lacks", import_batch),
  data_spec(
    "import.digest", import_digest_id, 3, "internal readonly", one_key, "generic",
    "7.0.0", "Continue the digest of a value", import_digest),
  data_spec(
    "import.piece", import_piece_id, 4, "internal write denyoom", one_key, "generic",
    "7.0.0", "Add a piece to a value that is imported", import_piece),
  data_spec(
    "import.release", import_release_id, 2, "internal write", one_key, "generic", "7.0.0",
    "Let a key of a followed database expire", import_release),
});

} // namespace

std::span<const command_spec> import_commands() { return import_rows; }

std::string staging_key(slot in) {
  static const auto tags = [] {
    auto result = std::vector<std::uint32_t>(storage::slot_count, 0);
    auto missing = result.size();
    for (auto tag = std::uint32_t{1}; missing > 0; ++tag)
      if (auto& place = result[storage::key_slot(std::to_string(tag)).value()];
          place == 0) {
        place = tag;
        --missing;
      }
    return result;
  }();
  return "\xff\xffimport{" + std::to_string(tags.at(in.value())) + '}';
}

storage::command batch_command(
  const database_terms& database, slot in, std::uint64_t run,
  std::span<const import_step> steps) {
  auto texts = std::vector<std::string>{staging_key(in)};
  for (const auto& each : steps) {
    auto& text = texts.emplace_back();
    append_little_endian(text, each.position, 8);
    text += static_cast<char>(each.continues);
    text += each.what.bytes;
  }
  auto x = import_command_of(import_batch_id, database);
  x.number = static_cast<std::int64_t>(run);
  x.arguments.assign(texts.begin(), texts.end());
  return encode(x);
}

storage::command piece_command(slot in, const value_piece& piece) {
  const auto staging = piece.is_first && piece.is_last ? std::string{} : staging_key(in);
  auto x = import_command_of(import_piece_id);
  x.number = static_cast<std::int64_t>(piece.expire_at_ms);
  x.arguments = {piece.key, staging, piece.items};
  if (!piece.is_first)
    x.add(follows_a_piece);
  if (piece.is_last)
    x.add(completes_the_value);
  return encode(x);
}

storage::command release_command(std::string_view key) {
  auto x = import_command_of(import_release_id);
  x.arguments.push_back(key);
  return encode(x);
}

storage::command digest_command(
  const database_terms& database, std::string_view key, const digest_progress& so_far) {
  const auto cursor = bytes_of_digest(so_far);
  auto x = import_command_of(import_digest_id, database);
  x.arguments = {key, cursor};
  return encode(x);
}

std::optional<digest_progress> read_digest_reply(std::string_view reply) {
  const auto value = read_reply(reply);
  const auto* scalar = value ? std::get_if<resp_scalar>(&*value) : nullptr;
  const auto* text = scalar != nullptr ? std::get_if<std::string>(scalar) : nullptr;
  return text != nullptr ? digest_in(*text) : std::nullopt;
}

} // namespace troupe::router::redis

#include "apps/lab/cores/append_evaluator.hpp"

#include "actors/base/assert.hpp"
#include "router/redis/commands/script_commands.hpp"
#include "router/redis/commands/transaction_commands.hpp"
#include "router/redis/lua/script_text.hpp"

#include <forward_list>
#include <vector>

namespace troupe::lab {

using namespace storage;

namespace {

bool has_expired(const row& x, std::uint64_t wall_ms) {
  return x.expire_at_ms != 0 && x.expire_at_ms <= wall_ms;
}

/// Its lane gives it an origin, whose mark is no letter.
bool is_of_redis(const command& x) { return router::redis::origin_of(x.bytes).lane != 0; }

} // namespace

evaluation append_evaluator::evaluate(
  const command& what, slot in, const row_view& rows, std::uint64_t wall_ms) const {
  const auto space = what.bytes.find(' ');
  const auto key = what.bytes.substr(0, space);
  auto found = rows.get(in, key);
  const auto is_gone = found && has_expired(*found, wall_ms);
  if (space == std::string::npos && is_gone)
    return {{{key, std::nullopt}}, {}};
  if (space == std::string::npos)
    return {};
  if (is_gone)
    found.reset();
  auto value = (found ? found->bytes : std::string{}) + what.bytes.substr(space + 1);
  return {{{key, row{1, 0, 0, value}}}, value, {0}, value};
}

evaluation append_evaluator::evaluate_at_level(
  std::uint32_t format, const command& what, slot in, const row_view& rows,
  std::uint64_t wall_ms) const {
  if (!is_of_redis(what))
    return evaluate(what, in, rows, wall_ms);
  auto result = redis_.evaluate_at_level(format, what, in, rows, wall_ms);
  result.notes.clear();
  return result;
}

std::optional<std::string> append_evaluator::query(
  const command& what, slot in, const row_view& rows, std::uint64_t wall_ms) const {
  const auto found = rows.get(in, what.bytes);
  if (found && has_expired(*found, wall_ms))
    return std::nullopt;
  return found ? found->bytes : std::string{};
}

std::uint64_t append_evaluator::lane_of(const command& what) const {
  if (is_of_redis(what))
    return redis_.lane_of(what);
  const auto client = what.bytes.find(" +c");
  return client == std::string::npos ? 0 : 1 + std::stoull(what.bytes.substr(client + 3));
}

std::optional<command>
append_evaluator::command_to_expire(slot, std::span<const std::string_view> keys) const {
  if (keys.size() > 1 || keys[0].back() % 2 == 1)
    return std::nullopt;
  return command{std::string{keys[0]}};
}

command queue_command(const queue_operation& x, std::uint64_t lane) {
  const auto all_words = commands_of(x);
  const auto origin = router::redis::command_origin{.lane = lane};
  auto texts = std::forward_list<std::string>{};
  auto parsed = std::vector<router::redis::data_command>{};
  for (const auto& words : all_words) {
    const auto request = std::vector<std::string_view>{words.begin(), words.end()};
    auto& made = parsed.emplace_back();
    const auto failure
      = parse_data_command(*router::redis::look_up_command(request).spec, request, made);
    TROUPE_ASSERT(failure.empty());
    made.origin = origin;
    made.drop(router::redis::data_flag::blocks);
    if (x.form == queue_form::script)
      router::redis::attach_script(
        made, texts.emplace_front(router::redis::script_digest(words[1])), words[1]);
  }
  return x.form == queue_form::transaction ? encode_transaction({}, parsed, origin)
                                           : encode(parsed.front());
}

} // namespace troupe::lab

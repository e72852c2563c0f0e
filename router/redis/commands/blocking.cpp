#include "router/redis/commands/blocking.hpp"

#include "actors/base/bytes.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/float_text.hpp"
#include "router/redis/commands/transaction_commands.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/values/awaited_keys.hpp"
#include "router/redis/values/notes.hpp"
#include "router/redis/values/row_types.hpp"
#include "router/redis/values/stored_stream.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>
#include <numeric>
#include <tuple>

namespace troupe::router::redis {

namespace {

// A reply of `nothing_yet` is [0][u32 within_ms LE][encoded read]. No reply in RESP begins so.
constexpr auto advice_head_bytes = std::size_t{5};

constexpr auto negative_timeout = "ERR timeout is negative";

/// The arguments are the keys of the write, and then its encoding.
void answer_probe(
  const data_command& x, live_rows& rows, const string_evaluator_config& most,
  std::string& out) {
  const auto write = decode_data_command(x.arguments.back());
  if (
    !write || !is_write(write->spec->id) || !write->has(data_flag::blocks)
    || write->origin != x.origin)
    return put_error(
      out, "ERR malformed command, or one that this node's version does not know");
  auto scratch = rows.scratch();
  if (write->has(data_flag::has_waited)) {
    out += resume_read(*write, scratch, most);
    return;
  }
  const auto reply = write->spec->evaluate(*write, scratch, most);
  const auto is_served = !read_nothing_yet(reply);
  if (is_served && write->spec->name == "getlease")
    std::ignore
      = rows.find(write->arguments[0]); // Counts as a hit or miss, and against eviction.
  if (is_served && scratch.changed())
    out += probe_says_try;
  else
    out += reply;
}

constexpr auto probe_rows = std::array{data_spec(
  "probe", 420, -3, "internal readonly", {1, -2, 1}, "generic", "7.0.0",
  "Tell whether a blocking command would be served", answer_probe)};

} // namespace

std::span<const command_spec> blocking_commands() { return probe_rows; }

std::string read_block_seconds(std::string_view text, data_command& out) {
  const auto seconds = parse_float(text);
  if (!seconds)
    return "ERR timeout is not a float or out of range";
  const auto milliseconds = std::ceil(*seconds * 1'000);
  // In Redis, a number that is too large overflows.
  if (milliseconds < 0 || milliseconds >= 0x1p63L)
    return negative_timeout;
  out.number = static_cast<std::int64_t>(milliseconds);
  out.add(data_flag::blocks);
  return {};
}

std::string read_block_milliseconds(std::string_view text, data_command& out) {
  const auto milliseconds = parse_integer(text);
  if (!milliseconds)
    return "ERR timeout is not an integer or out of range";
  if (*milliseconds < 0)
    return negative_timeout;
  out.number = *milliseconds;
  out.add(data_flag::blocks);
  return {};
}

std::string nothing_yet(
  const data_command& again, live_rows& /*rows*/, std::string at_once,
  std::uint32_t within_ms) {
  if (!again.has(data_flag::blocks))
    return at_once;
  auto head = std::array<std::byte, advice_head_bytes>{};
  store_u32(&head[1], within_ms);
  auto result = std::string{as_text(head)};
  // The reply to a write is stored, so it stays short.
  if (is_read(again.spec->id) && !again.has(data_flag::has_waited))
    result += encode(again).bytes;
  return result;
}

std::optional<retry_advice> read_nothing_yet(std::string_view reply) {
  if (reply.size() < advice_head_bytes || reply.front() != '\0')
    return std::nullopt;
  return retry_advice{load_u32(&as_bytes(reply)[1]), reply.substr(advice_head_bytes)};
}

storage::command encode_probe(const data_command& write) {
  const auto inner = encode(write);
  auto probe = data_command{};
  probe.spec = probe_rows.data();
  probe.flags = write.flags;
  probe.origin = write.origin;
  write.for_each_key([&](std::string_view key) { probe.arguments.push_back(key); });
  probe.arguments.emplace_back(inner.bytes);
  return encode(probe);
}

std::string line_of(const data_command& x) {
  if (x.spec->name == "xreadgroup")
    return std::string{line_of_group}.append(group_of_xreadgroup(x));
  return std::string{x.spec->name == "getlease" ? line_without_turns : x.spec->group};
}

std::vector<std::size_t> awaited_places(const data_command& x) {
  if (!x.spec->has_flag("blocking"))
    return {};
  if (x.spec->find_keys != nullptr)
    return x.spec->find_keys(x.from(0));
  // Either all arguments before the timeout are such keys, or only the first one is.
  auto result
    = std::vector<std::size_t>(x.spec->keys.last < 0 ? x.arguments.size() - 1 : 1);
  std::iota(result.begin(), result.end(), 0);
  return result;
}

std::string reply_after_timeout(const data_command& x) {
  if (x.spec->name == "getlease")
    return "*2\r\n" + null_reply(x.protocol()) + integer_reply(0);
  return null_array_reply(x.protocol());
}

bool may_serve_line(std::string_view line, const note& event, event_class type) {
  const auto is_replaced
    = event.text == "rename_to" || event.text == "copy_to" || event.text == "restore";
  const auto has_entries = is_replaced || event.text == "xadd";
  if (line.starts_with(line_of_group))
    return has_entries || event.text == "xgroup-destroy"
           || (event.of != event_class::stream && event.text != "expire");
  if (line == line_of_readers)
    return has_entries && type == event_class::stream;
  const auto fits = (line == "list" && type == event_class::list)
                    || (line == "sorted-set" && type == event_class::sorted_set);
  return fits && (is_replaced || event.of == type);
}

bool uses_awaited_key(
  const data_command& x, const awaited_keys& awaited,
  const std::function<bool(std::optional<std::string_view>)>& test) {
  const auto database = x.origin.database.id;
  const auto is_free = [&](const data_command& each) {
    const auto& spec = *each.spec;
    if (spec.group == "scripting" || (spec.keys.first == 0 && spec.find_keys == nullptr))
      return !test(std::nullopt);
    auto result = true;
    each.for_each_key([&](std::string_view key) {
      result = result && !(awaited.may_have(database, key) && test(key));
    });
    return result;
  };
  return !holds_for_all_commands(x, std::cref(is_free));
}

// -- resumed commands

namespace {

/// Returns the command with only one of the keys at `places` among its arguments.
data_command with_key_at(
  const data_command& x, const std::vector<std::size_t>& places, std::size_t chosen) {
  auto result = data_command{x.spec, x.flags, x.number, {}, x.origin};
  const auto before = x.from(0).first(places.front());
  auto behind = x.from(places.back() + 1);
  result.arguments.assign(before.begin(), before.end());
  if (x.spec->group == "stream")
    behind = behind.subspan(chosen - places.front(), 1);
  else if (!before.empty())
    result.arguments.back() = "1"; // The number of keys.
  result.arguments.push_back(x.arguments[chosen]);
  result.arguments.insert(result.arguments.end(), behind.begin(), behind.end());
  return result;
}

/// Returns the error that ends the wait of a group's consumer, "" if the key has something for the
/// line, or none.
std::optional<std::string>
news_for_line(std::string_view line, std::string_view key, live_rows& rows) {
  if (!line.starts_with(line_of_group)) {
    const auto wanted = line == line_of_readers ? value_type::stream
                        : line == "list"        ? value_type::list
                                                : value_type::sorted_set;
    const auto found = rows.peek(key);
    const auto fits = found && value_type_of(found->type) == wanted;
    return fits ? std::optional<std::string>{""} : std::nullopt;
  }
  if (const auto found = rows.peek(key);
      !found || value_type_of(found->type) != value_type::stream)
    return "UNBLOCKED the stream key no longer exists";
  const auto stream = stored_stream{rows, key};
  const auto group = stream.groups().find(line.substr(line_of_group.size()));
  if (!group)
    return "NOGROUP the consumer group this client was blocked on no longer exists";
  const auto has_new = stream.count_up_to(group->last_id) < stream.size();
  return has_new ? std::optional<std::string>{""} : std::nullopt;
}

/// One attempt of a command that has waited.
class resumed_attempt {
public:
  resumed_attempt(
    const data_command& x, live_rows& rows, const string_evaluator_config& most)
      : x_{x}, rows_{rows}, most_{most}, line_{line_of(x)}, places_{awaited_places(x)} {}

  std::string run(bool may_write) {
    for (const auto place : places_) {
      const auto key = x_.arguments[place];
      const auto news = must_yield(key) ? std::nullopt : news_for_line(line_, key, rows_);
      if (news && is_write(x_.spec->id) && !may_write)
        return std::string{probe_says_try};
      auto reply = !news ? "" : news->empty() ? execute(place) : error_reply(*news);
      if (reply.empty() || !news_for_line(line_, key, rows_))
        add_note(note_kind::exhausted, key);
      if (!reply.empty()) {
        add_note(note_kind::served, key);
        return reply;
      }
    }
    return nothing_yet(x_, rows_, null_array_reply(x_.protocol()));
  }

  [[nodiscard]] const std::string& notes() const { return notes_; }

private:
  [[nodiscard]] bool must_yield(std::string_view key) const {
    return is_write(x_.spec->id) && most_.listener != nullptr
           && most_.listener->must_yield(x_.number, key);
  }

  /// Returns "" if the command finds nothing.
  std::string execute(std::size_t place) {
    auto command = with_key_at(x_, places_, place);
    command.drop(data_flag::has_waited);
    auto result = std::string{};
    if (is_write(x_.spec->id))
      result = x_.spec->evaluate(command, rows_, most_);
    else
      x_.spec->answer(command, rows_, most_, result);
    if (read_nothing_yet(result))
      result.clear();
    return result;
  }

  void add_note(note_kind kind, std::string_view key) {
    put_note(notes_, {kind, rows_.database().id, key, std::to_string(x_.number)});
  }

  const data_command& x_;
  live_rows& rows_;
  const string_evaluator_config& most_;
  std::string line_;
  std::vector<std::size_t> places_;
  std::string notes_;
};

} // namespace

data_command narrowed_to(const data_command& x, std::string_view key) {
  const auto places = awaited_places(x);
  const auto found
    = std::ranges::find(places, key, [&](std::size_t i) { return x.arguments[i]; });
  return found == places.end() ? x : with_key_at(x, places, *found);
}

std::string resume_write(
  const data_command& x, live_rows& rows, const string_evaluator_config& most) {
  auto attempt = resumed_attempt{x, rows, most};
  auto result = attempt.run(true);
  for (const auto& each : read_notes(attempt.notes()))
    rows.add_note(each);
  return result;
}

std::string
resume_read(const data_command& x, live_rows& rows, const string_evaluator_config& most) {
  auto attempt = resumed_attempt{x, rows, most};
  auto result = attempt.run(false);
  // A read has no record that could carry its notes.
  if (most.listener != nullptr && !rows.lacks_rows())
    most.listener->evaluated(rows.in(), attempt.notes());
  return result;
}

} // namespace troupe::router::redis

/// Commands on the pending entries of a consumer group.
///
/// Source: Redis 7.0, t_stream.c.
#include "actors/base/text.hpp"
#include "router/redis/commands/collections.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/streams.hpp"
#include "router/redis/protocol/integer.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

namespace troupe::router::redis {

namespace {

/// A claim changes three places of the tree, so fewer fit into one command.
constexpr auto xclaim_entries_max = one_command_elements_max / 5;

/// With IDLE, XPENDING may have to pass many entries for each that it returns.
constexpr auto xpending_visits_max = 16 * one_command_elements_max;

/// The clock of an earlier master may have been ahead.
std::int64_t pending_idle_ms(const pending_entry& x, const live_rows& rows) {
  return static_cast<std::int64_t>(
    rows.wall_ms() - std::min(rows.wall_ms(), x.delivered_ms));
}

std::string no_pending_group(const data_command& x, const stored_stream& stream) {
  return stream.is_other() ? wrong_type : no_key_or_group(x.arguments[0], x.arguments[1]);
}

/// Like Redis, it reads the ids only if there is such a group.
std::string xack(const data_command& x, live_rows& rows, const bounds&) {
  auto stream = stored_stream{rows, x.arguments[0]};
  if (stream.is_other())
    return error_reply(wrong_type);
  const auto group = stream.groups().find(x.arguments[1]);
  if (!group)
    return integer_reply(0);
  if (x.from(2).size() > one_command_elements_max)
    return error_reply(one_command_refusal("entries"));
  auto ids = std::vector<stream_id>{};
  if (const auto failure = read_stream_ids(x.from(2), ids); !failure.empty())
    return error_reply(failure);
  auto removed = std::int64_t{0};
  for (const auto id : ids)
    removed += stream.groups().remove_pending(*group, id) ? 1 : 0;
  if (removed > 0)
    stream.save();
  return integer_reply(removed);
}

// -- XPENDING

struct xpending_request {
  bool is_summary = true;
  std::int64_t idle_ms_min = 0;
  stream_id first{};
  stream_id last{};
  std::int64_t count = 0;
  std::optional<std::string_view> consumer{};
};

/// key group [[IDLE ms] start end count [consumer]]
std::string read_xpending(request_arguments words, xpending_request& out) {
  words = words.subspan(2);
  out.is_summary = words.empty();
  if (out.is_summary)
    return {};
  if (words.size() < 3 || words.size() > 6)
    return "ERR syntax error";
  if (equals_ignoring_case(words[0], "idle")) {
    const auto idle = parse_integer(words[1]);
    if (!idle || words.size() < 5)
      return idle ? "ERR syntax error" : not_an_integer;
    out.idle_ms_min = *idle;
    words = words.subspan(2);
  }
  const auto count = parse_integer(words[2]);
  if (!count)
    return not_an_integer;
  out.count = *count;
  if (words.size() > 3)
    out.consumer = words[3];
  if (auto failure = read_first_id(words[0], out.first); !failure.empty())
    return failure;
  return read_last_id(words[1], out.last);
}

void put_xpending_summary(
  std::string& out, const stream_groups& groups, const stream_group& group,
  resp_version in, const bounds& most) {
  const auto count = groups.pending_count(group);
  put_array(out, 4);
  put_integer(out, static_cast<std::int64_t>(count));
  if (count == 0) {
    put_null(out, in);
    put_null(out, in);
    return put_null_array(out, in);
  }
  groups.visit_pending(group, {}, [&out](const pending_entry& x) {
    put_stream_id(out, x.id);
    return false;
  });
  put_stream_id(out, groups.last_pending(group));
  auto owners = counted_replies{};
  auto left = count;
  groups.visit_consumers(group, [&](const stream_consumer& x) {
    if (const auto owned = groups.pending_count(group, x); owned > 0) {
      put_array(owners.add(), 2);
      put_bulk(owners.bytes, x.name);
      put_bulk(owners.bytes, std::to_string(owned));
      left -= owned;
    }
    return left > 0 && owners.bytes.size() <= most.reply_max.bytes;
  });
  owners.put_into(out);
}

/// Returns false if it has given up.
bool put_xpending_entries(
  std::string& out, const stream_groups& groups, const stream_group& group,
  const xpending_request& asked, const live_rows& rows, const bounds& most) {
  auto entries = counted_replies{};
  auto visits = std::uint64_t{0};
  const auto add = [&](const pending_entry& x) {
    if (
      ++visits > xpending_visits_max || x.id > asked.last
      || std::cmp_greater_equal(entries.count, asked.count))
      return false;
    if (const auto idle = pending_idle_ms(x, rows); idle >= asked.idle_ms_min) {
      put_array(entries.add(), 4);
      put_stream_id(entries.bytes, x.id);
      put_bulk(
        entries.bytes, asked.consumer ? *asked.consumer : groups.owner_name(group, x));
      put_integer(entries.bytes, idle);
      put_integer(entries.bytes, static_cast<std::int64_t>(x.delivery_count));
    }
    return entries.bytes.size() <= most.reply_max.bytes;
  };
  if (!asked.consumer)
    groups.visit_pending(group, asked.first, add);
  else if (const auto owner = groups.find_consumer(group, *asked.consumer))
    groups.visit_pending(group, *owner, asked.first, add);
  entries.put_into(out);
  return visits <= xpending_visits_max;
}

void xpending(
  const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
  auto asked = xpending_request{};
  if (const auto failure = read_xpending(x.from(0), asked); !failure.empty())
    return put_error(out, failure);
  const auto stream = stored_stream{rows, x.arguments[0]};
  const auto group = stream.groups().find(x.arguments[1]);
  if (!group)
    return put_error(out, no_pending_group(x, stream));
  if (
    asked.is_summary && stream.groups().consumer_count(*group) > one_command_elements_max)
    return put_error(out, one_command_refusal("consumers"));
  const auto begin = out.size();
  if (asked.is_summary)
    put_xpending_summary(out, stream.groups(), *group, x.protocol(), most);
  else if (!put_xpending_entries(out, stream.groups(), *group, asked, rows, most))
    return replace_by_error(
      out, begin, one_command_refusal("pending entries", xpending_visits_max));
  if (out.size() - begin > most.reply_max.bytes)
    replace_by_error(out, begin, reply_size_refusal(most));
}

// -- XCLAIM, XAUTOCLAIM

struct xclaim_terms {
  std::int64_t idle_ms_min = 0;
  std::uint64_t delivered_ms = 0;
  std::int64_t delivery_count = -1; // Negative: it grows, unless only ids are returned.
  bool returns_ids = false;
};

/// Hands pending entries to one consumer, which exists only once it gets one.
class xclaimer {
public:
  /// @param x begins with key, group and consumer
  xclaimer(
    const data_command& x, live_rows& rows, stored_stream& stream,
    const stream_group& group, const xclaim_terms& terms)
      : asked_{&x}, rows_{&rows}, stream_{&stream}, group_{&group}, terms_{terms} {}

  [[nodiscard]] const counted_replies& claimed() const { return claimed_; }

  [[nodiscard]] bool is_due(const pending_entry& x) const {
    return pending_idle_ms(x, *rows_) >= terms_.idle_ms_min;
  }

  /// @param index of the entry in the stream
  void claim(pending_entry x, std::uint64_t index) {
    if (!consumer_)
      consumer_ = meet_consumer(
                    *stream_, *group_, asked_->arguments[2], *rows_, asked_->arguments[0])
                    .number;
    x.consumer = *consumer_;
    x.delivered_ms = terms_.delivered_ms;
    if (terms_.delivery_count >= 0)
      x.delivery_count = static_cast<std::uint64_t>(terms_.delivery_count);
    else if (!terms_.returns_ids)
      ++x.delivery_count;
    stream_->groups().put_pending(*group_, x);
    if (terms_.returns_ids)
      put_stream_id(claimed_.add(), x.id);
    else
      put_stream_entry_at(claimed_.add(), *stream_, index, asked_->protocol());
  }

  /// Returns what `claim` would add to the reply.
  [[nodiscard]] std::size_t reply_bytes(stream_id id, std::uint64_t index) const {
    auto reply = std::string{};
    if (terms_.returns_ids)
      put_stream_id(reply, id);
    else
      put_stream_entry_at(reply, *stream_, index, asked_->protocol());
    return reply.size();
  }

private:
  const data_command* asked_;
  live_rows* rows_;
  stored_stream* stream_;
  const stream_group* group_;
  xclaim_terms terms_;
  std::optional<std::uint64_t> consumer_;
  counted_replies claimed_;
};

struct xclaim_request {
  xclaim_terms terms{};
  std::vector<stream_id> ids{};
  bool forces = false;
  stream_id last_id{};
};

/// [IDLE ms] [TIME ms] [RETRYCOUNT count] [FORCE] [JUSTID] [LASTID id]
std::string
read_xclaim_options(request_arguments words, std::uint64_t now, xclaim_request& out) {
  for (auto i = std::size_t{0}; i < words.size(); ++i) {
    const auto word = words[i];
    const auto is = [word](std::string_view x) { return equals_ignoring_case(word, x); };
    const auto has_value = i + 1 < words.size();
    if (is("force")) {
      out.forces = true;
    } else if (is("justid")) {
      out.terms.returns_ids = true;
    } else if (has_value && is("lastid")) {
      const auto id = parse_stream_id(words[++i]);
      if (!id)
        return bad_stream_id;
      out.last_id = *id;
    } else if (has_value && (is("idle") || is("time") || is("retrycount"))) {
      const auto number = parse_integer(words[++i]);
      if (!number)
        return fmt::format("ERR Invalid {} option argument for XCLAIM", upper_case(word));
      // Times before 1970 wrap around, and count as now like those in the future.
      const auto ms = static_cast<std::uint64_t>(*number);
      if (is("retrycount"))
        out.terms.delivery_count = *number;
      else
        out.terms.delivered_ms = std::min(is("idle") ? now - ms : ms, now);
    } else {
      return fmt::format("ERR Unrecognized XCLAIM option '{}'", word);
    }
  }
  return {};
}

/// min-idle-time id [id ...] [options]
std::string read_xclaim(request_arguments words, std::uint64_t now, xclaim_request& out) {
  const auto idle = parse_integer(words[0]);
  if (!idle)
    return "ERR Invalid min-idle-time argument for XCLAIM";
  out.terms.idle_ms_min = *idle;
  out.terms.delivered_ms = now;
  for (words = words.subspan(1); !words.empty(); words = words.subspan(1)) {
    const auto id = parse_stream_id(words[0]);
    if (!id)
      break;
    if (out.ids.size() == xclaim_entries_max)
      return one_command_refusal("entries", xclaim_entries_max);
    out.ids.push_back(*id);
  }
  return read_xclaim_options(words, now, out);
}

/// Whether the reply has room for all entries that XCLAIM names.
bool xclaim_fits(
  const stored_stream& stream, const xclaimer& claimer, const xclaim_request& asked,
  const bounds& most) {
  auto bytes = std::size_t{0};
  return asked.ids.size() == 1 || std::ranges::all_of(asked.ids, [&](stream_id id) {
           if (const auto index = stream.index_of(id))
             bytes += claimer.reply_bytes(id, *index);
           return bytes <= most.reply_max.bytes;
         });
}

/// Like Redis, it reads its arguments only if there is such a group.
std::string xclaim(const data_command& x, live_rows& rows, const bounds& most) {
  auto stream = stored_stream{rows, x.arguments[0]};
  auto& groups = stream.groups();
  auto group = groups.find(x.arguments[1]);
  if (!group)
    return error_reply(no_pending_group(x, stream));
  auto asked = xclaim_request{};
  if (const auto failure = read_xclaim(x.from(3), rows.wall_ms(), asked);
      !failure.empty())
    return error_reply(failure);
  auto claimer = xclaimer{x, rows, stream, *group, asked.terms};
  if (!xclaim_fits(stream, claimer, asked, most))
    return error_reply(reply_size_refusal(most));
  auto has_changed = asked.last_id > group->last_id;
  if (has_changed) {
    group->last_id = asked.last_id;
    groups.put(*group);
  }
  for (const auto id : asked.ids) {
    const auto index = stream.index_of(id);
    if (!index) {
      has_changed = groups.remove_pending(*group, id) || has_changed;
      continue;
    }
    const auto pending = groups.find_pending(*group, id);
    if (pending ? claimer.is_due(*pending) : asked.forces)
      claimer.claim(
        pending.value_or(pending_entry{.id = id, .delivery_count = 1}), *index);
  }
  if (has_changed || claimer.claimed().count > 0)
    stream.save();
  auto result = std::string{};
  claimer.claimed().put_into(result);
  return result;
}

struct xautoclaim_request {
  xclaim_terms terms{};
  stream_id first{};
  std::uint64_t count = 100;
};

/// key group consumer min-idle-time start [COUNT count] [JUSTID]
std::string read_xautoclaim(request_arguments words, xautoclaim_request& out) {
  const auto idle = parse_integer(words[3]);
  if (!idle)
    return "ERR Invalid min-idle-time argument for XAUTOCLAIM";
  out.terms.idle_ms_min = *idle;
  if (auto failure = read_first_id(words[4], out.first); !failure.empty())
    return failure;
  for (auto i = std::size_t{5}; i < words.size(); ++i) {
    if (i + 1 < words.size() && equals_ignoring_case(words[i], "count")) {
      const auto count = parse_integer(words[++i]).value_or(0);
      if (count < 1 || count > std::numeric_limits<std::int64_t>::max() / 16)
        return "ERR COUNT must be > 0";
      // The cursor lets the client continue.
      out.count = std::min(static_cast<std::uint64_t>(count), xclaim_entries_max / 5);
    } else if (equals_ignoring_case(words[i], "justid")) {
      out.terms.returns_ids = true;
    } else {
      return "ERR syntax error";
    }
  }
  return {};
}

struct xautoclaim_plan {
  /// With the index of the entry in the stream; none if it was deleted there.
  std::vector<std::pair<pending_entry, std::optional<std::uint64_t>>> entries{};
  stream_id next{}; // 0-0 at the end.
};

xautoclaim_plan plan_xautoclaim(
  const stored_stream& stream, const stream_group& group, const xclaimer& claimer,
  const xautoclaim_request& asked, const bounds& most) {
  auto result = xautoclaim_plan{};
  auto attempts_left = 10 * asked.count;
  auto bytes = std::size_t{0};
  stream.groups().visit_pending(group, asked.first, [&](const pending_entry& x) {
    const auto goes_on = attempts_left-- > 0 && result.entries.size() < asked.count;
    const auto index = goes_on ? stream.index_of(x.id) : std::nullopt;
    if (index && !claimer.is_due(x))
      return true;
    bytes += index ? claimer.reply_bytes(x.id, *index) : 0;
    // The other half of the record is for the pages that change.
    if (!goes_on || (bytes > most.reply_max.bytes / 2 && !result.entries.empty())) {
      result.next = x.id;
      return false;
    }
    result.entries.emplace_back(x, index);
    return true;
  });
  return result;
}

std::string xautoclaim(const data_command& x, live_rows& rows, const bounds& most) {
  auto asked = xautoclaim_request{.terms = {.delivered_ms = rows.wall_ms()}};
  if (const auto failure = read_xautoclaim(x.from(0), asked); !failure.empty())
    return error_reply(failure);
  auto stream = stored_stream{rows, x.arguments[0]};
  const auto group = stream.groups().find(x.arguments[1]);
  if (!group)
    return error_reply(no_pending_group(x, stream));
  auto claimer = xclaimer{x, rows, stream, *group, asked.terms};
  const auto plan = plan_xautoclaim(stream, *group, claimer, asked, most);
  auto deleted = counted_replies{};
  for (const auto& [pending, index] : plan.entries) {
    if (index) {
      claimer.claim(pending, *index);
    } else {
      stream.groups().remove_pending(*group, pending.id);
      put_stream_id(deleted.add(), pending.id);
    }
  }
  if (!plan.entries.empty())
    stream.save();
  auto result = std::string{};
  put_array(result, 3);
  put_stream_id(result, plan.next);
  claimer.claimed().put_into(result);
  deleted.put_into(result);
  return result;
}

constexpr auto stream_pending_rows = std::to_array<command_spec>({
  data_spec(
    "xack", 610, -4, "write fast", one_key, "stream", "5.0.0",
    "Acknowledge entries, so that they are no longer pending", xack),
  data_spec(
    "xpending", 335, -3, "readonly", one_key, "stream", "5.0.0",
    "Get the entries that a group has not acknowledged", xpending,
    only_check<xpending_request, read_xpending>),
  data_spec(
    "xclaim", 611, -6, "write fast", one_key, "stream", "5.0.0",
    "Hand pending entries to a consumer", xclaim),
  data_spec(
    "xautoclaim", 612, -6, "write fast", one_key, "stream", "6.2.0",
    "Find idle pending entries, and hand them to a consumer", xautoclaim,
    only_check<xautoclaim_request, read_xautoclaim>),
});

} // namespace

std::span<const command_spec> stream_pending_commands() { return stream_pending_rows; }

} // namespace troupe::router::redis

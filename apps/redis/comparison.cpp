#include "apps/redis/comparison.hpp"

#include "router/redis/rdb/input.hpp"

#include <numeric>
#include <utility>

#include <fmt/format.h>

namespace troupe::apps::redis {

using namespace router::redis;

namespace {

/// How far the clock of a master may be ahead of ours.
constexpr auto clock_margin_ms = std::int64_t{2'000};

std::string_view
difference_of(const source_value& x, const digest_progress& stored, std::int64_t now_ms) {
  if (stored.type == value_type::unknown) {
    const auto has_expired
      = x.expire_at_ms != 0
        && x.expire_at_ms <= static_cast<std::uint64_t>(now_ms + clock_margin_ms);
    return x.type == value_type::unknown || has_expired ? ""
                                                        : "is missing in the cluster";
  }
  if (x.type == value_type::unknown)
    return "is only in the cluster";
  if (x.type != stored.type)
    return "has another type";
  if (x.digest != stored.digest)
    return "has another value";
  const auto plain = [](std::uint64_t time) {
    return time == 0 ? 0 : held(static_cast<std::int64_t>(time));
  };
  const auto ours = stored.expire_at_ms >= held_expiry ? stored.expire_at_ms
                                                       : plain(stored.expire_at_ms);
  const auto is_same = x.has_exact_expiry ? x.expire_at_ms == stored.expire_at_ms
                                              || plain(x.expire_at_ms) == ours
                                          : (x.expire_at_ms == 0) == (ours == 0);
  return is_same ? "" : "has another expiry";
}

} // namespace

bool source_value::add(const value_item& x) {
  type = value_type_of(x.kind);
  digest.add(x);
  return true;
}

expected<std::vector<comparison_result>> compare_values(
  const call_sender& send, const target_database& in,
  std::span<const source_value> values, std::int64_t now_ms) {
  auto stored = std::vector<digest_progress>(values.size());
  auto open = std::vector<std::size_t>(values.size());
  std::iota(open.begin(), open.end(), std::size_t{0});
  while (!open.empty()) {
    auto calls = std::vector<slot_call>{};
    calls.reserve(open.size());
    for (const auto i : open)
      calls.push_back(
        {in.slot_of(values[i].key), digest_command(in.terms, values[i].key, stored[i]),
         true});
    const auto replies = send(calls);
    if (!replies)
      return replies.error();
    auto reply = replies->begin();
    for (const auto i : std::exchange(open, {})) {
      const auto next = read_digest_reply(*reply);
      if (!next)
        return fail(
          ec::unexpected_answer, fmt::format(
                                   "cannot compare {}: the cluster says {}",
                                   quoted_name(values[i].key), quoted_name(*reply)));
      ++reply;
      // A value that is larger than that of the source may keep growing.
      const auto goes_on = !next->is_done && next->digest.count <= values[i].digest.count
                           && next->at != stored[i].at;
      stored[i] = *next;
      if (goes_on)
        open.push_back(i);
    }
  }
  auto result = std::vector<comparison_result>{};
  result.reserve(values.size());
  for (std::size_t i = 0; i < values.size(); ++i)
    result.push_back(
      {stored[i].type != value_type::unknown,
       difference_of(values[i], stored[i], now_ms)});
  return result;
}

void differences::note(std::string line) {
  constexpr auto kept_count_max = std::size_t{10};
  if (first_ones_.size() < kept_count_max)
    first_ones_.push_back(std::move(line));
}

void differences::add(
  const database_name& in, std::string_view key, std::string_view what) {
  ++compared_count_;
  if (what.empty())
    return;
  ++count_;
  note(fmt::format("database {}: {} {}", to_string(in), quoted_name(key), what));
}

void differences::add_unnamed(const database_name& in, std::uint64_t count) {
  count_ += count;
  note(
    fmt::format("database {}: keys that only the cluster has: {}", to_string(in), count));
}

error differences::verdict() const {
  if (count_ == 0)
    return {};
  return fail(
    ec::wrong_state,
    fmt::format(
      "{} {}:\n  {}", count_, count_ == 1 ? "key differs" : "keys differ",
      fmt::join(first_ones_, "\n  ")));
}

} // namespace troupe::apps::redis

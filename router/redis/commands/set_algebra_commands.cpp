/// Intersections, unions and differences of sets.
///
/// Source: Redis 7.0, t_set.c.
#include "actors/base/text.hpp"
#include "router/redis/commands/collections.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/values/stored_set.hpp"

#include <algorithm>
#include <array>
#include <deque>
#include <set>
#include <vector>

namespace troupe::router::redis {

namespace {

enum class set_operation : std::uint8_t { common, any, only_first };

constexpr auto set_member_work = std::uint64_t{16}; // See `live_rows::work`.

/// To hash or compare so many bytes of a long member takes as long as to visit a short one.
constexpr auto set_bytes_per_visit = std::uint64_t{64};

/// The sets that a command names. Results point into them.
class set_operands {
public:
  set_operands(live_rows& rows, request_arguments keys) : rows_{rows} {
    auto seen = std::set<std::string_view>{};
    for (const auto key : keys) {
      if (!seen.insert(key).second) {
        repeats_first_ = repeats_first_ || key == keys.front();
        continue;
      }
      order_.push_back(&sets_.emplace_back(rows, key));
      has_other_ = has_other_ || sets_.back().is_other();
    }
  }

  /// Whether a key holds something else. Then no other function may be called.
  [[nodiscard]] bool has_other() const { return has_other_; }

  /// Returns none if that would visit more than `visited_members_max`.
  [[nodiscard]] std::optional<std::vector<set_member>> result_of(set_operation x) {
    if (x == set_operation::any)
      return unite();
    if (x == set_operation::common)
      smallest_first();
    else if (repeats_first_)
      return std::vector<set_member>{};
    if (!spend(order_.front()->size()))
      return std::nullopt;
    auto result = order_.front()->members();
    for (const auto* other : std::span{order_}.subspan(1)) {
      if (result.empty() || other->size() == 0)
        continue;
      auto cost = std::min<std::uint64_t>(
        other->size() + result.size(), result.size() * set_lookup_cost);
      for (const auto& member : result)
        cost += member.name.size() / set_bytes_per_visit;
      if (!spend(cost))
        return std::nullopt;
      other->filter(result, x == set_operation::common);
    }
    return result;
  }

  /// Counts common members until it has `limit`. Returns none if they are too rare for that.
  [[nodiscard]] std::optional<std::uint64_t> count_common(std::uint64_t limit) {
    smallest_first();
    auto count = std::uint64_t{0};
    auto gave_up = false;
    order_.front()->for_each([&](std::string_view member) {
      gave_up
        = !spend(order_.size() * (set_lookup_cost + member.size() / set_bytes_per_visit));
      if (gave_up)
        return false;
      const auto has_it = [member](const stored_set* x) { return x->contains(member); };
      count += std::all_of(order_.begin() + 1, order_.end(), has_it) ? 1U : 0U;
      return count < limit;
    });
    visited_ = 0; // A merge may still be within the limit.
    return gave_up ? std::nullopt : std::optional{count};
  }

private:
  void smallest_first() { std::ranges::stable_sort(order_, {}, &stored_set::size); }

  bool spend(std::uint64_t count) {
    visited_ += count;
    rows_.add_work(std::min(count, visited_members_max) * set_member_work);
    return visited_ <= visited_members_max;
  }

  std::optional<std::vector<set_member>> unite() {
    for (const auto& x : sets_)
      if (!spend(x.size()))
        return std::nullopt;
    auto result = std::vector<set_member>{};
    result.reserve(visited_);
    for (const auto& x : sets_) {
      const auto members = x.members();
      result.insert(result.end(), members.begin(), members.end());
    }
    std::stable_sort(
      result.begin(), result.end()); // A merge sort suits these sorted runs.
    result.erase(std::unique(result.begin(), result.end()), result.end());
    return result;
  }

  live_rows& rows_;
  std::deque<stored_set> sets_;
  std::vector<const stored_set*> order_;
  bool has_other_ = false;
  bool repeats_first_ = false;
  std::uint64_t visited_ = 0;
};

template <set_operation Operation>
void set_combine(
  const data_command& x, live_rows& rows, const string_evaluator_config& most,
  std::string& out) {
  auto operands = set_operands{rows, x.from(0)};
  if (operands.has_other())
    return put_error(out, wrong_type);
  auto result = operands.result_of(Operation);
  if (!result)
    return put_error(out, too_many_members());
  put_members(out, x.protocol(), *std::move(result), most);
}

template <set_operation Operation>
std::string
set_store(const data_command& x, live_rows& rows, const string_evaluator_config& most) {
  const auto key = x.arguments[0];
  const auto existed = rows.find(key).has_value();
  auto operands = set_operands{rows, x.from(1)};
  if (operands.has_other())
    return error_reply(wrong_type);
  const auto result = operands.result_of(Operation);
  if (!result)
    return error_reply(too_many_members());
  auto names = std::vector<std::string_view>{};
  auto bytes = std::uint64_t{0};
  for (const auto& member : *result) {
    constexpr auto entry_bytes = std::uint64_t{6};
    names.push_back(member.name);
    bytes += member.name.size() + entry_bytes;
  }
  if (bytes > most.reply_max.bytes)
    return error_reply(
      "ERR the result exceeds " + to_text(most.reply_max)
      + " (resp.request_max); nothing was changed");
  if (rows.lacks_rows() || (names.empty() && !existed))
    return integer_reply(0);
  if (names.empty()) {
    rows.remove(key);
    rows.notify(event_class::generic, "del", key);
    return integer_reply(0);
  }
  rows.put(
    key, {small_set_row, 0, 0, {}}); // After a removal, the key would count as new.
  const auto count = stored_set{rows, key}.add(names);
  rows.notify(event_class::set, x.spec->name, key);
  return integer_reply(static_cast<std::int64_t>(count));
}

struct set_count_options {
  request_arguments keys{};
  std::uint64_t limit = 0; ///< 0: none.
};

/// SINTERCARD numkeys key [key ...] [LIMIT limit]
std::string read_set_count(request_arguments words, set_count_options& out) {
  const auto key_count = parse_at_least(words[0], 1);
  if (!key_count)
    return key_count_is_wrong;
  if (*key_count >= words.size())
    return "ERR Number of keys can't be greater than number of args";
  out.keys = words.subspan(1, *key_count);
  for (auto i = *key_count + 1; i < words.size(); i += 2) {
    if (i + 1 == words.size() || !equals_ignoring_case(words[i], "limit"))
      return options_are_wrong;
    const auto limit = parse_at_least(words[i + 1], 0);
    if (!limit)
      return "ERR LIMIT can't be negative";
    out.limit = *limit;
  }
  return {};
}

void set_count_common(
  const data_command& x, live_rows& rows, const string_evaluator_config&,
  std::string& out) {
  auto options = set_count_options{};
  if (const auto failure = read_set_count(x.from(0), options); !failure.empty())
    return put_error(out, failure);
  auto operands = set_operands{rows, options.keys};
  if (operands.has_other())
    return put_error(out, wrong_type);
  auto count = options.limit == 0 ? std::nullopt : operands.count_common(options.limit);
  if (!count) {
    const auto common = operands.result_of(set_operation::common);
    if (!common)
      return put_error(out, too_many_members());
    count = options.limit == 0 ? common->size()
                               : std::min<std::uint64_t>(common->size(), options.limit);
  }
  put_integer(out, static_cast<std::int64_t>(*count));
}

constexpr auto set_algebra_rows = std::to_array<command_spec>({
  data_spec(
    "sinter", 266, -2, "readonly", all_keys, "set", "1.0.0",
    "Get the members that are in all of several sets",
    set_combine<set_operation::common>),
  data_spec(
    "sunion", 267, -2, "readonly", all_keys, "set", "1.0.0",
    "Get the members that are in any of several sets", set_combine<set_operation::any>),
  data_spec(
    "sdiff", 268, -2, "readonly", all_keys, "set", "1.0.0",
    "Get the members that are only in the first of several sets",
    set_combine<set_operation::only_first>),
  with_keys(
    keys_behind_count<0>,
    data_spec(
      "sintercard", 269, -3, "readonly movablekeys", {}, "set", "7.0.0",
      "Count the members that are in all of several sets", set_count_common,
      only_check<set_count_options, read_set_count>)),
  data_spec(
    "sinterstore", 534, -3, "write denyoom", all_keys, "set", "1.0.0",
    "Store the intersection of sets", set_store<set_operation::common>),
  data_spec(
    "sunionstore", 535, -3, "write denyoom", all_keys, "set", "1.0.0",
    "Store the union of sets", set_store<set_operation::any>),
  data_spec(
    "sdiffstore", 536, -3, "write denyoom", all_keys, "set", "1.0.0",
    "Store the difference of sets", set_store<set_operation::only_first>),
});

} // namespace

std::span<const command_spec> set_algebra_commands() { return set_algebra_rows; }

} // namespace troupe::router::redis

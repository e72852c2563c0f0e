/// Commands on sets.
///
/// Source: Redis 7.0, t_set.c and db.c.
#include "actors/base/random.hpp"
#include "actors/base/text.hpp"
#include "router/redis/commands/collections.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/values/pattern.hpp"
#include "router/redis/values/stored_set.hpp"

#include <algorithm>
#include <array>
#include <deque>
#include <set>
#include <vector>

namespace troupe::router::redis {

namespace {

void notify_set_removal(
  const stored_set& members, std::string_view event, live_rows& rows) {
  rows.notify(event_class::set, event, members.key());
  if (members.size() == 0)
    rows.notify(event_class::generic, "del", members.key());
}

std::string set_add(const data_command& x, live_rows& rows, const bounds&) {
  auto members = stored_set{rows, x.arguments[0]};
  if (members.is_other())
    return error_reply(wrong_type);
  const auto count = members.add(x.from(1));
  if (count > 0)
    rows.notify(event_class::set, "sadd", members.key());
  return integer_reply(static_cast<std::int64_t>(count));
}

std::string set_remove(const data_command& x, live_rows& rows, const bounds&) {
  auto members = stored_set{rows, x.arguments[0]};
  if (members.is_other())
    return error_reply(wrong_type);
  const auto count = members.remove(x.from(1));
  if (count > 0)
    notify_set_removal(members, "srem", rows);
  return integer_reply(static_cast<std::int64_t>(count));
}

std::string set_move(const data_command& x, live_rows& rows, const bounds&) {
  auto source = stored_set{rows, x.arguments[0]};
  auto target = stored_set{rows, x.arguments[1]};
  if (!source.is_other() && source.size() == 0)
    return integer_reply(0);
  if (source.is_other() || target.is_other())
    return error_reply(wrong_type);
  if (source.key() == target.key())
    return integer_reply(source.contains(x.arguments[2]) ? 1 : 0);
  if (source.remove(x.from(2)) == 0)
    return integer_reply(0);
  notify_set_removal(source, "srem", rows);
  if (target.add(x.from(2)) > 0)
    rows.notify(event_class::set, "sadd", target.key());
  return integer_reply(1);
}

void set_size(const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  const auto members = stored_set{rows, x.arguments[0]};
  if (members.is_other())
    return put_error(out, wrong_type);
  put_integer(out, static_cast<std::int64_t>(members.size()));
}

/// SISMEMBER and SMISMEMBER.
template <bool IsArray>
void set_contains(
  const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  const auto members = stored_set{rows, x.arguments[0]};
  if (members.is_other())
    return put_error(out, wrong_type);
  if (IsArray)
    put_array(out, x.arguments.size() - 1);
  for (const auto member : x.from(1))
    put_integer(out, members.contains(member) ? 1 : 0);
}

/// Returns false, with an error in `out`, if the reply is too large.
bool put_whole_set(
  std::string& out, resp_version in, const stored_set& members, const bounds& most) {
  if (members.size() <= ordered_integers_max)
    return put_members(out, in, members.members(), most);
  auto writer = element_writer{out, most};
  put_set(out, in, members.size());
  if (writer.has_room_for(members.size()))
    members.for_each([&](std::string_view x) { return writer.put(x); });
  return writer.finish("read sets in parts with SSCAN");
}

void set_members(
  const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
  const auto members = stored_set{rows, x.arguments[0]};
  if (members.is_other())
    return put_error(out, wrong_type);
  put_whole_set(out, x.protocol(), members, most);
}

// -- random members

bool is_much_of_set(std::uint64_t count, std::uint64_t size) {
  return count >= size / set_lookup_cost;
}

bool takes_too_long_in_set(std::uint64_t count, std::uint64_t size) {
  return size > visited_members_max && count > visited_members_max / set_lookup_cost;
}

/// Returns `count` different ranks, ascending.
/// @pre `count <= size`
std::vector<std::uint64_t>
draw_set_ranks(std::uint64_t count, std::uint64_t size, random_source& random) {
  if (!is_much_of_set(count, size)) { // So draws are rarely repeated.
    auto drawn = std::set<std::uint64_t>{};
    while (drawn.size() < count)
      drawn.insert(random.below(size));
    return {drawn.begin(), drawn.end()};
  }
  // Source: Knuth, "The Art of Computer Programming", 3.4.2, algorithm S.
  auto result = std::vector<std::uint64_t>{};
  for (auto rank = std::uint64_t{0}; result.size() < count; ++rank)
    if (random.below(size - rank) < count - result.size())
      result.push_back(rank);
  return result;
}

void put_set_ranks(
  element_writer& writer, const stored_set& members,
  std::span<const std::uint64_t> ranks) {
  const auto reads_all = is_much_of_set(ranks.size(), members.size());
  const auto all = reads_all ? members.members() : std::vector<set_member>{};
  if (reads_all && all.size() < members.size()) // Pages are lacking.
    return;
  for (const auto rank : ranks)
    if (!writer.put(reads_all ? all[rank].name : members.at(rank)))
      return;
}

/// SPOP key [count]
std::string read_set_pop(request_arguments request, data_command&) {
  if (request.size() > 3)
    return options_are_wrong;
  return request.size() == 3 && !parse_at_least(request[2], 0) ? count_is_negative : "";
}

std::string set_pop(const data_command& x, live_rows& rows, const bounds& most) {
  auto members = stored_set{rows, x.arguments[0]};
  if (members.is_other())
    return error_reply(wrong_type);
  auto random = random_for(x, rows);
  auto result = std::string{};
  auto ranks = std::vector<std::uint64_t>{};
  const auto size = members.size();
  if (x.arguments.size() == 1) {
    if (size == 0)
      return null_reply(x.protocol());
    ranks.push_back(random.below(size));
    put_bulk(result, members.at(ranks.front()));
  } else {
    const auto count = std::min(parse_at_least(x.arguments[1], 0).value_or(0), size);
    if (takes_too_long_in_set(count, size))
      return error_reply(too_many_members());
    ranks = draw_set_ranks(count, size, random);
    auto writer = element_writer{result, most};
    if (count == size) {
      if (!put_whole_set(result, x.protocol(), members, most))
        return result;
    } else {
      put_set(result, x.protocol(), count);
      put_set_ranks(writer, members, ranks);
    }
    if (!writer.finish("nothing was removed, so try with a smaller count"))
      return result;
  }
  if (!ranks.empty() && !rows.lacks_rows()) {
    members.remove_ranks(ranks);
    notify_set_removal(members, "spop", rows);
  }
  return result;
}

/// SRANDMEMBER key [count]
std::string read_set_random(request_arguments request, data_command&) {
  return request.size() > 3 ? options_are_wrong : check_random_count(request, {});
}

void set_random(
  const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
  const auto members = stored_set{rows, x.arguments[0]};
  if (members.is_other())
    return put_error(out, wrong_type);
  auto random = random_for(x, rows);
  const auto size = members.size();
  if (x.arguments.size() == 1)
    return size == 0 ? put_null(out, x.protocol())
                     : put_bulk(out, members.at(random.below(size)));
  const auto given = parse_integer(x.arguments[1]).value_or(0);
  const auto bits = static_cast<std::uint64_t>(given);
  if (size == 0)
    return put_array(out, 0);
  if (given > 0 && bits >= size) { // An array in both protocols.
    put_whole_set(out, resp_version::two, members, most);
    return;
  }
  const auto count = given < 0 ? 0 - bits : bits;
  if (takes_too_long_in_set(count, size))
    return put_error(out, too_many_members());
  auto writer = element_writer{out, most};
  put_array(out, count);
  if (writer.has_room_for(count)) {
    auto ranks
      = given < 0 ? std::vector<std::uint64_t>{} : draw_set_ranks(count, size, random);
    while (ranks.size() < count)
      ranks.push_back(random.below(size));
    put_set_ranks(writer, members, ranks);
  }
  writer.finish("use a smaller count");
}

// -- SSCAN

/// One call of SSCAN.
class set_scan_part {
public:
  set_scan_part(const scan_options& options, live_rows& rows, const bounds& most)
      : pattern_{options.pattern}, count_{options.count}, rows_{rows},
        bytes_max_{most.reply_max.bytes / 2} {}

  void put(std::string& out, const stored_set& members, std::uint32_t from) {
    auto next = std::uint32_t{0};
    if (!take_small_set(members))
      next = members.scan(from, [this](std::string_view x) { return take(x); });
    if (steps_left_ == 0)
      return put_error(out, "ERR MATCH takes too long; use a shorter pattern");
    put_array(out, 2);
    put_bulk(out, std::to_string(next));
    put_bulk_array(out, found_);
  }

private:
  // Bounds how long a scan holds up its shard.
  static constexpr auto steps_max = std::size_t{20'000'000};

  /// Returns whether the part has room for more.
  bool take(std::string_view member) {
    rows_.add_work(pattern_steps(pattern_, member, steps_left_));
    if (pattern_ == "*" || matches_pattern(pattern_, member, steps_left_))
      found_.push_back(member);
    bytes_ += member.size();
    return ++seen_ < count_ && bytes_ < bytes_max_ && steps_left_ > steps_max / 2;
  }

  /// Redis returns a small set of integers in one part, from any cursor.
  bool take_small_set(const stored_set& members) {
    if (members.size() > ordered_integers_max)
      return false;
    auto are_integers = true;
    members.for_each(
      [&](std::string_view x) { return are_integers = parse_integer(x).has_value(); });
    if (!are_integers)
      return false;
    auto all = members.members();
    order_integers(all);
    for (const auto& x : all)
      take(x.name);
    return true;
  }

  std::string_view pattern_;
  std::uint64_t count_;
  live_rows& rows_;
  std::uint64_t bytes_max_;
  std::vector<std::string_view> found_;
  std::uint64_t seen_ = 0;
  std::uint64_t bytes_ = 0;
  std::size_t steps_left_ = steps_max;
};

/// SSCAN key cursor [MATCH pattern] [COUNT count]. Like Redis, it reads the options only if there
/// is such a set.
void set_scan(
  const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
  const auto members = stored_set{rows, x.arguments[0]};
  if (members.is_other())
    return put_error(out, wrong_type);
  auto options = scan_options{};
  if (members.size() > 0)
    if (const auto failure = read_scan_options(x.from(2), options); !failure.empty())
      return put_error(out, failure);
  set_scan_part{options, rows, most}.put(
    out, members,
    static_cast<std::uint32_t>(parse_scan_cursor(x.arguments[1]).value_or(0)));
}

// -- intersections, unions and differences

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
  const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
  auto operands = set_operands{rows, x.from(0)};
  if (operands.has_other())
    return put_error(out, wrong_type);
  auto result = operands.result_of(Operation);
  if (!result)
    return put_error(out, too_many_members());
  put_members(out, x.protocol(), *std::move(result), most);
}

template <set_operation Operation>
std::string set_store(const data_command& x, live_rows& rows, const bounds& most) {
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
  const data_command& x, live_rows& rows, const bounds&, std::string& out) {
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

constexpr auto set_command_rows = std::to_array<command_spec>({
  data_spec(
    "scard", 260, 2, "readonly fast", one_key, "set", "1.0.0",
    "Count the members of a set", set_size),
  data_spec(
    "sismember", 261, 3, "readonly fast", one_key, "set", "1.0.0",
    "Tell whether a set has a member", set_contains<false>),
  data_spec(
    "smismember", 262, -3, "readonly fast", one_key, "set", "6.2.0",
    "Tell which of several members a set has", set_contains<true>),
  data_spec(
    "smembers", 263, 2, "readonly", one_key, "set", "1.0.0", "Read a whole set",
    set_members),
  with_seed(data_spec(
    "srandmember", 264, -2, "readonly", one_key, "set", "1.0.0",
    "Pick members of a set at random, without removing them", set_random,
    read_set_random)),
  data_spec(
    "sscan", 265, -3, "readonly", one_key, "set", "2.8.0",
    "Get the members of a set in parts", set_scan, check_scan_cursor),
  data_spec(
    "sadd", 530, -3, "write denyoom fast", one_key, "set", "1.0.0",
    "Put members into a set, and count the new ones", set_add),
  data_spec(
    "srem", 531, -3, "write fast", one_key, "set", "1.0.0",
    "Take members out of a set, and count those that existed", set_remove),
  data_spec(
    "smove", 532, 4, "write fast", {1, 2, 1}, "set", "1.0.0",
    "Take a member out of a set, and put it into a second one", set_move),
  with_seed(data_spec(
    "spop", 533, -2, "write fast", one_key, "set", "1.0.0",
    "Take random members from a set", set_pop, read_set_pop)),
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
    "Write the result of SINTER to a key", set_store<set_operation::common>),
  data_spec(
    "sunionstore", 535, -3, "write denyoom", all_keys, "set", "1.0.0",
    "Write the result of SUNION to a key", set_store<set_operation::any>),
  data_spec(
    "sdiffstore", 536, -3, "write denyoom", all_keys, "set", "1.0.0",
    "Write the result of SDIFF to a key", set_store<set_operation::only_first>),
});

} // namespace

std::span<const command_spec> set_commands() { return set_command_rows; }

} // namespace troupe::router::redis

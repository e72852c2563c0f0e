/// Unions, intersections and differences of sorted sets. A set counts as one with the scores 1.
///
/// Source: Redis 7.0, t_zset.c.
#include "actors/base/text.hpp"
#include "router/redis/commands/collections.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/sorted_sets.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/values/stored_set.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <memory>
#include <numeric>
#include <optional>
#include <utility>
#include <vector>

namespace troupe::router::redis {

namespace {

enum class zcombination : std::uint8_t { unite, intersect, subtract };
enum class zcombined_to : std::uint8_t { reply, key, count };
enum class zaggregate : std::uint8_t { sum, min, max };

// Each input keeps a page in memory.
constexpr auto zinput_count_max = std::uint64_t{16'384};

// Reading or searching a member is a step, and so is each further 256 bytes of it.
constexpr auto zcombine_steps_max = 2 * one_command_elements_max;

struct zinput {
  std::unique_ptr<stored_sorted_set> sorted{};
  std::unique_ptr<stored_set> plain{}; // If `sorted` is null.
  double weight = 1;

  [[nodiscard]] std::uint64_t size() const {
    return sorted ? sorted->size() : plain->size();
  }

  [[nodiscard]] std::optional<double> score_of(std::string_view member) const {
    if (sorted)
      return sorted->score_of(member);
    return plain->contains(member) ? std::optional{1.0} : std::nullopt;
  }

  void visit(const scored_visitor& each) const {
    if (sorted)
      sorted->visit(0, each);
    else
      plain->for_each([&each](std::string_view member) { return each(member, 1); });
  }
};

struct zcombine_request {
  std::vector<zinput> inputs{};
  zaggregate aggregate = zaggregate::sum;
  bool with_scores = false;
  std::uint64_t count_max = 0; // 0: no limit.
};

/// Computes one result. Stops when it runs out of steps.
class zcombiner {
public:
  explicit zcombiner(zcombine_request& asked) : asked_{&asked} {}

  [[nodiscard]] std::uint64_t steps() const { return steps_; }
  [[nodiscard]] bool has_given_up() const { return steps_ > zcombine_steps_max; }

  /// In any order.
  [[nodiscard]] std::vector<scored_member> combine(zcombination how) {
    if (how == zcombination::subtract)
      return subtract();
    // The order matters for sums of floats. This is that of Redis.
    std::ranges::stable_sort(asked_->inputs, {}, &zinput::size);
    return how == zcombination::unite ? unite() : intersect();
  }

private:
  static double number_or_zero(double x) { return std::isnan(x) ? 0 : x; }

  bool spend(std::string_view member) {
    steps_ += 1 + member.size() / 256;
    return !has_given_up();
  }

  [[nodiscard]] double aggregated(double so_far, double x) const {
    if (asked_->aggregate == zaggregate::sum)
      return number_or_zero(so_far + x);
    const auto replaces = asked_->aggregate == zaggregate::min ? x < so_far : x > so_far;
    return replaces ? x : so_far;
  }

  void gather(const zinput& from, std::vector<scored_member>& out) {
    if (steps_ + from.size() > zcombine_steps_max) {
      steps_ += from.size();
      return;
    }
    from.visit([&](std::string_view member, double score) {
      out.push_back({std::string{member}, number_or_zero(score * from.weight)});
      return spend(member);
    });
  }

  std::vector<scored_member> unite() {
    // Sorting, because clients could choose members that collide in a hash table.
    auto all = std::vector<scored_member>{};
    for (const auto& input : asked_->inputs)
      gather(input, all);
    if (has_given_up())
      return {};
    std::ranges::stable_sort(all, {}, &scored_member::member);
    auto result = std::vector<scored_member>{};
    for (auto& x : all) {
      if (!result.empty() && result.back().member == x.member)
        result.back().score = aggregated(result.back().score, x.score);
      else
        result.push_back(std::move(x));
    }
    return result;
  }

  std::vector<scored_member> intersect() {
    auto result = std::vector<scored_member>{};
    const auto& first = asked_->inputs.front();
    first.visit([&](std::string_view member, double score) {
      score = number_or_zero(score * first.weight);
      for (const auto& other : std::span{asked_->inputs}.subspan(1)) {
        const auto found = spend(member) ? other.score_of(member) : std::nullopt;
        if (!found)
          return spend(member);
        score = aggregated(score, *found * other.weight);
      }
      result.push_back({std::string{member}, score});
      return spend(member) && result.size() != asked_->count_max;
    });
    return result;
  }

  std::vector<scored_member> subtract() {
    const auto& first = asked_->inputs.front();
    auto excluded = std::vector<scored_member>{};
    auto larger
      = std::vector<const zinput*>{}; // To search them is less work than to read them.
    for (const auto& other : std::span{asked_->inputs}.subspan(1)) {
      if (other.size() > first.size())
        larger.push_back(&other);
      else
        gather(other, excluded);
    }
    std::ranges::sort(excluded, {}, &scored_member::member);
    auto result = std::vector<scored_member>{};
    gather(first, result);
    std::erase_if(result, [&](const scored_member& x) {
      return std::ranges::binary_search(excluded, x.member, {}, &scored_member::member)
             || std::ranges::any_of(larger, [&](const zinput* other) {
                  return !spend(x.member) || other->score_of(x.member).has_value();
                });
    });
    return result;
  }

  zcombine_request* asked_;
  std::uint64_t steps_ = 0;
};

/// @param words numkeys key [key ...] and options
std::string read_zcombine_keys(
  request_arguments words, std::string_view name, request_arguments& out) {
  const auto count = parse_integer(words[0]);
  if (!count)
    return not_an_integer;
  if (*count < 1)
    return fmt::format("ERR at least 1 input key is needed for '{}' command", name);
  if (static_cast<std::uint64_t>(*count) >= words.size())
    return "ERR syntax error";
  out = words.subspan(1, static_cast<std::size_t>(*count));
  return out.size() > zinput_count_max ? one_command_refusal("keys", zinput_count_max)
                                       : "";
}

std::string read_zweights(request_arguments words, std::vector<zinput>& out) {
  for (auto i = std::size_t{0}; i < out.size(); ++i) {
    const auto weight = parse_score(words[i]);
    if (!weight)
      return "ERR weight value is not a float";
    out[i].weight = *weight;
  }
  return {};
}

std::optional<zaggregate> parse_zaggregate(std::string_view word) {
  if (equals_ignoring_case(word, "sum"))
    return zaggregate::sum;
  if (equals_ignoring_case(word, "min"))
    return zaggregate::min;
  return equals_ignoring_case(word, "max") ? std::optional{zaggregate::max}
                                           : std::nullopt;
}

std::string read_zcombine_options(
  request_arguments words, zcombination how, zcombined_to to, zcombine_request& out) {
  const auto has_weights = how != zcombination::subtract && to != zcombined_to::count;
  for (auto i = std::size_t{0}; i < words.size(); ++i) {
    const auto is = [&](std::string_view x, std::size_t value_count) {
      return i + value_count < words.size() && equals_ignoring_case(words[i], x);
    };
    if (has_weights && is("weights", out.inputs.size())) {
      if (auto failure = read_zweights(words.subspan(i + 1), out.inputs);
          !failure.empty())
        return failure;
      i += out.inputs.size();
    } else if (has_weights && is("aggregate", 1)) {
      const auto aggregate = parse_zaggregate(words[++i]);
      if (!aggregate)
        return "ERR syntax error";
      out.aggregate = *aggregate;
    } else if (to == zcombined_to::reply && is("withscores", 0)) {
      out.with_scores = true;
    } else if (to == zcombined_to::count && is("limit", 1)) {
      const auto count = parse_integer(words[++i]).value_or(-1);
      if (count < 0)
        return "ERR LIMIT can't be negative";
      out.count_max = static_cast<std::uint64_t>(count);
    } else {
      return "ERR syntax error";
    }
  }
  return {};
}

/// Returns false if the key holds neither a set nor a sorted set.
bool open_zinput(live_rows& rows, std::string_view key, zinput& out) {
  out.sorted = std::make_unique<stored_sorted_set>(rows, key);
  if (!out.sorted->is_other())
    return true;
  out.sorted.reset();
  out.plain = std::make_unique<stored_set>(rows, key);
  return !out.plain->is_other();
}

struct zcombined {
  std::string failure{};
  std::vector<scored_member> members{}; // In order, unless they are only counted.
  bool with_scores = false;
};

/// Like Redis, it checks the types before the options.
zcombined
zcombine(const data_command& x, live_rows& rows, zcombination how, zcombined_to to) {
  const auto words = x.from(to == zcombined_to::key ? 1 : 0);
  auto keys = request_arguments{};
  if (auto failure = read_zcombine_keys(words, x.spec->name, keys); !failure.empty())
    return {std::move(failure)};
  auto asked = zcombine_request{};
  for (const auto key : keys)
    if (!open_zinput(rows, key, asked.inputs.emplace_back()))
      return {wrong_type};
  if (auto failure
      = read_zcombine_options(words.subspan(1 + keys.size()), how, to, asked);
      !failure.empty())
    return {std::move(failure)};
  auto combiner = zcombiner{asked};
  auto members = combiner.combine(how);
  constexpr auto work_per_step = 256; // A step takes up to a microsecond.
  rows.add_work(std::min(combiner.steps(), zcombine_steps_max) * work_per_step);
  if (combiner.has_given_up())
    return {one_command_refusal("members of its inputs", zcombine_steps_max)};
  if (to == zcombined_to::key && members.size() > one_command_elements_max)
    return {one_command_refusal("members")};
  if (to != zcombined_to::count)
    sort_by_score(members);
  return {{}, std::move(members), asked.with_scores};
}

template <zcombination How>
void zcombine_reply(
  const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
  const auto done = zcombine(x, rows, How, zcombined_to::reply);
  if (!done.failure.empty())
    return put_error(out, done.failure);
  const auto begin = out.size();
  auto members = member_writer{
    out, done.members.size(), member_form_of(done.with_scores, x.protocol()),
    x.protocol(), most.reply_max.bytes};
  for (const auto& each : done.members)
    if (!members.put(each.member, each.score))
      return replace_by_error(out, begin, reply_size_refusal(most));
}

template <zcombination How>
std::string zcombine_store(const data_command& x, live_rows& rows, const bounds&) {
  const auto done = zcombine(x, rows, How, zcombined_to::key);
  if (!done.failure.empty())
    return error_reply(done.failure);
  return store_sorted_set(rows, x.arguments[0], done.members, x.spec->name);
}

void zintercard(const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  const auto done = zcombine(x, rows, zcombination::intersect, zcombined_to::count);
  if (!done.failure.empty())
    return put_error(out, done.failure);
  put_integer(out, static_cast<std::int64_t>(done.members.size()));
}

// `Skipped` is 1 for a destination.

template <std::size_t Skipped>
std::string check_zcombine(request_arguments request, data_command& out) {
  auto keys = request_arguments{};
  return read_zcombine_keys(request.subspan(1 + Skipped), out.spec->name, keys);
}

template <std::size_t Skipped>
std::vector<std::size_t> zcombine_keys(request_arguments words) {
  auto keys = request_arguments{};
  if (!read_zcombine_keys(words.subspan(Skipped), {}, keys).empty())
    return {};
  auto result = std::vector<std::size_t>(Skipped + keys.size());
  std::iota(result.begin() + Skipped, result.end(), Skipped + 1);
  return result;
}

constexpr command_spec zcombine_spec(
  std::string_view name, std::uint16_t number, std::string_view since,
  std::string_view summary, command_spec::answer_function answer) {
  return with_keys(
    zcombine_keys<0>, data_spec(
                        name, number, -3, "readonly movablekeys", {}, "sorted-set", since,
                        summary, answer, check_zcombine<0>));
}

constexpr command_spec zcombine_spec(
  std::string_view name, std::uint16_t number, std::string_view since,
  std::string_view summary, command_spec::evaluate_function evaluate) {
  return with_keys(
    zcombine_keys<1>, data_spec(
                        name, number, -4, "write denyoom movablekeys", one_key,
                        "sorted-set", since, summary, evaluate, check_zcombine<1>));
}

constexpr auto sorted_set_union_rows = std::to_array<command_spec>({
  zcombine_spec(
    "zunion", 313, "6.2.0", "Get the members that are in any of several sorted sets",
    zcombine_reply<zcombination::unite>),
  zcombine_spec(
    "zinter", 314, "6.2.0", "Get the members that are in all of several sorted sets",
    zcombine_reply<zcombination::intersect>),
  zcombine_spec(
    "zdiff", 315, "6.2.0", "Get the members of a sorted set that the others lack",
    zcombine_reply<zcombination::subtract>),
  zcombine_spec(
    "zintercard", 316, "7.0.0", "Count the members that sorted sets have in common",
    zintercard),
  zcombine_spec(
    "zunionstore", 583, "2.0.0", "Write the result of ZUNION to a key",
    zcombine_store<zcombination::unite>),
  zcombine_spec(
    "zinterstore", 584, "2.0.0", "Write the result of ZINTER to a key",
    zcombine_store<zcombination::intersect>),
  zcombine_spec(
    "zdiffstore", 585, "6.2.0", "Store the members of a sorted set that the others lack",
    zcombine_store<zcombination::subtract>),
});

} // namespace

std::span<const command_spec> sorted_set_union_commands() {
  return sorted_set_union_rows;
}

} // namespace troupe::router::redis

/// LCS, which compares two strings.
///
/// Source: Redis 7.0, t_string.c.
#include "actors/base/text.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/expiry.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/protocol/reply.hpp"
#include "router/redis/values/common_subsequence.hpp"

#include <array>
#include <utility>

namespace troupe::router::redis {

namespace {

/// About what Redis accepts by default. The table for two strings of 11 kB then has 16 MiB.
constexpr auto lcs_pairs_max = std::uint64_t{1} << 27;

struct lcs_options {
  bool wants_length = false;
  bool wants_runs = false;
  bool wants_run_sizes = false;
  std::int64_t run_size_min = 0;
};

/// Returns Redis's error, or "" if there is none.
std::string read_lcs_options(request_arguments words, lcs_options& out) {
  for (auto i = std::size_t{0}; i < words.size(); ++i) {
    if (equals_ignoring_case(words[i], "len")) {
      out.wants_length = true;
    } else if (equals_ignoring_case(words[i], "idx")) {
      out.wants_runs = true;
    } else if (equals_ignoring_case(words[i], "withmatchlen")) {
      out.wants_run_sizes = true;
    } else if (equals_ignoring_case(words[i], "minmatchlen") && i + 1 < words.size()) {
      const auto size = parse_integer(words[++i]);
      if (!size)
        return not_an_integer;
      out.run_size_min = *size;
    } else {
      return "ERR syntax error";
    }
  }
  if (out.wants_length && out.wants_runs)
    return "ERR If you want both the length and indexes, please just use IDX.";
  return {};
}

void put_lcs_runs(
  std::string& out, std::vector<common_run> runs, const lcs_options& options) {
  std::erase_if(runs, [&](const common_run& x) {
    return std::cmp_less(x.size, options.run_size_min);
  });
  put_array(out, runs.size());
  for (const auto& x : runs) {
    put_array(out, options.wants_run_sizes ? 3 : 2);
    for (const auto begin : {x.in_first, x.in_second}) {
      put_array(out, 2);
      put_integer(out, static_cast<std::int64_t>(begin));
      put_integer(out, static_cast<std::int64_t>(begin + x.size - 1));
    }
    if (options.wants_run_sizes)
      put_integer(out, static_cast<std::int64_t>(x.size));
  }
}

/// LCS key key [LEN] [IDX] [MINMATCHLEN size] [WITHMATCHLEN]
void lcs(
  const data_command& x, live_rows& rows, const string_evaluator_config&,
  std::string& out) {
  constexpr auto empty = storage::row_ref{string_row, 0, 0, {}};
  const auto first = rows.find(x.arguments[0]).value_or(empty);
  const auto second = rows.find(x.arguments[1]).value_or(empty);
  if (!is_string(first) || !is_string(second))
    return put_error(out, "ERR The specified keys must contain string values");
  auto options = lcs_options{};
  if (const auto failure = read_lcs_options(x.from(2), options); !failure.empty())
    return put_error(out, failure);
  if (first.bytes.size() * second.bytes.size() > lcs_pairs_max)
    return put_error(
      out, "ERR the strings are too long for LCS: the product of their lengths exceeds "
             + std::to_string(lcs_pairs_max));

  rows.add_work(first.bytes.size() * second.bytes.size() / 64);
  auto runs = longest_common_subsequence(first.bytes, second.bytes);
  auto common = std::string{};
  for (auto run = runs.rbegin(); run != runs.rend(); ++run)
    common += first.bytes.substr(run->in_first, run->size);
  if (!options.wants_length && !options.wants_runs)
    return put_bulk(out, common);
  if (options.wants_runs) {
    put_map(out, x.protocol(), 2);
    put_bulk(out, "matches");
    put_lcs_runs(out, std::move(runs), options);
    put_bulk(out, "len");
  }
  put_integer(out, static_cast<std::int64_t>(common.size()));
}

constexpr auto lcs_rows = std::to_array<command_spec>({
  data_spec(
    "lcs", 362, -3, "readonly", key_positions{1, 2, 1}, "string", "7.0.0",
    "Find the longest common subsequence of two strings", lcs),
});

} // namespace

std::span<const command_spec> lcs_commands() { return lcs_rows; }

} // namespace troupe::router::redis

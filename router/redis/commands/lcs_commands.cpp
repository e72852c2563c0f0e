/// LCS, which compares two strings.
///
/// Source: Redis 7.0, t_string.c.
#include "actors/base/text.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/protocol/reply.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::router::redis {

namespace {

// The longest common subsequence of two strings. Among several, it is the one that Redis finds.
//
// Takes one bit of memory for each pair of bytes, and one step for 64 pairs.
// Source: Crochemore, Iliopoulos, Pinzon and Reid, "A fast and practical bit-vector algorithm
// for the longest common subsequence problem", 2001.

/// Bytes of the subsequence that follow each other in both strings.
struct common_run {
  std::size_t in_first = 0;
  std::size_t in_second = 0;
  std::size_t size = 0;
};

using lcs_words = std::vector<std::uint64_t>;

/// For each byte value of `first`: a bit for each of its positions in `second`.
std::array<lcs_words, 256>
lcs_positions(std::string_view first, std::string_view second, std::size_t width) {
  auto result = std::array<lcs_words, 256>{};
  for (const auto x : first)
    result[static_cast<std::uint8_t>(x)].resize(width);
  for (auto j = std::size_t{0}; j < second.size(); ++j)
    if (auto& bits = result[static_cast<std::uint8_t>(second[j])]; !bits.empty())
      bits[j / 64] |= std::uint64_t{1} << (j % 64);
  return result;
}

/// Bit j of row i is 0 if `second[j]` lengthens the subsequence that `first[0..i]` has in
/// common with the bytes before it.
lcs_words lcs_table(std::string_view first, std::string_view second, std::size_t width) {
  const auto positions = lcs_positions(first, second, width);
  auto result = lcs_words(first.size() * width);
  for (auto i = std::size_t{0}; i < first.size(); ++i) {
    const auto& matches = positions[static_cast<std::uint8_t>(first[i])];
    auto carry = std::uint64_t{0};
    for (auto w = std::size_t{0}; w < width; ++w) {
      const auto above = i == 0 ? ~std::uint64_t{0} : result[(i - 1) * width + w];
      const auto partial = above + (above & matches[w]);
      const auto sum = partial + carry;
      carry = partial < above || sum < partial ? 1 : 0;
      result[i * width + w] = sum | (above & ~matches[w]);
    }
  }
  return result;
}

/// Returns the runs from the last to the first.
std::vector<common_run>
longest_common_subsequence(std::string_view first, std::string_view second) {
  const auto width = (second.size() + 63) / 64;
  const auto table = lcs_table(first, second, width);
  auto result = std::vector<common_run>{};
  auto i = first.size();
  auto j = second.size();
  while (i > 0 && j > 0) {
    if (first[i - 1] == second[j - 1]) {
      if (result.empty() || result.back().in_first != i || result.back().in_second != j)
        result.push_back({});
      result.back() = {--i, --j, result.back().size + 1};
    } else if ((table[(i - 1) * width + (j - 1) / 64] >> ((j - 1) % 64) & 1U) == 0) {
      --i;
    } else {
      --j;
    }
  }
  return result;
}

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
void lcs(const data_command& x, live_rows& rows, const bounds&, std::string& out) {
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
  // NOLINTNEXTLINE(modernize-loop-convert): clang-tidy 14 cannot parse views::reverse.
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

/// What the Redis commands on collections share: limits that bound the time and memory of one
/// command, parsers of common options, and replies of bounded size.
#pragma once

#include "actors/base/random.hpp"
#include "router/redis/commands/data_command.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/values/stored_set.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

namespace troupe::router::redis {

/// The most elements of a sorted set or stream that one command may change or pick at random.
inline constexpr auto one_command_elements_max = std::uint64_t{250'000};

/// The most bytes that a script or transaction may change, which bounds its memory. A row that
/// changes again counts again, so the size limit of a log record would be too low.
inline constexpr auto evaluation_changed_bytes_max = std::size_t{256} << 20;

/// Returns the error for a command with too many elements. `what` is a plural, such as "members".
[[nodiscard]] inline std::string one_command_refusal(
  std::string_view what, std::uint64_t most = one_command_elements_max) {
  return fmt::format(
    "ERR the command would handle more than {} {}; nothing was changed, so do it in parts",
    most, what);
}

[[nodiscard]] inline std::string reply_size_refusal(const string_evaluator_config& most) {
  return fmt::format(
    "ERR the reply exceeds {} (resp.request_max); nothing was changed, so ask for fewer "
    "elements",
    to_text(most.reply_max));
}

inline constexpr auto count_is_negative = "ERR value is out of range, must be positive";
inline constexpr auto key_count_is_wrong = "ERR numkeys should be greater than 0";
inline constexpr auto options_are_wrong = "ERR syntax error";

/// Members of sets that one command may visit. That takes a few tenths of a second.
inline constexpr std::uint64_t visited_members_max = 4'000'000;

/// Returns none unless `text` is an integer of at least `least`, which is not negative.
[[nodiscard]] std::optional<std::uint64_t>
parse_at_least(std::string_view text, std::int64_t least);

/// Returns the indexes of the keys, where the argument at `CountAt` says how many keys follow it.
template <std::size_t CountAt>
[[nodiscard]] std::vector<std::size_t> keys_behind_count(request_arguments arguments) {
  auto result = std::vector<std::size_t>{};
  const auto count = parse_at_least(arguments[CountAt], 1);
  if (count && *count < arguments.size() - CountAt)
    while (result.size() < *count)
      result.push_back(CountAt + 1 + result.size());
  return result;
}

/// Validates a request at the Redis port, and keeps nothing: the shard's master parses the options
/// again with `Read`, which takes the arguments after the name. Returns Redis's error, or "".
template <class Options, std::string (*Read)(request_arguments, Options&)>
[[nodiscard]] std::string only_check(request_arguments request, data_command& /*out*/) {
  auto options = Options{};
  return Read(request.subspan(1), options);
}

/// Parses the cursor of a scan like `strtoul`, as Redis does: it may have a sign, and empty is 0.
[[nodiscard]] std::optional<std::uint64_t> parse_scan_cursor(std::string_view text);

/// The options of HSCAN, SSCAN and ZSCAN.
struct scan_options {
  std::string_view pattern = "*";
  std::uint64_t count = 10; ///< At most 100,000, which bounds how long a scan takes.
};

/// The arguments of LMPOP and ZMPOP.
struct multi_pop_options {
  request_arguments keys{};
  bool is_from_back = false; ///< RIGHT or MAX.
  std::uint64_t count = 1;
};

// The next four functions return Redis's error, or "" if there is none.

/// Validates the cursor of an SSCAN or ZSCAN request.
[[nodiscard]] std::string check_scan_cursor(request_arguments request, data_command&);

/// Reads `[MATCH pattern] [COUNT count]`.
[[nodiscard]] std::string read_scan_options(request_arguments words, scan_options& out);

/// Reads `numkeys key [key ...] front|back [COUNT count]`. `front` and `back` are the command's
/// words for the two ends, such as "left" and "right". @pre `words` is not empty.
[[nodiscard]] std::string read_multi_pop(
  request_arguments words, std::string_view front, std::string_view back,
  multi_pop_options& out);

/// Checks `name key [count [option]]` for HRANDFIELD and ZRANDMEMBER. `option`: "withscores" etc.
[[nodiscard]] std::string
check_random_count(request_arguments request, std::string_view option);

/// Returns a generator seeded from `x` and the time, for a command that is marked `with_seed`.
[[nodiscard]] random_source random_for(const data_command& x, const live_rows& rows);

/// Appends bulk strings to a reply, up to `limits.reply_max` bytes. Call `finish` at the end.
class element_writer {
public:
  /// The reply begins at the current end of `out`.
  element_writer(std::string& out, const string_evaluator_config& limits)
      : out_{&out}, begin_{out.size()}, most_{limits.reply_max} {}

  /// Whether so many elements can fit at all. If not, the reply is too large.
  [[nodiscard]] bool has_room_for(std::uint64_t count);

  /// Appends an element. Returns false instead if the reply is too large.
  bool put(std::string_view element);

  /// Replaces a reply that is too large by an error, and then returns false.
  /// @param remedy what the client can do instead
  bool finish(std::string_view remedy);

private:
  std::string* out_;
  std::size_t begin_;
  byte_size most_;
  bool is_too_large_ = false;
};

/// Redis keeps so many integers in a sorted array, and clients have come to rely on their order.
inline constexpr std::size_t ordered_integers_max = 512;

/// Sorts up to `ordered_integers_max` members by value, if all are integers. Returns whether it has.
bool order_integers(std::vector<set_member>& members);

/// Appends the members as a set, or an error. Returns false for an error.
bool put_members(
  std::string& out, resp_version in, std::vector<set_member> members,
  const string_evaluator_config& limits);

/// The error of a command that would visit more than `visited_members_max`.
[[nodiscard]] std::string too_many_members();

} // namespace troupe::router::redis

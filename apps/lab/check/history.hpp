/// The operations of a fault test as its clients saw them: the input of the consistency checkers.
/// An operation that times out is unknown, not failed: it may still take effect. So its client
/// continues under a new client number.
#pragma once

#include "actors/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::lab {

/// A key is a register (read, write, swap), a list (read, append) or a counter (read,
/// add), and never changes its kind.
enum class operation_call : std::uint8_t { read, write, swap, append, add };

enum class operation_outcome : std::uint8_t {
  done,    ///< Acknowledged.
  refused, ///< The answer states that nothing was done.
  unknown, ///< It may have happened, or may happen later.
};

struct recorded_operation {
  std::size_t client = 0;
  std::uint64_t request = 0; ///< From 1, within the client.
  operation_call call{};
  std::string key;
  std::string argument;  ///< The value to write or append, or the number to add.
  std::string node;      ///< The node that got the request.
  bool readonly = false; ///< The client may read from slaves.
  duration invoked{};    ///< Since the run's start, as is `returned`.
  std::optional<duration> returned{}; ///< None: there was no answer.
  operation_outcome outcome = operation_outcome::unknown;

  /// The value of a read or a swap, none when there was no such key; the length in bytes
  /// after an append; the sum after an add.
  std::optional<std::string> value{};

  /// Whether it may have changed anything.
  [[nodiscard]] bool counts() const { return outcome != operation_outcome::refused; }
  [[nodiscard]] bool done() const { return outcome == operation_outcome::done; }
  [[nodiscard]] bool writes() const { return call != operation_call::read; }

  /// How stale the answer may be: `lag_max` for a read that a slave may answer, else zero.
  [[nodiscard]] duration lag(duration lag_max) const {
    return readonly && call == operation_call::read ? lag_max : duration::zero();
  }

  bool operator==(const recorded_operation&) const = default;
};

using history = std::vector<recorded_operation>;

enum class key_kind : std::uint8_t { reg, list, counter };

/// Infers the kind of a key from its operations. A key that was only read counts as a register.
[[nodiscard]] key_kind kind_of(const history& operations_of_key);

/// The operations of each key, in the order of `all`.
[[nodiscard]] std::map<std::string, history> by_key(const history& all);

/// The last character of every appended text. It separates the elements of a list.
inline constexpr char element_end = ';';

/// The elements of a list's value, each with its end.
[[nodiscard]] std::vector<std::string_view> elements_of(std::string_view value);

[[nodiscard]] std::string_view to_string(operation_call x);
[[nodiscard]] std::string_view to_string(operation_outcome x);
[[nodiscard]] std::optional<operation_call> parse_call(std::string_view text);
[[nodiscard]] std::optional<operation_outcome> parse_outcome(std::string_view text);

/// One line for people: "3.250 s to 3.252 s, client 4 at n2: write r1 'c4-7', done".
[[nodiscard]] std::string to_string(const recorded_operation& x);

/// A violated property, and the operations that prove the violation.
struct violation {
  std::string property;
  std::string what;          ///< A sentence.
  history operations{};      ///< The few that are involved.
  std::string explanation{}; ///< More lines for people; may be empty.
};

using violations = std::vector<violation>;

/// "PROPERTY: SENTENCE", and the operations on lines of their own.
[[nodiscard]] std::string to_string(const violation& x);

/// The properties of histories, as scenarios and reports name them (docs/internals/testing.md).
namespace property {
inline constexpr auto linearizable = "linearizable";
inline constexpr auto nothing_lost = "nothing_lost";
inline constexpr auto nothing_twice = "nothing_twice";
inline constexpr auto nothing_invented = "nothing_invented";
inline constexpr auto ordered = "ordered";   ///< Lists keep the order of their appends.
inline constexpr auto sessions = "sessions"; ///< Read-your-writes and monotonic reads.
inline constexpr auto fresh = "fresh";       ///< No read is staler than allowed.
inline constexpr auto one_master = "one_master"; ///< Per shard and election term.
} // namespace property

} // namespace troupe::lab

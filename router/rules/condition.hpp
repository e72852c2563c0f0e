/// Parses and evaluates the conditions of routing rules for service calls, in Dubbo's form:
///
///     method=Get*,List* & tag.zone!=west => tag.role=replica & host!=10.1.*
///
/// The left side (`when`) says which calls a rule applies to; empty: to all. The right (`then`)
/// says which providers (serving nodes) they may use; empty: none. All terms of a side must hold:
///
///     side  = [ term { "&" term } ]
///     term  = key ( "=" | "!=" ) value { "," value }
///     value = word | network | range | quoted text | "$" key
///
/// `=` holds when one of the values matches, `!=` when none does. In a word, `*` stands for any
/// text. Quoted text ("a, b") is taken literally; \" and \\ stand for " and \. On the right,
/// `$key` is what the caller has at that key. What is absent matches no value. A network
/// (`10.0.0.0/8`, `fd00::/8`) matches its addresses, a range (`1~100`, `100~`) its whole numbers.
///
/// | key | left side | right side |
/// |---|---|---|
/// | `method` | the called method | |
/// | `service` | the service that calls; absent for calls from outside | |
/// | `node`, `host` | node and address of the caller | those of the provider |
/// | `tag.NAME` | a tag of the caller | a tag of the provider |
/// | `request.NAME` | a field of the request that its .proto declares as routable | |
/// | `attached.NAME` | an attachment of the call | only as `$attached.NAME` |
#pragma once

#include "actors/base/error.hpp"

#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

class network_set;

/// Reads `10.0.0.0/8`, `fd00::/8` or a single address. Returns null for anything else.
[[nodiscard]] std::shared_ptr<const network_set> read_network(std::string_view text);

/// Whether `text` is an IP address within `network`.
[[nodiscard]] bool is_in_network(const network_set& network, std::string_view text);

/// An inclusive range of integers.
struct number_range {
  std::int64_t low = std::numeric_limits<std::int64_t>::min();
  std::int64_t high = std::numeric_limits<std::int64_t>::max();

  /// Whether `text` is an integer within the range.
  [[nodiscard]] bool contains(std::string_view text) const;
};

/// Reads `1~100`, `100~` or `~100`. Returns nothing for anything else, and for `100~1`.
[[nodiscard]] std::optional<number_range> read_range(std::string_view text);

/// The attachments of a call, by name: values that travel with it, like gRPC metadata.
using attached_texts = std::map<std::string, std::string, std::less<>>;

/// The caller or a provider, as conditions see it. An empty string counts as absent.
struct call_side {
  std::string node;
  std::string host;
  std::string service;
  std::map<std::string, std::string, std::less<>> tags;

  friend bool operator==(const call_side&, const call_side&) = default;
};

enum class condition_field : std::uint8_t {
  method,
  service,
  node,
  host,
  tag,
  request,
  attached
};

struct condition_key {
  condition_field field{};
  std::string name; ///< Names a tag, a request's field or an attachment.

  friend auto operator<=>(const condition_key&, const condition_key&) = default;
};

[[nodiscard]] std::string to_string(const condition_key& x);

/// What `side` has at `key`, or empty. @pre The key is a node, a host, a service or a tag.
[[nodiscard]] std::string_view value_at(const call_side& side, const condition_key& key);

/// The attachment `name`, or empty. @param all May be null.
[[nodiscard]] std::string_view
attachment_in(const attached_texts* all, std::string_view name);

struct condition_value {
  enum class kind : std::uint8_t {
    glob,      ///< `*` stands for any text.
    literal,   ///< Without a star, or quoted.
    reference, ///< The name of a key of the caller, or of an attachment.
    network,
    range
  };
  kind what{};
  std::string text;
  condition_key of_caller{};                      ///< Set for a reference.
  std::shared_ptr<const network_set> addresses{}; ///< Set for a network.
  number_range numbers{};                         ///< Set for a range.

  /// Whether `actual` matches this value. @pre `what` is not `reference`.
  [[nodiscard]] bool matches(std::string_view actual) const;

  /// The other members follow from these two.
  friend bool operator==(const condition_value& a, const condition_value& b) {
    return a.what == b.what && a.text == b.text;
  }
};

struct condition_term {
  condition_key key;
  bool negated = false; ///< `!=`
  std::vector<condition_value> values;

  /// Whether the term is true if its key has the value `actual` (empty: absent). `caller` and
  /// `attached` resolve `$key` references.
  [[nodiscard]] bool holds(
    std::string_view actual, const call_side& caller,
    const attached_texts* attached = nullptr) const;

  /// Whether it has an attachment, a network or a range, which `rule_syntax::first` lacks.
  [[nodiscard]] bool needs_second_syntax() const;

  friend bool operator==(const condition_term&, const condition_term&) = default;
};

/// Formats the term as it can be written in a condition.
[[nodiscard]] std::string to_string(const condition_term& x);

struct condition {
  std::vector<condition_term> when;
  std::vector<condition_term> then; ///< Empty: the calls are blocked.
};

/// Where a text begins in its file. Both count from 1.
struct text_place {
  std::size_t line = 1;
  std::size_t column = 1;

  friend auto operator<=>(const text_place&, const text_place&) = default;
};

/// The version of the rule grammar.
enum class rule_syntax : std::uint8_t {
  first,  ///< Of earlier releases: `10.0.0.0/8` and `1~100` are plain text.
  second, ///< Adds networks and ranges.
  checked ///< Like `second`, and what can never match is a mistake.
};

/// Parses `when => then`. Fails with ec::invalid_argument, whose message begins with line and
/// column of the mistake: "3:14: ...". They count from `at`, the text's place in its file.
[[nodiscard]] expected<condition> parse_condition(
  std::string_view text, text_place at = {}, rule_syntax syntax = rule_syntax::second);

} // namespace troupe::router

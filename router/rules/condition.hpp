/// Conditions of routing rules, in the form of Dubbo: `when => then`.
///
///     method=Get*,List* & tag.zone!=west => tag.role=replica & host!=10.1.*
///
/// The left side says which calls a rule applies to; empty: to all. The right side says which
/// providers these calls may use; empty: none. Each side is a list of terms, all of which
/// must hold:
///
///     side  = [ term { "&" term } ]
///     term  = key ( "=" | "!=" ) value { "," value }
///     value = word | quoted text | "$" key
///
/// `=` holds when one of the values matches, `!=` when none does. In a word, `*` stands for any
/// text. Quoted text ("a, b") is taken literally; \" and \\ stand for " and \. On the right,
/// `$key` is what the caller has at that key. What is absent matches no value.
///
/// | key | left side | right side |
/// |---|---|---|
/// | `method` | the called method | |
/// | `service` | the service that calls; absent for calls from outside | |
/// | `node`, `host` | node and address of the caller | those of the provider |
/// | `tag.NAME` | a tag of the caller | a tag of the provider |
/// | `request.NAME` | a field of the request that its .proto declares as routable | |
#pragma once

#include "actors/base/error.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

/// The attachments of a call, by name.
using attached_texts = std::map<std::string, std::string, std::less<>>;

/// One side of a call. Empty texts are absent.
struct call_side {
  std::string node;
  std::string host;
  std::string service;
  std::map<std::string, std::string, std::less<>> tags;

  friend bool operator==(const call_side&, const call_side&) = default;
};

enum class condition_field : std::uint8_t { method, service, node, host, tag, request };

struct condition_key {
  condition_field field{};
  std::string name; ///< Of a tag or a request's field.

  friend auto operator<=>(const condition_key&, const condition_key&) = default;
};

[[nodiscard]] std::string to_string(const condition_key& x);

/// What `side` has at `key`, or empty. @pre The key is a node, a host, a service or a tag.
[[nodiscard]] std::string_view value_at(const call_side& side, const condition_key& key);

struct condition_value {
  enum class kind : std::uint8_t {
    glob,     ///< `*` stands for any text.
    literal,  ///< Without a star, or quoted.
    reference ///< The name of a key of the caller.
  };
  kind what{};
  std::string text;
  condition_key of_caller{}; ///< Of a reference.

  friend bool operator==(const condition_value&, const condition_value&) = default;
};

struct condition_term {
  condition_key key;
  bool negated = false; ///< `!=`
  std::vector<condition_value> values;

  /// @param actual Empty: absent.
  /// @param caller Resolves references.
  [[nodiscard]] bool holds(std::string_view actual, const call_side& caller) const;

  friend bool operator==(const condition_term&, const condition_term&) = default;
};

/// As it can be written in a condition.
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

/// Fails with ec::invalid_argument. The text begins with line and column of the mistake:
/// "3:14: ...".
[[nodiscard]] expected<condition>
parse_condition(std::string_view text, text_place at = {});

} // namespace troupe::router

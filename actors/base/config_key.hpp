/// Describes a node's settings: one `config_key` for each member of a config struct. The struct
/// lists them in `keys()`. That list drives troupe.toml, environment variables, flags, the range
/// check, and the documentation (`--help-keys`, troupe.toml.example, docs/reference/settings.md).
///
///     const std::vector<config_key>& link_config::keys() {
///       using c = link_config;
///       constexpr auto key = config_section<c>{"link"};
///       static const auto result = std::vector{
///         key("idle_after", &c::idle_after, {100ms, 24h},
///             "Closes a link that nobody has used for this long. Longer saves ..."),
///         ...
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_set.hpp"
#include "actors/base/config_value.hpp"
#include "actors/base/text.hpp"

#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace troupe {

/// The type of a setting's value, with examples in TOML.
enum class key_kind : std::uint8_t {
  text,   ///< "n1", "127.0.0.1:7400", "lan"
  time,   ///< "250 ms"
  bytes,  ///< "4 MiB"
  number, ///< 3
  truth,  ///< true
  ratio,  ///< 0.5
  list,   ///< ["a:7400", "b:7400"]
};

/// One setting. Its functions access the value in a `config_set`, which holds all config structs.
struct config_key {
  std::string_view section;
  std::string_view name;
  key_kind kind = key_kind::text;
  /// The help text, in whole sentences. `--help` shows only the first one.
  std::string_view about;
  std::string range;     ///< Allowed values: "1 ms to 1 min", "text, json", or empty.
  std::string_view flag; ///< Its short form on the command line: "--listen"; or empty.

  /// Parses the text and stores the value. After an error, the value is unchanged.
  std::function<error(config_set&, std::string_view)> read;

  /// Returns the current value, as text that `read` accepts.
  std::function<std::string(const config_set&)> print;

  /// Returns ec::invalid_config if the value is out of range. Empty if no check is needed.
  std::function<error(const config_set&)> check;

  /// A second section.name for this setting, also as flag and environment variable; or empty.
  std::string_view alias{};

  /// In a key that `as_alias` has made, the `full()` of the original. Otherwise empty.
  std::string alias_of{};

  [[nodiscard]] std::string full() const;         ///< section.name
  [[nodiscard]] std::string variable() const;     ///< TROUPE_SECTION_NAME
  [[nodiscard]] std::string_view summary() const; ///< The first sentence of `about`.

  /// Returns this key with a short flag.
  [[nodiscard]] config_key with_flag(std::string_view short_flag) const;

  /// Returns this key with an alias. @pre `other_name` has the form section.name.
  [[nodiscard]] config_key with_alias(std::string_view other_name) const;

  /// The key whose section and name are those of `alias`. It sets the same value.
  /// @pre The key has an alias.
  [[nodiscard]] config_key as_alias() const;

  /// The section.name that the key and its alias have in common.
  [[nodiscard]] std::string main_name() const;
};

/// Smallest and largest allowed value.
template <class T>
struct value_range {
  T low;
  T high;
};

template <class T>
constexpr key_kind key_kind_of() {
  if constexpr (std::same_as<T, std::chrono::milliseconds>)
    return key_kind::time;
  else if constexpr (std::same_as<T, bool>)
    return key_kind::truth;
  else if constexpr (std::same_as<T, byte_size>)
    return key_kind::bytes;
  else if constexpr (std::unsigned_integral<T>)
    return key_kind::number;
  else if constexpr (std::same_as<T, double>)
    return key_kind::ratio;
  else if constexpr (std::same_as<T, std::string>)
    return key_kind::text; // NOLINT(bugprone-branch-clone): a string has push_back, too.
  else if constexpr (requires(T x) { x.push_back(x.front()); })
    return key_kind::list;
  else
    return key_kind::text;
}

/// Makes the keys of one section whose values are members of `Config`. Keys keep only views of
/// their names and of the help text `about`, so pass string literals.
template <class Config>
struct config_section {
  std::string_view name;

  template <class T>
  [[nodiscard]] config_key
  operator()(std::string_view key, T Config::*member, std::string_view about) const {
    return {
      .section = name,
      .name = key,
      .kind = key_kind_of<T>(),
      .about = about,
      .range = {},
      .flag = {},
      .read =
        [member](config_set& all, std::string_view text) {
          return read_value(text, all.of<Config>().*member);
        },
      .print
      = [member](const config_set& all) { return print_value(all.of<Config>().*member); },
      .check = {}};
  }

  template <class T>
  [[nodiscard]] config_key operator()(
    std::string_view key, T Config::*member, value_range<std::type_identity_t<T>> allowed,
    std::string_view about) const {
    auto result = (*this)(key, member, about);
    result.range = print_value(allowed.low) + " to " + print_value(allowed.high);
    result.check = [full = result.full(), member, allowed](const config_set& all) {
      return check_range(full, all.of<Config>().*member, allowed.low, allowed.high);
    };
    return result;
  }

  /// Makes the key of an enum member. Users select one of `choices` by its `to_string` name.
  template <class T>
  [[nodiscard]] config_key choice(
    std::string_view key, T Config::*member, std::vector<T> choices,
    std::string_view about) const {
    const auto names = join(choices, ", ", [](const auto& x) { return print_value(x); });
    return {
      .section = name,
      .name = key,
      .kind = key_kind::text,
      .about = about,
      .range = std::move(names),
      .flag = {},
      .read =
        [member, choices](config_set& all, std::string_view text) {
          return read_choice(text, all.of<Config>().*member, choices);
        },
      .print
      = [member](const config_set& all) { return print_value(all.of<Config>().*member); },
      .check = {}};
  }

  /// Makes the key of an integer member that users write as a size: "4 MiB".
  [[nodiscard]] config_key bytes(
    std::string_view key, std::size_t Config::*member, value_range<byte_size> allowed,
    std::string_view about) const {
    auto result = (*this)(key, member, about);
    result.kind = key_kind::bytes;
    result.range = print_value(allowed.low) + " to " + print_value(allowed.high);
    result.read = [member](config_set& all, std::string_view text) {
      auto size = byte_size{};
      auto failure = read_value(text, size);
      if (!failure)
        all.of<Config>().*member = size.bytes;
      return failure;
    };
    result.print = [member](const config_set& all) {
      return print_value(byte_size{all.of<Config>().*member});
    };
    result.check = [full = result.full(), member, allowed](const config_set& all) {
      return check_range(
        full, byte_size{all.of<Config>().*member}, allowed.low, allowed.high);
    };
    return result;
  }
};

/// Returns an error for the first value in `all` that is outside of its key's range, or none.
[[nodiscard]] error
check_ranges(const std::vector<config_key>& keys, const config_set& all);

/// Checks the ranges of one config struct. Its `validate()` begins with this call.
template <class Config>
[[nodiscard]] error
check_ranges(const std::vector<config_key>& keys, const Config& config) {
  auto all = config_set{};
  all.of<Config>() = config;
  return check_ranges(keys, all);
}

/// Calls the struct's `validate()`. A struct whose only rules are its ranges needs none.
template <class Config>
[[nodiscard]] error validate_config(const Config& config) {
  if constexpr (requires { config.validate(); })
    return config.validate();
  else
    return check_ranges(Config::keys(), config);
}

/// The settings and the validation of one config struct, which has a static function `keys()`.
struct config_schema {
  std::vector<config_key> keys;
  std::function<error(const config_set&)> validate;
};

template <class Config>
[[nodiscard]] config_schema schema_of() {
  return {Config::keys(), [](const config_set& all) {
            return validate_config(all.of<Config>());
          }};
}

// -- User input ("typed" means typed by a person). Unlike `read_choice` and `config_key::read`,
// these functions accept a choice in any letter case: "HTTP" is "http".

/// Calls `read` with `text`. If that fails, tries the text in lower case and without the blanks
/// around it. Errors quote the text as it was typed.
[[nodiscard]] error read_in_any_case(
  std::string_view text, const std::function<error(std::string_view)>& read);

template <class T>
[[nodiscard]] error
read_typed_choice(std::string_view text, T& result, const std::vector<T>& choices) {
  return read_in_any_case(
    text, [&](std::string_view x) { return read_choice(x, result, choices); });
}

/// Like `key.read`, but ignores the letter case of choices. Names and paths keep their case.
[[nodiscard]] error
read_setting(const config_key& key, config_set& all, std::string_view text);

} // namespace troupe

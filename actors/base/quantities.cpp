// Parses times and sizes. docs/reference/files.md lists the forms.

#include "actors/base/config.hpp"
#include "actors/base/saved_text.hpp"
#include "actors/base/text.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <optional>
#include <span>

#include <fmt/format.h>

namespace troupe {

namespace {

struct unit_spellings {
  std::uint64_t factor;
  std::array<std::string_view, 5> names; ///< In lower case.
};

constexpr auto nanos_per_second = std::uint64_t{1'000'000'000};

constexpr auto time_spellings = std::to_array<unit_spellings>({
  {1, {"ns", "nsec", "nanosecond", "nanoseconds"}},
  {1'000, {"us", "\xc2\xb5s", "\xce\xbcs", "microsecond", "microseconds"}},
  {1'000'000, {"ms", "msec", "millis", "millisecond", "milliseconds"}},
  {nanos_per_second, {"s", "sec", "secs", "second", "seconds"}},
  {60 * nanos_per_second, {"m", "min", "mins", "minute", "minutes"}},
  {3'600 * nanos_per_second, {"h", "hr", "hrs", "hour", "hours"}},
  {86'400 * nanos_per_second, {"d", "day", "days"}},
  {604'800 * nanos_per_second, {"w", "week", "weeks"}},
});

constexpr auto size_spellings = std::to_array<unit_spellings>({
  {1, {"b", "byte", "bytes"}},
  {std::uint64_t{1} << 10, {"k", "kb", "ki", "kib"}},
  {std::uint64_t{1} << 20, {"m", "mb", "mi", "mib"}},
  {std::uint64_t{1} << 30, {"g", "gb", "gi", "gib"}},
  {std::uint64_t{1} << 40, {"t", "tb", "ti", "tib"}},
});

constexpr auto time_unit_list = std::string_view{"ns us ms s min h d"};
constexpr auto size_unit_list = std::string_view{"B KiB MiB GiB TiB"};
constexpr auto decimal_digits = std::string_view{"0123456789"};

/// One number with its unit. "1h30m" has two.
struct quantity_term {
  std::string_view whole;
  std::string_view fraction; ///< The digits after the point.
  std::string_view unit_name;
};

struct scaled_term {
  std::uint64_t value = 0; ///< Rounded down.
  bool is_exact = true;
};

error bad_quantity(std::string_view text, std::string_view why) {
  return fail(ec::invalid_config, fmt::format("'{}' {}", text, why));
}

std::string_view take_until(std::string_view& rest, std::size_t end) {
  const auto result = rest.substr(0, end);
  rest.remove_prefix(result.size());
  return result;
}

/// Whether "1.500" may be 1500, as much of Europe writes it.
bool may_be_thousands(const quantity_term& x) {
  return x.fraction.size() == 3 && !x.whole.empty() && x.whole.size() <= 3
         && !x.whole.starts_with('0');
}

error ambiguous_point(std::string_view text, const quantity_term& x) {
  const auto fraction = x.fraction.ends_with('0') ? std::string{x.fraction.substr(0, 2)}
                                                  : std::string{x.fraction} + '0';
  return bad_quantity(
    text, fmt::format(
            "is ambiguous; write {0}{1} for thousands, or {0}.{2} for a fraction",
            x.whole, x.fraction, fraction));
}

/// Takes the first term from `rest`, which is the end of `text`.
expected<quantity_term> take_term(std::string_view text, std::string_view& rest) {
  auto result = quantity_term{};
  if (rest.starts_with('-'))
    return bad_quantity(text, "is negative");
  result.whole = take_until(rest, rest.find_first_not_of(decimal_digits));
  if (rest.starts_with('.')) {
    rest.remove_prefix(1);
    result.fraction = take_until(rest, rest.find_first_not_of(decimal_digits));
  }
  if (result.whole.empty() && result.fraction.empty())
    return bad_quantity(text, "does not start with a number");
  if (rest.starts_with(','))
    return bad_quantity(
      text, "has a comma; write a fraction with a point, and no separator of thousands");
  result.unit_name = without_spaces(take_until(rest, rest.find_first_of("0123456789.")));
  if (!rest.empty() && (result.unit_name.empty() || result.unit_name == "_"))
    return bad_quantity(text, "has a separator within a number; write the digits only");
  return result;
}

expected<std::uint64_t> factor_of(
  std::string_view text, std::string_view name, std::span<const unit_spellings> units,
  std::string_view listed) {
  if (name.empty())
    return bad_quantity(text, fmt::format("needs a unit: one of {}", listed));
  const auto lower = lower_case(name);
  for (const auto& x : units)
    if (std::ranges::count(x.names, std::string_view{lower}) > 0)
      return x.factor;
  return bad_quantity(
    text, fmt::format("has the unknown unit '{}'; write one of {}", name, listed));
}

/// Multiplies without floating point. Returns nothing if the result is above `max`.
/// @pre `factor` is below 2^60, and at most `max`.
std::optional<scaled_term>
scale_term(const quantity_term& x, std::uint64_t factor, std::uint64_t max) {
  auto result = scaled_term{};
  for (auto i = x.fraction.size(); i-- > 0;) {
    const auto sum
      = result.value + static_cast<std::uint64_t>(x.fraction[i] - '0') * factor;
    result = {sum / 10, result.is_exact && sum % 10 == 0};
  }
  const auto whole_max = (max - result.value) / factor;
  auto whole = std::uint64_t{0};
  for (const auto c : x.whole) {
    const auto digit = static_cast<std::uint64_t>(c - '0');
    if (digit > whole_max || whole > (whole_max - digit) / 10)
      return std::nullopt;
    whole = whole * 10 + digit;
  }
  result.value += whole * factor;
  return result;
}

bool means_bits(std::string_view name) {
  const auto lower = lower_case(name);
  return name == "Kb" || name == "Mb" || name == "Gb" || name == "Tb"
         || lower.ends_with("bit") || lower.ends_with("bits") || lower.ends_with("bps");
}

} // namespace

expected<duration> parse_duration(std::string_view text) {
  constexpr auto max = std::uint64_t{std::numeric_limits<duration::rep>::max()};
  auto rest = without_spaces(text);
  if (rest == "0")
    return duration::zero();
  auto sum = std::uint64_t{0};
  auto former_factor = max;
  do {
    const auto term = take_term(text, rest);
    if (!term)
      return term.error();
    if (may_be_thousands(*term) && term->fraction.ends_with('0')) // 1.125 s is usual.
      return ambiguous_point(text, *term);
    if (term->unit_name == "M" && former_factor == max)
      return bad_quantity(text, "can mean minutes or months; write min, or days with d");
    const auto factor = factor_of(text, term->unit_name, time_spellings, time_unit_list);
    if (!factor)
      return factor.error();
    if (*factor >= former_factor)
      return bad_quantity(text, "must name each unit once, the largest first: 1h30m");
    former_factor = *factor;
    const auto part = scale_term(*term, *factor, max);
    if (!part || part->value > max - sum)
      return bad_quantity(text, "is too large");
    if (!part->is_exact)
      return bad_quantity(text, "is not a whole number of ns");
    sum += part->value;
  } while (!rest.empty());
  // More means "never" just as well. Files that earlier releases have accepted stay valid.
  return std::min(duration{static_cast<duration::rep>(sum)}, duration_max);
}

expected<byte_size> parse_size(std::string_view text) {
  auto rest = without_spaces(text);
  if (
    rest == "0") // It is the same in all units, and selects the default of some settings.
    return byte_size{};
  const auto term = take_term(text, rest);
  if (!term)
    return term.error();
  if (may_be_thousands(*term))
    return ambiguous_point(text, *term);
  if (means_bits(term->unit_name))
    return bad_quantity(
      text, fmt::format("counts bits; write bytes, with one of {}", size_unit_list));
  const auto factor = factor_of(text, term->unit_name, size_spellings, size_unit_list);
  if (!factor)
    return factor.error();
  if (!rest.empty())
    return bad_quantity(text, "continues after its unit; write one number and one unit");
  const auto size = scale_term(*term, *factor, std::numeric_limits<std::uint64_t>::max());
  if (!size)
    return bad_quantity(text, "is too large");
  // 1.2 GiB is rounded down. A size of 0 often means "no limit", so nothing is rounded to it.
  if (!size->is_exact && (*factor == 1 || size->value == 0))
    return bad_quantity(text, "is not a whole number of bytes");
  return byte_size{size->value};
}

} // namespace troupe

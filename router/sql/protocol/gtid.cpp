#include "router/sql/protocol/gtid.hpp"

#include "actors/base/text.hpp"

#include <algorithm>
#include <iterator>
#include <limits>
#include <system_error>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

/// Reads a number and the character after it.
template <class Number>
bool take(std::string_view& text, Number& result) {
  const auto number = take_number<Number>(text);
  result = number.value_or(0);
  text.remove_prefix(text.empty() ? 0 : 1);
  return number.has_value();
}

constexpr std::size_t uuid_text_bytes = 36;
constexpr std::size_t gtid_tag_bytes_max = 32;

/// Removes the text up to the next `mark`, and returns it without white space.
std::string_view take_gtid_field(std::string_view& text, char mark) {
  const auto result = text.substr(0, text.find(mark));
  text.remove_prefix(std::min(text.size(), result.size() + 1));
  return trimmed(result, " \t\r\n");
}

std::optional<std::array<std::uint64_t, 2>> server_uuid_in(std::string_view text) {
  if (
    text.size() != uuid_text_bytes || text[8] != '-' || text[13] != '-' || text[18] != '-'
    || text[23] != '-')
    return std::nullopt;
  const auto a = parse_number<std::uint64_t>(text.substr(0, 8), 16);
  const auto b = parse_number<std::uint64_t>(text.substr(9, 4), 16);
  const auto c = parse_number<std::uint64_t>(text.substr(14, 4), 16);
  const auto d = parse_number<std::uint64_t>(text.substr(19, 4), 16);
  const auto e = parse_number<std::uint64_t>(text.substr(24), 16);
  if (!a || !b || !c || !d || !e)
    return std::nullopt;
  return std::array{*a << 32 | *b << 16 | *c, *d << 48 | *e};
}

/// In lower case, as servers write it.
std::optional<std::string> gtid_tag_in(std::string_view text) {
  const auto is_name
    = std::ranges::all_of(text, [](char x) { return x == '_' || is_alnum(x); });
  if (!is_name || text.empty() || text.size() > gtid_tag_bytes_max)
    return std::nullopt;
  return lower_case(text);
}

} // namespace

gtid_set::gtid_set(std::string_view text) {
  while (!text.empty()) {
    const auto before = intervals_.size();
    if (!read_part(take_gtid_field(text, ',')))
      intervals_.resize(before);
  }
  std::sort(intervals_.begin(), intervals_.end());
  join(false);
}

bool gtid_set::read_part(std::string_view text) {
  constexpr auto number_max = std::uint64_t{std::numeric_limits<std::int64_t>::max()};
  const auto uuid = server_uuid_in(take_gtid_field(text, ':'));
  if (!uuid)
    return false;
  auto from = source{*uuid, {}};
  while (!text.empty()) {
    auto field = take_gtid_field(text, ':');
    if (field.empty() || !is_digit(field.front())) {
      auto tag = gtid_tag_in(field);
      if (!tag)
        return false;
      from.tag = std::move(*tag);
      continue;
    }
    const auto is_range = field.find('-') != std::string_view::npos;
    const auto first = parse_number<std::uint64_t>(take_gtid_field(field, '-'), 10);
    const auto last = is_range ? parse_number<std::uint64_t>(field, 10) : first;
    if (!first || !last || *first == 0 || *last < *first || *last > number_max)
      return false;
    intervals_.push_back({from, *first, *last});
  }
  return true;
}

/// @pre the intervals are sorted.
void gtid_set::join(bool fills_gaps) {
  auto count = std::size_t{0};
  for (std::size_t i = 0; i < intervals_.size(); ++i) {
    auto& next = intervals_[i];
    auto* former = count > 0 ? &intervals_[count - 1] : nullptr;
    if (
      former != nullptr && former->from == next.from
      && (fills_gaps || next.first <= former->last + 1))
      former->last = std::max(former->last, next.last);
    else if (count++ != i)
      intervals_[count - 1] = std::move(next);
  }
  intervals_.resize(count);
}

bool gtid_set::covers(const gtid_set& other) const {
  auto own = intervals_.begin();
  for (const auto& x : other.intervals_) {
    while (own != intervals_.end()
           && (own->from < x.from || (own->from == x.from && own->last < x.first)))
      ++own;
    if (
      own == intervals_.end() || own->from != x.from || own->first > x.first
      || own->last < x.last)
      return false;
  }
  return true;
}

void gtid_set::add(const gtid_set& other) {
  if (covers(other))
    return;
  auto both = std::vector<interval>{};
  both.reserve(intervals_.size() + other.intervals_.size());
  std::merge(
    intervals_.begin(), intervals_.end(), other.intervals_.begin(),
    other.intervals_.end(), std::back_inserter(both));
  intervals_ = std::move(both);
  join(false);
}

void gtid_set::fill_gaps() { join(true); }

std::string to_string(const gtid_set& x) {
  auto result = std::string{};
  auto out = std::back_inserter(result);
  const gtid_set::source* former = nullptr;
  for (const auto& [from, first, last] : x.intervals_) {
    const auto is_new = former == nullptr || former->uuid != from.uuid;
    if (is_new)
      fmt::format_to(
        out, "{}{:08x}-{:04x}-{:04x}-{:04x}-{:012x}", former == nullptr ? "" : ",",
        from.uuid[0] >> 32, from.uuid[0] >> 16 & 0xffff, from.uuid[0] & 0xffff,
        from.uuid[1] >> 48, from.uuid[1] & 0xffff'ffff'ffff);
    if (!from.tag.empty() && (is_new || former->tag != from.tag))
      fmt::format_to(out, ":{}", from.tag);
    fmt::format_to(out, ":{}", first);
    if (last != first)
      fmt::format_to(out, "-{}", last);
    former = &from;
  }
  return result;
}

position::position(std::string_view text) {
  if (text.find(':') != std::string_view::npos) {
    set_ = gtid_set{text};
    return;
  }
  while (!text.empty()) {
    const auto count = std::min(text.size(), text.find(','));
    auto one = text.substr(0, count);
    text.remove_prefix(std::min(text.size(), count + 1));
    auto domain = std::uint32_t{0};
    auto last = transaction{};
    if (take(one, domain) && take(one, last.server) && take(one, last.number))
      last_[domain] = last;
  }
}

bool position::covers(const position& other) const {
  if (!other.set_.empty() && !set_.covers(other.set_))
    return false;
  return std::ranges::all_of(other.last_, [this](const auto& x) {
    const auto own = last_.find(x.first);
    return own != last_.end() && own->second.number >= x.second.number;
  });
}

std::optional<std::uint32_t> position::domain_beyond(const position& other) const {
  for (const auto& x : last_)
    if (!other.last_.contains(x.first))
      return x.first;
  return std::nullopt;
}

void position::add(const position& other) {
  for (const auto& [domain, x] : other.last_) {
    auto& own = last_[domain];
    if (x.number >= own.number)
      own = x;
  }
  if (!other.set_.empty())
    set_.add(other.set_);
}

void position::demand(const position& other) {
  add(other);
  if (!set_.empty())
    set_.fill_gaps();
}

std::string to_string(const position& x) {
  auto result = to_string(x.set_);
  for (const auto& [domain, last] : x.last_)
    result += (result.empty() ? "" : ",") + std::to_string(domain) + '-'
              + std::to_string(last.server) + '-' + std::to_string(last.number);
  return result;
}

} // namespace troupe::sql

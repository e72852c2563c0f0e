#include "router/sql/protocol/gtid.hpp"

#include "actors/base/text.hpp"

#include <algorithm>
#include <charconv>
#include <system_error>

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

} // namespace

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

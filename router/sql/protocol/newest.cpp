#include "router/sql/protocol/newest.hpp"

#include "router/sql/protocol/table.hpp"

#include <chrono>

namespace troupe::sql {

namespace {

// After a wrong guess a read is repeated. These bound the share of such reads.
constexpr std::size_t steady_repeats_min = 16;
constexpr auto steady_age_max = std::chrono::milliseconds{50};

std::optional<position> newest_in(std::string_view answer) {
  const auto rows = read_sql_rows(answer);
  const auto text = rows && !rows->empty() ? value_of(rows->front(), "p") : std::string{};
  if (!text.starts_with("0;") && !text.starts_with("OFF;"))
    return std::nullopt;
  const auto both = std::string_view{text}.substr(text.find(';') + 1);
  const auto gap = both.find(';');
  auto result = position{both.substr(0, gap)};
  result.add(position{both.substr(gap + 1)});
  return result;
}

} // namespace

const position* newest::read(std::string_view answer, time_point now) {
  read_at_ = now;
  if (answer != answer_) {
    answer_ = answer;
    position_ = newest_in(answer);
    repeats_ = 0;
  } else {
    ++repeats_;
  }
  return position_ ? &*position_ : nullptr;
}

const position* newest::steady(time_point now) const {
  const auto is_steady
    = repeats_ >= steady_repeats_min && now - read_at_ <= steady_age_max;
  return position_ && is_steady ? &*position_ : nullptr;
}

} // namespace troupe::sql

#include "router/front/routes/access_line.hpp"

#include "actors/base/text.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>

namespace troupe::router::front {

namespace {

constexpr auto refused_line_bytes_max = std::size_t{1} << 10U;

/// Bytes above 127 stay if `keeps_utf8`.
void append_escaped(std::string_view text, bool keeps_utf8, std::string& result) {
  constexpr auto digits = std::string_view{"0123456789ABCDEF"};
  const auto is_special = [&](unsigned char x) {
    return x < ' ' || x == '"' || x == '\\' || x == 127 || (x > 127 && !keeps_utf8);
  };
  for (;;) {
    const auto count
      = static_cast<std::size_t>(std::ranges::find_if(text, is_special) - text.begin());
    result += text.substr(0, count);
    if (count == text.size())
      return;
    const auto x = static_cast<unsigned char>(text[count]);
    if (x == '"' || x == '\\')
      result.append({'\\', text[count]});
    else
      result.append({'\\', 'x', digits[x / 16], digits[x % 16]});
    text.remove_prefix(count + 1);
  }
}

void append_quoted(std::string_view text, std::string& result) {
  result += " \"";
  append_escaped(text.empty() ? "-" : text, true, result);
  result += '"';
}

void append_number(std::uint64_t x, std::size_t digits_min, std::string& result) {
  auto text = std::array<char, 20>{};
  const auto end = std::to_chars(text.data(), text.data() + text.size(), x).ptr;
  const auto count = static_cast<std::size_t>(end - text.data());
  result.append(digits_min - std::min(digits_min, count), '0').append(text.data(), count);
}

} // namespace

access_subject::access_subject(const request_head& head) {
  auto referrer = std::string_view{};
  auto agent = std::string_view{};
  for (const auto& x : head.fields) {
    if (x.name.size() == 7 && equals_ignoring_case(x.name, "referer"))
      referrer = x.value;
    else if (x.name.size() == 10 && equals_ignoring_case(x.name, "user-agent"))
      agent = x.value;
  }
  text_.reserve(head.target.size() + referrer.size() + agent.size() + 32);
  text_.append(head.method).append(" ");
  append_escaped(head.target, true, text_);
  text_ += head.is_http2 ? " HTTP/2.0" : head.is_1_0 ? " HTTP/1.0" : " HTTP/1.1";
  request_bytes_ = text_.size();
  append_quoted(referrer, text_);
  append_quoted(agent, text_);
}

access_subject::access_subject(std::string_view first_line) {
  append_escaped(first_line.substr(0, refused_line_bytes_max), false, text_);
  request_bytes_ = text_.size();
  text_ += R"( "-" "-")";
}

std::string_view access_clock::text_of(wall_point x) {
  using namespace std::chrono;
  const auto since = x.time_since_epoch();
  const auto second = duration_cast<seconds>(since).count();
  if (second == second_)
    return text_;
  second_ = second;
  constexpr auto months = std::string_view{"JanFebMarAprMayJunJulAugSepOctNovDec"};
  const auto day = floor<days>(since);
  const auto date = year_month_day{sys_days{day}};
  const auto time = hh_mm_ss{floor<seconds>(since - day)};
  text_.clear();
  append_number(unsigned{date.day()}, 2, text_);
  text_.append("/")
    .append(months.substr(std::size_t{3} * (unsigned{date.month()} - 1), 3))
    .append("/");
  append_number(static_cast<std::uint64_t>(int{date.year()}), 4, text_);
  for (const auto part :
       {time.hours().count(), time.minutes().count(), time.seconds().count()}) {
    text_ += ':';
    append_number(static_cast<std::uint64_t>(part), 2, text_);
  }
  text_ += " +0000";
  return text_;
}

void append_access_line(
  std::string_view client, std::string_view time, const access_subject& subject,
  const access_result& result, std::string& log) {
  log.append(client).append(" - - [").append(time).append("] \"");
  log.append(subject.request().empty() ? "-" : subject.request()).append("\" ");
  append_number(result.status, 3, log);
  log += ' ';
  append_number(result.body_bytes, 1, log);
  log.append(subject.agent()).append(" ");
  const auto milliseconds = static_cast<std::uint64_t>(
    std::chrono::duration_cast<std::chrono::milliseconds>(result.took).count());
  append_number(milliseconds / 1'000, 1, log);
  log += '.';
  append_number(milliseconds % 1'000, 3, log);
  log.append(" ").append(result.server.empty() ? "-" : result.server);
  log.append(" ").append(result.trace.empty() ? "-" : result.trace).append("\n");
}

} // namespace troupe::router::front

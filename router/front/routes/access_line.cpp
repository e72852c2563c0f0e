#include "router/front/routes/access_line.hpp"

#include "actors/base/text.hpp"
#include "router/http/date.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::front {

namespace {

constexpr auto refused_line_bytes_max = std::size_t{1} << 10U;

/// Bytes above 127 stay if `keeps_utf8`.
void append_escaped(std::string_view text, bool keeps_utf8, std::string& result) {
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
      result += fmt::format("\\x{:02X}", x);
    text.remove_prefix(count + 1);
  }
}

void append_quoted(std::string_view text, std::string& result) {
  result += " \"";
  append_escaped(text.empty() ? "-" : text, true, result);
  result += '"';
}

void append_number(std::uint64_t x, std::size_t digits_min, std::string& result) {
  const auto text = fmt::format_int{x};
  result.append(digits_min - std::min(digits_min, text.size()), '0');
  result.append(text.data(), text.size());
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
  const auto second = x.time_since_epoch() / std::chrono::seconds{1};
  if (std::exchange(second_, second) != second) {
    const auto date = split(http_date(x), ' '); // "Tue, 22 Dec 2026 09:30:00 GMT"
    text_ = fmt::format("{}/{}/{}:{} +0000", date[1], date[2], date[3], date[4]);
  }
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
  const auto milliseconds = static_cast<std::uint64_t>(to_milliseconds(result.took));
  append_number(milliseconds / 1'000, 1, log);
  log += '.';
  append_number(milliseconds % 1'000, 3, log);
  log.append(" ").append(result.server.empty() ? "-" : result.server);
  log.append(" ").append(result.trace.empty() ? "-" : result.trace).append("\n");
}

} // namespace troupe::router::front

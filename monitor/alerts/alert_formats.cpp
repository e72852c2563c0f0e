#include "monitor/alerts/alert_formats.hpp"

#include "actors/base/iso_time.hpp"
#include "actors/parts/command.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::monitor {

namespace {

std::string
alertmanager_entry(const notice& x, const std::string& cluster, wall_point valid_until) {
  using parts::json_text;
  const auto& what = x.about.what;
  const auto end = x.has_ended ? x.at : valid_until;
  // The two times may be from different clocks, and an end before the start is refused.
  const auto start = std::min(x.about.since, end);
  return fmt::format(
    R"({{"labels":{{"alertname":{},"cluster":{},"severity":{},"source":"troupe","subject":{}}},)"
    R"("annotations":{{"summary":{},"description":{},"id":"{}"}},"startsAt":"{}","endsAt":"{}"}})",
    json_text(condition_of(what)), json_text(cluster),
    json_text(severity_of(what.condition)), json_text(subject_of(what)),
    json_text(condition_of(what) + ", " + subject_of(what)), json_text(what.text),
    x.about.id, iso_time(start), iso_time(end));
}

/// Source: Slack, "Formatting text for app surfaces", on escaping.
std::string escaped_for_slack(std::string_view text) {
  auto result = std::string{};
  for (const auto c : text)
    if (c == '&')
      result += "&amp;";
    else if (c == '<')
      result += "&lt;";
    else if (c == '>')
      result += "&gt;";
    else
      result += c;
  return result;
}

} // namespace

std::string text_of_end(const alert& x) {
  return fmt::format(
    "alert {} is over: {}, {}", x.id, condition_of(x.what), subject_of(x.what));
}

std::string alertmanager_json(
  const std::vector<notice>& all, const std::string& cluster, wall_point valid_until) {
  auto result = std::string{"["};
  for (const auto& x : all)
    result
      += (result.size() > 1 ? "," : "") + alertmanager_entry(x, cluster, valid_until);
  return result + "]";
}

std::string slack_json(const notice& x, const std::string& cluster) {
  const auto text = x.has_ended
                      ? fmt::format("[resolved] {}: {}", cluster, text_of_end(x.about))
                      : fmt::format(
                        "[{}] {}: alert {}: {}", severity_of(x.about.what.condition),
                        cluster, x.about.id, x.about.what.text);
  return fmt::format(
    R"({{"text":{},"mrkdwn":false,"unfurl_links":false,"unfurl_media":false}})",
    parts::json_text(escaped_for_slack(text)));
}

} // namespace troupe::monitor

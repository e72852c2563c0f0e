#include "router/front/proxy/head_checks.hpp"

#include "actors/base/text.hpp"
#include "router/http/characters.hpp"

#include <algorithm>
#include <array>
#include <string_view>

namespace troupe::router::front {

namespace {

bool is_odd_host(std::string_view host) {
  const auto name = host.substr(0, host.find(':'));
  return name.empty() || name == "." || !is_host(host) || has_substring(host, "..");
}

/// For the host of a whole URL in the request line.
bool is_odd_authority(std::string_view host) {
  const auto text = lower_case(host);
  const auto end = text.starts_with('[')
                     ? text.find(']') + 1
                     : text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-");
  return is_odd_host(host)
         || (end < text.size() && (text[end] != ':' || text.find_first_not_of("0123456789", end + 1) != std::string_view::npos));
}

// For nginx, such a tab belongs to the value, so its conditions read another value than ours.
bool has_outer_tab(const http_field& x) {
  return x.line.find('\t') != std::string_view::npos
         && std::ranges::count(x.line, '\t') != std::ranges::count(x.value, '\t');
}

bool repeats_single_field(const request_head& x) {
  constexpr auto names = std::to_array<std::string_view>(
    {"content-range", "expect", "if-match", "if-modified-since", "if-none-match",
     "if-range", "if-unmodified-since"});
  return std::ranges::any_of(names, [&](std::string_view name) {
    return std::ranges::count_if(
             x.fields,
             [name](const http_field& y) { return equals_ignoring_case(y.name, name); })
           > 1;
  });
}

bool is_odd_head(const request_head& x) {
  const auto field = std::ranges::find(x.fields, field_id::host, &http_field::id);
  const auto has_field = field != x.fields.end();
  const auto has_url = has_field ? field->value.data() != x.host.data() : !x.host.empty();
  if (has_field && has_url && field->value != x.host)
    return true;
  return (has_field && is_odd_host(field->value)) || (has_url && is_odd_authority(x.host))
         || std::ranges::any_of(x.fields, has_outer_tab) || repeats_single_field(x);
}

} // namespace

unsigned status_of_unfit(const request_head& x, const front::config& config) {
  const auto line_bytes_max = config.header_line_max.bytes;
  // The front would check the first login, and a server might use the last.
  auto login_count = 0;
  for (const auto& field : x.fields)
    if (
      (line_bytes_max > 0 && field.line.size() > line_bytes_max)
      || (equals_ignoring_case(field.name, "authorization") && ++login_count > 1))
      return 400;
  if (config.strict_heads && is_odd_head(x))
    return 400;
  return x.method == "CONNECT" ? 405 : 0;
}

} // namespace troupe::router::front

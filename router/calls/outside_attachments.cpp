#include "router/calls/outside_attachments.hpp"

#include "actors/base/text.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>

#include <fmt/format.h>

namespace troupe::router {

namespace {

bool is_attachment_name(std::string_view text) {
  return !text.empty() && text.size() <= attachment_name_bytes_max
         && std::ranges::all_of(
           text, [](char x) { return is_alnum(x) || x == '.' || x == '_' || x == '-'; });
}

// Other bytes could not travel to other nodes.
bool is_attachment_value(std::string_view text) {
  while (!text.empty()) {
    const auto size = utf8_size(text);
    if (size == 0)
      return false;
    text.remove_prefix(size);
  }
  return true;
}

// The error travels as UTF-8, whatever the client has sent.
std::string shown_attachment_name(std::string_view name) {
  auto result = std::string{name.substr(0, attachment_name_bytes_max)};
  std::ranges::replace_if(
    result, [](char x) { return x < ' ' || x > '~'; }, '?');
  return result;
}

} // namespace

bool is_reserved_attachment(std::string_view name) {
  const auto lower = lower_case(name);
  return lower == caller_attachment || lower == "job-run"
         || lower == client_address_attachment || lower.starts_with("troupe-")
         || lower.starts_with("troupe.") || has_substring(lower, " ");
}

error check_outside_attachments(const attachments& x) {
  if (x.size() > attachments_max)
    return fail(
      ec::too_large,
      fmt::format(
        "a call has at most {} attachments, not {}", attachments_max, x.size()));
  auto bytes = std::size_t{0};
  for (const auto& [name, value] : x) {
    if (!is_attachment_name(name))
      return fail(
        ec::invalid_argument,
        fmt::format(
          "'{}' cannot be the name of an attachment; use up to {} letters, digits, '.', "
          "'_' and '-'",
          shown_attachment_name(name), attachment_name_bytes_max));
    if (is_reserved_attachment(name))
      return fail(
        ec::invalid_argument,
        fmt::format("only nodes can set the attachment '{}'; use another name", name));
    if (!is_attachment_value(value))
      return fail(
        ec::invalid_argument,
        fmt::format(
          "the attachment '{}' is not UTF-8; encode it, such as in Base64", name));
    bytes += name.size() + value.size();
  }
  if (bytes > attachments_bytes_max)
    return fail(
      ec::too_large,
      fmt::format(
        "the attachments of a call have at most {} bytes, not {}; put large "
        "values into the request",
        attachments_bytes_max, bytes));
  return {};
}

error add_attachment(attachments& to, std::string_view name, std::string_view value) {
  if (to.emplace(name, value).second)
    return {};
  return fail(
    ec::invalid_argument,
    fmt::format("the attachment '{}' is given twice", shown_attachment_name(name)));
}

expected<attachments> parse_attachments(std::string_view text) {
  auto result = attachments{};
  auto last = std::string{};
  for (const auto& part : split(text, ',')) {
    const auto sign = part.find('=');
    if (sign == std::string::npos && result.empty())
      return fail(
        ec::invalid_argument,
        "write attachments as NAME=VALUE, with commas between them");
    if (sign == std::string::npos) {
      result[last] += ',' + part;
      continue;
    }
    last = part.substr(0, sign);
    if (
      auto wrong = add_attachment(result, last, std::string_view{part}.substr(sign + 1)))
      return wrong;
  }
  return result;
}

error check_outside_deadline(duration x) {
  return x > duration::zero()
           ? error{}
           : fail(ec::invalid_argument, "the deadline of a call must be above zero");
}

// The Connect protocol allows ten digits. That many milliseconds fit into a `duration`.
expected<duration> parse_deadline_ms(std::string_view text, std::string_view what) {
  constexpr auto digits_max = std::size_t{10};
  const auto count = parse_number<std::int64_t>(text).value_or(0);
  if (count <= 0 || text.size() > digits_max)
    return fail(
      ec::invalid_argument,
      fmt::format("{} must be a number of milliseconds above zero, such as 4000", what));
  return duration{std::chrono::milliseconds{count}};
}

} // namespace troupe::router

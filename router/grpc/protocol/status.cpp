#include "router/grpc/protocol/status.hpp"

#include "actors/base/encoding.hpp"
#include "actors/base/text.hpp"

#include <algorithm>
#include <array>

#include <fmt/format.h>

namespace troupe::router::grpc {

namespace {

constexpr auto code_names = std::to_array<std::string_view>(
  {"ok", "canceled", "unknown", "invalid_argument", "deadline_exceeded", "not_found",
   "already_exists", "permission_denied", "resource_exhausted", "failed_precondition",
   "aborted", "out_of_range", "unimplemented", "internal", "unavailable", "data_loss",
   "unauthenticated"});

struct code_pair {
  ec ours;
  grpc_code theirs;
};

constexpr auto equal_codes = std::to_array<code_pair>({
  {ec::invalid_argument, grpc_code::invalid_argument},
  {ec::not_found, grpc_code::not_found},
  {ec::already_exists, grpc_code::already_exists},
  {ec::deadline_exceeded, grpc_code::deadline_exceeded},
  {ec::cancelled, grpc_code::cancelled},
  {ec::internal, grpc_code::internal},
  {ec::unauthorized, grpc_code::permission_denied},
  {ec::wrong_state, grpc_code::failed_precondition},
});

grpc_code grpc_code_of(ec x) {
  switch (x) {
    case ec::busy:
    case ec::unreachable:
    case ec::stopping:
    case ec::provider_limit:
    case ec::consumer_limit:
    case ec::caller_limit:
      return grpc_code::unavailable;
    case ec::
      link_lost: // Retry policies repeat `unavailable`, and this call may have run.
      return grpc_code::unknown;
    case ec::malformed:
      return grpc_code::invalid_argument;
    case ec::too_large:
      return grpc_code::resource_exhausted;
    case ec::app_failed:
      return grpc_code::failed_precondition;
    case ec::corrupt:
      return grpc_code::data_loss;
    default:
      const auto found = std::ranges::find(equal_codes, x, &code_pair::ours);
      return found != equal_codes.end() ? found->theirs : grpc_code::internal;
  }
}

} // namespace

std::string_view to_string(grpc_code x) {
  return code_names.at(static_cast<std::size_t>(x));
}

grpc_code parse_grpc_code(std::string_view digits) {
  const auto number = parse_number<unsigned>(digits);
  return number && *number < code_names.size() ? static_cast<grpc_code>(*number)
                                               : grpc_code::unknown;
}

grpc_code code_of_http(unsigned status) {
  switch (status) {
    case 400:
      return grpc_code::internal;
    case 401:
      return grpc_code::unauthenticated;
    case 403:
      return grpc_code::permission_denied;
    case 404:
      return grpc_code::unimplemented;
    case 429:
    case 502:
    case 503:
    case 504:
      return grpc_code::unavailable;
    default:
      return grpc_code::unknown;
  }
}

status grpc_status_of(const error& why) {
  if (!why)
    return {};
  const auto code = code_of(why);
  return {
    grpc_code_of(code), sentence_of(why),
    code == ec::app_failed ? subject_of(why) : std::string{to_string(code)}};
}

error error_of(const status& x) {
  if (x.code == grpc_code::ok)
    return {};
  if (x.code == grpc_code::unavailable)
    return fail(ec::link_lost, x.message);
  if (x.code == grpc_code::unknown) // What servers answer when a handler throws.
    return fail(ec::internal, x.message);
  if (
    x.code == grpc_code::failed_precondition && !x.troupe_code.empty()
    && x.troupe_code != to_string(ec::wrong_state))
    return fail(ec::app_failed, x.message, x.troupe_code);
  const auto found = std::ranges::find(equal_codes, x.code, &code_pair::theirs);
  return found != equal_codes.end()
           ? fail(found->ours, x.message)
           : fail(ec::app_failed, x.message, std::string{to_string(x.code)});
}

std::string encode_grpc_text(std::string_view text) {
  auto result = std::string{};
  for (const auto& x : text) {
    const auto is_at_end
      = &x == &text.front() || &x == &text.back(); // HTTP drops blanks there.
    if (x < ' ' || x > '~' || x == '%' || (x == ' ' && is_at_end))
      result += fmt::format("%{:02X}", static_cast<unsigned char>(x));
    else
      result += x;
  }
  return result;
}

std::string decode_grpc_text(std::string_view field) {
  auto result = percent_decode_leniently(field);
  for (auto i = std::size_t{0}; i < result.size();)
    if (const auto size = utf8_size(std::string_view{result}.substr(i)); size > 0)
      i += size;
    else
      result[i++] = '?';
  return result;
}

} // namespace troupe::router::grpc

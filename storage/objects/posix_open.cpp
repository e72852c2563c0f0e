// Gives the stores what they need from the process: variables, files and time.
#include "actors/base/saved_text.hpp"
#include "storage/objects/object_store.hpp"
#include "storage/objects/posix_folder_store.hpp"
#include "storage/objects/s3_store.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <thread>
#include <utility>

namespace troupe::storage {

namespace {

std::string process_variable(const char* name) {
  const auto* value = std::getenv(name);
  return value != nullptr ? bare_value(value) : std::string{};
}

expected<s3_credentials> find_credentials(std::string path) {
  constexpr auto file_bytes_max = std::size_t{1} << 20;
  if (path.empty() && !process_variable("AWS_ACCESS_KEY_ID").empty())
    return s3_credentials_of(process_variable);
  if (path.empty())
    path = process_variable("AWS_SHARED_CREDENTIALS_FILE");
  if (path.empty())
    return fail(
      ec::invalid_config, "S3 needs credentials: name a file with them, or set "
                          "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  const auto text = read_at_most(path, file_bytes_max);
  if (!text)
    return fail(
      ec::invalid_config, "the credentials of S3: " + sentence_of(text.error()));
  const auto profile = process_variable("AWS_PROFILE");
  return parse_s3_credentials(*text, path, profile.empty() ? "default" : profile);
}

void pause_unless(
  const actors::cancellation& is_cancelled, std::chrono::milliseconds left) {
  constexpr auto step = std::chrono::milliseconds{100};
  for (; left.count() > 0 && !(is_cancelled && is_cancelled()); left -= step)
    std::this_thread::sleep_for(std::min(left, step));
}

} // namespace

expected<std::unique_ptr<object_store>>
open_object_store(const object_store_settings& x, actors::cancellation is_cancelled) {
  constexpr auto ca_bytes_max = std::size_t{16} << 20;
  if (auto why = check_form(x))
    return why;
  if (!is_url(x.location))
    return make_folder_store(x.location);
  auto place = s3_place_of(x, process_variable);
  if (!place)
    return place.error();
  auto first = find_credentials(x.credentials_file);
  if (!first)
    return first.error();
  auto access = s3_access{
    .place = std::move(*place),
    .ca_file = x.ca_file.empty() ? process_variable("AWS_CA_BUNDLE") : x.ca_file,
    .timeout = x.timeout,
    .retry_for = x.retry_for,
    .attempts_max = x.attempts_max,
    .on_retry = x.on_retry,
    .is_cancelled = is_cancelled,
    .now = [] { return time_point{std::chrono::steady_clock::now().time_since_epoch()}; },
    .jitter = random_source{entropy_seed()}};
  if (!access.ca_file.empty()) {
    const auto text = read_at_most(access.ca_file, ca_bytes_max);
    if (const auto why = text ? refuse_utf16(*text, access.ca_file) : text.error())
      return fail(ec::invalid_config, "the CA file of S3: " + sentence_of(why));
  }
  // A file that is being replaced, or a pipe, leaves the last credentials in use.
  access.credentials = [path = x.credentials_file, last = std::move(*first)]() mutable {
    if (auto ignored = std::error_code{};
        path.empty() || std::filesystem::is_regular_file(path, ignored))
      if (auto present = find_credentials(path))
        last = std::move(*present);
    return last;
  };
  access.pause = [cancelled = std::move(is_cancelled)](std::chrono::milliseconds time) {
    pause_unless(cancelled, time);
  };
  return make_s3_store(std::move(access), actors::make_web_client());
}

} // namespace troupe::storage

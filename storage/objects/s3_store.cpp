#include "storage/objects/s3_store.hpp"

#include "actors/base/backoff.hpp"
#include "actors/base/containers.hpp"
#include "storage/objects/s3_signature.hpp"
#include "storage/objects/s3_xml.hpp"
#include "storage/objects/sha256.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include <fmt/format.h>

namespace troupe::storage {

namespace {

using namespace std::chrono_literals;

/// A server that sends empty pages for ever must not keep a listing going.
constexpr auto s3_pages_max = 20'000;

std::string_view remedy_for(const s3_refusal& x, int status) {
  if (x.code == "NoSuchBucket")
    return "; create the bucket first";
  if (x.code == "RequestTimeTooSkewed")
    return "; correct the clock of this machine";
  if (x.code == "AuthorizationHeaderMalformed" || (status >= 300 && status < 400))
    return "; check the region and the endpoint";
  if (status == 401 || status == 403 || x.code == "ExpiredToken")
    return "; check the credentials and their permissions";
  return x.code.empty() && status < 500 ? "; check the endpoint" : "";
}

/// Whether only a person can end the refusal. Stores and proxies have many ways to report an outage,
/// so all others count as passing.
bool is_final(const s3_refusal& x, int status) {
  constexpr auto statuses = std::array{301, 401, 403, 405, 413, 501};
  constexpr auto codes = std::to_array<std::string_view>(
    {"AuthorizationHeaderMalformed", "IllegalLocationConstraintException",
     "InvalidArgument", "InvalidBucketName", "InvalidRequest", "InvalidToken",
     "NoSuchBucket"});
  return has_element(statuses, status) || has_element(codes, x.code)
         || x.code == "KMS.NotFoundException" || x.code == "KMS.DisabledException";
}

/// Uses only code and message: the other elements can have the session token.
error refusal_of(const actors::web_response& x) {
  constexpr auto text_bytes_max = std::size_t{300};
  const auto refusal = parse_s3_refusal(x.body);
  auto text = fmt::format("the store answers {}", x.status);
  if (!refusal.code.empty())
    text
      += fmt::format(" {} ({})", refusal.code, refusal.message).substr(0, text_bytes_max);
  std::ranges::replace_if(
    text, [](unsigned char y) { return y < ' ' || y > '~'; }, '?');
  text += remedy_for(refusal, x.status);
  if (refusal.code == "NoSuchKey")
    return fail(ec::not_found, text);
  if (!is_final(refusal, x.status))
    return fail(ec::busy, text);
  return fail(
    x.status == 401 || x.status == 403 ? ec::unauthorized : ec::wrong_state, text);
}

bool may_pass(const error& why) {
  return why == ec::busy || why == ec::unreachable || why == ec::link_lost
         || why == ec::deadline_exceeded || why == ec::malformed;
}

class s3_store final : public object_store {
public:
  s3_store(s3_access access, std::unique_ptr<actors::web_client> client)
      : access_{std::move(access)}, client_{std::move(client)} {}

  error put(const std::string& name, std::string_view bytes) override {
    const auto reply = ask("PUT", access_.place.object_url(name), bytes);
    return reply ? error{} : about("write", name, reply.error());
  }

  expected<std::string> get(const std::string& name) override {
    auto reply = ask("GET", access_.place.object_url(name));
    if (!reply)
      return about("read", name, reply.error());
    return reply;
  }

  error remove(const std::string& name) override {
    const auto reply = ask("DELETE", access_.place.object_url(name));
    return reply || reply.error() == ec::not_found ? error{}
                                                   : about("remove", name, reply.error());
  }

  expected<std::vector<listed_object>> list(const std::string& folder) override {
    auto all = list_all({{"prefix", access_.place.prefix + folder + "/"}});
    if (!all)
      return about("list", folder, all.error());
    auto result = std::vector<listed_object>{};
    for (const auto& x : all->objects)
      // Some tools make an empty object for each folder.
      if (
        x.name.starts_with(access_.place.prefix + folder + "/") && !x.name.ends_with('/'))
        result.push_back({x.name.substr(access_.place.prefix.size()), x.bytes});
    std::ranges::sort(result, {}, &listed_object::name);
    return result;
  }

  expected<std::vector<std::string>> top_folders() override {
    const auto& prefix = access_.place.prefix;
    const auto all = list_all({{"delimiter", "/"}, {"prefix", prefix}});
    if (!all)
      return about("list", "", all.error());
    auto result = std::vector<std::string>{};
    for (const auto& x : all->common_prefixes)
      if (x.size() > prefix.size() + 1)
        result.push_back(x.substr(prefix.size(), x.size() - prefix.size() - 1));
    std::ranges::sort(result);
    return result;
  }

  [[nodiscard]] std::string location() const override { return access_.place.location(); }

private:
  [[nodiscard]] error
  about(const char* verb, const std::string& name, const error& why) const {
    return fail(
      code_of(why), fmt::format(
                      "cannot {} {}/{} at {}: {}", verb, location(), name,
                      access_.place.origin, sentence_of(why)));
  }

  expected<s3_page> list_all(std::map<std::string, std::string> query) {
    auto result = s3_page{};
    query["list-type"] = "2";
    for (auto count = 0; count < s3_pages_max; ++count) {
      const auto page = with_retries<s3_page>([&]() -> expected<s3_page> {
        const auto reply
          = ask_once("GET", access_.place.bucket_url(query), {}, sha256_of(""));
        if (!reply)
          return reply.error();
        if (
          auto whole
          = parse_s3_page(*reply)) // AWS may cut a listing short after "200 OK".
          return std::move(*whole);
        return fail(ec::malformed, "the answer is no listing of S3; check the endpoint");
      });
      if (!page)
        return page.error();
      result.objects.insert(
        result.objects.end(), page->objects.begin(), page->objects.end());
      result.common_prefixes.insert(
        result.common_prefixes.end(), page->common_prefixes.begin(),
        page->common_prefixes.end());
      if (result.objects.size() + result.common_prefixes.size() > listed_objects_max)
        return fail(ec::too_large, "there are too many objects");
      if (page->next_token.empty())
        return result;
      if (
        std::exchange(query["continuation-token"], page->next_token) == page->next_token)
        break;
    }
    return fail(ec::malformed, "the listing does not end");
  }

  /// Each request of this store may be executed twice.
  expected<std::string>
  ask(const char* method, const std::string& url, std::string_view body = {}) {
    const auto checksum = sha256_of(body);
    return with_retries<std::string>(
      [&] { return ask_once(method, url, body, checksum); });
  }

  template <class T>
  expected<T> with_retries(const std::function<expected<T>()>& request) {
    auto pauses = backoff{250ms, 5s};
    for (auto attempt = 1;; ++attempt) {
      auto reply = request();
      if (reply || !may_pass(reply.error())) {
        fails_since_.reset();
        return reply;
      }
      const auto now = access_.now();
      fails_since_ = fails_since_.value_or(now);
      if (
        access_.attempts_max > 0 ? attempt >= access_.attempts_max
                                 : now - *fails_since_ >= access_.retry_for)
        return fail(
          code_of(reply.error()),
          fmt::format("{} (attempt {})", sentence_of(reply.error()), attempt));
      if (attempt == 1 && access_.on_retry)
        access_.on_retry(
          fmt::format("{}: {}", access_.place.origin, sentence_of(reply.error())));
      const auto pause = pauses.next();
      access_.pause(std::chrono::ceil<std::chrono::milliseconds>(
        access_.jitter.between(pause, 2 * pause)));
    }
  }

  expected<std::string> ask_once(
    const char* method, const std::string& url, std::string_view body,
    const std::string& checksum) {
    const auto credentials = access_.credentials();
    if (!credentials)
      return credentials.error();
    auto request = actors::web_request{
      .method = method,
      .url = url,
      .body = body,
      .ca_file = access_.ca_file,
      .deadline = 20 * access_.timeout,
      .silence_max = access_.timeout,
      .response_bytes_max = object_bytes_max,
      .is_cancelled = access_.is_cancelled};
    if (request.method == "PUT")
      complete_write(request);
    sign_s3_request(
      request, checksum, *credentials, access_.place.region, access_.wall_time());
    auto response = client_->send(request);
    if (!response && response.error() == ec::unauthorized)
      return fail(
        ec::unauthorized,
        sentence_of(response.error()) + "; name the store's authority in a CA file");
    if (!response)
      return response.error();
    if (response->status == 200 || response->status == 204)
      return std::move(response->body);
    if (access_.on_expiry && parse_s3_refusal(response->body).code == "ExpiredToken")
      access_.on_expiry();
    return refusal_of(*response);
  }

  /// S3 refuses the headers of encryption in a read.
  void complete_write(actors::web_request& x) const {
    x.headers.emplace_back("content-type: application/octet-stream");
    // A bucket with Object Lock refuses a write without it.
    if (const auto md5 = content_md5_of(x.body); !md5.empty())
      x.headers.push_back("content-md5: " + md5);
    const auto& place = access_.place;
    if (!place.encryption.empty())
      x.headers.push_back("x-amz-server-side-encryption: " + place.encryption);
    if (!place.kms_key.empty())
      x.headers.push_back(
        "x-amz-server-side-encryption-aws-kms-key-id: " + place.kms_key);
  }

  s3_access access_;
  std::unique_ptr<actors::web_client> client_;

  // Of all requests, so that the clean-up after a failure does not wait as long again.
  std::optional<time_point> fails_since_;
};

} // namespace

std::unique_ptr<object_store>
make_s3_store(s3_access access, std::unique_ptr<actors::web_client> client) {
  return std::make_unique<s3_store>(std::move(access), std::move(client));
}

} // namespace troupe::storage

// `web_client` by libcurl.
#include "actors/base/text.hpp"
#include "actors/fetch/libcurl.hpp"
#include "actors/fetch/web_client.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

namespace troupe::actors {

namespace {

/// What the callbacks of one request share.
struct curl_transfer {
  const web_request* request;
  std::string body{};
  bool is_too_large = false;
};

std::size_t take_bytes(char* bytes, std::size_t, std::size_t count, void* context) {
  auto& transfer = *static_cast<curl_transfer*>(context);
  transfer.is_too_large
    = transfer.body.size() + count > transfer.request->response_bytes_max;
  if (transfer.is_too_large)
    return 0;
  transfer.body.append(bytes, count);
  return count;
}

int ask_whether_to_end(void* context, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  const auto& is_cancelled = static_cast<curl_transfer*>(context)->request->is_cancelled;
  return is_cancelled && is_cancelled() ? 1 : 0;
}

bool is_on_loopback(const std::string& url) {
  const auto parsed = std::unique_ptr<CURLU, decltype(&curl_url_cleanup)>{
    libcurl().url(), libcurl().url_cleanup};
  char* found = nullptr;
  if (
    libcurl().url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) != CURLUE_OK
    || libcurl().url_get(parsed.get(), CURLUPART_HOST, &found, 0) != CURLUE_OK)
    return false;
  const auto host = std::string{found};
  libcurl().free(found);
  return host == "localhost" || host.ends_with(".localhost") || host == "[::1]"
         || (host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string::npos);
}

/// libcurl limits the size of a head.
std::map<std::string, std::string> response_fields_of(CURL* handle) {
  auto result = std::map<std::string, std::string>{};
  for (curl_header* x = nullptr;
       (x = libcurl().easy_nextheader(handle, CURLH_HEADER, -1, x)) != nullptr;)
    result.insert_or_assign(lower_case(x->name), x->value);
  return result;
}

ec code_of_curl(CURLcode x) {
  switch (x) {
    case CURLE_COULDNT_RESOLVE_PROXY:
    case CURLE_COULDNT_RESOLVE_HOST:
    case CURLE_COULDNT_CONNECT:
    case CURLE_SSL_CONNECT_ERROR:
      return ec::unreachable;
    case CURLE_OPERATION_TIMEDOUT:
      return ec::deadline_exceeded;
    case CURLE_ABORTED_BY_CALLBACK:
      return ec::cancelled;
    case CURLE_PEER_FAILED_VERIFICATION:
      return ec::unauthorized;
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_URL_MALFORMAT:
    case CURLE_BAD_FUNCTION_ARGUMENT:
    case CURLE_SSL_CACERT_BADFILE:
      return ec::invalid_argument;
    default:
      return ec::link_lost;
  }
}

class curl_client final : public web_client {
public:
  expected<web_response> send(const web_request& request) override {
    if (request.is_cancelled && request.is_cancelled())
      return fail(ec::cancelled, "the request was cancelled");
    if (handle_ == nullptr) {
      auto made = make_curl_handle();
      if (!made)
        return made.error();
      handle_ = std::move(*made);
    }
    for (const auto& x : request.headers)
      if (x.find_first_of("\r\n") != std::string::npos)
        return fail(ec::invalid_argument, "a header has a line break");
    const auto headers = make_curl_list(request.headers);
    auto* handle = handle_.get();
    auto transfer = curl_transfer{&request};
    auto reason = std::array<char, CURL_ERROR_SIZE>{};
    set_target(request);
    set_limits(request);
    set_curl_option(handle, CURLOPT_HTTPHEADER, headers.get());
    set_curl_option(handle, CURLOPT_ERRORBUFFER, reason.data());
    set_curl_option(handle, CURLOPT_WRITEFUNCTION, &take_bytes);
    set_curl_option(handle, CURLOPT_WRITEDATA, &transfer);
    set_curl_option(handle, CURLOPT_XFERINFOFUNCTION, &ask_whether_to_end);
    set_curl_option(handle, CURLOPT_XFERINFODATA, &transfer);
    set_curl_option(handle, CURLOPT_NOPROGRESS, 0L);
    const auto outcome = libcurl().easy_perform(handle);
    auto status = 0L;
    static_cast<void>(libcurl().easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status));
    auto fields = response_fields_of(handle);
    libcurl().easy_reset(
      handle); // Forgets the pointers to this frame, and keeps the connections.
    if (transfer.is_too_large)
      return fail(
        ec::too_large,
        fmt::format("the response has more than {} bytes", request.response_bytes_max));
    if (outcome == CURLE_ABORTED_BY_CALLBACK)
      return fail(ec::cancelled, "the request was cancelled");
    if (outcome != CURLE_OK)
      return fail(
        code_of_curl(outcome),
        reason[0] != '\0' ? reason.data() : libcurl().easy_strerror(outcome));
    return web_response{
      static_cast<int>(status), std::move(transfer.body), std::move(fields)};
  }

private:
  void set_target(const web_request& x) {
    auto* handle = handle_.get();
    set_curl_option(handle, CURLOPT_URL, x.url.c_str());
    set_curl_option(handle, CURLOPT_PROTOCOLS_STR, "http,https");
    set_curl_option(handle, CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
    set_curl_option(handle, CURLOPT_PATH_AS_IS, 1L);
    set_curl_option(handle, CURLOPT_USERAGENT, "troupe");
    if (is_on_loopback(x.url))
      set_curl_option(handle, CURLOPT_PROXY, "");
    if (x.method != "GET")
      set_curl_option(handle, CURLOPT_CUSTOMREQUEST, x.method.c_str());
    if (x.method == "PUT" || x.method == "POST") {
      set_curl_option(
        handle, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(x.body.size()));
      // With a null pointer, libcurl would read the standard input.
      set_curl_option(handle, CURLOPT_POSTFIELDS, x.body.empty() ? "" : x.body.data());
    }
    if (!x.ca_file.empty()) {
      set_curl_option(handle, CURLOPT_CAINFO, x.ca_file.c_str());
      set_curl_option(handle, CURLOPT_CAPATH, static_cast<const char*>(nullptr));
    }
    if (x.signer) {
      const auto scope
        = fmt::format("aws:amz:{}:{}", x.signer->region, x.signer->service);
      set_curl_option(handle, CURLOPT_AWS_SIGV4, scope.c_str());
      set_curl_option(handle, CURLOPT_USERNAME, x.signer->key_id.c_str());
      set_curl_option(handle, CURLOPT_PASSWORD, x.signer->key.reveal().c_str());
    }
  }

  void set_limits(const web_request& x) {
    auto* handle = handle_.get();
    const auto at_least_one
      = [](auto count) { return std::max<long>(count, 1); }; // 0: never.
    set_curl_option(handle, CURLOPT_TIMEOUT_MS, at_least_one(x.deadline.count()));
    set_curl_option(
      handle, CURLOPT_CONNECTTIMEOUT_MS, at_least_one(x.silence_max.count()));
    set_curl_option(handle, CURLOPT_LOW_SPEED_LIMIT, 1L);
    set_curl_option(
      handle, CURLOPT_LOW_SPEED_TIME, at_least_one(x.silence_max.count() / 1000));
    set_curl_option(handle, CURLOPT_NOSIGNAL, 1L);
    set_curl_option(
      handle, CURLOPT_QUICK_EXIT, 1L); // Does not wait for a lookup that hangs.
    set_curl_option(handle, CURLOPT_BUFFERSIZE, 256L << 10);
  }

  std::shared_ptr<CURL> handle_;
};

} // namespace

std::unique_ptr<web_client> make_web_client() { return std::make_unique<curl_client>(); }

} // namespace troupe::actors

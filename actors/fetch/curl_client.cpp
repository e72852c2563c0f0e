// `web_client` by libcurl.
#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "actors/fetch/libcurl.hpp"
#include "actors/fetch/web_client.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

namespace troupe::actors {

namespace {

// The limit of libcurl since version 8.3.
constexpr auto head_bytes_max = std::size_t{300} << 10;

// CURLOPT_PROTOCOLS, whose name is deprecated. Its successor needs libcurl 7.85.
constexpr auto protocols_as_bits = static_cast<CURLoption>(CURLOPTTYPE_LONG + 181);

/// What the callbacks of one request share.
struct curl_transfer {
  const web_request* request;
  std::string body{};
  bool is_too_large = false;
  std::map<std::string, std::string> fields{};
  std::string last_field{};
  std::size_t head_bytes = 0;
  bool is_in_head = false; ///< Otherwise a field is a trailer.
};

// `curl_easy_nextheader` would do this, but needs libcurl 7.83.
std::size_t take_field(char* bytes, std::size_t, std::size_t count, void* context) {
  auto& transfer = *static_cast<curl_transfer*>(context);
  transfer.head_bytes += count;
  if (transfer.head_bytes > head_bytes_max)
    return 0;
  constexpr auto blanks = " \t\r\n";
  const auto line = std::string_view{bytes, count};
  if (line.starts_with(
        "HTTP/")) { // An interim response or that of a proxy may have come.
    transfer.fields.clear();
    transfer.is_in_head = true;
  } else if (!transfer.is_in_head || line.starts_with('\r') || line.starts_with('\n')) {
    transfer.is_in_head = false;
  } else if (line.starts_with(' ') || line.starts_with('\t')) { // Continues a field.
    if (auto* value = find_or_null(transfer.fields, transfer.last_field))
      value->append(" ").append(trimmed(line, blanks));
  } else if (const auto colon = line.find(':'); colon != line.npos) {
    transfer.last_field = lower_case(line.substr(0, colon));
    transfer.fields[transfer.last_field] = trimmed(line.substr(colon + 1), blanks);
  }
  return count;
}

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
    auto options = curl_options{handle};
    set_target(request, options);
    set_limits(request, options);
    options.set(CURLOPT_HEADERFUNCTION, &take_field);
    options.set(CURLOPT_HEADERDATA, &transfer);
    options.set(CURLOPT_HTTPHEADER, headers.get());
    options.set(CURLOPT_ERRORBUFFER, reason.data());
    options.set(CURLOPT_WRITEFUNCTION, &take_bytes);
    options.set(CURLOPT_WRITEDATA, &transfer);
    options.set(CURLOPT_XFERINFOFUNCTION, &ask_whether_to_end);
    options.set(CURLOPT_XFERINFODATA, &transfer);
    options.set(CURLOPT_NOPROGRESS, 0L);
    const auto outcome
      = options.refusal() ? CURLE_FAILED_INIT : libcurl().easy_perform(handle);
    auto status = 0L;
    static_cast<void>(libcurl().easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status));
    libcurl().easy_reset(
      handle); // Forgets the pointers to this frame, and keeps the connections.
    if (options.refusal())
      return options.refusal();
    if (transfer.head_bytes > head_bytes_max)
      return fail(
        ec::too_large,
        fmt::format("the head of the response has more than {} bytes", head_bytes_max));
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
      static_cast<int>(status), std::move(transfer.body), std::move(transfer.fields)};
  }

private:
  static void set_target(const web_request& x, curl_options& options) {
    options.set(CURLOPT_URL, x.url.c_str());
    if (!options.try_set(CURLOPT_PROTOCOLS_STR, "http,https"))
      options.set(protocols_as_bits, long{CURLPROTO_HTTP | CURLPROTO_HTTPS});
    options.set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
    options.set(CURLOPT_PATH_AS_IS, 1L);
    options.set(CURLOPT_USERAGENT, "troupe");
    if (is_on_loopback(x.url))
      options.set(CURLOPT_PROXY, "");
    if (x.method != "GET")
      options.set(CURLOPT_CUSTOMREQUEST, x.method.c_str());
    if (x.method == "PUT" || x.method == "POST") {
      options.set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(x.body.size()));
      // With a null pointer, libcurl would read the standard input.
      options.set(CURLOPT_POSTFIELDS, x.body.empty() ? "" : x.body.data());
    }
    if (!x.ca_file.empty()) {
      options.set(CURLOPT_CAINFO, x.ca_file.c_str());
      // Only a libcurl that reads no folder of certificates refuses this.
      options.try_set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
    }
  }

  static void set_limits(const web_request& x, curl_options& options) {
    const auto at_least_one
      = [](auto count) { return std::max<long>(count, 1); }; // 0: never.
    options.set(CURLOPT_TIMEOUT_MS, at_least_one(x.deadline.count()));
    options.set(CURLOPT_CONNECTTIMEOUT_MS, at_least_one(x.silence_max.count()));
    options.set(CURLOPT_LOW_SPEED_LIMIT, 1L);
    options.set(CURLOPT_LOW_SPEED_TIME, at_least_one(x.silence_max.count() / 1000));
    options.set(CURLOPT_NOSIGNAL, 1L);
    // Does not wait for a lookup that hangs. Before libcurl 7.87, the resolver's limit ends it.
    options.try_set(CURLOPT_QUICK_EXIT, 1L);
    options.try_set(CURLOPT_BUFFERSIZE, 256L << 10);
  }

  std::shared_ptr<CURL> handle_;
};

} // namespace

std::unique_ptr<web_client> make_web_client() { return std::make_unique<curl_client>(); }

} // namespace troupe::actors

#include "apps/front/curl_proxy.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/text.hpp"
#include "actors/fetch/libcurl.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::apps::front {

using actors::libcurl;
using actors::set_curl_option;

namespace {

constexpr auto head_fields_max = std::size_t{1'000};
constexpr auto compared_bytes_max = std::uint64_t{64} << 20;

struct replay_transfer {
  bool wants_body;
  seen_response response{};
  bool is_stream = false;
  bool has_head = false;
  bool is_cut = false; ///< We have ended it, because we know enough.
};

std::size_t take_head_line(char* bytes, std::size_t, std::size_t count, void* context) {
  auto& transfer = *static_cast<replay_transfer*>(context);
  auto& fields = transfer.response.fields;
  auto line = std::string_view{bytes, count};
  line = line.substr(0, line.find_last_not_of(" \t\r\n") + 1);
  if (line.starts_with("HTTP/")) { // An interim response may have come before.
    fields.clear();
    transfer.has_head = line.size() > 9 && line[9] != '1';
  } else if (const auto colon = line.find(':'); colon != line.npos) {
    const auto value = trimmed(line.substr(colon + 1), " \t");
    fields.emplace_back(lower_case(line.substr(0, colon)), value);
    transfer.is_stream = transfer.is_stream || value.starts_with("text/event-stream");
  }
  transfer.is_cut = line.empty() && transfer.has_head && transfer.is_stream;
  return transfer.is_cut || fields.size() > head_fields_max ? 0 : count;
}

std::size_t take_body(char* bytes, std::size_t, std::size_t count, void* context) {
  auto& transfer = *static_cast<replay_transfer*>(context);
  auto& response = transfer.response;
  const auto wanted = transfer.wants_body ? compared_bytes_max - response.body_bytes : 0;
  for (const auto x : std::string_view{bytes, std::min<std::size_t>(count, wanted)}) {
    response.body_hash // FNV-1a
      = (response.body_hash ^ static_cast<unsigned char>(x)) * 0x100000001b3;
    ++response.body_bytes;
  }
  transfer.is_cut = count > wanted;
  return transfer.is_cut ? 0 : count;
}

} // namespace

curl_proxy::curl_proxy(
  proxy_address address, std::string host, const compare_options& order)
    : address_{std::move(address)}, host_{std::move(host)}, order_{order} {}

expected<seen_response> curl_proxy::send(const logged_request& x) {
  if (handle_ == nullptr) {
    auto made = actors::make_curl_handle();
    if (!made)
      return made.error();
    handle_ = std::move(*made);
  }
  auto* handle = handle_.get();
  // libcurl leaves out a field without a value.
  const auto fields = actors::make_curl_list(
    {"Host: " + host_, "Referer: " + x.referer, "User-Agent: " + x.agent});
  const auto way = actors::make_curl_list({"::" + to_string(address_.where)});
  const auto url = fmt::format("{}://{}/", address_.scheme, host_);
  auto transfer = replay_transfer{order_.compares_bodies};
  set_curl_option(handle, CURLOPT_URL, url.c_str());
  set_curl_option(handle, CURLOPT_CONNECT_TO, way.get());
  set_curl_option(handle, CURLOPT_PROXY, "");
  set_curl_option(handle, CURLOPT_REQUEST_TARGET, x.target.c_str());
  set_curl_option(handle, CURLOPT_NOBODY, x.method == "HEAD" ? 1L : 0L);
  set_curl_option(handle, CURLOPT_HTTPHEADER, fields.get());
  set_curl_option(handle, CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  set_curl_option(handle, CURLOPT_SSL_VERIFYPEER, order_.is_insecure ? 0L : 1L);
  set_curl_option(handle, CURLOPT_SSL_VERIFYHOST, order_.is_insecure ? 0L : 2L);
  set_curl_option(handle, CURLOPT_TIMEOUT_MS, std::max<long>(order_.deadline.count(), 1));
  set_curl_option(handle, CURLOPT_NOSIGNAL, 1L);
  set_curl_option(handle, CURLOPT_HEADERFUNCTION, &take_head_line);
  set_curl_option(handle, CURLOPT_HEADERDATA, &transfer);
  set_curl_option(handle, CURLOPT_WRITEFUNCTION, &take_body);
  set_curl_option(handle, CURLOPT_WRITEDATA, &transfer);
  const auto outcome = libcurl().easy_perform(handle);
  auto& result = transfer.response;
  auto sent_bytes = 0L;
  static_cast<void>(
    libcurl().easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &result.status));
  static_cast<void>(libcurl().easy_getinfo(handle, CURLINFO_REQUEST_SIZE, &sent_bytes));
  libcurl().easy_reset(
    handle); // Forgets the pointers to this frame, and keeps the connection.
  if (outcome != CURLE_OK && sent_bytes == 0)
    return fail(
      ec::unreachable,
      fmt::format(
        "cannot send to {}: {}{}", to_string(address_.where),
        libcurl().easy_strerror(outcome),
        outcome == CURLE_PEER_FAILED_VERIFICATION ? "; use --host or --insecure" : ""));
  if (outcome == CURLE_GOT_NOTHING || outcome == CURLE_RECV_ERROR)
    result.failure = "the connection was closed";
  else if (outcome != CURLE_OK && !transfer.is_cut)
    result.failure = libcurl().easy_strerror(outcome);
  result.port = address_.where.port;
  return std::move(result);
}

} // namespace troupe::apps::front

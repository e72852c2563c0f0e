/// Sends HTTP requests to servers outside the cluster, such as an object store.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/noncopyable.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::actors {

/// Returns true to cancel a request. `send` polls it at least once a second. May be empty.
using cancellation = std::function<bool()>;

struct web_request {
  std::string method = "GET";
  std::string url{}; ///< With http or https. It is sent as it is, so it must be escaped.
  std::vector<std::string> headers{}; ///< Each is "name: value".
  std::string_view body{};
  std::string ca_file{}; ///< Empty: the system's CA certificates.

  std::chrono::milliseconds deadline{30'000}; ///< For the whole request.

  /// The time limit for connecting, and for a transfer that makes no progress.
  std::chrono::milliseconds silence_max{10'000};

  std::size_t response_bytes_max = std::size_t{1} << 20;
  cancellation is_cancelled{};
};

struct web_response {
  int status = 0;
  std::string body{};

  /// The HTTP headers, by lower-case name. A repeated header has its last value.
  std::map<std::string, std::string> fields{};
};

/// A blocking HTTP client that keeps its connections open between requests. Not thread-safe.
class web_client : public noncopyable {
public:
  virtual ~web_client() = default;

  /// Sends the request and blocks, so never call it on an event loop. Any HTTP status is a success;
  /// redirects are not followed. Transient errors: ec::unreachable, ec::link_lost and
  /// ec::deadline_exceeded. Others: ec::unauthorized (untrusted server certificate), ec::too_large,
  /// ec::cancelled and ec::invalid_argument. Error texts omit the URL.
  [[nodiscard]] virtual expected<web_response> send(const web_request& request) = 0;
};

/// Makes a libcurl client. Obeys `https_proxy`, `http_proxy` and `no_proxy`, except for loopback.
[[nodiscard]] std::unique_ptr<web_client> make_web_client();

} // namespace troupe::actors

/// Sends HTTP requests to servers outside the cluster, such as an object store.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/base/secret.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::actors {

/// Asked by the thread that waits, at least once a second. Empty: never cancelled.
using cancellation = std::function<bool()>;

/// For Signature Version 4 of AWS.
struct aws_signer {
  std::string region;
  std::string service;
  std::string key_id;
  secret key;
};

struct web_request {
  std::string method = "GET";
  std::string url{}; ///< With http or https. It is sent as it is, so it must be escaped.
  std::vector<std::string> headers{}; ///< Each is "name: value".
  std::string_view body{};
  std::string ca_file{}; ///< Empty: the authorities of the system.
  std::optional<aws_signer> signer{};

  std::chrono::milliseconds deadline{30'000}; ///< For all of it.

  /// For the connection, and for a transfer that makes no progress.
  std::chrono::milliseconds silence_max{10'000};

  std::size_t response_bytes_max = std::size_t{1} << 20;
  cancellation is_cancelled{};
};

struct web_response {
  int status = 0;
  std::string body{};

  /// By name in lower case. A repeated field has its last value.
  std::map<std::string, std::string> fields{};
};

/// Keeps its connections open between requests. Not thread-safe.
class web_client : public noncopyable {
public:
  virtual ~web_client() = default;

  /// Blocks, so no loop may call it. Each status is a response: it follows no redirection.
  /// ec::unreachable, ec::link_lost and ec::deadline_exceeded may pass. ec::unauthorized means
  /// that the server's certificate is not trusted. Others: ec::too_large, ec::cancelled and
  /// ec::invalid_argument. The text of an error does not have the URL.
  [[nodiscard]] virtual expected<web_response> send(const web_request& request) = 0;
};

/// Uses libcurl. It obeys `https_proxy`, `http_proxy` and `no_proxy`, except for loopback.
[[nodiscard]] std::unique_ptr<web_client> make_web_client();

} // namespace troupe::actors

/// Sends the requests of a log to one proxy, byte for byte as they were logged.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/error.hpp"
#include "apps/front/comparison.hpp"
#include "apps/front/orders.hpp"

#include <memory>
#include <string>

namespace troupe::apps::front {

struct proxy_address {
  std::string scheme;
  actors::address where;
};

class curl_proxy {
public:
  /// `host` goes into `Host` and SNI. No other address than `address` is ever connected.
  curl_proxy(proxy_address address, std::string host, const compare_options& order);

  /// Fails if the proxy cannot be reached. Follows no redirect.
  [[nodiscard]] expected<seen_response> send(const logged_request& x);

private:
  proxy_address address_;
  std::string host_;
  const compare_options& order_;
  std::shared_ptr<void> handle_;
};

} // namespace troupe::apps::front

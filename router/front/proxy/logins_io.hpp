/// Checks HTTP Basic authentication for the load balancer, on a background thread, because password
/// hashes are slow. Browsers send the password with each request, so concurrent equal checks are
/// made once, and a right password is cached for a few seconds. Use it from one event loop.
#pragma once

#include "actors/base/time.hpp"
#include "actors/engine/node_clock.hpp"
#include "router/front/proxy/worker_io.hpp"
#include "router/front/routes/request_info.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace troupe::router::front {

class logins {
public:
  /// @pre the references outlive it.
  logins(actors::event_loop& loop, const actors::node_clock& clock)
      : clock_{clock}, worker_{loop, "troupe-logins"} {}

  /// Whether `x` has recently passed a check against the password `file`. Try it before `check`.
  [[nodiscard]] bool knows(const std::string& file, const basic_login& x) const;

  /// Checks `x` against the password file. Calls `done` later, if `owner` still exists: with 0 on
  /// success, with 401 for a wrong login, with 500 if the file cannot be read, or with 503 if other
  /// checks take too long. Returns false instead if too many wait.
  [[nodiscard]] bool check(
    const std::string& file, const basic_login& x, std::weak_ptr<void> owner,
    std::function<void(unsigned status)> done);

private:
  struct waiter {
    std::weak_ptr<void> owner;
    std::function<void(unsigned status)> done;
  };

  void checked(const std::string& key, unsigned status);

  const actors::node_clock& clock_;
  std::map<std::string, time_point> passed_; // When each remembered login expires.
  std::map<std::string, std::vector<waiter>> waiting_;
  std::size_t waiter_count_ = 0;
  std::shared_ptr<bool> life_ = std::make_shared<bool>();
  worker worker_;
};

} // namespace troupe::router::front

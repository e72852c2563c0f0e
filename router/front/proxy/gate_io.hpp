/// The interface of admission checks in the reverse proxy. A *gate* lets a request pass, delays it
/// or refuses it, and may ask other nodes first. Rate limits and waiting rooms are gates.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"
#include "router/front/routes/own_answer.hpp"
#include "router/front/routes/request_info.hpp"
#include "router/front/routes/rules.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front {

/// A gate's decision. The request passes if neither `status` nor `answer` is set.
struct gate_verdict {
  unsigned status = 0; ///< Not 0: refuses with this status, and the route's error page.
  std::optional<own_answer> answer{}; ///< A complete response, such as a waiting page.
  std::string fields{};               ///< Header lines for the response, whoever answers.

  /// Set if a configured HTML page may replace `answer`. Fills in that page's {placeholders}.
  std::function<std::string(std::string_view page)> fill_page{};

  duration delay{};        ///< How long the request waits before it goes on.
  unsigned met_limits = 0; ///< Bits for the limits that have counted the request.
  std::vector<std::shared_ptr<void>> held{}; ///< The request keeps these until it ends.
};

/// Resumes a suspended request. Call it once, on any thread. Does nothing if the client has left.
using gate_reply = std::function<void(gate_verdict)>;

/// The request to decide on. Valid only during `gate::check`.
struct gate_request {
  const front::rules& rules;
  const front::route& route;
  const request_info& info;
  time_point now;

  /// Suspends the request, and returns the callback that resumes it. The gate must call that within
  /// a deadline of its own.
  std::function<gate_reply()> wait;

  unsigned denial = 0; ///< Not 0: the status to refuse with, unless a limit does first.
  unsigned met_limits = 0; ///< Limits that counted it before an internal redirect.
  std::span<const std::string> carried_limits{}; ///< Limits to apply besides the route's.
};

/// Thread-safe. No function may block.
class gate : public noncopyable {
public:
  gate() = default;

  /// Announces the proxy's next routing rules. Requests may still come with the former ones.
  virtual void rules_are(const front::rules& rules) = 0;

  /// Decides on a request. Returns none if it has called `x.wait` to reply later.
  [[nodiscard]] virtual std::optional<gate_verdict> check(const gate_request& x) = 0;

protected:
  ~gate() = default;
};

class cache;

/// The proxy's plug-ins, or null. Node modules set them in their `prepare`. They outlive the proxy.
struct gates {
  gate* limits = nullptr;
  gate* room = nullptr; ///< The waiting room, which queues excess visitors.
  front::cache* cache = nullptr;
};

} // namespace troupe::router::front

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

/// The request goes on if it has neither a status nor an answer.
struct gate_verdict {
  /// Refuses the request, with the route's error page if it has one.
  unsigned status = 0;
  std::optional<own_answer> answer{};
  std::string fields{}; ///< Header lines for the response, whoever answers.

  /// Set if a page of the rules may replace `answer`. Fills in the names in braces.
  std::function<std::string(std::string_view page)> fill_page{};

  duration delay{};        ///< How long the request waits before it goes on.
  unsigned met_limits = 0; ///< Bits for the limits that have counted the request.
  std::vector<std::shared_ptr<void>> held{}; ///< The request keeps these until it ends.
};

/// Any thread may call it, once. It does nothing if the client has left.
using gate_reply = std::function<void(gate_verdict)>;

/// Valid only during `gate::check`.
struct gate_request {
  const front::rules& rules;
  const front::route& route;
  const request_info& info;
  time_point now;

  /// Suspends the request, and returns the callback that resumes it. The gate must call that within
  /// a deadline of its own.
  std::function<gate_reply()> wait;

  unsigned denial = 0;     ///< The status of the verdict, unless a limit refuses first.
  unsigned met_limits = 0; ///< From the verdicts at earlier routes.
  std::span<const std::string> carried_limits{}; ///< See `route_walk`.
};

/// Thread-safe. No function may block.
class gate : public noncopyable {
public:
  gate() = default;

  /// The front is about to use these rules. Requests may still come with the former ones.
  virtual void rules_are(const front::rules& rules) = 0;

  /// Decides on a request. Returns none if it has called `x.wait` to reply later.
  [[nodiscard]] virtual std::optional<gate_verdict> check(const gate_request& x) = 0;

protected:
  ~gate() = default;
};

class cache;

/// Modules register here in `prepare`, through the node's service locator. Gates outlive the port.
struct gates {
  gate* limits = nullptr;
  gate* room = nullptr;
  front::cache* cache = nullptr;
};

} // namespace troupe::router::front

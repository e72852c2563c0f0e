/// What every exchange of the front knows of its request, and what it reports at the end.
#pragma once

#include "actors/base/time.hpp"
#include "router/front/proxy/plan_io.hpp"
#include "router/front/routes/access_line.hpp"
#include "router/front/routes/client_limits.hpp"
#include "router/http/trace_parent.hpp"

#include <cstddef>
#include <memory>
#include <string>

namespace troupe::router {

struct front_request {
  std::shared_ptr<const front_plan> plan; ///< Keeps what the next members refer to.
  const front_location* where = nullptr;  ///< Null if no route fits.
  client_limits::permit permit{};
  access_subject subject;
  std::string client; ///< Its address.
  time_point since{};
  trace_parent trace;
  bool begins_trace = false; ///< The client has sent none.
};

/// How a request ended: for log and metrics.
struct front_report {
  const front_request& request;
  access_result result{};
  front_server_metrics* server = nullptr; ///< The latest, if there were attempts.
  std::size_t attempts = 0;               ///< At servers.
  bool answered = false;                  ///< By the server.
};

class front_reporter {
public:
  front_reporter() = default;
  front_reporter(const front_reporter&) = delete;
  front_reporter& operator=(const front_reporter&) = delete;

  virtual void ended(const front_report& x) = 0;

protected:
  ~front_reporter() = default;
};

} // namespace troupe::router

/// What the reverse proxy's handlers for servers, files and services know about their request and
/// its client, and what they report for the access log.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"
#include "router/front/proxy/plan_io.hpp"
#include "router/front/routes/access_line.hpp"
#include "router/http/exchange.hpp"
#include "router/http/trace_parent.hpp"

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

namespace troupe::router::front {

struct request {
  std::shared_ptr<const front::plan> plan; ///< Keeps what the next members refer to.
  const location* where = nullptr;         ///< Null if no route fits.
  access_subject subject;
  std::string client; ///< The client's address.
  time_point since{};
  trace_parent trace;
  bool begins_trace = false; ///< The client has sent no trace id.
};

/// How a request ended: for log and metrics.
struct report {
  const front::request& request;
  access_result result{};
  server_metrics* server = nullptr; ///< The latest, if there were attempts.
  std::size_t attempts = 0;         ///< How often a server was asked.
  bool answered = false;            ///< Whether the server has answered.
};

class reporter : public noncopyable {
public:
  reporter() = default;

  virtual void ended(const report& x) = 0;

protected:
  ~reporter() = default;
};

/// The client, as the exchanges for servers, files and services see it. The front may answer a
/// request with several of them in turn.
class downstream : public http_client {
public:
  [[nodiscard]] virtual const request& about() const = 0;

  /// For the exchange to fill in whom it has asked.
  [[nodiscard]] virtual front::report& report() = 0;

  /// Answers with an error or its page. As `finish`, it must be the last action.
  /// @pre nothing has been sent.
  virtual void refuse(unsigned status) = 0;

  /// Whether an error page or another route answers instead of this response. The exchange
  /// then gives up its server, and calls `replace` as its last action.
  [[nodiscard]] virtual bool replaces(const response_head& x) = 0;
  virtual void replace() = 0;

  /// Adds the line of a sticky cookie to the `fields` of the response.
  virtual void add_sticky_cookie(std::string_view line, std::string& fields) {
    fields += line;
  }

protected:
  ~downstream() = default;
};

} // namespace troupe::router::front

/// The access log and the metrics of a front. Each of its threads has a book.
#pragma once

#include "actors/engine/node_clock.hpp"
#include "router/front/proxy/front_metrics.hpp"
#include "router/front/proxy/log_io.hpp"
#include "router/front/proxy/request.hpp"
#include "router/front/routes/access_line.hpp"

#include <functional>
#include <string>
#include <utility>

namespace troupe::router::front {

class request_log final : public reporter {
public:
  /// `log` may be null. `has_lines` asks for a call of `write_log`, soon.
  request_log(
    metrics_registry& metrics, const actors::node_clock& clock, front_log* log,
    std::function<void()> has_lines)
      : clock_{clock}, metrics_{metrics}, log_{log}, has_lines_{std::move(has_lines)} {}

  void ended(const report& x) override;

  /// Passes the lines so far to the thread that writes them.
  void write_log();

private:
  const actors::node_clock& clock_;
  front::metrics metrics_;
  access_clock times_;
  std::string lines_;
  front_log* log_;
  std::function<void()> has_lines_;
};

} // namespace troupe::router::front

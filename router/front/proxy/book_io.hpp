/// The access log and the metrics of a front.
#pragma once

#include "actors/engine/node_clock.hpp"
#include "router/front/proxy/front_metrics.hpp"
#include "router/front/proxy/log_io.hpp"
#include "router/front/proxy/request.hpp"
#include "router/front/routes/access_line.hpp"

#include <memory>
#include <string>

namespace troupe::router {

class front_book final : public front_reporter {
public:
  front_book(metrics_registry& metrics, const actors::node_clock& clock)
      : clock_{clock}, metrics_{metrics} {}

  /// Fails as `front_log::open`. An empty path means no log.
  [[nodiscard]] error open_log(const std::string& path);

  void ended(const front_report& x) override;

  /// Passes the lines so far to the thread that writes them. Call it regularly.
  void write_log();

private:
  const actors::node_clock& clock_;
  front_metrics metrics_;
  access_clock times_;
  std::string lines_;
  std::unique_ptr<front_log> log_;
};

} // namespace troupe::router

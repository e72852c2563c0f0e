/// Formats metrics for Prometheus.
///
/// Source: Prometheus text exposition format 0.0.4.
#pragma once

#include "actors/base/metrics.hpp"

#include <string>

namespace troupe::monitor {

/// The content type of the text.
inline constexpr auto prometheus_content_type
  = "text/plain; version=0.0.4; charset=utf-8";

/// Returns all metrics in `snapshot`. Histograms have cumulative buckets whose bounds are
/// powers of two. Histograms named `..._seconds` record nanoseconds, which are converted
/// to seconds.
[[nodiscard]] std::string prometheus_text(const metrics_snapshot& snapshot);

} // namespace troupe::monitor

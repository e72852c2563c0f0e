#include "router/front/proxy/request_log_io.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace troupe::router::front {

namespace {

constexpr std::size_t log_batch_bytes = std::size_t{64} << 10;

} // namespace

void request_log::ended(const report& x) {
  const auto kind = std::clamp(x.result.status / 100, 1U, 5U);
  metrics_.responses[kind - 1]->add();
  auto result = x.result;
  if (x.request.where != nullptr)
    x.request.where->seconds->record(x.result.took);
  if (x.attempts > 1)
    metrics_.retries.add(x.attempts - 1);
  if (x.server != nullptr) {
    if (x.answered)
      x.server->seconds->record(x.result.took);
    result.server = x.server->name;
  }
  if (!log_)
    return;
  if (lines_.empty())
    has_lines_();
  result.trace = x.request.trace.trace();
  append_access_line(
    x.request.client, times_.text_of(clock_.wall_time()), x.request.subject, result,
    lines_);
  if (lines_.size() >= log_batch_bytes)
    write_log();
}

void request_log::write_log() {
  if (log_ && !lines_.empty() && !log_->write(lines_))
    metrics_.dropped_lines.add();
}

} // namespace troupe::router::front

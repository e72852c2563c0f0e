#include "router/redis/port/shard_calls.hpp"

#include <algorithm>
#include <span>
#include <utility>

namespace troupe::router::redis {

namespace {

// For a longer run of reads, it is cheaper to let the write wait than to log all replies.
constexpr auto logged_run_max = std::size_t{32};

} // namespace

data_call take_call(pipeline_request& x, const resp_port_config& config, time_point now) {
  auto result = data_call{std::nullopt, x.in, {}, now + config.deadline};
  if (x.writes) {
    auto& write = std::get<storage::data_write>(result.what);
    write.what = std::move(x.what);
    write.mode = x.ack;
    return result;
  }
  auto read = storage::data_read{config.reads, std::move(x.keys), std::move(x.what)};
  if (x.for_slaves) {
    read.level = storage::read_level::slave;
    read.lag_max = config.read_lag_max;
    result.seen = x.seen;
    result.older_without_master = true;
  }
  result.what = std::move(read);
  return result;
}

order_terms order_terms_of(
  const pipeline_output& out, std::size_t index, const resp_pipeline& pipeline) {
  const auto& x = out.requests[index];
  if (x.writes)
    return {.may_overtake = pipeline.overlap() == overlap_mode::all};
  if (!pipeline.has_writes())
    return {};
  const auto later
    = std::span{out.requests.data(), out.requests.size()}.subspan(index + 1);
  if (later.empty()) // The next command may be a large write that has arrived in part.
    return {.precedes_write = pipeline.input_bytes() > 0};
  return {
    .precedes_write = std::ranges::any_of(
      later.first(std::min(later.size(), logged_run_max)),
      [&x](const pipeline_request& y) { return y.writes && y.in == x.in; })};
}

} // namespace troupe::router::redis

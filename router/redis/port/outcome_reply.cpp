#include "router/redis/port/outcome_reply.hpp"

#include "router/redis/protocol/reply.hpp"

#include <utility>

namespace troupe::router::redis {

std::string reply_of(data_outcome&& x) {
  switch (x.status) {
    case data_status::done:
      return std::move(x.reply);
    case data_status::no_quorum:
      return error_reply("CLUSTERDOWN NOQUORUM " + x.why);
    case data_status::busy:
      return error_reply("TRYAGAIN " + x.why);
    case data_status::unknown:
      return error_reply("UNKNOWN " + x.why);
    case data_status::too_large:
      return error_reply("ERR " + x.why);
    case data_status::record_lost:
      return error_reply("LOST " + x.why);
    case data_status::disk_full:
      return error_reply("DISKFULL " + x.why);
  }
  return error_reply("UNKNOWN the shard's answer was not understood");
}

storage::data_write
inquiry_about(const storage::request_id& write, std::uint64_t answered_below) {
  return {write, answered_below, storage::conditional_write{}, storage::ack_mode::quorum};
}

data_outcome outcome_after_inquiry(data_outcome&& x, slot in) {
  if (x.status == data_status::done && x.reply.empty()) // No command has an empty reply.
    return outcome_of(data_refusal::no_answer, x.shard, in);
  if (x.status == data_status::done || x.status == data_status::unknown)
    return std::move(x);
  return outcome_of(data_refusal::unknown, x.shard, in);
}

} // namespace troupe::router::redis

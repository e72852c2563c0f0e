#include "router/data/call.hpp"

#include "actors/base/assert.hpp"

namespace troupe::router {

namespace {

data_status status_of(data_refusal x) {
  switch (x) {
    case data_refusal::no_owner:
    case data_refusal::no_master:
    case data_refusal::no_quorum:
    case data_refusal::too_old:
      return data_status::no_quorum;
    case data_refusal::record_lost:
      return data_status::record_lost;
    case data_refusal::disk_full:
      return data_status::disk_full;
    case data_refusal::too_many:
    case data_refusal::too_late:
    case data_refusal::busy:
    case data_refusal::restoring:
    case data_refusal::moved:
    case data_refusal::expired:
    case data_refusal::no_answer:
      return data_status::busy;
    case data_refusal::too_large:
    case data_refusal::reply_too_large:
      return data_status::too_large;
    case data_refusal::unknown:
    case data_refusal::reply_lost:
      break;
  }
  return data_status::unknown;
}

std::string sentence_of(data_refusal why, const std::string& shard, slot in) {
  switch (why) {
    case data_refusal::too_large:
      return "a request to " + shard + " is larger than data.request_max";
    case data_refusal::reply_too_large:
      return "the reply of " + shard
             + " is larger than link.frame_bytes_max, the limit between nodes; read "
               "fewer or smaller values at a time, or ask the node of the shard's master";
    case data_refusal::too_many:
      return "this node has too many requests to shards under way; refused one to "
             + shard;
    case data_refusal::too_late:
      return "the deadline had passed before " + shard + " was asked";
    case data_refusal::no_owner:
      return "the shard of slot " + to_string(in) + " is unknown";
    case data_refusal::no_master:
      return shard + " has no master";
    case data_refusal::no_quorum:
      return "the master of " + shard + " does not reach a majority of its replicas";
    case data_refusal::busy:
      return shard + " is overloaded";
    case data_refusal::restoring:
      return shard + " waits for the end of a restore";
    case data_refusal::moved:
      return "slot " + to_string(in) + " is moving; " + shard + " does not own it";
    case data_refusal::expired:
      return "the session of this write to " + shard + " is closed";
    case data_refusal::no_answer:
      return shard + " did not answer in time";
    case data_refusal::reply_lost:
      return shard
             + " has executed the write, but its reply was too large to send or to keep";
    case data_refusal::too_old:
      return "no replica of " + shard
             + " that can be reached has data as recent as this read demands";
    case data_refusal::record_lost:
      return shard
             + " has lost data that this client has written or read, because a master "
               "failed before enough replicas had it (storage.ack); later reads show what "
               "is left";
    case data_refusal::disk_full:
      return "the disks of " + shard
             + " are nearly full (limits.disk_reserve), so it refuses writes that add data; "
               "delete data, or enlarge the disks";
    case data_refusal::unknown:
      break;
  }
  return shard + " did not answer in time; the write may be executed, now or later";
}

struct payload_size {
  std::size_t operator()(const storage::conditional_write& x) const {
    auto result = x.reply.size() + x.refusal.size();
    for (const auto& condition : x.when) {
      result += sizeof(condition) + condition.key.size();
      if (const auto* bytes = std::get_if<storage::has_bytes>(&condition.what))
        result += bytes->bytes.size();
    }
    for (const auto& effect : x.effects)
      result += sizeof(effect) + effect.key.size()
                + (effect.value ? effect.value->bytes.size() : 0);
    return result;
  }

  std::size_t operator()(const storage::command& x) const { return x.bytes.size(); }

  std::size_t operator()(const storage::data_write& x) const {
    return std::visit(*this, x.what);
  }

  std::size_t operator()(const storage::data_read& x) const {
    const auto* command = std::get_if<storage::command>(&x.what);
    auto result = command != nullptr ? command->bytes.size() : 0;
    for (const auto& key : x.keys)
      result += sizeof(std::string) + key.size();
    return result;
  }

  std::size_t operator()(const storage::data_wait&) const { return 0; }

  // A cluster has one at a time. It must not be refused, even with the largest row.
  std::size_t operator()(const storage::slot_request&) const { return 0; }

  std::size_t operator()(const storage::dedup_trim_record& x) const {
    return x.open.size() * sizeof(x.open.front());
  }
};

} // namespace

std::string_view to_string(data_status x) {
  switch (x) {
    case data_status::done:
      return "done";
    case data_status::no_quorum:
      return "no_quorum";
    case data_status::busy:
      return "busy";
    case data_status::unknown:
      return "unknown";
    case data_status::too_large:
      return "too_large";
    case data_status::record_lost:
      return "record_lost";
    case data_status::disk_full:
      return "disk_full";
  }
  return "invalid";
}

data_outcome outcome_of(data_refusal why, std::optional<shard_id> shard, slot in) {
  auto name = shard ? "shard " + to_string(*shard) : "the shard of slot " + to_string(in);
  return {status_of(why), shard, {}, {}, sentence_of(why, name, in)};
}

data_outcome unreached_outcome(shard_id shard, const node_name& master) {
  return {
    status_of(data_refusal::no_master),
    shard,
    {},
    {},
    "this node cannot reach " + master.value() + ", the master of shard "
      + to_string(shard)};
}

error error_of(const data_outcome& x) {
  TROUPE_ASSERT(x.status != data_status::done);
  switch (x.status) {
    case data_status::no_quorum:
      return fail(ec::unreachable, x.why);
    case data_status::busy:
    case data_status::disk_full:
      return fail(ec::busy, x.why);
    case data_status::too_large:
      return fail(ec::too_large, x.why);
    case data_status::record_lost:
      return fail(ec::wrong_state, x.why);
    case data_status::unknown:
    case data_status::done:
      break;
  }
  return fail(ec::deadline_exceeded, x.why);
}

std::size_t bytes_of(const data_call& x) {
  return sizeof(x) + std::visit(payload_size{}, x.what);
}

std::size_t bytes_of(const storage::data_request& x) {
  return sizeof(x) + std::visit(payload_size{}, x.what);
}

} // namespace troupe::router

/// Client requests to a shard, and the answers. *Master* and *slave* mean leader and follower.
/// A request goes to one replica of the shard, from a protocol server (such as the Redis port) on
/// the same node, or from another node. Slaves answer only reads with weak consistency
/// (`is_for_slaves`). They refuse the rest with `not_master`, and name the master's node if known.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"
#include "storage/model/requests.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace troupe::storage {

/// Changes rows. Executed once, however often it arrives with the same `request`.
struct data_write {
  request_id request;
  std::uint64_t answered_below = 0; ///< All lower request numbers were answered.
  std::variant<conditional_write, command> what;
  std::optional<ack_mode> mode; ///< Required durability. None: the shard's default.
  /// If set, the master checks the order of the session's requests to this slot: the request with
  /// this number must be in its log (0: none), and no request with a higher number than this write.
  std::optional<std::uint64_t> after{};
};

/// Reads rows, all as of the same moment.
struct data_read {
  read_level level = read_level::lease; ///< Required consistency.
  std::vector<std::string> keys;        ///< The keys that `what` reads.
  std::variant<command, row_fetch> what;
  position seen{};    ///< The newest record that the client has seen.
  duration lag_max{}; ///< The staleness that `read_level::slave` allows.
  std::optional<read_order> order{};
};

/// Waits until `replica_count` slaves have the log on disk up to `at`, or until
/// `timeout` has passed. The answer is `ok`, and its reply the number of slaves that
/// have it, in decimal digits. The caller must wait longer than `timeout`.
struct data_wait {
  position at;
  std::uint32_t replica_count = 0;
  duration timeout{};
};

/// The envelope of any request. A `dedup_trim_record` reports closed client connections, and a
/// `slot_request` is a step of migrating hash slots between shards.
struct data_request {
  /// The caller's number for the request, unique among those under way.
  std::uint64_t id = 0;
  slot in; ///< The hash slot of the request's keys.
  std::variant<data_write, data_read, data_wait, dedup_trim_record, slot_request> what;

  /// How long the caller will wait. A duration, because the clocks of two nodes differ.
  duration time_left{};
};

struct data_answer {
  std::uint64_t id = 0;
  answer_status status = answer_status::ok;
  std::string reply;
  position at; ///< Log position of a write, or the newest one that a read may show.
  /// With `not_master`: the master's node, if known.
  std::optional<node_id> master;
  bool of_read = false; ///< Set for reads; not sent. A read may be repeated without harm.
  position at_most{};   ///< For a retried write without `at`: an upper bound of it.
  std::uint64_t version_base = 0; ///< Written rows have this version plus `at.seq`.

  friend bool operator==(const data_answer&, const data_answer&) = default;
};

/// Requests to a replica on another node, and the answers.
struct remote_requests {
  shard_id shard;
  std::vector<data_request> requests;
  bool is_flat = false; ///< Encoded without Protobuf, which earlier versions cannot read.
};
struct remote_answers {
  shard_id shard;
  std::vector<data_answer> answers;
  bool is_flat = false; ///< As for the requests.
};

/// Receives the answers to requests from the same process. Called in the replica's
/// thread; must not block. The replica keeps it until the last answer.
class answer_sink : public noncopyable {
public:
  virtual ~answer_sink() = default;

  virtual void take(shard_id from, std::vector<data_answer> answers) = 0;
};

} // namespace troupe::storage

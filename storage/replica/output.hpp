/// The I/O that the Raft state machine of a replica asks of its *host*, the actor or simulator that
/// runs it: log writes, messages, loads of rows, and answers to clients. The host *reports* results
/// by calling methods of `replica`. *Master*, *slave*, *epoch* and `lsn` are leader, follower, term
/// and log index. The *store* is the database of applied rows. The folder lost+found keeps
/// truncated records.
#pragma once

#include "storage/model/hard_state.hpp"
#include "storage/model/requests.hpp"
#include "storage/model/store.hpp"
#include "storage/replica/protocol.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace troupe::storage {

/// Asks to read records from the log on disk, for the replication stream to the slave `to`.
struct log_read {
  replica_id to;
  std::uint64_t stream = 0;
  lsn first;
  std::size_t bytes_max = 0;
};

/// Rows that a request needs and that are only on disk. Each is listed once.
struct row_load {
  std::uint64_t number = 0; ///< Identifies the load.
  slot in;                  ///< The hash slot of the rows.
  std::vector<row_place> rows;
};

/// The result of a `row_load`, read after the output that asked for it. `rows` answers a non-empty
/// prefix of `asked.rows`, in the same order.
struct finished_load {
  row_load asked;
  std::vector<std::optional<row>> rows;
};

struct read_request;
struct move_request;
struct scan_job;
struct long_job;

/// A read that needs rows which are only on disk: that of a client at a slave, an export for a slot
/// migration, or a scan. The host answers it with `read_as_of`.
struct cold_read {
  std::shared_ptr<const read_request> what; ///< Null for an export or a scan.
  position at;                              ///< What the store shows now.
  std::optional<replica_id> master; ///< To be asked if a row has expired; none: nobody.
  std::shared_ptr<const move_request> exported{};
  std::shared_ptr<const scan_job> scan{}; ///< Report its answer with `page_read`.
  ticket scan_of{};                       ///< Identifies the request of `scan`.
};

/// Asks to download a snapshot (*copy*) of another replica's store, because the master's log no
/// longer has the records that this slave needs.
struct checkpoint_fetch {
  replica_id from;
};

/// Replaces the log and the store of this replica by the copy, which is the state at `at`.
struct checkpoint_install {
  position at;
  lsn common; ///< Later records may exist only here: save them in lost+found first.

  friend bool operator==(const checkpoint_install&, const checkpoint_install&) = default;
};

struct became_slave {
  std::string why{}; ///< For people.
};
/// The first record of the epoch is committed. Before that, the master cannot serve clients.
struct became_master {
  epoch at;
  std::string why{}; ///< For people. Empty for the first master of a shard.
};
/// The replica has taken itself out of service.
struct was_quarantined {
  std::string why;
  bool rolled_back = false; ///< The disk lacks what the replica has acknowledged.
  /// The master lacks the committed records after this one. Save them in lost+found.
  std::optional<lsn> diverged_behind{};
};
/// The records after `last` were truncated and saved in lost+found.
struct lost_records {
  lsn last;
};
/// This slave needs records that the log no longer has. It gets a copy of the store.
struct fell_behind {
  replica_id who;
};
using news
  = std::variant<became_slave, became_master, was_quarantined, lost_records, fell_behind>;

/// The fields are in the order in which the host must perform them. If `hard` is set, the
/// host must make it durable before it performs the rest of this output and any later
/// output. It need not wait for anything else.
struct replica_output {
  std::optional<hard_state> hard; ///< Epoch and vote: make them durable first.

  // Then change the log in this order, and report with `synced_to(cut, lsn)` when it is
  // on disk.
  std::optional<lsn> truncate_after; ///< First save what is cut in lost+found.
  std::vector<record_ptr> append;
  std::uint64_t cut = 0; ///< Truncations so far; part of the report.
  /// More records are coming. The host may buffer `append`, together with records that it has
  /// buffered before, until an output without this flag.
  bool append_may_wait = false;

  /// Then replace log and store. Report with `checkpoint_installed` when it is on disk.
  std::optional<checkpoint_install> install;

  std::vector<message> messages;
  std::vector<log_read> reads; ///< Report each with `log_was_read`.
  /// Report with `checkpoint_arrived` or `checkpoint_failed`.
  std::optional<checkpoint_fetch> fetch;
  std::vector<row_load> loads; ///< Report each with `rows_loaded`.
  /// Read them from a snapshot of the store that is taken now, and answer them.
  std::vector<cold_read> cold_reads;
  /// Run each with `run_long_job` on a worker, with a snapshot of the store that is taken now.
  /// Report with `job_ended`.
  std::vector<std::shared_ptr<const long_job>> jobs;
  std::optional<apply_batch> apply; ///< Report with `applied_to` when readers see it.
  bool reads_taken = false;         ///< Read the clock again and call `confirm_reads`.
  std::vector<std::string> notes;   ///< Pass each to `evaluator::committed`.
  std::vector<answer> answers;
  std::vector<news> told;     ///< Notifications for the host.
  std::optional<lsn> release; ///< The log up to here may be deleted: all members have it.
  /// The store of this replica does not need the log up to here. Other members may still
  /// need it, so it is deleted only if the log is too large.
  std::optional<lsn> release_if_full;

  time_point wake_at = time_point::max(); ///< Call `tick` then, or earlier.
};

} // namespace troupe::storage

/// The write-ahead log of a node, which holds the Raft logs of all its replicas. A *record* is a
/// Raft entry, a *frame* a checksummed batch or state, and the *store* a replica's database.
///
/// Changes of all replicas are collected in memory and never wait for the disk. `sync` appends them
/// to one file with one durable write, whatever the number of replicas. `begin_sync` lets another
/// thread or the kernel do the write. The log also stores each replica's epoch (Raft term) and vote
/// (`hard_state`), so an election needs no other file, and votes share a sync.
///
/// The log is a list of *segments* (files). The oldest is deleted when nobody needs its records. If
/// only a few are needed, `clean` copies them to the end of the log. Each segment begins with the
/// states of all replicas, so older segments are needed only for their records.
///
/// Not thread-safe. Every error of a change is final: the process must end
/// (`actors/base/disk.hpp`), and the next start finds what was durable.
///
/// Source: TiKV's Raft Engine works in a similar way. The choice is explained in
/// docs/internals/decisions/0002-log-as-durability.md, the files in
/// docs/internals/formats/node-log.md.
#pragma once

#include "actors/base/disk.hpp"
#include "storage/log/index.hpp"
#include "storage/log/recovery.hpp"
#include "storage/log/segment.hpp"
#include "storage/log/synced_mark.hpp"
#include "storage/model/record.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace troupe::storage {

struct node_log_config {
  /// Length of a segment. Larger: fewer files. Smaller: disk space is freed sooner.
  std::uint64_t segment_bytes = std::uint64_t{64} << 20;

  /// Largest size of the records in a frame, unless it has only one. It is the least that
  /// must be read to get an old record.
  std::size_t frame_bytes = std::size_t{256} << 10;

  /// `release_if_full` deletes records of a replica when it has more than this. Larger: a
  /// replica that was away longer needs no copy of the store.
  std::uint64_t keep_bytes = std::uint64_t{1} << 30;
};

/// What the log has of one replica.
struct replica_log {
  log_index records;
  hard_state hard; ///< With changes that are not durable yet.
  lsn released;    ///< The records up to here may be deleted.
  lsn stored;      ///< The store has the records up to here on disk.
  store_number store;

  // What a crash would leave.
  lsn durable;
  hard_state durable_hard;

  // For the log itself.
  std::uint32_t crc = 0; ///< Checksum of the last frame.
  bool changed = false;  ///< Since the last sync.
};

class node_log;

/// All users of the log share its ownership.
using node_log_ptr = std::shared_ptr<node_log>;

class node_log {
public:
  /// Opens the log in `directory`. Creates it if there is none. Removes an incomplete end,
  /// and makes everything else durable.
  /// Damage is no error, because it concerns single replicas: see `find`. Fails with
  /// `ec::version_mismatch` if a later version of troupe has written the log.
  [[nodiscard]] static expected<node_log_ptr>
  open(disk& files, std::string directory, const node_log_config& config);

  /// Returns what the log has of a replica. Fails with `ec::corrupt` if it is damaged, or
  /// if the log has nothing of it. The pointer stays valid until `remove`.
  [[nodiscard]] expected<const replica_log*> find(const log_key& of) const;

  /// The replicas whose logs are undamaged.
  [[nodiscard]] std::vector<log_key> replicas() const;

  // Changes. They are durable after the next `sync`.
  // @pre the log has the replica, except for `create`.

  /// Begins the log of a new replica. Replaces an earlier log of the same replica.
  void create(const log_key& of, const hard_state& hard);
  void save(const log_key& of, const hard_state& hard); ///< Stores epoch and vote.
  /// @pre the records follow the end.
  void append(const log_key& of, std::span<const record_ptr> records);
  /// Removes all records behind `last`. @pre it is from base to end.
  void truncate_after(const log_key& of, lsn last);
  /// Allows the log to delete the records up to `last`. It does so when their segment
  /// contains nothing else that is needed.
  void release(const log_key& of, lsn last);
  /// Like `release`, but only as far as the replica has more than `keep_bytes`, or its records are
  /// damaged. @pre the store has the records up to `last` on disk.
  void release_if_full(const log_key& of, lsn last);
  /// Removes all records, and continues behind `base` with another store: a copy of another
  /// replica has replaced both. After a crash, the replica has either all of the old or all
  /// of the new.
  void reset(const log_key& of, position base, store_number store);
  /// Removes everything that the log has of the replica.
  void remove(const log_key& of);

  /// Appends the state of every replica again, if the log has changed since the last call. A later
  /// start can then detect damage at the end of the log, and which replicas it concerns.
  void state_all();
  [[nodiscard]] bool all_stated() const { return next_number_ == stated_; }

  /// Whether all changes are durable.
  [[nodiscard]] bool synced() const { return synced_ + 1 == next_number_; }

  /// Passes all changes to the operating system. They survive the end of the process, but
  /// not a power failure.
  [[nodiscard]] error write();

  /// Makes all changes durable. After a failure, each further call fails, too.
  [[nodiscard]] error sync();

  /// Returns the one write that does what `sync` does. None if there is nothing to write, or if
  /// more is needed, as at the end of a segment. Does not block. Until `end_sync`, the log must
  /// not be changed or read.
  [[nodiscard]] std::optional<block_write> begin_sync();

  /// Takes the result of that write, and returns it.
  [[nodiscard]] error end_sync(error result);

  /// From now on, writes the segments without the cache of the operating system. Returns false
  /// if the file system does not allow that.
  [[nodiscard]] bool bypass_cache();

  /// Records in a separate file how far the log is durable, so that a start notices a lost end.
  /// Cost: one small write without a sync, if there were changes.
  [[nodiscard]] error mark_synced() { return mark_.raise(markable_); }

  /// `mark(markable())` is `mark_synced` in two steps. `mark` may run beside all other functions.
  [[nodiscard]] std::uint64_t markable() const { return markable_; }
  [[nodiscard]] error mark(std::uint64_t number) { return mark_.raise(number); }

  /// Reads records from `first` on: at least one, then more until they have `bytes_max`
  /// bytes. Fails with `ec::not_found` if the log does not have `first`. If records are damaged
  /// that the store has, the log begins behind them from now on.
  [[nodiscard]] expected<std::vector<record_ptr>>
  read(const log_key& of, lsn first, std::size_t bytes_max);

  /// Returns the file ranges that `read` would read, for `read_stretches` in another thread. Empty
  /// if the log does not have `first` on disk. Does not block.
  [[nodiscard]] std::vector<stretch>
  plan_read(const log_key& of, lsn first, std::size_t bytes_max) const;

  // -- damage

  /// Whether `open` has found that frames at the end are missing which were on disk.
  [[nodiscard]] bool lost_its_end() const { return lost_end_; }

  /// Returns what is left of a damaged replica; null if it is whole, or if nothing is left.
  [[nodiscard]] const found_log* remains(const log_key& of) const;

  /// Makes a damaged replica whole if it lacks only records that its store has: the log then
  /// begins behind `stored`. Returns false if it lacks anything else.
  [[nodiscard]] bool shorten_to(const log_key& of, const position& stored);

  using record_sink = std::function<error(std::span<const record_ptr>)>;

  /// Forces a damaged replica back into use, even if it loses acknowledged records or votes. It
  /// continues with `store`, and with the records that follow `stored` without a gap. `behind_gap`
  /// gets the other records. Returns the new end.
  [[nodiscard]] expected<position> salvage(
    const log_key& of, const position& stored, store_number store,
    const record_sink& behind_gap);

  /// Discards what is left of a damaged replica, so that its segments can be freed.
  void forget_damaged(const log_key& of);

  /// Returns the damage found since the last call that only cost records which the store has.
  [[nodiscard]] std::map<log_key, error> take_harmless() {
    return std::exchange(harmless_, {});
  }

  // -- disk space

  /// Removes released records if that frees segments. If less than half of the old segments is
  /// needed, copies some records out of the oldest one: at once if they are few, otherwise when
  /// the log has half of `keep_bytes`. Call it before each `sync`. Cost: at most one stretch.
  [[nodiscard]] error clean();

  /// Whether the next `clean` may read from the disk.
  [[nodiscard]] bool is_cleaning() const { return cleaning_; }

  /// Returns the replicas whose records `clean` could not read since the last call, with the
  /// reason. They are damaged.
  [[nodiscard]] std::map<log_key, error> take_unreadable() {
    return std::exchange(unreadable_, {});
  }

  /// Returns the replicas whose logs have lost records by `clean` since the last call.
  [[nodiscard]] std::vector<log_key> take_shortened() {
    return std::exchange(shortened_, {});
  }

  /// Returns the segment files to create or remove; none if there are none, or a job is unfinished.
  /// Until the next segment is made, the log extends the current one, so it never waits.
  /// @pre `synced()`.
  [[nodiscard]] std::optional<segment_job> next_job();

  /// Reports that the caller has run `job`, a result of `next_job`, with `perform` in any thread.
  [[nodiscard]] error finish(const segment_job& job);

  /// Performs all jobs in this thread.
  [[nodiscard]] error finish_jobs();

  [[nodiscard]] const node_log_config& config() const { return config_; }
  [[nodiscard]] const std::string& directory() const { return directory_; }

private:
  /// A segment before the newest one.
  struct old_segment {
    segment_number number;
    std::uint64_t bytes = 0;
  };

  using payload_writer = std::function<void(byte_buffer&)>;

  node_log(disk& files, std::string directory, const node_log_config& config)
      : files_{&files},
        directory_{std::move(directory)}, config_{config}, mark_{files, directory_} {}

  // Start.
  [[nodiscard]] error recover();
  [[nodiscard]] expected<std::vector<segment_number>> segments_on_disk();
  /// What the lengths of the segments show.
  struct short_segments {
    std::uint64_t synced = 0; // The frames up to here were on disk.
    std::map<segment_number, std::uint64_t> lengths{}; // What they should be.
  };
  /// Returns where the last valid frame of the segment ends.
  [[nodiscard]] expected<std::uint64_t>
  recover_segment(segment_number number, log_recovery& found, short_segments& cut) const;
  [[nodiscard]] error find_lost_end(log_recovery& found, short_segments cut);
  [[nodiscard]] error open_end(const log_place& last);
  void adopt(const log_recovery& found);

  // Changes.
  void begin_segment_if_full(std::size_t bytes);
  void put_states();
  log_place
  put(const log_key& of, replica_log& log, frame_header x, const payload_writer& write);
  log_place put_records(
    const log_key& of, replica_log& log, frame_kind kind,
    std::span<const record_ptr> records);
  void put_state(const log_key& of, replica_log& log);
  void limit(const log_key& of, position base, position end);
  [[nodiscard]] error write_and_sync();
  void note_synced();

  /// Returns the records of a stretch, from `first` on.
  [[nodiscard]] expected<std::vector<record_ptr>>
  read_stretch(const log_key& of, const stretch& from, lsn first) const;
  [[nodiscard]] bool
  drop_unreadable(const log_key& of, const stretch& from, const error& why);
  void adopt_remains(const log_key& of, const found_log& x);
  [[nodiscard]] std::set<segment_number> segments_of_damaged() const;
  void survey();
  void drop_records_in(segment_number number);
  [[nodiscard]] error
  move_records(const log_key& of, replica_log& log, const stretch& from);
  [[nodiscard]] std::string path_of(segment_number number) const {
    return directory_ + "/" + segment_name(number);
  }

  disk* files_;
  std::string directory_;
  node_log_config config_;
  synced_mark mark_;
  std::map<log_key, replica_log> logs_;
  std::map<log_key, found_log> damaged_;
  std::vector<log_key> changed_; // Since the last sync.

  std::deque<old_segment> old_;        // Ascending.
  std::vector<segment_number> unused_; // Ascending, all before `old_`.
  std::deque<open_segment> open_;      // Ascending, never empty.
  std::optional<open_segment> spare_;  // The next segment.
  std::uint64_t next_number_ = 1;      // Number of the next frame.
  std::uint64_t synced_ = 0;           // Frames up to here are durable.
  std::uint64_t stated_ = 0;           // `next_number_` after the last `state_all`.

  // The mark ignores frames that only repeat states, because their loss is harmless.
  std::uint64_t last_change_ = 0; // The number of the last other frame.
  std::uint64_t markable_ = 0;    // The last such frame that is durable.
  bool lost_end_ = false;

  error failure_;             // The error of a write or sync.
  bool has_unsynced_ = false; // `write` has left bytes that are not durable.
  bool bypasses_cache_ = false;

  bool working_ = false;       // A segment job is under way.
  bool files_changed_ = true;  // `next_job` may find something to do.
  bool needs_changed_ = false; // Fewer records are needed than at the last survey.
  bool cleaning_ = false;      // The oldest segment is being emptied.
  std::vector<log_key> shortened_;
  std::map<log_key, error> unreadable_;
  std::map<log_key, error> harmless_;
};

} // namespace troupe::storage

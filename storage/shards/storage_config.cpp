#include "storage/shards/storage_config.hpp"

#include <algorithm>

namespace troupe::storage {

namespace {

using namespace std::chrono_literals;

/// Much larger than a usual frame of the log (256 KiB). A larger record extends its segment.
constexpr auto segment_bytes_min = mib(4);

error check_lease(const storage_config& x) {
  if (x.lease == 0ms)
    return {};
  return check_range("storage.lease", x.lease, 3 * x.beat, x.election_timeout);
}

std::vector<config_key> shard_group_keys() {
  using c = storage_config;
  constexpr auto key = config_section<c>{"storage"};
  return {
    key(
      "shards", &c::shard_count, {1, 1'024},
      "Number of shards that the keys are distributed over. More shards spread the load "
      "over more masters, and each costs a log, a store and heartbeats. This setting and "
      "the next six are fixed when the cluster is founded; a node whose file differs logs "
      "a warning and uses the values of the cluster.")
      .with_flag("--shards"),
    key(
      "replicas", &c::replica_count, {0, 9},
      "Number of copies of each shard. 3 survive the loss of one node, 5 the loss of two. "
      "0 means one per founder, at most 3. Shards are placed as soon as this many nodes "
      "are alive."),
    key
      .choice(
        "ack", &c::ack, {ack_mode::async, ack_mode::semi, ack_mode::quorum},
        "When a write is acknowledged: once it is durable on the master (async), also on "
        "one slave (semi), or on a majority of the replicas (quorum). Only quorum "
        "guarantees that no acknowledged write is lost while a majority keeps its disks.")
      .with_flag("--ack"),
    key(
      "beat", &c::beat, {1ms, 1min},
      "Interval between heartbeats from a master to its slaves. Shorter detects a dead "
      "master sooner and costs more messages."),
    key(
      "election_timeout", &c::election_timeout, {3ms, 10min},
      "A slave starts an election after a silence between one and two times this long. A "
      "master that has not heard from a majority for this long refuses writes. Shorter "
      "fails over sooner; it must be longer than the longest pause of the machine. At "
      "least 3 * storage.beat."),
    key(
      "lease", &c::lease, {0ms, 10min},
      "After each heartbeat, voters elect no other master for this long, so that the "
      "master can answer reads without asking them. Longer tolerates longer hiccups, and "
      "delays a failover by as much. From 3 * storage.beat to storage.election_timeout; 0 "
      "ms disables leases, and each read then costs a round trip to the slaves."),
    key(
      "drift_percent", &c::drift_percent, {0, 50},
      "Largest difference between the clock rates of two nodes, in percent, under which "
      "leases are safe."),
    key(
      "disk_stall", &c::disk_stall, {10ms, 10min},
      "A master whose disk has not completed a sync for this long hands over to a slave. "
      "So does one that waits for rows from its disk for five times as long, and at least "
      "for 5 * storage.election_timeout."),
    key(
      "format_after", &c::format_after, {0ms, 24h * 30},
      "After an update of all nodes, a shard begins to use the new formats of its log when "
      "its replicas have supported them for this long. Until then, the nodes can return to "
      "the earlier version; afterwards, that version cannot read the data. Longer leaves "
      "more time to notice that an update was a mistake."),
    key(
      "format_at_founding", &c::format_at_founding,
      "A new shard begins at once with the newest formats that all its replicas support. "
      "Turn it off if nodes of an earlier version are to join a new cluster.")};
}

std::vector<config_key> log_and_shipping_keys() {
  using c = storage_config;
  constexpr auto key = config_section<c>{"storage"};
  return {
    key.bytes(
      "segment_bytes", &c::segment_bytes, {segment_bytes_min, gib(1)},
      "Size of a file of the node's log, which contains the records of all its shards. "
      "Larger needs fewer files; smaller frees disk space sooner."),
    key.bytes(
      "log_keep_bytes", &c::log_keep_bytes, {kib(32), gib(1'024)},
      "Largest amount of records of one shard that a node keeps for replicas that are away. "
      "A replica that needs older ones gets a copy of the whole shard instead when it "
      "returns. Larger avoids copies after longer absences; smaller needs less disk space."),
    key.choice(
      "log_io", &c::log_io, {log_io_mode::io_uring, log_io_mode::thread},
      "How the log is written: by the kernel, past the page cache (io_uring), or by a thread, "
      "through the page cache (thread). The first needs less CPU time. Where the kernel, the "
      "container or the file system does not allow it, the node uses the thread."),
    key.bytes(
      "resync_rate", &c::resync_rate, {kib(64), gib(16)},
      "Largest number of bytes per second at which a node receives copies of shards. Larger "
      "restores lost replicas sooner; smaller leaves more of the network and the disks to "
      "clients."),
    key.bytes(
      "batch_bytes", &c::batch_bytes, {kib(4), mib(1)},
      "Largest amount of records in one message to a slave."),
    key.bytes(
      "credit_bytes", &c::credit_bytes, {kib(4), gib(1)},
      "Largest amount of records that a master sends to a slave without an "
      "acknowledgement. Larger keeps distant slaves busy; smaller bounds memory. At least "
      "storage.batch_bytes. The slave's storage.unapplied_bytes_max limits it, too."),
    key.bytes(
      "uncommitted_bytes_max", &c::uncommitted_bytes_max, {kib(4), gib(4)},
      "Largest amount of records that are not yet on a majority of the replicas. Beyond "
      "it, clients are asked to retry their writes. At least storage.batch_bytes."),
    key.bytes(
      "move_tail_bytes", &c::move_tail_bytes, {kib(4), gib(4)},
      "While slots are copied to another shard, their master keeps this amount of records "
      "in memory, to send their changes afterwards. If the copy falls further behind, it "
      "begins again."),
    or_automatic(
      &c::unapplied_bytes_max,
      key.bytes(
        "unapplied_bytes_max", &c::unapplied_bytes_max, {kib(4), gib(4)},
        "Largest amount of committed records of a shard that its store has not applied yet. "
        "Beyond it, new writes wait for their turn, and a slave makes its master "
        "wait. Larger tolerates longer pauses of the store; smaller bounds memory. At least "
        "storage.batch_bytes. auto follows limits.memory and the number of shards, from 2 to "
        "64 MiB."))};
}

std::vector<config_key> store_keys() {
  using c = storage_config;
  constexpr auto key = config_section<c>{"storage"};
  return {
    key(
      "group_commit_delay", &c::group_commit_delay, {0ms, 100ms},
      "Longest time that a write waits for other writes to its shard, so that they share their "
      "syncs and messages. On a busy node, it may also wait up to 1 ms for writes to other "
      "shards. On an idle node it never waits. Longer saves CPU time under load; "
      "0 switches both waits off, and gives the lowest latency between distant nodes."),
    key(
      "spare_delay", &c::spare_delay, {0ms, 100ms},
      "Longest time that a master collects writes for a slave which their commit does not "
      "need, such as the slower one of two. If a commit takes longer than "
      "group_commit_delay, that slave gets the writes at once. "
      "Longer saves CPU time and syncs under load. With 0, "
      "all slaves get each write at once, so it is sooner on more disks than a majority."),
    key(
      "apply_interval", &c::apply_interval, {0ms, 10s},
      "Time that committed writes wait in memory until the store gets them together. "
      "They are in the log and visible to readers before that. Longer saves CPU time. It "
      "also makes failovers longer, because the new master writes the waiting changes "
      "first."),
    key(
      "apply_intervals_max", &c::apply_intervals_max, {1, 100},
      "A busy shard waits up to this many times storage.apply_interval, unless messages or "
      "jobs are waiting. Larger saves CPU time; with smaller, reads from slaves and lists "
      "of sessions are more recent."),
    or_automatic(
      &c::row_table_bytes,
      key.bytes(
        "row_table_bytes", &c::row_table_bytes, {kib(0), gib(1'024)},
        "Memory for recently read and written keys that are in RocksDB, too. Each shard that "
        "this node is master of can use its share of it. Larger reads more keys without "
        "RocksDB, which takes several times as long. Keys that RocksDB lacks need up to "
        "storage.uncommitted_bytes_max and storage.unapplied_bytes_max in addition. auto "
        "follows limits.memory.")),
    key(
      "loaders", &c::loader_count, {1, 64},
      "Number of threads that read keys from disk that are not in memory. More read more "
      "keys at the same time."),
    key.bytes(
      "client_reply_bytes_max", &c::client_reply_bytes_max, {kib(1), gib(4)},
      "Size of the replies that each replica keeps in memory for one client, in case it "
      "repeats a write whose reply was lost. Further replies are stored on disk, which is "
      "slower. Only replies with values, such as those of GETDEL, are large. At most "
      "storage.reply_bytes_max. A shard uses the limits of its master's node."),
    key.bytes(
      "reply_bytes_max", &c::reply_bytes_max, {kib(64), gib(4)},
      "The same for all clients of a shard together. Small replies, and those that arrive "
      "with slots, can raise the size to four times as much.")};
}

std::vector<config_key> upkeep_keys() {
  using c = storage_config;
  constexpr auto key = config_section<c>{"storage"};
  return {
    key(
      "flush_after", &c::flush_after, {10ms, 1h},
      "Longest time until applied records are flushed to the store's files. Shorter frees "
      "the log sooner and speeds up the start after a crash; longer writes fewer files."),
    key(
      "scrub_interval", &c::scrub_interval, {1s, 24h * 365},
      "Interval at which each replica's files are read and checked for damage. A damaged "
      "replica is replaced. Shorter finds damage sooner, and reads more."),
    key.bytes(
      "scrub_rate", &c::scrub_rate, {kib(64), gib(16)},
      "Largest number of bytes per second that these checks read. Larger finishes them "
      "sooner; smaller leaves more of the disk to clients."),
    key.choice(
      "rejoin", &c::rejoin, {rejoin_mode::automatic, rejoin_mode::manual},
      "What a former master does when it returns with records that the new master does not "
      "have. It moves them to lost+found and rejoins its shard (auto), or waits until an "
      "operator has seen them and permits that with 'shard rejoin' (manual)."),
    key(
      "expiry_interval", &c::expiry_interval, {10ms, 1h},
      "Interval between two searches of a shard for expired keys that nobody reads. "
      "Shorter frees their memory sooner."),
    key(
      "expiry_rows_max", &c::expiry_rows_max, {1, 1'000'000},
      "Number of expired keys that one search deletes. If more have expired, the next "
      "search follows as soon as these are deleted, and takes as many more as were written "
      "meanwhile, up to 32 times this number. Larger needs fewer syncs of the log, "
      "smaller delays other work less.")};
}

} // namespace

const std::vector<config_key>& storage_config::keys() {
  static const auto result = [] {
    auto all = shard_group_keys();
    for (auto* more : {&log_and_shipping_keys, &store_keys, &upkeep_keys})
      for (auto& x : more())
        all.push_back(std::move(x));
    return all;
  }();
  return result;
}

storage_config storage_config::following(const memory_plan& plan) const {
  auto result = *this;
  result.row_table_bytes = size_or(row_table_bytes, plan.row_table_bytes);
  // The other half of the buffer takes changes during a flush.
  result.unflushed_bytes_max = std::min(unflushed_bytes_max, plan.write_buffer_bytes / 2);
  result.backlog_bytes = std::min(backlog_bytes, plan.backlog_bytes);
  return result;
}

std::size_t storage_config::unapplied_share(std::size_t share_count) const {
  // Less would make the store's batches smaller.
  const auto share = std::max<std::size_t>(backlog_bytes / share_count, mib(2).bytes);
  return size_or(unapplied_bytes_max, std::min(share, unapplied_share_max()));
}

std::size_t storage_config::unapplied_share_max() const {
  return size_or(unapplied_bytes_max, mib(64).bytes);
}

error storage_config::validate() const {
  auto size = [](std::size_t bytes) { return byte_size{bytes}; };
  return first_error({
    check_ranges(keys(), *this),
    check_range("storage.election_timeout", election_timeout, 3 * beat, 10min),
    check_lease(*this),
    check_range("storage.credit_bytes", size(credit_bytes), size(batch_bytes), gib(1)),
    check_range(
      "storage.uncommitted_bytes_max", size(uncommitted_bytes_max), size(batch_bytes),
      gib(4)),
    check_range(
      "storage.unapplied_bytes_max", size(unapplied_share_max()), size(batch_bytes),
      gib(4)),
    check_range(
      "storage.client_reply_bytes_max", size(client_reply_bytes_max), kib(1),
      size(reply_bytes_max)),
  });
}

std::size_t segment_bytes_of(const storage_config& x) {
  const auto enough
    = std::max<std::size_t>(x.log_keep_bytes / 8, segment_bytes_min.bytes);
  return std::min(x.segment_bytes, enough);
}

std::string to_string(log_io_mode x) {
  return x == log_io_mode::thread ? "thread" : "io_uring";
}

std::string to_string(rejoin_mode x) {
  return x == rejoin_mode::manual ? "manual" : "auto";
}

shard_timing timing_of(const storage_config& x) {
  return {x.beat, x.election_timeout, x.lease, x.drift_percent, x.ack};
}

bool parse(std::string_view text, ack_mode& result) {
  for (auto x : {ack_mode::async, ack_mode::semi, ack_mode::quorum})
    if (text == to_string(x)) {
      result = x;
      return true;
    }
  return false;
}

} // namespace troupe::storage

/// An in-memory store (a replica's database) for tests and simulations. Not thread-safe.
#pragma once

#include "actors/base/disk.hpp"
#include "storage/model/copy_protocol.hpp"
#include "storage/model/record_view.hpp"
#include "storage/model/store.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

namespace troupe::storage {

class memory_store final : public store {
public:
  [[nodiscard]] std::optional<row>
  get(slot_space in, std::string_view key) const override;
  void
  scan(slot_space in, std::string_view from, const row_visitor& visit) const override;
  [[nodiscard]] std::unique_ptr<row_view> snapshot() const override;
  [[nodiscard]] expected<applied_state> load() override;
  [[nodiscard]] error apply(const apply_batch& batch) override;
  [[nodiscard]] std::uint64_t next_expiry_ms() const override;
  [[nodiscard]] expected<expired_rows>
  find_expired(std::uint64_t wall_ms, std::size_t count_max) override;
  [[nodiscard]] expected<position> flush() override;

  [[nodiscard]] expected<store_copy> copy_to(const std::string& name) override;
  [[nodiscard]] std::function<std::uint64_t()> digest_of_now() const override {
    return [result = digest()] { return result; };
  }

  /// Implements `copy_to`, as the store has no files. Copying fails until `copy_with` is called.
  using copier
    = std::function<expected<store_copy>(const memory_store&, const std::string& name)>;
  void copy_with(copier x) { copier_ = std::move(x); }

  /// Returns a store with the same content, all of which counts as flushed.
  [[nodiscard]] std::shared_ptr<memory_store> clone() const;

  /// Returns a store with what a crash would leave of this one.
  [[nodiscard]] std::shared_ptr<memory_store> clone_flushed() const {
    auto result = std::make_shared<memory_store>();
    result->now_ = result->flushed_ = flushed_;
    return result;
  }

  /// Returns to the last flush, as a store on disk does in a crash.
  void crash() { now_ = flushed_; }

  /// Loses everything, as a store does whose disk is replaced.
  void wipe() { now_ = flushed_ = {}; }

  /// A hash of all applied records. Replicas that have applied the same records must have
  /// the same digest.
  [[nodiscard]] std::uint64_t digest() const { return now_.digest; }

private:
  using key_of_row = std::pair<slot_space, std::string>;
  using row_map = std::map<key_of_row, row, std::less<>>;
  static constexpr auto part_slots = std::size_t{128};

  struct contents {
    // By ranges of slots; null if there is no row. Copies share a part until it changes, because
    // each scan takes a snapshot.
    std::array<std::shared_ptr<row_map>, slot_count / part_slots> rows;
    std::set<std::pair<std::uint64_t, row_place>> expiries; // By time.
    std::map<client_id, client_row> clients;
    std::map<node_id, node_row> nodes;
    reply_limits replies;
    applied_state applied; // Without `dedup`, which `load` restores.
    std::uint64_t digest = 0;
  };

  [[nodiscard]] const row_map& rows_of(slot in) const;
  [[nodiscard]] row_map& rows_to_change(slot in);
  /// Return false if a patch was made for another row.
  [[nodiscard]] bool apply_one(const record& x);
  [[nodiscard]] bool change(slot_space in, const effect_view& x);

  contents now_;
  contents flushed_;
  copier copier_;
};

// Copies of stores in memory, for tests and simulations.
//
// The files of such a copy contain a number, and other bytes that follow from it. The rows
// stay here, under that number. So the files can be sent like those of a real store, and any
// wrong byte is noticed. Not thread-safe.

/// Holds the contents of all such copies (snapshots). The nodes of a simulated cluster share one.
class memory_copies {
public:
  /// Writes a copy of `from` into the new directory `path`.
  [[nodiscard]] expected<store_copy>
  write(disk& files, const std::string& path, const memory_store& from);

  /// Returns the content of the copy in `path`. Fails with `ec::corrupt` if a file is missing
  /// or has other bytes than were written.
  [[nodiscard]] expected<std::shared_ptr<const memory_store>>
  read(disk& files, const std::string& path) const;

  /// Returns the content of a copy without its files. @pre `write` has made it.
  [[nodiscard]] std::shared_ptr<const memory_store> find(const copy_list& x) const;

private:
  std::map<std::uint64_t, std::shared_ptr<const memory_store>> contents_;
};

} // namespace troupe::storage

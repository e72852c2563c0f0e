/// Checks the rules of receipts (router/actors/outbox/receipts.hpp) against each committed write.
/// A broken rule shows in an app only if a late attempt arrives at the wrong moment, which is rare.
#pragma once

#include "actors/base/ids.hpp"
#include "router/actors/outbox/receipts.hpp"
#include "storage/model/record_view.hpp"
#include "storage/replica/output.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace troupe::lab {

class receipt_checker {
public:
  /// Pass every replica output, with the replica's commit point. Throws `property_violated`.
  void handled(shard_id shard, lsn commit, const storage::replica_output& out);

private:
  using place = router::message_place;
  using commit_points = std::map<shard_id, lsn>;

  /// A receipt whose sender has had its row ever since the receipt was written.
  struct needed_receipt {
    place at;
    std::optional<commit_points> deleted_at{};
  };

  void check_write(shard_id shard, lsn seq, const storage::write_view& x);
  void change_horizon(slot in, const storage::effect_view& x);
  void add_receipt(const place& at, const router::sender_row& sender);
  void delete_receipt(const place& at);
  void release_receipts(shard_id shard, lsn seq, slot of_senders);
  [[nodiscard]] bool has_row(const place& sender) const;
  [[nodiscard]] std::uint64_t horizon_ms(slot in) const;

  commit_points commits_;
  commit_points applied_;
  std::set<place> outbox_;
  std::map<slot, storage::row> horizons_;
  std::map<place, router::sender_row> receipts_;
  std::multimap<place, needed_receipt> needed_;       // By the place of the sender.
  std::set<std::pair<place, std::uint64_t>> written_; // With the time of the message.
};

} // namespace troupe::lab

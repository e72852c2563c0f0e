#include "actors/parts/question.hpp"
#include "router/backups/backups.pb.h"
#include "router/backups/entries.hpp"
#include "storage/catalog/node_names.hpp"
#include "storage/catalog/node_orders.hpp"
#include "storage/catalog/placement.hpp"

namespace troupe::router {

bool is_of_old_cluster(std::string_view key) {
  return key.starts_with(storage::placement_prefix) || key == storage::slot_map_key
         || key == storage::wanted_slots_key || key == storage::node_orders_key
         || key == storage::node_names_key || key == backup_entry_key
         || key == restore_entry_key;
}

std::uint64_t time_of_backup(std::string_view entry) {
  auto found = v1::BackupEntry{};
  return parts::parse(entry, found) ? found.time_ms() : 0;
}

std::optional<std::string> restore_under_way(std::string_view entry) {
  auto found = v1::RestoreEntry{};
  if (!parts::parse(entry, found) || found.stage() == v1::RestoreEntry::NONE)
    return std::nullopt;
  return found.from();
}

} // namespace troupe::router

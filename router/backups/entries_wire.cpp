#include "actors/parts/question.hpp"
#include "router/backups/backups.pb.h"
#include "router/backups/entries.hpp"

namespace troupe::router {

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

#include "apps/backup/target_checks.hpp"

#include "actors/parts/readable.hpp"
#include "apps/backup/shard_copies.hpp"
#include "apps/base/connection.hpp"
#include "router/backups/backups.pb.h"
#include "storage/catalog/placement.hpp"
#include "storage/catalog/rows.hpp"
#include "storage/store/rocksdb_copy.hpp"

#include <vector>

#include <fmt/format.h>

#ifndef TROUPE_WITHOUT_FRONT
#  include "router/front/certificates/records.hpp"
#endif

namespace troupe::apps::backup {

namespace {

#ifndef TROUPE_WITHOUT_FRONT
/// Adds the names of the added certificates that the key with this id does not open. The cluster
/// replaces all other sealed things by itself.
error find_foreign_certificates(
  const std::string& directory, const std::string& key_id,
  std::vector<std::string>& out) {
  const auto of_everybody = storage::sealer{}.key_id();
  const auto look = [&](std::string_view row_key, const storage::row& value) {
    const auto key = storage::key_of_entry(row_key);
    if (auto x = router::front::certificate_record{};
        key && key->starts_with(router::front::added_prefix)
        && decode_record(value.bytes, x) && x.key.key_id != key_id
        && x.key.key_id != of_everybody)
      out.push_back(parts::printable(x.name));
    return true;
  };
  return storage::with_rows_of_copy(
    shard_path(directory, storage::catalog_shard), [&](const storage::row_view& rows) {
      rows.scan(storage::catalog_slot, {}, look);
      return error{};
    });
}
#endif

} // namespace

error check_connection(const order& x) {
  return connection{}.connect(x.address(), x.deadline);
}

error check_cluster_key(
  const order& x, const manifest& of, [[maybe_unused]] const std::string& directory) {
  auto client = connection{};
  if (auto why = client.connect(x.address(), x.deadline))
    return why;
  const auto ids = ask_patiently(client, router::v1::KeyIdsQuery{}, x.deadline);
  if (!ids && is_passing(ids.error()))
    return ids.error();
  if (ids && !of.cluster_key.empty() && of.cluster_key != ids->cluster_key())
    warn(fmt::format(
      "the backup was made under the cluster key {}, but this cluster has {}: people and "
      "programs cannot use their keys of that time, and may need a new ca.pem",
      parts::printable(of.cluster_key),
      ids->cluster_key().empty() ? "none" : ids->cluster_key()));
  auto lost = std::vector<std::string>{};
#ifndef TROUPE_WITHOUT_FRONT
  if (of.has(storage::catalog_shard))
    if (
      auto why
      = find_foreign_certificates(directory, ids ? ids->sealing_key() : "", lost))
      return why;
#endif
  if (lost.empty())
    return {};
  const auto fact = fmt::format(
    "the certificates for {} need the cluster key of the backup, which {}",
    fmt::join(lost, ", "),
    ids ? "this cluster lacks"
        : "this cluster may lack (" + sentence_of(ids.error()) + ")");
  if (!x.other_cluster_key)
    return fail(
      ec::wrong_state,
      fact
        + ". Create the cluster with 'troupe init --cluster-key FILE', or accept their "
          "loss with --other-cluster-key");
  warn(fact + "; add them again with 'certificate add'");
  return {};
}

} // namespace troupe::apps::backup

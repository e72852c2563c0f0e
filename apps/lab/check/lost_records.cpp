#include "apps/lab/check/lost_records.hpp"

#include "actors/os/posix_disk.hpp"
#include "storage/log/lost_records.hpp"
#include "storage/log/node_log.hpp"
#include "storage/log/replica_files.hpp"

#include <vector>

namespace troupe::lab {

namespace {

constexpr auto shards = "shards";
constexpr auto read_bytes_max = std::size_t{1} << 20U;

error add_lost(disk& files, const std::string& replica, written_values& result) {
  const auto lost = storage::read_lost_records(files, replica);
  if (!lost)
    return lost.error();
  for (const auto& x : *lost)
    add_values(*x, result);
  return {};
}

error add_kept(disk& files, replica_records& result) {
  const auto log = storage::node_log::open(files, std::string{shards} + "/log", {});
  if (!log)
    return log.error();
  for (const auto& key : (*log)->replicas()) {
    const auto& records = (*(*log)->find(key))->records;
    auto next = records.base().seq.next();
    result.shortened = result.shortened || next != lsn{1};
    while (next <= records.end().seq) {
      const auto some = (*log)->read(key, next, read_bytes_max);
      if (!some)
        return some.error();
      for (const auto& x : *some)
        add_values(*x, result.kept);
      next = some->back()->at.seq.next();
    }
  }
  return {};
}

} // namespace

void add_values(const storage::record& x, written_values& result) {
  const auto* write = x.get_if<storage::write_record>();
  if (write == nullptr)
    return;
  for (const auto& effect : write->effects) {
    const auto parts
      = effect.value ? elements_of(effect.value->bytes) : std::vector<std::string_view>{};
    if (!parts.empty())
      result.emplace(effect.key, parts.back());
  }
}

error add_records(const std::string& data_directory, replica_records& result) {
  auto files = actors::posix_disk{data_directory};
  const auto names = files.list(shards);
  if (!names) // The node may never have had a replica.
    return names.error() == ec::not_found ? error{} : names.error();
  for (const auto& name : *names)
    if (name.starts_with("shard-"))
      if (auto failure = add_lost(files, std::string{shards} + "/" + name, result.lost))
        return failure;
  return add_kept(files, result);
}

violations check_lost_records(const history& all, const replica_records& x) {
  auto result = violations{};
  if (x.shortened)
    return result;
  for (const auto& operation : all) {
    const auto value = std::pair{operation.key, operation.argument};
    const auto unique
      = operation.call != operation_call::read && operation.call != operation_call::add;
    if (unique && operation.done() && x.lost.contains(value) && !x.kept.contains(value))
      result.push_back(
        {property::nothing_lost,
         "an acknowledged write is in lost+found, and in no log",
         {operation}});
  }
  return result;
}

} // namespace troupe::lab

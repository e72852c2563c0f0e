#include "tests/simulation/crashes/node_logs.hpp"

#include "storage/shards/open_replica.hpp"
#include "storage/store/directory.hpp"

#include <utility>

namespace troupe::test {

namespace {

using namespace storage;

constexpr auto node_directory = "shards";
constexpr auto log_directory = "shards/log";
const auto this_node = node_id{uuid{0, 1}};

// Small, so that a short test fills, empties and reuses several files.
constexpr auto tiny_log = node_log_config{.segment_bytes = 4096, .frame_bytes = 1024};

class replica_logs final : public node_logs {
public:
  using replicas = std::map<shard_id, std::shared_ptr<replica_files>>;

  replica_logs(disk& files, node_log_ptr log, replicas all)
      : files_{&files}, log_{std::move(log)}, all_{std::move(all)} {}

  error save(shard_id in, const hard_state& state) override {
    all_.at(in)->save(state);
    return sync();
  }

  error append(shard_id in, const std::vector<record_ptr>& records) override {
    all_.at(in)->append(records);
    return log_->write();
  }

  error sync() override {
    if (auto failure = log_->clean())
      return failure;
    if (auto failure = log_->sync())
      return failure;
    return log_->finish_jobs();
  }

  error truncate_after(shard_id in, lsn last) override {
    if (auto failure = all_.at(in)->truncate_after(last))
      return failure;
    return log_->sync();
  }

  error release(shard_id in, lsn last) override {
    all_.at(in)->release(last);
    return {};
  }

  error install(shard_id in, const position& at) override;

private:
  disk* files_;
  node_log_ptr log_;
  replicas all_;
};

identity replica_of(shard_id shard) {
  return {cluster_id{uuid{7, 7}}, shard, replica_id{1}};
}

founding founding_of_one() {
  auto result = founding{};
  result.config.members = {{replica_id{1}, this_node, member_role::voter}};
  result.slots = {{slot{0}, slot{16'383}}};
  return result;
}

/// Stands for the files of RocksDB, which must be there if CURRENT_DB names them.
error open_rows(disk& files, const std::string& path, bool is_new) {
  if (is_new)
    return replace_file(files, path, as_bytes("rows"));
  auto found = files.open(path);
  return found ? error{} : std::move(found.error());
}

error replica_logs::install(shard_id in, const position& at) {
  const auto directory = replica_directory(node_directory, replica_of(in));
  const auto number = next_store(*files_, directory);
  if (!number)
    return number.error();
  const auto path = store_path(directory, *number);
  if (auto failure = files_->make_directory(path))
    return failure;
  if (auto failure = open_rows(*files_, path + "/ROWS", true))
    return failure;
  if (auto failure = files_->sync_directory(directory))
    return failure;
  auto& log = *all_.at(in);
  if (auto failure = log.install(*number, at, log.records().end().seq))
    return failure;
  return log_->sync();
}

expected<opened_replica> start_replica(
  disk& files, const node_log_ptr& log, shard_id shard, const shard_rows& rows) {
  const auto who = replica_of(shard);
  if (
    auto failure
    = create_replica(files, log, node_directory, this_node, who, founding_of_one()))
    return failure;
  auto open_store = [&](
                      const std::string& directory,
                      store_number number) -> expected<std::shared_ptr<store>> {
    auto open = [&](const std::string& name, bool is_new) {
      return open_rows(files, directory + "/" + name + "/ROWS", is_new);
    };
    if (auto failure = open_current_store(files, directory, number, open))
      return failure;
    return number == store_number{} ? rows.first : rows.copy;
  };
  return open_replica(files, log, node_directory, who, open_store);
}

} // namespace

expected<started_logs> start_logs(disk& files, const shard_stores& stores) {
  if (auto failure = files.make_directory(node_directory))
    return failure;
  if (auto failure = files.sync_directory({}))
    return failure;
  const auto log = node_log::open(files, log_directory, tiny_log);
  if (!log)
    return log.error();
  auto result = started_logs{};
  auto all = replica_logs::replicas{};
  for (const auto& [shard, rows] : stores) {
    auto replica = start_replica(files, *log, shard, rows);
    if (!replica)
      return std::move(replica.error());
    all.emplace(shard, std::move(replica->files));
    result.rows.emplace(shard, std::move(replica->rows));
    result.found.emplace(shard, std::move(replica->found));
  }
  result.logs = std::make_unique<replica_logs>(files, *log, std::move(all));
  return result;
}

} // namespace troupe::test

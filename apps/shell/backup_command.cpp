#include "apps/shell/backup_command.hpp"

#include "actors/base/config.hpp"
#include "actors/os/read_text.hpp"
#include "actors/os/system_error.hpp"
#include "apps/base/connection.hpp"
#include "apps/base/key_command.hpp"
#include "apps/inject/members.hpp"
#include "apps/shell/shard_places.hpp"
#include "monitor/series/rows.hpp"
#include "storage/catalog/node_orders.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/catalog/rows.hpp"
#include "storage/checkpoint/copy_wire.hpp"
#include "storage/model/record_wire.hpp"
#include "storage/shards/admin.pb.h"
#include "storage/store/rocksdb_copy.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <memory>
#include <random>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <nlohmann/json.hpp>
#include <unistd.h>

namespace troupe::apps {

namespace {

using storage::copy_answer;
using storage::copy_question;

constexpr auto backup_format = 1;

/// Between two copies of a shard. Each one makes the master write a file.
constexpr auto copy_pause = std::chrono::milliseconds{250};

struct backup_request {
  actors::address node{"127.0.0.1", 7400};
  std::string directory;
  std::chrono::milliseconds deadline{60'000};
  bool force = false; ///< Restores to a cluster that has data.
};

std::string list_path(const std::string& directory) { return directory + "/backup.json"; }

std::string shard_path(const std::string& directory, std::uint32_t shard) {
  return directory + "/shard-" + std::to_string(shard);
}

// -- backup

/// The master of a shard, which sends the copy.
struct copy_source {
  std::unique_ptr<admin_client> client;
  shard_id shard;
  std::uint64_t copy = std::random_device{}();
  duration deadline{};
  lsn committed; ///< When the backup began.

  /// Fails if the copy is refused or gone.
  template <class Answer>
  [[nodiscard]] expected<Answer> ask(decltype(copy_question::what) what) const {
    auto query = storage::v1::CopyQuery{};
    to_wire(copy_question{shard, copy, what}, *query.mutable_question());
    auto reply = client->ask(query, deadline);
    if (!reply)
      return reply.error();
    auto answer = copy_answer{};
    if (!from_wire(*reply->mutable_answer(), answer))
      return fail(ec::malformed, "the node's answer is malformed");
    if (auto* found = std::get_if<Answer>(&answer.what))
      return std::move(*found);
    const auto* refused = std::get_if<storage::copy_refused>(&answer.what);
    return fail(
      ec::wrong_state,
      refused ? refused->why : "the node has removed the copy; start the backup again");
  }
};

error fetch_file(
  const copy_source& from, std::uint32_t number, const storage::copied_file& file,
  const std::string& path) {
  auto out = std::ofstream{path, std::ios::binary | std::ios::trunc};
  for (auto offset = std::uint64_t{0}; out && offset < file.bytes;) {
    const auto piece
      = from.ask<storage::copy_piece>(storage::piece_wanted{number, offset});
    if (!piece)
      return piece.error();
    if (piece->offset != offset || piece->bytes.empty())
      return fail(ec::malformed, "the node has sent another part of the copy");
    out.write(piece->bytes.data(), static_cast<std::streamsize>(piece->bytes.size()));
    offset += piece->bytes.size();
  }
  out.close();
  return out ? error{} : system_error("cannot write " + path, errno);
}

/// Lets the master make a copy that has all committed records. A store gets them only some
/// time after they were acknowledged.
expected<storage::copy_list> make_copy(copy_source& from) {
  const auto until = std::chrono::steady_clock::now() + from.deadline;
  for (;; ++from.copy) {
    auto list = from.ask<storage::copy_list>(storage::copy_wanted{});
    if (!list || list->at.seq >= from.committed)
      return list;
    if (std::chrono::steady_clock::now() >= until)
      return fail(
        ec::deadline_exceeded, "the master has not stored record "
                                 + to_string(from.committed) + " yet; try again later");
    std::this_thread::sleep_for(copy_pause);
  }
}

/// Returns the position of the copy.
expected<storage::position> fetch_copy(
  const copy_source& from, const storage::copy_list& list, const std::string& path) {
  auto trouble = std::error_code{};
  if (!std::filesystem::create_directory(path, trouble))
    return system_error("cannot create " + path, trouble.value());
  for (std::uint32_t i = 0; i < list.files.size(); ++i)
    if (auto why = fetch_file(from, i, list.files[i], path + "/" + list.files[i].name))
      return why;
  // Frees the disk space of the node.
  static_cast<void>(from.ask<storage::copy_gone>(storage::copy_done{}));
  return storage::check_copy(path);
}

expected<storage::position> fetch_shard(copy_source& from, const std::string& path) {
  const auto list = make_copy(from);
  return list ? fetch_copy(from, *list, path) : list.error();
}

expected<copy_source> master_of(
  const storage::v1::ShardRow& shard, const members& all, admin_client& client,
  duration deadline) {
  const auto number = std::to_string(shard.shard());
  const auto found
    = std::ranges::find(all.rows(), shard.master(), &cluster::v1::MemberRow::name);
  if (!shard.has_master() || found == all.rows().end())
    return fail(
      ec::unreachable,
      "shard " + number + " has no master now; try again when it has one");
  auto result = copy_source{};
  auto master = client.at(found->link(), deadline);
  if (!master)
    return std::move(master.error());
  result.client = std::move(*master);
  result.shard = shard_id{shard.shard()};
  result.deadline = deadline;
  for (const auto& replica : shard.replicas())
    result.committed = std::max(result.committed, lsn{replica.commit()});
  return result;
}

/// Makes all files of the backup durable.
error sync_files(const std::string& directory) {
  const auto descriptor = ::open(directory.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0)
    return system_error("cannot open " + directory, errno);
  const auto number = ::syncfs(descriptor) == 0 ? 0 : errno;
  ::close(descriptor);
  return number == 0 ? error{} : system_error("cannot write " + directory, number);
}

/// The shards are copied one after the other. A slot that moves meanwhile is in two copies, or
/// in none.
error check_slots(
  const std::string& directory, const storage::v1::ShardsQuery::Reply& of) {
  auto copy_counts = std::vector<int>(storage::slot_count);
  for (const auto& shard : of.shards()) {
    if (shard_id{shard.shard()} == storage::catalog_shard)
      continue;
    const auto slots = storage::slots_of_copy(shard_path(directory, shard.shard()));
    if (!slots)
      return slots.error();
    for (auto x = slot{0}; x < slot{storage::slot_count}; x = x.next())
      copy_counts[x.value()] += slots->serves(x) ? 1 : 0;
  }
  if (std::ranges::all_of(copy_counts, [](int x) { return x == 1; }))
    return {};
  return fail(
    ec::wrong_state, "slots have moved during the backup; delete " + directory
                       + ", and begin again when 'slots moves' shows none");
}

expected<int> back_up(const backup_request& x) {
  if (x.directory.empty())
    return fail(ec::invalid_argument, "name a new directory with --to");
  auto client = connection{};
  if (auto why = client.connect(to_string(x.node), x.deadline))
    return why;
  const auto cluster = find_shards(client, x.deadline);
  if (!cluster)
    return cluster.error();
  // A failure is ignored, because `check_slots` decides.
  if (const auto moves = client.ask(storage::v1::SlotMovesQuery{}, x.deadline);
      moves && !moves->left().moves().empty())
    return fail(
      ec::wrong_state, "slots are moving; try again when 'slots moves' shows none");
  auto trouble = std::error_code{};
  if (!std::filesystem::create_directory(x.directory, trouble))
    return trouble ? system_error("cannot create " + x.directory, trouble.value())
                   : fail(ec::invalid_argument, x.directory + " exists; name a new one");
  auto list
    = nlohmann::json{{"format", backup_format}, {"shards", nlohmann::json::array()}};
  for (const auto& shard : cluster->shards.shards()) {
    auto source = master_of(shard, cluster->nodes, client, x.deadline);
    if (!source)
      return source.error();
    const auto at = fetch_shard(*source, shard_path(x.directory, shard.shard()));
    if (!at)
      return fail(
        code_of(at.error()),
        "shard " + std::to_string(shard.shard()) + ": " + sentence_of(at.error()));
    list["shards"].push_back(
      {{"shard", shard.shard()}, {"epoch", at->at.value()}, {"lsn", at->seq.value()}});
    std::cout << "shard " << shard.shard() << " as of record " << at->seq << std::endl;
  }
  if (auto why = check_slots(x.directory, cluster->shards))
    return why;
  if (auto why = sync_files(x.directory))
    return why;
  // Only a complete backup has this file.
  auto out = std::ofstream{list_path(x.directory)};
  out << list.dump(2) << '\n';
  out.close();
  if (!out)
    return system_error("cannot write " + list_path(x.directory), errno);
  if (auto why = sync_files(x.directory))
    return why;
  return EXIT_SUCCESS;
}

// -- restore

/// Collects rows, and sends them in larger requests.
class row_writer {
public:
  row_writer(admin_client& client, duration deadline)
      : client_{&client}, deadline_{deadline} {}

  [[nodiscard]] error
  add(storage::slot_space in, std::string_view key, storage::row value) {
    auto& slots = *next_.mutable_slots();
    if (
      slots.empty() || slots.rbegin()->slot() != in.slot.value()
      || slot_bytes_ > request_bytes / 4) {
      next_.add_slots()->set_slot(in.slot.value());
      slot_bytes_ = 0;
    }
    const auto bytes = key.size() + value.bytes.size();
    put(
      storage::effect{std::string{key}, std::move(value), in.space},
      *slots.rbegin()->add_effects());
    ++row_count_;
    return count(bytes);
  }

  [[nodiscard]] error add_setting(std::string_view key, const std::string& value) {
    auto& to = *next_.add_settings();
    to.set_key(std::string{key});
    to.set_value(value);
    return count(key.size() + value.size());
  }

  [[nodiscard]] error flush() {
    const auto reply = client_->ask(std::exchange(next_, {}), deadline_);
    bytes_ = slot_bytes_ = 0;
    return reply ? error{} : reply.error();
  }

  [[nodiscard]] std::size_t row_count() const { return row_count_; }

private:
  static constexpr auto request_bytes = std::size_t{1} << 20;

  error count(std::size_t bytes) {
    bytes_ += bytes;
    slot_bytes_ += bytes;
    return bytes_ < request_bytes ? error{} : flush();
  }

  admin_client* client_;
  duration deadline_;
  storage::v1::RestoreRows next_;
  std::size_t bytes_ = 0;
  std::size_t slot_bytes_ = 0; // Of the last slot.
  std::size_t row_count_ = 0;
};

/// Whether the entry of the catalog describes the old cluster, and not what people have set.
bool is_of_old_cluster(std::string_view key) {
  return key.starts_with(storage::placement_prefix) || key == storage::slot_map_key
         || key == storage::wanted_slots_key || key == storage::node_orders_key;
}

error restore_shard(std::uint32_t shard, const std::string& path, row_writer& to) {
  const auto is_catalog = shard_id{shard} == storage::catalog_shard;
  return storage::read_copy(
    path, [&](storage::slot_space in, std::string_view key, storage::row value) {
      if (!is_catalog)
        return to.add(in, key, std::move(value));
      const auto entry = storage::key_of_entry(key);
      return entry && !is_of_old_cluster(*entry) ? to.add_setting(*entry, value.bytes)
                                                 : error{};
    });
}

/// Whether the shard has rows that clients or services have written. A new cluster has
/// metrics and scheduled jobs already.
expected<bool> has_data(copy_source& from) {
  constexpr auto new_shard_bytes_max = std::uint64_t{64} << 20;
  const auto list = make_copy(from);
  if (!list)
    return list.error();
  auto bytes = std::uint64_t{0};
  for (const auto& file : list->files)
    bytes += file.bytes;
  if (bytes > new_shard_bytes_max) {
    static_cast<void>(from.ask<storage::copy_gone>(storage::copy_done{}));
    return true;
  }
  auto trouble = std::error_code{};
  auto folder
    = (std::filesystem::temp_directory_path(trouble) / "troupe-XXXXXX").string();
  if (::mkdtemp(folder.data()) == nullptr)
    return system_error("cannot create " + folder, errno);
  auto result = false;
  const auto look
    = [&](storage::slot_space in, std::string_view key, const storage::row&) {
        result
          |= in.space != storage::space::outbox && !monitor::is_of_series(in.space, key);
        return error{};
      };
  const auto path = folder + "/shard";
  const auto at = fetch_copy(from, *list, path);
  const auto why = at ? storage::read_copy(path, look) : at.error();
  std::filesystem::remove_all(folder, trouble);
  return why ? expected<bool>{why} : result;
}

/// One wrong --connect must not overwrite the data of a cluster that is in use.
error check_unused(admin_client& client, const backup_request& x) {
  const auto cluster = find_shards(client, x.deadline);
  if (!cluster)
    return cluster.error();
  for (const auto& shard : cluster->shards.shards()) {
    if (shard_id{shard.shard()} == storage::catalog_shard)
      continue;
    auto source = master_of(shard, cluster->nodes, client, x.deadline);
    const auto is_used = source ? has_data(*source) : source.error();
    if (!is_used)
      return is_used.error();
    if (*is_used)
      return fail(
        ec::wrong_state,
        "the cluster of " + to_string(x.node)
          + " has data; nothing was written. Restore to a new cluster, or add --force to "
            "overwrite keys, or to repeat a restore that was interrupted");
  }
  return {};
}

expected<int> restore(const backup_request& x) {
  if (x.directory.empty())
    return fail(ec::invalid_argument, "name the directory of the backup with --from");
  const auto text = read_text("the list of the backup", list_path(x.directory));
  if (!text)
    return text.error();
  const auto list = nlohmann::json::parse(*text, nullptr, false);
  if (!list.is_object() || list.value("format", 0) != backup_format)
    return fail(
      ec::version_mismatch,
      list_path(x.directory) + " is not of a backup that this version can read");
  auto client = connection{};
  if (auto why = client.connect(to_string(x.node), x.deadline))
    return why;
  if (auto why = x.force ? error{} : check_unused(client, x))
    return why;
  auto to = row_writer{client, x.deadline};
  for (const auto& each : list["shards"]) {
    const auto shard = each.value("shard", 0U);
    if (auto why = restore_shard(shard, shard_path(x.directory, shard), to))
      return why;
  }
  if (auto why = to.flush())
    return why;
  std::cout << "restored " << to.row_count() << " rows\n";
  return EXIT_SUCCESS;
}

std::vector<app_flag>
backup_flags(backup_request& x, const char* directory, const char* about) {
  return {
    {"--connect", "HOST:PORT", "link address of a node", &x.node},
    {directory, "DIR", about, &x.directory},
    {"--timeout", "TIME", "time to wait for each answer", &x.deadline},
    key_file_flag()};
}

} // namespace

app_command backup_command() {
  const auto x = std::make_shared<backup_request>();
  return {
    .name = "backup",
    .about = "copy all data of a cluster to a directory",
    .flags = backup_flags(*x, "--to", "a new directory"),
    .run = [x] { return back_up(*x); },
    .details
    = "Clients can continue. The backup has everything that was written before it\n"
      "began. The shards are copied one after the other, so they are not of the same\n"
      "moment. docs/operations.md describes backups."};
}

app_command restore_command() {
  const auto x = std::make_shared<backup_request>();
  auto flags = backup_flags(*x, "--from", "the directory of the backup");
  flags.push_back({"--force", "", "write to a cluster that has data", &x->force});
  return {
    .name = "restore",
    .about = "write the data of a backup to a cluster",
    .flags = std::move(flags),
    .run = [x] { return restore(*x); },
    .details
    = "Use a new cluster without data, and let clients write only afterwards. It may\n"
      "have other nodes and another number of shards."};
}

} // namespace troupe::apps

#include "apps/backup/shard_copies.hpp"

#include "actors/base/containers.hpp"
#include "actors/os/system_error.hpp"
#include "apps/backup/files.hpp"
#include "router/backups/backups.pb.h"
#include "storage/checkpoint/copy_wire.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <random>
#include <thread>

#include <fmt/format.h>

namespace troupe::apps::backup {

namespace {

using namespace std::chrono_literals;
using std::chrono::steady_clock;

/// Much less than the time for which a node keeps a copy.
constexpr auto keep_alive_interval = 10s;

/// A node that does not confirm removes its copy later.
constexpr auto give_back_deadline = duration{2s};

/// The shards of a node that takes longer have other masters by then.
constexpr auto connect_deadline = duration{5s};

std::uint64_t new_copy_number() {
  auto random = std::random_device{};
  return std::uniform_int_distribution<std::uint64_t>{1}(random);
}

/// A failed cut has paused writes, so the next one must not follow at once.
void pause_randomly() {
  auto random = std::random_device{};
  const auto milliseconds = std::uniform_int_distribution{200, 500}(random);
  std::this_thread::sleep_for(std::chrono::milliseconds{milliseconds});
}

error no_master_of(std::uint32_t shard) {
  return fail(ec::unreachable, fmt::format("shard {} has no master", shard));
}

} // namespace

bool is_passing(const error& why) {
  constexpr auto passing
    = std::array{ec::wrong_state, ec::busy,     ec::deadline_exceeded, ec::link_lost,
                 ec::unreachable, ec::stopping, ec::stale_incarnation};
  return why && has_element(passing, code_of(why));
}

error keep_trying(duration timeout, const std::function<error()>& attempt) {
  auto why = attempt();
  // From the first failure on: a long transfer that breaks must be tried again, too.
  const auto until = steady_clock::now() + timeout;
  while (is_passing(why) && steady_clock::now() < until) {
    pause_randomly();
    why = attempt();
  }
  return why;
}

std::uint64_t remote_copy::bytes() const {
  auto result = std::uint64_t{0};
  for (const auto& file : list.files)
    result += file.bytes;
  return result;
}

expected<storage::v1::CopyQuery::Reply> shard_copies::ask_node(
  const std::string& address, const storage::v1::CopyQuery& query, duration deadline) {
  if (!nodes_.contains(address)) {
    auto node = client_->at(address, std::min(deadline, connect_deadline));
    if (!node)
      return node.error();
    nodes_.emplace(address, std::move(*node));
  }
  return nodes_.at(address)->ask(query, deadline);
}

template <class Answer>
expected<Answer>
shard_copies::ask(const remote_copy& about, decltype(storage::copy_query::what) what) {
  const auto is_given_back = std::holds_alternative<storage::copy_done>(what);
  const auto deadline = is_given_back ? give_back_deadline : deadline_;
  auto query = storage::v1::CopyQuery{};
  to_wire(
    storage::copy_query{about.shard, about.number, what}, *query.mutable_question());
  const auto was_connected = nodes_.contains(about.node);
  auto reply = ask_node(about.node, query, deadline);
  // If only the connection was lost, the node still has the copy.
  if (
    was_connected && !reply
    && (reply.error() == ec::link_lost || reply.error() == ec::unreachable)) {
    nodes_.erase(about.node);
    reply = ask_node(about.node, query, deadline);
  }
  auto answer = storage::copy_answer{};
  if (reply && !from_wire(*reply->mutable_answer(), answer))
    return fail(ec::malformed, "the node's answer is malformed");
  if (auto* found = reply ? std::get_if<Answer>(&answer.what) : nullptr)
    return std::move(*found);
  nodes_.erase(about.node); // The next request connects anew.
  if (!reply)
    return reply.error();
  const auto* refused = std::get_if<storage::copy_refused>(&answer.what);
  return fail(
    ec::wrong_state, refused != nullptr ? refused->why : "the node has removed the copy");
}

expected<std::uint64_t> shard_copies::cut(
  const shard_places& cluster, const std::vector<shard_id>& shards, duration pause_max) {
  give_back();
  auto query = router::v1::MakeCut{};
  query.set_cut(new_copy_number());
  query.set_pause_max_ms(static_cast<std::uint64_t>(pause_max / 1ms));
  for (const auto shard : shards)
    query.add_shards(shard.value());
  auto reply = client_->ask(query, deadline_);
  if (!reply)
    return reply.error();
  kept_at_ = steady_clock::now();
  const auto& members = cluster.nodes.rows();
  for (auto& copy : *reply->mutable_copies()) {
    auto answer = storage::copy_answer{};
    auto* list = from_wire(*copy.mutable_list(), answer)
                   ? std::get_if<storage::copy_list>(&answer.what)
                   : nullptr;
    if (list == nullptr)
      return fail(ec::malformed, "the node's answer is malformed");
    const auto node
      = std::ranges::find(members, copy.node(), &cluster::v1::MemberRow::id);
    if (node == members.end())
      return no_master_of(answer.shard.value());
    made_.push_back({answer.shard, node->link(), query.cut(), std::move(*list)});
  }
  std::ranges::sort(made_, {}, &remote_copy::shard);
  if (!std::ranges::is_permutation(made_, shards, {}, &remote_copy::shard))
    return fail(ec::malformed, "the node has copied other shards");
  return reply->time_ms();
}

error shard_copies::copy_each(const shard_places& cluster) {
  give_back();
  kept_at_ = steady_clock::now();
  const auto& members = cluster.nodes.rows();
  for (const auto& shard : cluster.shards.shards()) {
    const auto node
      = std::ranges::find(members, shard.master(), &cluster::v1::MemberRow::name);
    if (!shard.has_master() || node == members.end())
      return no_master_of(shard.shard());
    auto committed = lsn{0};
    for (const auto& replica : shard.replicas())
      committed = std::max(committed, lsn{replica.commit()});
    auto copy = remote_copy{shard_id{shard.shard()}, node->link(), 0, {}};
    if (auto why = copy_one(copy, committed))
      return why;
    made_.push_back(std::move(copy));
    if (auto why = keep_alive())
      return why;
  }
  return {};
}

// A store gets records only some time after they were acknowledged.
error shard_copies::copy_one(remote_copy& x, lsn committed) {
  for (const auto until = steady_clock::now() + deadline_;; pause_randomly()) {
    x.number = new_copy_number();
    auto list = ask<storage::copy_list>(x, storage::copy_wanted{});
    if (!list)
      return list.error();
    x.list = std::move(*list);
    if (x.list.at.seq >= committed)
      return {};
    static_cast<void>(ask<storage::copy_gone>(x, storage::copy_done{}));
    if (steady_clock::now() >= until)
      return fail(
        ec::deadline_exceeded, fmt::format(
                                 "the master of shard {} has not stored record {} yet",
                                 x.shard.value(), committed.value()));
  }
}

error shard_copies::keep_usable_files(const remote_copy& what, const std::string& path) {
  const auto is_same_database
    = std::exchange(databases_[path], what.list.database) == what.list.database;
  auto failure = std::error_code{};
  std::filesystem::create_directory(path, failure);
  if (failure)
    return actors::system_error("cannot create " + path, failure.value());
  const auto found = files_in(path);
  if (!found)
    return found.error();
  for (const auto& file : *found) {
    const auto& listed = what.list.files;
    const auto is_usable
      = is_same_database && storage::never_changes(file.name)
        && std::ranges::find(listed, storage::copied_file{file.name, file.bytes})
             != listed.end();
    if (
      auto why = is_usable ? error{} : remove_tree(fmt::format("{}/{}", path, file.name)))
      return why;
  }
  return {};
}

error shard_copies::fetch(
  const remote_copy& what, const std::string& path,
  const std::function<error(std::uint64_t)>& meanwhile) {
  if (auto why = keep_usable_files(what, path))
    return why;
  for (auto i = std::uint32_t{0}; i < what.list.files.size(); ++i) {
    const auto& file = what.list.files[i];
    const auto name = fmt::format("{}/{}", path, file.name);
    auto failure = std::error_code{};
    if (
      auto why = std::filesystem::exists(name, failure)
                   ? meanwhile(file.bytes)
                   : fetch_file(what, i, name, meanwhile))
      return why;
  }
  fetched_[what.shard] = what.number;
  // Frees the disk space of the node.
  static_cast<void>(ask<storage::copy_gone>(what, storage::copy_done{}));
  return {};
}

error shard_copies::fetch_file(
  const remote_copy& what, std::uint32_t number, const std::string& path,
  const std::function<error(std::uint64_t)>& meanwhile) {
  const auto bytes = what.list.files[number].bytes;
  auto out = std::ofstream{path, std::ios::binary | std::ios::trunc};
  auto asked_until = std::uint64_t{0};
  ahead_.clear();
  for (auto offset = std::uint64_t{0}; out && offset < bytes;) {
    const auto piece = piece_at(what, number, offset, asked_until);
    if (!piece)
      return piece.error();
    if (piece->offset != offset || piece->bytes.empty())
      return fail(ec::malformed, "the node has sent another part of the copy");
    offset += piece->bytes.size();
    if (auto why = meanwhile(piece->bytes.size()))
      return why;
    if (auto why = keep_alive())
      return why;
    out.write(piece->bytes.data(), static_cast<std::streamsize>(piece->bytes.size()));
  }
  out.close();
  return out ? error{} : actors::system_error("cannot write " + path, errno);
}

/// Returns a piece, and asks for the following ones, from the offset `asked_until` on.
expected<storage::copy_piece> shard_copies::piece_at(
  const remote_copy& what, std::uint32_t file, std::uint64_t offset,
  std::uint64_t& asked_until) {
  const auto bytes = what.list.files[file].bytes;
  const auto node = nodes_.find(what.node);
  while (node != nodes_.end() && asked_until < bytes && !ahead_.is_full()) {
    auto query = storage::v1::CopyQuery{};
    to_wire(
      storage::copy_query{
        what.shard, what.number, storage::piece_wanted{file, asked_until}},
      *query.mutable_question());
    asked_until += storage::copy_piece_bytes;
    ahead_.send(*node->second, std::move(query), deadline_, asked_until <= bytes);
  }
  if (!ahead_.empty()) {
    auto reply = ahead_.take().reply;
    if (!reply && reply.error() == ec::deadline_exceeded) {
      nodes_.erase(what.node);
      return reply.error();
    }
    auto answer = storage::copy_answer{};
    if (reply && from_wire(*reply->mutable_answer(), answer))
      if (auto* piece = std::get_if<storage::copy_piece>(&answer.what))
        return std::move(*piece);
  }
  // A single request connects if it must, and explains a failure.
  ahead_.clear();
  asked_until = offset + storage::copy_piece_bytes;
  return ask<storage::copy_piece>(what, storage::piece_wanted{file, offset});
}

/// Asks for one byte of each copy that waits for its turn.
error shard_copies::keep_alive() {
  if (steady_clock::now() < kept_at_ + keep_alive_interval)
    return {};
  kept_at_ = steady_clock::now();
  for (const auto& x : made_) {
    const auto& files = x.list.files;
    const auto file = std::ranges::max_element(files, {}, &storage::copied_file::bytes);
    if (fetched_[x.shard] == x.number || file == files.end())
      continue;
    const auto wanted = storage::piece_wanted{
      static_cast<std::uint32_t>(file - files.begin()), file->bytes - 1};
    if (const auto piece = ask<storage::copy_piece>(x, wanted); !piece)
      return piece.error();
  }
  return {};
}

void shard_copies::give_back() {
  auto silent = std::vector<std::string>{};
  for (const auto& x : std::exchange(made_, {}))
    if (
      fetched_[x.shard] != x.number && !has_element(silent, x.node)
      && !ask<storage::copy_gone>(x, storage::copy_done{}))
      silent.push_back(x.node);
}

} // namespace troupe::apps::backup

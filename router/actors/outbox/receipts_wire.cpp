#include "actors/base/marks.hpp"
#include "cluster/model/uuid_wire.hpp"
#include "router/actors/outbox/outbox.pb.h"
#include "router/actors/outbox/outbox_keys.hpp"
#include "router/actors/outbox/receipts.hpp"
#include "router/balance/target_set.hpp"
#include "router/data/messages.hpp"
#include "storage/model/byte_fields.hpp"
#include "storage/model/receipt_keys.hpp"
#include "storage/model/row_fetch.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <utility>

namespace troupe::router {

namespace {

// Longer than an election. Senders of other shards wait for the slowest one.
constexpr auto sender_read_time = duration{std::chrono::seconds{3}};

/// A stored call keeps its id while it is set aside and retried (`failed_messages.hpp`).
std::vector<std::string> keys_of_sender(const std::string& key) {
  if (!key.starts_with(stored_call_mark))
    return {key};
  return {key, failed_mark + key, key + retry_mark};
}

bool is_repeated_by(const storage::row& stored, const sender_row& x) {
  if (!x.where.key.starts_with(job_mark))
    return true;
  auto job = v1::RunsOfJob{};
  return !job.ParseFromString(stored.bytes)
         || std::any_of(job.running().begin(), job.running().end(), [&](const auto& run) {
              return run.due_ms() + run.attempt() == x.time_ms;
            });
}

struct sender_inquiry {
  std::vector<sender_row> senders;
  std::vector<sender_state> states;
  std::size_t reads_left = 0;
  std::function<void(const std::vector<sender_state>&)> done;

  /// `asked` has the index of the sender for each row.
  void take(const std::vector<std::size_t>& asked, std::string_view reply) {
    const auto rows = storage::decode_rows(reply);
    if (!rows || rows->size() != asked.size())
      return;
    for (const auto i : asked)
      states[i] = sender_state::acknowledged;
    for (std::size_t i = 0; i < asked.size(); ++i)
      if (const auto& row = (*rows)[i]; row && is_repeated_by(*row, senders[asked[i]]))
        states[asked[i]] = sender_state::repeats;
  }
};

} // namespace

message_place place_of_stored_call(const call_id& x) {
  const auto key = stored_call_mark + cluster::uuid_to_wire(x.caller.value())
                   + std::to_string(x.number);
  return {slot{static_cast<std::uint16_t>(hash_of(key) % storage::slot_count)}, key};
}

storage::effect receipt_list(const std::vector<receipt>& all, std::uint64_t due_ms) {
  for (const auto& x : all)
    due_ms = std::max(due_ms, x.sender.stored_by_ms);
  auto bytes = storage::written_by([&](auto& out) {
    out.number(static_cast<std::uint32_t>(all.size()));
    for (const auto& [key, sender] : all) {
      out.text(std::string_view{key}.substr(key.size() - storage::reply_id_bytes));
      out.number(sender.where.in.value());
      out.text(sender.where.key);
      out.number(sender.time_ms);
    }
  });
  return {
    storage::receipt_list_key(due_ms, all.front().key),
    storage::row{0, 0, 0, std::move(bytes)}, storage::space::app};
}

std::optional<std::vector<receipt>>
receipts_in(std::string_view key, std::string_view bytes) {
  constexpr auto head_bytes = storage::receipt_list_prefix.size() + sizeof(std::uint64_t);
  if (key.size() <= head_bytes + storage::reply_id_bytes)
    return std::nullopt;
  key.remove_prefix(head_bytes);
  if (bytes.empty()) // A master has listed the receipt of an earlier release.
    return std::vector{receipt{std::string{key}}};
  key.remove_suffix(storage::reply_id_bytes);
  auto in = storage::byte_reader{as_bytes(bytes)};
  auto result = std::vector<receipt>(in.count(storage::reply_id_bytes));
  for (auto& x : result) {
    x.key = std::string{key}.append(in.text());
    x.sender.where = {slot{in.number<std::uint16_t>()}, std::string{in.text()}};
    x.sender.time_ms = in.number<std::uint64_t>();
  }
  return in.done() ? std::optional{std::move(result)} : std::nullopt;
}

receipt_horizon receipt_horizon::of(const std::optional<storage::row>& x) {
  if (!x)
    return {};
  return {x->version, storage::byte_reader{as_bytes(x->bytes)}.number<std::uint64_t>()};
}

storage::precondition receipt_horizon::is_unchanged() const {
  if (version)
    return {std::string{key}, storage::has_version{*version}, storage::space::app};
  return {std::string{key}, storage::is_absent{}, storage::space::app};
}

storage::effect receipt_horizon::raised_to(std::uint64_t later_ms) const {
  auto bytes
    = storage::written_by([&](auto& out) { out.number(std::max(time_ms, later_ms)); });
  return {std::string{key}, storage::row{0, 0, 0, std::move(bytes)}, storage::space::app};
}

void ask_senders(
  const row_reader& read, const std::vector<sender_row>& senders,
  std::function<void(const std::vector<sender_state>&)> done) {
  struct slot_query {
    data_read_request request{};
    std::vector<std::size_t> asked{};
  };
  // Only the rows of jobs are read with their bytes.
  auto rpcs = std::map<std::pair<slot, bool>, slot_query>{};
  for (std::size_t i = 0; i < senders.size(); ++i)
    if (const auto& [in, key] = senders[i].where; !key.empty())
      for (auto& each : keys_of_sender(key)) {
        auto& query = rpcs[{in, key.starts_with(job_mark)}];
        query.request.keys.push_back(std::move(each));
        query.asked.push_back(i);
      }
  const auto all = std::make_shared<sender_inquiry>(sender_inquiry{
    senders, std::vector<sender_state>(senders.size()), rpcs.size(), std::move(done)});
  if (rpcs.empty())
    all->done(all->states);
  for (auto& [of, x] : rpcs) {
    x.request.in = of.first;
    x.request.what = storage::row_fetch{storage::space::outbox, !of.second};
    x.request.time_left = sender_read_time;
    read(
      std::move(x.request),
      [all, asked = std::move(x.asked)](const expected<data_reply>& reply) {
        if (reply && !buggify<"messages: the shard of a sender is silent">())
          all->take(asked, reply->reply);
        if (--all->reads_left == 0)
          all->done(all->states);
      });
  }
}

} // namespace troupe::router

// The JSON of lists and indexes.
#include "actors/base/iso_time.hpp"
#include "actors/base/text_gate.hpp"
#include "storage/objects/sha256.hpp"
#include "storage/repository/backup_list.hpp"

#include <algorithm>
#include <stdexcept>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace troupe::storage {

namespace {

using json = nlohmann::json;

constexpr auto list_format = 1;

std::string dumped(const json& x) {
  return x.dump(-1, ' ', false, json::error_handler_t::replace);
}

template <class T>
expected<T> parsed_with(T (*read)(const json&), std::string_view text) {
  try {
    const auto x = json::parse(gated_json(text));
    if (const auto format = x.value("format", list_format); format > list_format)
      return fail(
        ec::version_mismatch,
        fmt::format("has format {}; use the version that has written it", format));
    return read(x);
  } catch (const json::exception& why) {
    return fail(ec::corrupt, fmt::format("is malformed: {}", why.what()));
  } catch (const std::out_of_range& why) {
    return fail(ec::corrupt, fmt::format("is malformed: {}", why.what()));
  }
}

std::string checksum_in(const json& x) {
  auto result = x.get<std::string>();
  if (!is_hex_digits(result, 64))
    throw std::out_of_range{"a checksum is none"};
  return result;
}

json json_of(const stored_shard& x) {
  auto slots = json::array();
  for (const auto& range : x.slots)
    slots.push_back(json::array({range.first.value(), range.last.value()}));
  auto result = json::object();
  result["shard"] = x.shard.value();
  result["epoch"] = x.at.at.value();
  result["lsn"] = x.at.seq.value();
  result["slots"] = slots;
  result["rows"] = x.row_count;
  result["rows_sha256"] = x.rows_sha256;
  result["index_sha256"] = x.index_sha256;
  result["bytes"] = x.bytes;
  result["uploaded_bytes"] = x.uploaded_bytes;
  return result;
}

stored_shard shard_in(const json& x) {
  auto result = stored_shard{
    .shard = shard_id{x.at("shard").get<std::uint32_t>()},
    .at
    = {epoch{x.at("epoch").get<std::uint64_t>()}, lsn{x.at("lsn").get<std::uint64_t>()}},
    .row_count = x.at("rows").get<std::uint64_t>(),
    .rows_sha256 = checksum_in(x.at("rows_sha256")),
    .index_sha256 = checksum_in(x.at("index_sha256")),
    .bytes = x.at("bytes").get<std::uint64_t>(),
    .uploaded_bytes = x.at("uploaded_bytes").get<std::uint64_t>()};
  for (const auto& range : x.at("slots")) {
    const auto first = range.at(0).get<std::uint64_t>();
    const auto last = range.at(1).get<std::uint64_t>();
    if (first > last || last >= slot_count)
      throw std::out_of_range{"a range of slots is none"};
    result.slots.push_back(
      {slot{static_cast<std::uint16_t>(first)}, slot{static_cast<std::uint16_t>(last)}});
  }
  return result;
}

backup_list list_in(const json& x) {
  auto result = backup_list{
    .name = x.at("name").get<std::string>(),
    .cluster_id = x.at("cluster_id").get<std::string>(),
    .cluster_name = x.at("cluster").get<std::string>(),
    .time_ms = x.at("time_ms").get<std::uint64_t>(),
    .version = x.at("version").get<std::string>(),
    .one_cut = x.at("one_cut").get<bool>(),
    .partial = x.at("partial").get<bool>(),
    .cluster_key = x.value("cluster_key", std::string{})};
  for (const auto& shard : x.at("shards"))
    result.shards.push_back(shard_in(shard));
  return result;
}

json json_of(const std::vector<stored_piece>& pieces) {
  auto result = json::array();
  for (const auto& x : pieces)
    result.push_back(json::array({x.sha256, x.bytes}));
  return result;
}

std::vector<stored_piece> pieces_in(const json& pieces) {
  auto result = std::vector<stored_piece>{};
  for (const auto& x : pieces)
    result.push_back({checksum_in(x.at(0)), x.at(1).get<std::uint64_t>()});
  return result;
}

shard_index index_in(const json& x) {
  auto result = shard_index{x.at("live_bytes").get<std::uint64_t>()};
  for (const auto& layer : x.at("layers"))
    result.layers.push_back(
      {layer.at("backup").get<std::string>(),
       layer.at("plain_bytes").get<std::uint64_t>(), pieces_in(layer.at("rows")),
       pieces_in(layer.at("digests"))});
  return result;
}

} // namespace

std::uint64_t backup_list::bytes() const {
  auto result = std::uint64_t{0};
  for (const auto& x : shards)
    result += x.bytes;
  return result;
}

std::uint64_t backup_list::uploaded_bytes() const {
  auto result = std::uint64_t{0};
  for (const auto& x : shards)
    result += x.uploaded_bytes;
  return result;
}

std::vector<slot_range> backup_list::missing_slots() const {
  auto is_owned = std::vector<bool>(slot_count);
  for (const auto& x : shards)
    for (const auto& range : x.slots)
      std::fill_n(is_owned.begin() + range.first.value(), range.size(), true);
  auto result = std::vector<slot_range>{};
  for (auto each = slot{0}; each < slot{slot_count}; each = each.next()) {
    if (is_owned[each.value()])
      continue;
    if (!result.empty() && result.back().last.next() == each)
      result.back().last = each;
    else
      result.push_back({each, each});
  }
  return result;
}

std::string to_text(const stored_shard& x) { return dumped(json_of(x)); }

expected<stored_shard> parse_stored_shard(std::string_view text) {
  return parsed_with(shard_in, text);
}

std::string to_text(const backup_list& x) {
  auto result = json::object();
  result["format"] = list_format;
  result["name"] = x.name;
  result["cluster_id"] = x.cluster_id;
  result["cluster"] = x.cluster_name;
  result["time"] = iso_time(wall_point{std::chrono::milliseconds{x.time_ms}});
  result["time_ms"] = x.time_ms;
  result["version"] = x.version;
  result["one_cut"] = x.one_cut;
  result["partial"] = x.partial;
  if (!x.cluster_key.empty()) // The hash of this text names the backup in a restore.
    result["cluster_key"] = x.cluster_key;
  result["shards"] = json::array();
  for (const auto& shard : x.shards)
    result["shards"].push_back(json_of(shard));
  return dumped(result);
}

expected<backup_list> parse_backup_list(std::string_view text) {
  return parsed_with(list_in, text);
}

std::string to_text(const shard_index& x) {
  auto result = json::object();
  result["format"] = list_format;
  result["live_bytes"] = x.live_bytes;
  result["layers"] = json::array();
  for (const auto& layer : x.layers) {
    auto each = json::object();
    each["backup"] = layer.backup;
    each["plain_bytes"] = layer.plain_bytes;
    each["rows"] = json_of(layer.rows);
    each["digests"] = json_of(layer.digests);
    result["layers"].push_back(std::move(each));
  }
  return dumped(result);
}

expected<shard_index> parse_shard_index(std::string_view text) {
  return parsed_with(index_in, text);
}

} // namespace troupe::storage

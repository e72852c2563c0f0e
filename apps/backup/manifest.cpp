#include "apps/backup/manifest.hpp"

#include "actors/base/text.hpp"
#include "actors/base/text_gate.hpp"
#include "actors/parts/readable.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace troupe::apps::backup {

namespace {

using json = nlohmann::ordered_json;

/// Reads the fields of a manifest, and remembers the first that is wrong.
class field_reader {
public:
  std::uint64_t number(
    const json& of, const char* name,
    std::uint64_t most = std::numeric_limits<std::uint64_t>::max()) {
    const auto* found = find(of, name, json::value_t::number_unsigned);
    const auto result = found != nullptr ? found->get<std::uint64_t>() : 0;
    if (result > most)
      refuse(name);
    return result;
  }

  std::string text(const json& of, const char* name) {
    const auto* found = find(of, name, json::value_t::string);
    return found != nullptr ? found->get<std::string>() : std::string{};
  }

  bool flag(const json& of, const char* name) {
    const auto* found = find(of, name, json::value_t::boolean);
    return found != nullptr && found->get<bool>();
  }

  const json& list(const json& of, const char* name) {
    const auto* found = find(of, name, json::value_t::array);
    return found != nullptr ? *found : nothing_;
  }

  void refuse(const char* name) {
    if (!why_)
      why_ = fail(ec::corrupt, fmt::format("the field '{}' is missing or wrong", name));
  }

  [[nodiscard]] const error& why() const { return why_; }

private:
  const json* find(const json& of, const char* name, json::value_t type) {
    const auto found = of.find(name);
    if (found != of.end() && found->type() == type)
      return &*found;
    refuse(name);
    return nullptr;
  }

  json nothing_ = json::array();
  error why_;
};

listed_file read_listed_file(field_reader& in, const json& x) {
  auto result
    = listed_file{in.text(x, "name"), in.number(x, "bytes"), in.text(x, "sha256")};
  if (
    result.name.empty() || result.name.starts_with('.') || has_substring(result.name, "/")
    || result.name != parts::printable(result.name))
    in.refuse("name");
  return result;
}

listed_shard read_listed_shard(field_reader& in, const json& x, std::uint64_t format) {
  const auto shard = in.number(x, "shard", std::numeric_limits<std::uint32_t>::max());
  auto result = listed_shard{
    shard_id{static_cast<std::uint32_t>(shard)},
    {epoch{in.number(x, "epoch")}, lsn{in.number(x, "lsn")}}};
  if (format > 1)
    for (const auto& file : in.list(x, "files"))
      result.files.push_back(read_listed_file(in, file));
  return result;
}

void read_origin(field_reader& in, const json& x, manifest& out) {
  out.time = in.text(x, "time");
  out.cluster_name = in.text(x, "cluster");
  out.cluster_id = in.text(x, "cluster_id");
  out.version = in.text(x, "version");
  out.one_cut = in.flag(x, "one_cut");
  out.partial = in.flag(x, "partial");
  if (x.contains("cluster_key"))
    out.cluster_key = in.text(x, "cluster_key");
  const auto slot_of = [&](const json& range, const char* name) {
    return slot{
      static_cast<std::uint16_t>(in.number(range, name, storage::slot_count - 1))};
  };
  for (const auto& range : in.list(x, "missing_slots"))
    out.missing_slots.push_back({slot_of(range, "first"), slot_of(range, "last")});
}

} // namespace

std::uint64_t manifest::bytes() const {
  auto result = std::uint64_t{0};
  for (const auto& shard : shards)
    for (const auto& file : shard.files)
      result += file.bytes;
  return result;
}

bool manifest::has(shard_id shard) const {
  return std::ranges::find(shards, shard, &listed_shard::shard) != shards.end();
}

std::string to_json(const manifest& x) {
  auto result = json{{"format", x.format},        {"time", x.time},
                     {"cluster", x.cluster_name}, {"cluster_id", x.cluster_id},
                     {"version", x.version},      {"one_cut", x.one_cut},
                     {"partial", x.partial},      {"missing_slots", json::array()},
                     {"shards", json::array()}};
  if (!x.cluster_key.empty())
    result["cluster_key"] = x.cluster_key;
  for (const auto& range : x.missing_slots)
    result["missing_slots"].push_back(
      {{"first", range.first.value()}, {"last", range.last.value()}});
  for (const auto& shard : x.shards) {
    auto files = json::array();
    for (const auto& file : shard.files)
      files.push_back(
        {{"name", file.name}, {"bytes", file.bytes}, {"sha256", file.sha256}});
    result["shards"].push_back(
      {{"shard", shard.shard.value()},
       {"epoch", shard.at.at.value()},
       {"lsn", shard.at.seq.value()},
       {"files", std::move(files)}});
  }
  return result.dump(2, ' ', false, json::error_handler_t::replace) + '\n';
}

expected<manifest> parse_manifest(const std::string& text) {
  const auto x = json::parse(gated_json(text), nullptr, false);
  if (!x.is_object())
    return fail(ec::corrupt, "it is no JSON object");
  auto in = field_reader{};
  auto result = manifest{};
  result.format = in.number(x, "format");
  if (result.format == 0)
    in.refuse("format");
  if (result.format > manifest_format)
    return fail(
      ec::version_mismatch,
      fmt::format(
        "it has format {}; use the version that has written it", result.format));
  if (result.format > 1)
    read_origin(in, x, result);
  for (const auto& each : in.list(x, "shards")) {
    auto shard = read_listed_shard(in, each, result.format);
    if (result.has(shard.shard))
      in.refuse("shard");
    result.shards.push_back(std::move(shard));
  }
  if (in.why())
    return in.why();
  std::ranges::sort(result.shards, {}, &listed_shard::shard);
  return result;
}

std::string manifest_path(const std::string& directory) {
  return directory + "/backup.json";
}

std::string shard_path(const std::string& directory, shard_id shard) {
  return fmt::format("{}/shard-{}", directory, shard.value());
}

std::string slots_text(const std::vector<storage::slot_range>& x) {
  return join(x, ", ", [](const auto& range) { return to_string(range); });
}

std::string description_of(const manifest& x) {
  if (x.format == 1)
    return fmt::format("{} shards, in format 1", x.shards.size());
  return parts::printable(fmt::format(
    "{} shards with {}, of the cluster '{}' at {}", x.shards.size(),
    parts::readable_bytes(static_cast<double>(x.bytes())), x.cluster_name, x.time));
}

} // namespace troupe::apps::backup

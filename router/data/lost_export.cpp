#include "router/data/lost_export.hpp"

#include "actors/base/encoding.hpp"
#include "actors/parts/json.hpp"
#include "storage/model/evaluator.hpp"
#include "storage/model/record_view.hpp"

#include <utility>
#include <vector>

namespace troupe::router {

namespace {

parts::raw_json exported_change(const storage::effect& x) {
  const auto value = x.value.value_or(storage::row{});
  const auto patch = x.patch.value_or(storage::row_patch{});
  return {parts::json_object(
    {{"space", name_of_space(x.space)},
     {"key", to_base64(x.key)},
     {"deleted", !x.value},
     {"type", value.type},
     {"expire_at_ms", value.expire_at_ms},
     {"value", to_base64(value.bytes)},
     {"keeps_front", patch.front},
     {"keeps_back", patch.back}})};
}

std::string exported_line(const storage::record& x) {
  auto rows = std::vector<parts::raw_json>{};
  storage::for_each_change(x, [&rows](slot, const storage::effect_view& each) {
    if (const auto change = each.copy(); change != storage::removal_mark())
      rows.push_back(exported_change(change));
  });
  const auto write = storage::write_in(x);
  return parts::json_object(
           {{"epoch", x.at.at.value()},
            {"lsn", x.at.seq.value()},
            {"kind", storage::kind_of(x)},
            {"reply", to_base64(write ? write->reply : std::string_view{})},
            {"rows", parts::raw_json{parts::json_array(rows)}}})
         + '\n';
}

} // namespace

std::string_view name_of_space(storage::space x) {
  switch (x) {
    case storage::space::keys:
      return "keys";
    case storage::space::app:
      return "app";
    case storage::space::outbox:
      return "outbox";
    case storage::space::fields:
      return "fields";
  }
  return "?";
}

expected<std::string> export_lost_range(
  disk& files, const std::string& shards_folder, const storage::lost_range& range) {
  auto path = storage::lost_export_path(shards_folder, range);
  auto file = files.create(path + ".tmp");
  if (!file)
    return std::move(file.error());
  auto size = std::uint64_t{0};
  for (auto seq = range.first.seq; seq <= range.last.seq; seq = seq.next()) {
    const auto one = storage::read_lost_record(files, shards_folder, range, seq);
    if (!one)
      return one.error();
    const auto line = exported_line(**one);
    if (
      auto why = (*file)->write(std::exchange(size, size + line.size()), as_bytes(line)))
      return why;
  }
  if (auto why = (*file)->sync())
    return why;
  if (auto why = files.rename(path + ".tmp", path))
    return why;
  return path;
}

} // namespace troupe::router

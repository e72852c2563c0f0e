#include "router/redis/commands/summary_commands.hpp"

#include "router/redis/commands/command_rows.hpp"
#include "router/redis/values/stored_hash.hpp"
#include "router/redis/values/stored_list.hpp"
#include "router/redis/values/stored_set.hpp"
#include "router/redis/values/stored_sorted_set.hpp"
#include "router/redis/values/stored_stream.hpp"

#include <array>
#include <string>
#include <vector>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

constexpr auto summary_id = std::uint16_t{271};

struct key_summary {
  std::uint64_t size = 0;
  std::vector<std::string> texts{};

  /// Returns whether there is room for more.
  bool add(std::string_view x) {
    if (texts.size() < summary_texts_max)
      texts.push_back(fmt::format(
        "{}{}", x.substr(0, summary_text_bytes_max),
        x.size() > summary_text_bytes_max ? "..." : ""));
    return texts.size() < summary_texts_max;
  }

  void take(const stored_hash& hash) {
    size = hash.size();
    for (const auto name : hash.is_small() ? hash.all_names() : hash.names_in(0))
      if (!add(name) || !add(hash.find(name).value_or("")))
        break;
  }

  void take(const stored_list& list) {
    size = list.size();
    list.for_each([this](std::string_view x) { return add(x); });
  }

  void take(const stored_set& members) {
    size = members.size();
    members.for_each([this](std::string_view x) { return add(x); });
  }

  void take(const stored_sorted_set& members) {
    size = members.size();
    members.visit(0, [this](std::string_view x, double score) {
      return add(x) && add(fmt::format("{}", score));
    });
  }

  void take(const stored_stream& entries) {
    size = entries.size();
    entries.visit(0, [this](stream_id id, stream_fields) { return add(to_string(id)); });
  }
};

void summarize_key(
  const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  rows.set_reading(false);
  const auto key = x.arguments[0];
  const auto found = rows.find(key);
  if (!found)
    return put_array(out, 0);
  const auto type = value_type_of(found->type);
  auto summary = key_summary{};
  if (type == value_type::string) {
    summary.size = found->bytes.size();
    summary.add(found->bytes);
  } else if (type == value_type::hash && is_hash(*found)) {
    summary.take(stored_hash{rows, key});
  } else if (type == value_type::list) {
    summary.take(stored_list{rows, key});
  } else if (type == value_type::set) {
    summary.take(stored_set{rows, key});
  } else if (type == value_type::sorted_set) {
    summary.take(stored_sorted_set{rows, key});
  } else if (type == value_type::stream) {
    summary.take(stored_stream{rows, key});
  }
  put_array(out, 3 + summary.texts.size());
  put_bulk(out, to_string(type));
  put_integer(
    out, found->expire_at_ms == 0
           ? -1
           : static_cast<std::int64_t>(found->expire_at_ms - rows.wall_ms()));
  put_integer(out, static_cast<std::int64_t>(summary.size));
  for (const auto& text : summary.texts)
    put_bulk(out, text);
}

constexpr auto summary_rows = std::to_array<command_spec>({data_spec(
  "summary", summary_id, 2, "internal readonly", one_key, "generic", "7.0.0",
  "Describe a key for the shell", summarize_key)});

} // namespace

std::span<const command_spec> summary_commands() { return summary_rows; }

data_command summary_of_key(std::string_view key) {
  auto result = data_command{};
  result.spec = find_data_command(command_id{summary_id});
  result.arguments.push_back(key);
  return result;
}

} // namespace troupe::router::redis

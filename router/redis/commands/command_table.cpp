#include "router/redis/commands/command_table.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/text.hpp"
#include "router/redis/commands/command_rows.hpp"

#include <algorithm>
#include <array>

namespace troupe::router::redis {

namespace {

class command_index {
public:
  command_index() {
    for (auto part :
         {bitmap_commands(),
          blocking_commands(),
          copy_commands(),
          database_commands(),
          hash_commands(),
          hyperloglog_commands(),
          import_commands(),
          key_commands(),
          lcs_commands(),
          lease_commands(),
          list_commands(),
          object_commands(),
          port_commands(),
          pubsub_commands(),
          script_commands(),
          set_commands(),
          sort_commands(),
          sorted_set_commands(),
          sorted_set_range_commands(),
          sorted_set_union_commands(),
          stream_commands(),
          stream_group_commands(),
          stream_pending_commands(),
          stream_read_commands(),
          string_commands(),
          summary_commands(),
          transaction_commands(),
          unsupported_commands()})
      add(part);
    std::ranges::sort(by_name_, {}, &command_spec::name);
    for (const auto& x : by_name_) {
      add_by_id(x);
      auto place = first_place_of(x.name);
      while (by_hash_.at(place) != nullptr)
        ++place;
      by_hash_.at(place) = &x;
    }
  }

  [[nodiscard]] std::span<const command_spec> by_name() const { return by_name_; }
  [[nodiscard]] const command_spec* find(command_id id) const {
    return id < command_id_end ? by_id_[static_cast<std::size_t>(id)] : nullptr;
  }
  [[nodiscard]] const command_spec* find(std::string_view name) const {
    const auto* const* next = &by_hash_[first_place_of(name)];
    while (*next != nullptr && !is_name_of(**next, name))
      ++next;
    return *next;
  }

private:
  static constexpr auto hash_count = std::size_t{1024};

  void add(std::span<const command_spec> rows) {
    for (const auto& x : rows)
      if (x.has_flag("internal"))
        add_by_id(x);
      else
        by_name_.push_back(x);
  }

  void add_by_id(const command_spec& x) {
    auto& place = by_id_.at(static_cast<std::size_t>(x.id));
    TROUPE_ASSERT(place == nullptr);
    place = &x;
    for (const auto& subcommand : x.subcommands)
      add_by_id(subcommand);
  }

  /// The result is equal for all letter cases.
  static std::size_t first_place_of(std::string_view name) {
    constexpr auto hashed_bytes_max = std::size_t{16};
    auto result = std::size_t{0};
    for (const auto c : name.substr(0, hashed_bytes_max))
      result = result * 31 + (static_cast<std::uint8_t>(c) | 0x20U);
    return result % hash_count;
  }

  static bool is_name_of(const command_spec& x, std::string_view name) {
    return std::ranges::equal(x.name, name, [](char lower, char any) {
      return lower == (any >= 'A' && any <= 'Z' ? any + ('a' - 'A') : any);
    });
  }

  std::vector<command_spec> by_name_;
  std::array<const command_spec*, static_cast<std::size_t>(command_id_end)> by_id_{};
  // Linear probing. The second half is for those that move behind the last place.
  std::array<const command_spec*, 2 * hash_count> by_hash_{};
};

const command_index& all_rows() {
  static const auto result = command_index{};
  return result;
}

/// `skip`: how many characters at the beginning of the names in the table `name` lacks.
const command_spec*
find_in(std::span<const command_spec> specs, std::string_view name, std::size_t skip) {
  auto found = std::ranges::lower_bound(
    specs, name,
    [](std::string_view x, std::string_view y) {
      return compare_ignoring_case(y, x) > 0;
    },
    [skip](const command_spec& x) { return x.name.substr(skip); });
  if (found == specs.end() || compare_ignoring_case(name, found->name.substr(skip)) != 0)
    return nullptr;
  return &*found;
}

constexpr std::size_t quoted_bytes_max = 128;

std::string unknown_command(request_arguments request) {
  const auto text
    = "ERR unknown command '" + std::string{request[0].substr(0, quoted_bytes_max)};
  for (const auto* x : {"bgrewriteaof", "bgsave", "migrate", "psync", "save", "sync"})
    if (equals_ignoring_case(request[0], x))
      return text + "'; " + export_remedy;
  auto quoted = std::string{};
  for (const auto& x : request.subspan(1)) {
    if (quoted.size() >= quoted_bytes_max)
      break;
    quoted += '\'';
    quoted += x.substr(0, quoted_bytes_max - (quoted.size() - 1));
    quoted += "' ";
  }
  return text + "', with args beginning with: " + quoted;
}

std::string unknown_subcommand(const command_spec& container, std::string_view name) {
  const auto text
    = "ERR unknown subcommand '" + std::string{name.substr(0, quoted_bytes_max)};
  if (find_subcommand(container, "help") != nullptr)
    return text + "'. Try " + upper_case(container.name) + " HELP.";
  auto known = std::string{};
  for (const auto& x : container.subcommands)
    known += ' ' + upper_case(x.name.substr(container.name.size() + 1));
  return text + "'. " + upper_case(container.name) + " has:" + known;
}

} // namespace

bool command_spec::accepts(std::size_t argument_count) const {
  auto count = static_cast<std::int64_t>(argument_count);
  auto has_halves = keys.step == 2 && count % 2 == 0; // A key without its value.
  return !has_halves && (arity >= 0 ? count == arity : count >= -arity);
}

bool command_spec::has_flag(std::string_view word) const {
  for (auto rest = flags; !rest.empty();) {
    const auto end = std::min(rest.find(' '), rest.size());
    if (rest.substr(0, end) == word)
      return true;
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  return false;
}

std::span<const command_spec> all_commands() { return all_rows().by_name(); }

const command_spec* find_data_command(command_id id) {
  return is_read(id) || is_write(id) ? all_rows().find(id) : nullptr;
}

const command_spec* find_command(std::string_view name) { return all_rows().find(name); }

const command_spec*
find_subcommand(const command_spec& container, std::string_view name) {
  return find_in(container.subcommands, name, container.name.size() + 1);
}

command_lookup look_up_command(request_arguments request) {
  const auto* spec = find_command(request[0]);
  if (spec == nullptr)
    return {nullptr, unknown_command(request)};
  if (!spec->subcommands.empty() && request.size() > 1) {
    const auto* container = spec;
    spec = find_subcommand(*container, request[1]);
    if (spec == nullptr)
      return {nullptr, unknown_subcommand(*container, request[1])};
  }
  if (!spec->accepts(request.size()))
    return {
      nullptr,
      "ERR wrong number of arguments for '" + std::string{spec->name} + "' command"};
  return {spec, {}};
}

} // namespace troupe::router::redis

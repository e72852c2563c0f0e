#include "storage/store/directory.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "storage/model/block.hpp"

#include <algorithm>
#include <cstdint>
#include <string_view>

namespace troupe::storage {

namespace {

constexpr auto directory_prefix = std::string_view{"db-"};
constexpr auto copy_prefix = std::string_view{"copy-"};
constexpr auto first_store = store_number{1};
constexpr auto note_bytes_max = std::size_t{64} << 10;

std::string in(const std::string& directory, std::string_view name) {
  return (directory.empty() ? std::string{} : directory + "/").append(name);
}

/// Returns the text in a file that has one block; none if the file does not exist.
expected<std::optional<std::string>> read_text(disk& files, const std::string& path) {
  const auto bytes = read_sealed(files, path, note_bytes_max);
  if (!bytes && code_of(bytes.error()) == ec::not_found)
    return std::optional<std::string>{};
  if (!bytes)
    return bytes.error();
  return std::optional{std::string{as_text(*bytes)}};
}

error write_text(disk& files, const std::string& path, std::string_view text) {
  return replace_file(files, path, seal(as_bytes(text)));
}

bool is_store(std::string_view name) { return name.starts_with(directory_prefix); }

std::string store_name(store_number number) {
  return std::string{directory_prefix}
         + to_string(number == store_number{} ? first_store : number);
}

/// Returns 0 if the name is not that of a store.
store_number number_of_store(std::string_view name) {
  if (!is_store(name))
    return store_number{0};
  name.remove_prefix(directory_prefix.size());
  return store_number{take_number<std::uint64_t>(name).value_or(0)};
}

} // namespace

std::string store_path(const std::string& directory, store_number number) {
  return in(directory, store_name(number));
}

error open_current_store(
  disk& files, const std::string& directory, store_number number,
  const named_store_opener& open) {
  auto current = current_store(files, directory, number);
  if (!current)
    return std::move(current.error());
  auto is_new = !*current;
  auto name
    = is_new ? make_first_store(files, directory) : expected<std::string>{**current};
  if (!name)
    return std::move(name.error());
  if (auto failure = open(*name, is_new))
    return failure;
  if (is_new)
    if (auto failure = switch_store(files, directory, *name))
      return failure;
  return {};
}

error check_mark(disk& files, const std::string& directory) {
  const auto damage = read_text(files, in(directory, "DAMAGED"));
  if (!damage)
    return damage.error();
  if (!*damage)
    return {};
  return fail(
    ec::corrupt, directory + ": marked as damaged: " + **damage
                   + "; remove the file DAMAGED to try it again");
}

expected<std::optional<std::string>>
current_store(disk& files, const std::string& directory, store_number number) {
  if (auto damage = check_mark(files, directory))
    return damage;
  const auto is_first = number == store_number{};
  auto name = is_first ? read_text(files, in(directory, "CURRENT_DB"))
                       : expected<std::optional<std::string>>{store_name(number)};
  if (!name || !*name)
    return name;
  auto names = files.list(directory);
  if (!names)
    return std::move(names.error());
  if (!is_store(**name) || !has_element(*names, **name))
    return fail(
      ec::corrupt, directory + ": " + (is_first ? "CURRENT_DB" : "the log") + " names "
                     + **name + ", which does not exist");
  return name;
}

expected<store_number> next_store(disk& files, const std::string& directory) {
  const auto newest = newest_store(files, directory);
  if (!newest)
    return newest.error();
  return std::max(newest->value_or(first_store), first_store).next();
}

expected<std::string> make_first_store(disk& files, const std::string& directory) {
  if (auto failure = set_stores_aside(files, directory))
    return failure;
  auto result = store_name(first_store);
  if (auto failure = files.make_directory(in(directory, result)))
    return failure;
  if (auto failure = files.sync_directory(directory))
    return failure;
  return result;
}

error set_stores_aside(disk& files, const std::string& directory) {
  auto names = files.list(directory);
  if (!names)
    return std::move(names.error());
  for (const auto& name : *names) {
    if (!is_store(name))
      continue;
    auto aside = "aside-" + name;
    while (has_element(*names, aside))
      aside += "~";
    const auto path = in(directory, name);
    const auto content = files.list(path);
    if (
      auto failure = content && content->empty()
                       ? files.remove(path)
                       : files.rename(path, in(directory, aside)))
      return failure;
  }
  return {};
}

expected<std::optional<store_number>>
newest_store(disk& files, const std::string& directory) {
  const auto names = files.list(directory);
  if (!names)
    return names.error();
  auto last = store_number{};
  for (const auto& name : *names)
    last = std::max(last, number_of_store(name));
  if (last == store_number{})
    return std::optional<store_number>{};
  return std::optional{last == first_store ? store_number{} : last};
}

expected<bool> name_first_store(disk& files, const std::string& directory) {
  const auto named = read_text(files, in(directory, "CURRENT_DB"));
  if (!named && named.error() == ec::system)
    return named.error();
  const auto name = store_name(first_store);
  if ((named && *named) || !files.list(in(directory, name)))
    return false;
  if (auto failure = switch_store(files, directory, name))
    return failure;
  return true;
}

error switch_store(disk& files, const std::string& directory, const std::string& name) {
  return write_text(files, in(directory, "CURRENT_DB"), name);
}

error remove_other_stores(
  disk& files, const std::string& directory, const std::string& current) {
  auto names = files.list(directory);
  if (!names)
    return std::move(names.error());
  for (const auto& name : *names) {
    if ((!is_store(name) && !name.starts_with(copy_prefix)) || name == current)
      continue;
    if (auto failure = files.remove(in(directory, name)))
      return failure;
  }
  return {};
}

error mark_damaged(disk& files, const std::string& directory, const std::string& why) {
  auto path = in(directory, "DAMAGED");
  auto there = read_text(files, path);
  if (!there)
    return std::move(there.error());
  if (*there)
    return {};
  return write_text(files, path, why.substr(0, note_bytes_max / 2));
}

error remove_mark(disk& files, const std::string& directory) {
  if (auto failure = files.remove(in(directory, "DAMAGED")))
    return failure;
  return files.sync_directory(directory);
}

} // namespace troupe::storage

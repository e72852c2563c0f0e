#include "storage/checkpoint/incoming_copy.hpp"

#include "storage/model/block.hpp"
#include "storage/store/directory.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace troupe::storage {

namespace {

constexpr auto source_name = "SOURCE";
constexpr auto unfinished = ".part"; // Ends the names of incomplete files.
constexpr auto source_bytes_max = std::size_t{4} << 10;

/// Returns the text of the file SOURCE; empty if there is none, or an unreadable one.
std::string read_source(disk& files, const std::string& path) {
  const auto block = read_file(files, path, source_bytes_max);
  if (!block)
    return {};
  const auto text = unseal(*block);
  return text ? std::string{as_text(*text)} : std::string{};
}

/// Whether the file is complete, and the same as in the copy.
expected<bool> is_same(disk& files, const std::string& path, const copied_file& wanted) {
  if (!never_changes(wanted.name))
    return false;
  const auto file = files.open(path);
  if (!file)
    return file.error();
  const auto size = (*file)->size();
  if (!size)
    return size.error();
  return *size == wanted.bytes;
}

} // namespace

incoming_copy::incoming_copy(disk& files, std::string replica_directory)
    : files_{&files},
      directory_{std::move(replica_directory)}, path_{directory_ + "/incoming"} {}

expected<std::vector<std::uint32_t>> incoming_copy::begin(const copy_list& x) {
  open_.reset();
  list_ = x;
  if (auto failure = make_directory(x.database))
    return failure;
  const auto names = files_->list(path_);
  if (!names)
    return names.error();
  auto present = std::vector<bool>(x.files.size());
  for (const auto& name : *names) {
    if (name == source_name)
      continue;
    const auto found = std::ranges::find(x.files, name, &copied_file::name);
    if (found != x.files.end()) {
      const auto same = is_same(*files_, path_ + "/" + name, *found);
      if (!same)
        return same.error();
      present[static_cast<std::size_t>(found - x.files.begin())] = *same;
      if (*same)
        continue;
    }
    if (auto failure = files_->remove(path_ + "/" + name))
      return failure;
  }
  auto missing = std::vector<std::uint32_t>{};
  for (std::uint32_t i = 0; i < present.size(); ++i) {
    if (present[i])
      continue;
    if (x.files[i].bytes > 0)
      missing.push_back(i);
    else if (auto made = files_->create(path_ + "/" + x.files[i].name); !made)
      return std::move(made.error());
  }
  return missing;
}

/// Keeps the directory if its files are of the same database.
error incoming_copy::make_directory(const std::string& database) {
  const auto source = path_ + "/" + source_name;
  if (read_source(*files_, source) == database)
    return {};
  if (auto failure = files_->remove(path_))
    return failure;
  if (auto failure = files_->make_directory(path_))
    return failure;
  return replace_file(*files_, source, seal(as_bytes(database)));
}

error incoming_copy::write(const copy_piece& x) {
  const auto& file = list_.files.at(x.file);
  if (x.offset == 0) {
    auto made = files_->create(path_ + "/" + file.name + unfinished);
    if (!made)
      return std::move(made.error());
    open_ = std::move(*made);
    open_name_ = file.name;
  }
  if (auto failure = open_->write(x.offset, as_bytes(x.bytes)))
    return failure;
  return x.offset + x.bytes.size() == file.bytes ? finish_file() : error{};
}

error incoming_copy::finish_file() {
  if (auto failure = open_->sync())
    return failure;
  open_.reset();
  const auto name = path_ + "/" + open_name_;
  return files_->rename(name + unfinished, name);
}

expected<store_number> incoming_copy::adopt() {
  auto number = next_store(*files_, directory_);
  if (!number)
    return number;
  if (auto failure = files_->remove(path_ + "/" + source_name))
    return failure;
  if (auto failure = files_->sync_directory(path_))
    return failure;
  if (auto failure = files_->rename(path_, store_path(directory_, *number)))
    return failure;
  if (auto failure = files_->sync_directory(directory_))
    return failure;
  return number;
}

error incoming_copy::remove() {
  open_.reset();
  return files_->remove(path_);
}

} // namespace troupe::storage

#include "apps/backup/files.hpp"

#include "actors/base/bytes.hpp"
#include "actors/os/posix_disk.hpp"
#include "actors/os/system_error.hpp"

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::apps::backup {

namespace {

/// Also syncs a directory.
error make_private_and_durable(const std::string& path, mode_t mode) {
  const auto descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0)
    return actors::system_error("cannot open " + path, errno);
  // Some file systems have no modes. Their mount decides who may read.
  static_cast<void>(::fchmod(descriptor, mode));
  const auto number = ::fsync(descriptor) == 0 ? 0 : errno;
  ::close(descriptor);
  return number == 0 ? error{} : actors::system_error("cannot write " + path, number);
}

error seal_shard(const std::string& path, listed_shard& x, progress& shown) {
  for (auto& file : x.files) {
    const auto name = fmt::format("{}/{}", path, file.name);
    auto checksum = sha256_of_file(name, shown);
    if (!checksum)
      return checksum.error();
    file.sha256 = std::move(*checksum);
    if (auto why = make_private_and_durable(name, S_IRUSR | S_IWUSR))
      return why;
  }
  return make_private_and_durable(path, S_IRWXU);
}

} // namespace

expected<std::string> sha256_of_file(const std::string& path, progress& shown) {
  constexpr auto piece_bytes = std::size_t{256} << 10;
  auto in = std::ifstream{path, std::ios::binary};
  auto piece = std::string(piece_bytes, '\0');
  auto hash = storage::sha256_hash{};
  while (in) {
    in.read(piece.data(), static_cast<std::streamsize>(piece.size()));
    const auto count = static_cast<std::size_t>(in.gcount());
    hash.add({piece.data(), count});
    shown.add(count);
  }
  if (!in.eof() || in.bad())
    return actors::system_error("cannot read " + path, errno);
  return hash.finish();
}

expected<std::vector<std::string>> names_in(const std::string& directory) {
  return actors::posix_disk{directory}.list("");
}

expected<std::vector<listed_file>> files_in(const std::string& directory) {
  const auto names = names_in(directory);
  if (!names)
    return names.error();
  auto result = std::vector<listed_file>{};
  for (const auto& name : *names) {
    const auto path = fmt::format("{}/{}", directory, name);
    auto failure = std::error_code{};
    const auto bytes = std::filesystem::file_size(path, failure);
    if (failure)
      return actors::system_error("cannot read " + path, failure.value());
    result.push_back({name, bytes, {}});
  }
  return result;
}

error remove_tree(const std::string& path) {
  auto failure = std::error_code{};
  std::filesystem::remove_all(path, failure);
  return failure ? actors::system_error("cannot remove " + path, failure.value())
                 : error{};
}

std::string full_path(const std::string& path) {
  auto failure = std::error_code{};
  const auto result = std::filesystem::weakly_canonical(path, failure);
  return failure ? path : result.string();
}

error seal(const std::string& directory, manifest& x) {
  for (auto& shard : x.shards) {
    auto files = files_in(shard_path(directory, shard.shard));
    if (!files)
      return files.error();
    shard.files = std::move(*files);
  }
  auto shown = progress{"computing checksums", x.bytes()};
  for (auto& shard : x.shards)
    if (auto why = seal_shard(shard_path(directory, shard.shard), shard, shown))
      return why;
  auto files = actors::posix_disk{directory};
  if (auto why = files.sync_directory(""))
    return why;
  if (auto why = replace_file(files, "backup.json", as_bytes(to_json(x))))
    return why;
  // The directory above may be one that this user can write to, but not read.
  static_cast<void>(files.sync_directory(".."));
  return {};
}

} // namespace troupe::apps::backup

#include "actors/base/disk.hpp"

#include <utility>

namespace troupe {

error disk_file::write_durably(std::uint64_t offset, byte_view bytes) {
  auto failure = write(offset, bytes);
  return failure ? failure : sync();
}

std::string parent_of(const std::string& path) {
  auto slash = path.rfind('/');
  return slash == std::string::npos ? std::string{} : path.substr(0, slash);
}

expected<byte_buffer>
read_file(disk& files, const std::string& path, std::size_t bytes_max) {
  auto file = files.open(path);
  if (!file)
    return std::move(file.error());
  auto size = (*file)->size();
  if (!size)
    return std::move(size.error());
  if (*size > bytes_max)
    return fail(
      ec::too_large, path + " has " + std::to_string(*size) + " bytes; at most "
                       + std::to_string(bytes_max) + " are allowed");
  auto result = byte_buffer(static_cast<std::size_t>(*size));
  auto got = (*file)->read(0, result);
  if (!got)
    return std::move(got.error());
  result.resize(*got);
  return result;
}

error replace_file(disk& files, const std::string& path, byte_view bytes) {
  auto beside = path + ".tmp";
  auto file = files.create(beside);
  if (!file)
    return std::move(file.error());
  if (auto failure = (*file)->write(0, bytes))
    return failure;
  if (auto failure = (*file)->sync())
    return failure;
  if (auto failure = files.rename(beside, path))
    return failure;
  return files.sync_directory(parent_of(path));
}

} // namespace troupe

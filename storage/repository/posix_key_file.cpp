// The file of a backup key.
#include "actors/base/posix_folder.hpp"
#include "actors/os/system_error.hpp"
#include "storage/objects/posix_folder_store.hpp"
#include "storage/repository/backup_key.hpp"

#include <cerrno>
#include <filesystem>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::storage {

expected<backup_key> read_backup_key(const std::string& path) {
  constexpr auto file_bytes_max = std::size_t{64} << 10;
  if (path.empty())
    return fail(
      ec::invalid_config, "backups in a repository are encrypted, so name the file of a "
                          "backup key; 'troupe backup key FILE' makes one");
  const auto text = read_at_most(path, file_bytes_max);
  if (!text)
    return fail(ec::invalid_config, "the backup key: " + sentence_of(text.error()));
  auto result = parse_backup_key(*text);
  if (!result)
    return fail(ec::invalid_config, path + ": " + sentence_of(result.error()));
  // Its group may read it, as with a Secret of Kubernetes.
  struct stat found = {};
  if (::stat(path.c_str(), &found) == 0 && (found.st_mode & (S_IROTH | S_IWOTH)) != 0)
    return fail(
      ec::invalid_config,
      "all users have access to the backup key; run chmod o= " + path);
  return result;
}

error write_backup_key(const std::string& path, const backup_key& x) {
  const auto descriptor
    = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
  auto number = descriptor < 0 ? errno : write_and_close(descriptor, file_text_of(x));
  if (number == EEXIST)
    return fail(
      ec::invalid_argument, path + " exists, and backups may need it; name a new file");
  if (number != 0 && descriptor >= 0)
    ::unlink(path.c_str());
  if (number == 0)
    number = sync_folder(std::filesystem::path{path}.parent_path() / ".");
  return number == 0 ? error{} : actors::system_error("cannot write " + path, number);
}

} // namespace troupe::storage

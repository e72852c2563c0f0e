#include "storage/objects/posix_folder_store.hpp"

#include "actors/base/posix_folder.hpp"
#include "actors/os/system_error.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::storage {

namespace {

namespace fs = std::filesystem;

/// Is never ec::not_found, which says that an object does not exist.
error folder_failure(const std::string& what, int number) {
  return fail(ec::system, sentence_of(actors::system_error(what, number)));
}

class folder_store final : public object_store {
public:
  explicit folder_store(std::string root) : root_{std::move(root)} {
    while (root_.size() > 1 && root_.ends_with('/'))
      root_.pop_back();
  }

  error put(const std::string& name, std::string_view bytes) override {
    const auto path = path_of(name);
    auto partial = std::string{};
    auto descriptor = -1;
    // Another process may remove a folder that is still empty.
    for (auto attempt = 1; descriptor < 0; ++attempt) {
      if (auto why = make_folders_for(name); why && attempt == 3)
        return why;
      partial = path + ".partial-XXXXXX";
      descriptor = ::mkostemp(partial.data(), O_CLOEXEC);
      if (const auto number = errno; descriptor < 0 && attempt == 3)
        return folder_failure("cannot write " + path, number);
    }
    give_to_owner(partial);
    auto number = write_and_close(descriptor, bytes);
    if (number == 0 && ::rename(partial.c_str(), path.c_str()) != 0)
      number = errno;
    if (number != 0)
      ::unlink(partial.c_str());
    else
      number = sync_folder(fs::path{path}.parent_path());
    return number == 0 ? error{} : folder_failure("cannot write " + path, number);
  }

  expected<std::string> get(const std::string& name) override {
    return read_at_most(path_of(name), object_bytes_max);
  }

  error remove(const std::string& name) override {
    const auto path = path_of(name);
    auto number = ::unlink(path.c_str()) == 0 ? 0 : errno;
    // Otherwise a crash could bring back a list whose objects are gone.
    if (number == 0)
      number = sync_folder(fs::path{path}.parent_path());
    if (number != 0 && number != ENOENT)
      return folder_failure("cannot remove " + path, number);
    for (auto above = fs::path{name}.parent_path();
         !above.empty() && ::rmdir(path_of(above).c_str()) == 0;)
      above = above.parent_path();
    return {};
  }

  expected<std::vector<listed_object>> list(const std::string& folder) override {
    auto result = std::vector<listed_object>{};
    if (auto why = add_files(folder, result))
      return why;
    std::ranges::sort(result, {}, &listed_object::name);
    return result;
  }

  expected<std::vector<std::string>> top_folders() override {
    auto result = std::vector<std::string>{};
    auto failure = std::error_code{};
    for (auto i = fs::directory_iterator{root_, failure};
         !failure && i != fs::directory_iterator{}; i.increment(failure))
      if (auto ignored = std::error_code{}; i->is_directory(ignored))
        result.push_back(i->path().filename());
    if (failure)
      return actors::system_error("cannot read " + root_, failure.value());
    std::ranges::sort(result);
    return result;
  }

  [[nodiscard]] std::string location() const override { return root_; }

private:
  [[nodiscard]] std::string path_of(const std::string& name) const {
    return root_ + "/" + name;
  }

  /// Otherwise one backup with sudo would make the folder unusable for the nodes.
  void give_to_owner(const std::string& path) const {
    struct stat root = {};
    if (::geteuid() != 0 || ::stat(root_.c_str(), &root) != 0 || root.st_uid == 0)
      return;
    // It fails where root has no rights, as on NFS.
    [[maybe_unused]] const auto status = ::lchown(path.c_str(), root.st_uid, root.st_gid);
  }

  /// Does not create the folders above the root: they may be a disk that is not mounted.
  [[nodiscard]] error make_folders_for(const std::string& name) const {
    const auto path = path_of(name);
    for (auto end = root_.size(); end != std::string::npos;
         end = path.find('/', end + 1)) {
      const auto folder = path.substr(0, end);
      auto number = ::mkdir(folder.c_str(), S_IRWXU) == 0 ? 0 : errno;
      if (number == 0) {
        give_to_owner(folder);
        number = sync_folder(folder + "/..");
      }
      // The folder above the root may be one that this user can write to, but not read.
      if (auto ignored = std::error_code{};
          number != 0
          && !(
            (number == EEXIST || number == EACCES) && fs::is_directory(folder, ignored)))
        return folder_failure("cannot create " + folder, number);
    }
    return {};
  }

  /// What disappears meanwhile is left out.
  error add_files(const std::string& folder, std::vector<listed_object>& out) const {
    auto failure = std::error_code{};
    for (auto i = fs::directory_iterator{path_of(folder), failure};
         !failure && i != fs::directory_iterator{}; i.increment(failure)) {
      const auto name = folder + "/" + i->path().filename().string();
      struct stat found = {};
      if (::lstat(i->path().c_str(), &found) != 0) {
        if (const auto number = errno; number != ENOENT)
          return folder_failure("cannot read " + path_of(name), number);
      } else if (S_ISDIR(found.st_mode)) {
        if (auto why = add_files(name, out))
          return why;
      } else if (out.size() == listed_objects_max) {
        return fail(ec::too_large, path_of(folder) + " has too many files");
      } else {
        out.push_back({name, static_cast<std::uint64_t>(found.st_size)});
      }
    }
    return failure && failure.value() != ENOENT
             ? folder_failure("cannot read " + path_of(folder), failure.value())
             : error{};
  }

  std::string root_;
};

} // namespace

std::unique_ptr<object_store> make_folder_store(std::string root) {
  return std::make_unique<folder_store>(std::move(root));
}

int write_and_close(int descriptor, std::string_view bytes) {
  auto number = 0;
  while (number == 0 && !bytes.empty()) {
    if (const auto count = ::write(descriptor, bytes.data(), bytes.size()); count >= 0)
      bytes.remove_prefix(static_cast<std::size_t>(count));
    else if (errno != EINTR)
      number = errno;
  }
  if (number == 0 && ::fsync(descriptor) != 0)
    number = errno;
  if (::close(descriptor) != 0 && number == 0)
    number = errno;
  return number;
}

expected<std::string> read_at_most(const std::string& path, std::size_t bytes_max) {
  const auto descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  auto number = descriptor < 0 ? errno : 0;
  auto result = std::string{};
  auto piece = std::string(std::size_t{64} << 10, '\0');
  for (auto count = ssize_t{1};
       number == 0 && count != 0 && result.size() <= bytes_max;) {
    count = ::read(descriptor, piece.data(), piece.size());
    if (count >= 0)
      result.append(piece.data(), static_cast<std::size_t>(count));
    else if (errno != EINTR)
      number = errno;
  }
  if (descriptor >= 0)
    ::close(descriptor);
  if (number != 0)
    return actors::system_error("cannot read " + path, number);
  if (result.size() > bytes_max)
    return fail(ec::too_large, fmt::format("{} has more than {} bytes", path, bytes_max));
  return result;
}

} // namespace troupe::storage

#include "cluster/keys/own_keys.hpp"

#include "actors/base/posix_folder.hpp"
#include "actors/os/read_text.hpp"
#include "actors/os/system_error.hpp"

#include <array>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <utility>

#include <fcntl.h>
#include <openssl/rand.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::cluster {

namespace {

std::string variable(const char* name) {
  const auto* text = std::getenv(name);
  return text == nullptr ? "" : text;
}

std::int64_t now_seconds() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::seconds>(now).count();
}

expected<std::string> read_key_file(const std::string& path) {
  struct stat file = {};
  if (::stat(path.c_str(), &file) == 0) {
    // Root has chosen the group, and the reader may be unable to change the file.
    const auto forbidden = mode_t{file.st_uid == 0 ? 0037U : 0077U};
    if ((file.st_mode & forbidden) != 0)
      return fail(
        ec::invalid_config,
        "other users can read or change the key file " + path + "; run 'chmod 600 " + path
          + "', or give it to root with the mode 440 and the group of this user");
  }
  return actors::read_text("the key file", path);
}

/// @param like The file whose owner and mode it gets; null: those of a new key file.
error create_like(
  const std::string& path, const std::string& text, const struct stat* like) {
  const auto file = ::open(path.c_str(), O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, 0600);
  if (file < 0)
    return errno == EEXIST ? fail(ec::already_exists, path + " exists; name another file")
                           : actors::system_error("cannot create " + path, errno);
  auto result = error{};
  // Whoever replaces it, the node must be able to read it.
  if (
    like != nullptr
    && (::fchown(file, like->st_uid, like->st_gid) != 0 || ::fchmod(file, like->st_mode & 0640U) != 0))
    result = actors::system_error("cannot give " + path + " its former owner", errno);
  else if (
    std::cmp_not_equal(::write(file, text.data(), text.size()), text.size())
    || ::fsync(file) != 0)
    result = actors::system_error("cannot write " + path, errno);
  if (result)
    ::unlink(path.c_str());
  ::close(file);
  return result;
}

error put_key_file(
  const std::string& path, const std::string& text, const struct stat* like) {
  const auto next = path + ".new";
  ::unlink(next.c_str()); // Of an attempt that was interrupted.
  if (auto why = create_like(next, text, like))
    return why;
  if (::rename(next.c_str(), path.c_str()) != 0) {
    auto result = actors::system_error("cannot replace " + path, errno);
    ::unlink(next.c_str());
    return result;
  }
  const auto folder = std::filesystem::path{path}.parent_path();
  const auto why = sync_folder(folder.empty() ? "." : folder.string());
  return why == 0 ? error{}
                  : actors::system_error("cannot sync the folder of " + path, why);
}

/// Returns the path of the file that `path` names or links to, and its status in `file`. The
/// node's user owns the folder of its key, and must not choose which file root overwrites.
expected<std::string> find_key_file(const std::string& path, struct stat& file) {
  auto gone = fail(ec::not_found, "the key file " + path + " is gone");
  if (::lstat(path.c_str(), &file) != 0)
    return gone;
  if (!S_ISLNK(file.st_mode))
    return path;
  if (::geteuid() == 0 && file.st_uid != 0)
    return fail(
      ec::system, path + " is a link of another user, which root does not follow");
  auto failure = std::error_code{};
  auto result = std::filesystem::canonical(path, failure).string();
  if (failure || ::stat(result.c_str(), &file) != 0)
    return gone;
  return result;
}

} // namespace

expected<std::shared_ptr<tls_keys>> load_keys(const std::string& file) {
  const auto text
    = file.empty() ? expected<std::string>{variable(key_variable)} : read_key_file(file);
  if (!text)
    return fail(ec::invalid_config, sentence_of(text.error()));
  if (file.empty() && text->empty())
    return std::shared_ptr<tls_keys>{};
  auto keys = key_ring::parse(*text);
  if (!keys)
    return fail(
      code_of(keys.error()), (file.empty() ? std::string{key_variable} : file) + ": "
                               + sentence_of(keys.error()));
  return {std::make_shared<tls_keys>(std::move(*keys), now_seconds)};
}

expected<std::shared_ptr<tls_keys>> keys_of_environment() {
  return load_keys(variable(key_file_variable));
}

expected<std::string> random_key() {
  auto result = std::array<unsigned char, 32>{};
  if (RAND_bytes(result.data(), static_cast<int>(result.size())) != 1)
    return fail(ec::system, "the system gives no random numbers");
  return std::string{result.begin(), result.end()};
}

error create_key_file(const std::string& path, const std::string& text) {
  return create_like(path, text, nullptr);
}

error check_key_file_replaceable(const std::string& path) {
  struct stat file = {};
  const auto found = find_key_file(path, file);
  if (!found)
    return found.error();
  const auto folder = std::filesystem::path{*found}.parent_path();
  if (::access(folder.empty() ? "." : folder.c_str(), W_OK) != 0)
    return actors::system_error("cannot write to the folder of " + path, errno);
  if (::geteuid() != 0 && file.st_uid != ::geteuid())
    return fail(ec::system, path + " belongs to another user");
  return {};
}

error replace_key_file(const std::string& link, const std::string& text) {
  struct stat before = {};
  const auto path = find_key_file(link, before);
  return path ? put_key_file(*path, text, &before) : path.error();
}

error write_key_file(const std::string& path, const std::string& text) {
  return put_key_file(path, text, nullptr);
}

} // namespace troupe::cluster

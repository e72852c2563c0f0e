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

namespace troupe::apps {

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
  auto trouble = std::error_code{};
  const auto rights = std::filesystem::status(path, trouble).permissions();
  constexpr auto others
    = std::filesystem::perms::group_all | std::filesystem::perms::others_all;
  if (!trouble && (rights & others) != std::filesystem::perms::none)
    return fail(
      ec::invalid_config,
      "other users can read the key file " + path + "; run 'chmod 600 " + path + "'");
  return read_text("the key file", path);
}

} // namespace

expected<std::shared_ptr<cluster::tls_keys>> load_keys(const std::string& file) {
  const auto text
    = file.empty() ? expected<std::string>{variable(key_variable)} : read_key_file(file);
  if (!text)
    return fail(ec::invalid_config, sentence_of(text.error()));
  if (file.empty() && text->empty())
    return std::shared_ptr<cluster::tls_keys>{};
  auto keys = cluster::key_ring::parse(*text);
  if (!keys)
    return fail(
      code_of(keys.error()), (file.empty() ? std::string{key_variable} : file) + ": "
                               + sentence_of(keys.error()));
  return {std::make_shared<cluster::tls_keys>(std::move(*keys), now_seconds)};
}

expected<std::shared_ptr<cluster::tls_keys>> keys_of_environment() {
  return load_keys(variable(key_file_variable));
}

expected<std::string> random_key() {
  auto result = std::array<unsigned char, 32>{};
  if (RAND_bytes(result.data(), static_cast<int>(result.size())) != 1)
    return fail(ec::system, "the system gives no random numbers");
  return std::string{result.begin(), result.end()};
}

error create_key_file(const std::string& path, const std::string& text) {
  const auto file = ::open(path.c_str(), O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, 0600);
  if (file < 0)
    return errno == EEXIST ? fail(ec::already_exists, path + " exists; name another file")
                           : system_error("cannot create " + path, errno);
  auto result = error{};
  if (
    std::cmp_not_equal(::write(file, text.data(), text.size()), text.size())
    || ::fsync(file) != 0) {
    result = system_error("cannot write " + path, errno);
    ::unlink(path.c_str());
  }
  ::close(file);
  return result;
}

error check_key_file_replaceable(const std::string& path) {
  if (path.empty())
    return fail(
      ec::wrong_state, std::string{"it has its key from the variable "} + key_variable
                         + ", which it cannot change; start it with --key-file");
  auto trouble = std::error_code{};
  const auto folder = std::filesystem::canonical(path, trouble).parent_path().string();
  if (trouble)
    return fail(ec::not_found, "the key file " + path + " is gone");
  if (::access(folder.c_str(), W_OK) != 0)
    return system_error("cannot write to the folder of " + path, errno);
  return {};
}

error replace_key_file(const std::string& link, const std::string& text) {
  auto trouble = std::error_code{};
  const auto path = std::filesystem::canonical(link, trouble).string();
  struct stat before = {};
  if (trouble || ::stat(path.c_str(), &before) != 0)
    return fail(ec::not_found, "the key file " + link + " is gone");
  const auto next = path + ".new";
  ::unlink(next.c_str()); // Of an attempt that was interrupted.
  if (auto why = create_key_file(next, text))
    return why;
  // Whoever replaces it, the node must be able to read it.
  if (::chown(next.c_str(), before.st_uid, before.st_gid) != 0)
    return system_error("cannot give " + next + " to the owner of " + path, errno);
  const auto folder = std::filesystem::path{path}.parent_path();
  if (::rename(next.c_str(), path.c_str()) != 0)
    return system_error("cannot replace " + path, errno);
  const auto why = sync_folder(folder.empty() ? "." : folder.string());
  return why == 0 ? error{} : system_error("cannot sync the folder of " + path, why);
}

} // namespace troupe::apps

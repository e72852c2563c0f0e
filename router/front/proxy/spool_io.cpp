#include "router/front/proxy/spool_io.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

namespace troupe::router::front {

bool spool::has_room() const {
  const auto is_response = what_ == content::response;
  if (is_response && written_ + tail_.size() > space_.bytes_max / 8)
    return false;
  return space_.used_bytes + tail_.size() <= space_.bytes_max / (is_response ? 2 : 1)
         && (!space_.disk_has_room || space_.disk_has_room());
}

bool spool::open() {
  if (descriptor_ >= 0)
    return true;
  if (
    space_.folder.empty()
    || (space_.account != nullptr && !space_.account->admits_server()))
    return false;
  descriptor_ = ::open(space_.folder.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
  if (descriptor_ < 0) { // Not every file system has O_TMPFILE.
    auto name = space_.folder + "/body-XXXXXX";
    descriptor_ = ::mkostemp(name.data(), O_CLOEXEC);
    if (descriptor_ < 0)
      return false;
    ::unlink(name.c_str());
  }
  lease_ = actors::descriptor_lease{space_.account};
  return true;
}

void spool::close() {
  if (descriptor_ < 0)
    return;
  ::close(std::exchange(descriptor_, -1));
  lease_ = {};
  space_.used_bytes -= std::exchange(written_, 0);
  read_ = 0;
}

void spool::append(std::string_view bytes, bool may_use_file) {
  tail_ += bytes;
  if (!is_full() || !may_use_file || !has_room() || !open())
    return;
  const auto count
    = ::pwrite(descriptor_, tail_.data(), tail_.size(), static_cast<off_t>(written_));
  if (count <= 0)
    return;
  written_ += static_cast<std::uint64_t>(count);
  space_.used_bytes += static_cast<std::uint64_t>(count);
  tail_.erase(0, static_cast<std::size_t>(count));
}

bool spool::take(std::string& piece) {
  if (read_ == written_) {
    piece = std::exchange(tail_, {});
    return true;
  }
  piece.resize(static_cast<std::size_t>(
    std::min<std::uint64_t>(written_ - read_, memory_bytes_max)));
  const auto count
    = ::pread(descriptor_, piece.data(), piece.size(), static_cast<off_t>(read_));
  if (count <= 0)
    return false;
  piece.resize(static_cast<std::size_t>(count));
  read_ += piece.size();
  if (read_ == written_)
    close();
  return true;
}

} // namespace troupe::router::front

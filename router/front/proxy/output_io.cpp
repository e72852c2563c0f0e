#include "router/front/proxy/output_io.hpp"

#include "router/front/routes/response_fields.hpp"
#include "router/http/response.hpp"

#include <algorithm>
#include <cstdlib>
#include <limits>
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

namespace {

// Together they need 270 MiB. Further responses are not compressed.
constexpr std::size_t compressors_max = 1'024;

// More than this waits in the spool instead of the connection.
constexpr std::size_t unsent_bytes_max = std::size_t{64} << 10;

} // namespace

bool response_output::begin_compression(
  unsigned level, std::optional<std::uint64_t> bytes) {
  if (shared_.compressor_count >= compressors_max)
    return false;
  ++shared_.compressor_count;
  compressor_ = gzip_stream::make(level, bytes);
  return true;
}

void response_output::end_compression() {
  if (compressor_)
    --shared_.compressor_count;
  compressor_.reset();
}

std::string_view
response_output::compressed(std::string_view data, bool last, std::string& space) {
  if (!compressor_)
    return data;
  compressor_->append(data, last, space);
  if (last)
    end_compression();
  return space;
}

void response_output::begin(
  response_start head, const treatment& how, std::string_view data, bool last) {
  auto fields = std::string{};
  auto space = std::string{};
  const auto* route = how.route;
  keeps_ = route != nullptr && route->buffer_response && how.may_keep && !last;
  if (head.status == 304 && route != nullptr && route->gzip) {
    head.fields = fields = not_modified_fields(*how.request, head.fields);
  } else if (route != nullptr && (keeps_ || route->gzip)) {
    auto body = body_info{head.fields};
    if (last && how.request->method != "HEAD")
      body.bytes = data.size();
    keeps_ = keeps_ && !body.is_stream;
    if (is_compressible(*route, head.status, body)) {
      const auto packs = how.request->method != "HEAD" && !how.request->is_1_0
                         && accepts_coding(*how.request, "gzip")
                         && begin_compression(route->gzip_level, body.bytes);
      fields = compressible_fields(head.fields, packs);
      data = compressed(data, last, space);
      if (packs && last)
        append_field("Content-Length", data.size(), fields);
      if (packs)
        head.body = last ? body_kind::length : body_kind::chunked;
      head.fields = fields;
    }
  }
  is_complete_ = last;
  body_bytes_ += data.size();
  client_.send({.head = &head, .data = data, .last = last});
}

void response_output::send(std::string_view data, bool last) {
  if (is_complete_)
    return;
  is_complete_ = last;
  auto space = std::string{};
  data = compressed(data, last, space);
  if (
    keeps_
    && (has_kept() || (!data.empty() && client_.unsent_bytes() > unsent_bytes_max)))
    return kept_.append(data);
  body_bytes_ += data.size();
  if (!data.empty() || last)
    client_.send({.data = data, .last = last});
}

bool response_output::send_kept() {
  for (auto piece = std::string{};
       has_kept() && client_.unsent_bytes() <= unsent_bytes_max;) {
    if (!kept_.take(piece))
      return false;
    body_bytes_ += piece.size();
    client_.send({.data = piece, .last = is_complete_ && !has_kept()});
  }
  return true;
}

std::size_t response_output::unsent_bytes() const {
  if (!keeps_)
    return client_.unsent_bytes();
  return kept_.is_full() ? std::numeric_limits<std::size_t>::max() : 0;
}

} // namespace troupe::router::front

#include "router/front/proxy/files_io.hpp"

#include "actors/base/text.hpp"
#include "router/front/routes/static_file.hpp"
#include "router/http/response.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <tuple>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::router::front {

namespace {

constexpr std::size_t piece_bytes = std::size_t{128} << 10;

/// Empty: the usual one.
std::string_view own_type_of(const front::route& route, std::string_view name) {
  const auto& types = route.file_types;
  if (types.empty())
    return {};
  const auto dot = name.find_last_of("./");
  auto found
    = name[dot] == '.' ? types.find(lower_case(name.substr(dot + 1))) : types.end();
  if (found == types.end() && type_of_file(name) == type_of_file(""))
    found = types.find("*");
  return found != types.end() ? std::string_view{found->second} : std::string_view{};
}

} // namespace

// -- the search

served_file::~served_file() {
  if (descriptor_ >= 0)
    ::close(descriptor_);
}

/// Keeps nothing open but an ordinary file, because others could block.
served_file::entry served_file::open(const std::string& file) {
  const auto opened = ::open(file.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (opened < 0) {
    if (errno == EMFILE || errno == ENFILE)
      failure_ = outcome::no_room;
    else if (errno == EACCES && failure_ == outcome::nothing)
      failure_ = outcome::forbidden;
    return entry::none;
  }
  struct stat info {};
  if (::fstat(opened, &info) != 0 || !S_ISREG(info.st_mode)) {
    ::close(opened);
    return S_ISDIR(info.st_mode) ? entry::folder : entry::none;
  }
  if (const auto former = std::exchange(descriptor_, opened); former >= 0)
    ::close(former);
  bytes = static_cast<std::uint64_t>(info.st_size);
  changed = wall_point{
    std::chrono::seconds{info.st_mtim.tv_sec}
    + std::chrono::nanoseconds{info.st_mtim.tv_nsec}};
  return entry::file;
}

served_file::outcome served_file::look_at(const file_candidate& x) {
  path = x.path;
  name = x.file;
  const auto there = open(x.file);
  if (there == entry::file && x.is != file_candidate::kind::folder)
    return outcome::file;
  if (there != entry::folder || x.is == file_candidate::kind::file)
    return outcome::nothing;
  // The folder of `directory` itself can have any path.
  if (!x.path.ends_with('/') && !x.file.ends_with('/'))
    return outcome::lacks_slash;
  for (const auto& index : indexes) {
    name = x.file + "/" + index;
    if (open(name) == entry::file) {
      path += index;
      return x.path.ends_with('/') ? outcome::index : outcome::file;
    }
  }
  return outcome::no_index;
}

void served_file::choose_variant() {
  for (const auto& [ending, its_coding, is_accepted] :
       {std::tuple{".br", "br", accepts_br}, std::tuple{".gz", "gzip", accepts_gzip}}) {
    const auto variant = name + ending;
    if (is_accepted && open(variant) == entry::file) {
      coding = its_coding;
      varies = true;
      return;
    }
    varies = varies || (!is_accepted && ::access(variant.c_str(), R_OK) == 0);
  }
}

void served_file::search() {
  for (const auto& x : candidates) {
    found = look_at(x);
    if (found != outcome::nothing || failure_ == outcome::no_room)
      break;
  }
  if (found == outcome::nothing || failure_ == outcome::no_room)
    found = failure_;
  if (found != outcome::file && found != outcome::index)
    return;
  if (has_variants)
    choose_variant();
  if (bytes <= piece_bytes)
    read(0, static_cast<std::size_t>(bytes));
}

void served_file::read(std::uint64_t first, std::size_t count) {
  piece.resize(count);
  const auto got = ::pread(descriptor_, piece.data(), count, static_cast<off_t>(first));
  piece.resize(got > 0 ? static_cast<std::size_t>(got) : 0);
}

// -- the response

void file_exchange::start(const request_head& head, const front::route* route) {
  auto answer = answer_with_file(
    file_request{head}, {file_->name, file_->bytes, file_->changed,
                         route != nullptr ? own_type_of(*route, file_->name) : ""});
  if (!file_->coding.empty() && answer.status < 300)
    append_field("Content-Encoding", file_->coding, answer.fields);
  if (file_->varies)
    append_field("Vary", "Accept-Encoding", answer.fields);
  const auto begin = response_start{answer.status, answer.fields};
  client_.skip_body();
  if (answer.bytes == 0 || file_->piece.size() == file_->bytes) {
    const auto data
      = answer.bytes == 0
          ? std::string_view{}
          : std::string_view{file_->piece}.substr(answer.first, answer.bytes);
    client_.send({.head = &begin, .data = data, .last = true});
    return client_.finish();
  }
  next_ = answer.first;
  left_ = answer.bytes;
  client_.send_head(begin);
  read_on();
}

void file_exchange::read_on() {
  if (left_ == 0 || reading_ || client_.unsent_bytes() > piece_bytes)
    return;
  reading_ = true;
  const auto count
    = static_cast<std::size_t>(std::min<std::uint64_t>(left_, piece_bytes));
  worker_.run(
    life_, [file = file_, first = next_, count] { file->read(first, count); },
    [this] { take_piece(); });
}

void file_exchange::take_piece() {
  reading_ = false;
  const auto piece = std::exchange(file_->piece, {});
  if (piece.empty()) // The file has become shorter, or the disk fails.
    return client_.abort();
  next_ += piece.size();
  left_ -= piece.size();
  client_.send({.data = piece, .last = left_ == 0});
  if (left_ == 0)
    return client_.finish();
  read_on();
}

error check_front_user(bool allows_root) {
  if (allows_root || ::geteuid() != 0)
    return {};
  return fail(
    ec::invalid_config,
    "front.allow_root is false; run the node as another user than root");
}

} // namespace troupe::router::front

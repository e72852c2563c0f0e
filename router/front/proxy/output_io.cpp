#include "router/front/proxy/output_io.hpp"

#include "router/front/routes/response_fields.hpp"
#include "router/http/response.hpp"

#include <limits>

namespace troupe::router::front {

namespace {

// Together they need 270 MiB. Further responses are not compressed.
constexpr std::size_t compressors_max = 1'024;

// More than this waits in the spool instead of the connection.
constexpr std::size_t unsent_bytes_max = std::size_t{64} << 10;

} // namespace

bool front_output::begin_compression(unsigned level, std::optional<std::uint64_t> bytes) {
  if (shared_.compressor_count >= compressors_max)
    return false;
  ++shared_.compressor_count;
  compressor_.emplace(level, bytes);
  return true;
}

void front_output::end_compression() {
  if (compressor_)
    --shared_.compressor_count;
  compressor_.reset();
}

std::string_view
front_output::compressed(std::string_view data, bool last, std::string& space) {
  if (!compressor_)
    return data;
  compressor_->append(data, last, space);
  if (last)
    end_compression();
  return space;
}

void front_output::begin(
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

void front_output::send(std::string_view data, bool last) {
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

bool front_output::send_kept() {
  for (auto piece = std::string{};
       has_kept() && client_.unsent_bytes() <= unsent_bytes_max;) {
    if (!kept_.take(piece))
      return false;
    body_bytes_ += piece.size();
    client_.send({.data = piece, .last = is_complete_ && !has_kept()});
  }
  return true;
}

std::size_t front_output::unsent_bytes() const {
  if (!keeps_)
    return client_.unsent_bytes();
  return kept_.is_full() ? std::numeric_limits<std::size_t>::max() : 0;
}

} // namespace troupe::router::front

#include "router/front/routes/static_file.hpp"

#include "actors/base/text.hpp"
#include "router/http/response.hpp"

#include <algorithm>
#include <array>
#include <chrono>

#include <fmt/format.h>

namespace troupe::router::front {

namespace {

using file_type = std::pair<std::string_view, std::string_view>;

// The types of nginx's mime.types, and csv, map, md and mjs. JavaScript has that of RFC 9239.
constexpr auto known_file_types = std::to_array<file_type>({
  {"3gp", "video/3gpp"},
  {"3gpp", "video/3gpp"},
  {"7z", "application/x-7z-compressed"},
  {"ai", "application/postscript"},
  {"asf", "video/x-ms-asf"},
  {"asx", "video/x-ms-asf"},
  {"atom", "application/atom+xml"},
  {"avi", "video/x-msvideo"},
  {"avif", "image/avif"},
  {"bmp", "image/x-ms-bmp"},
  {"cco", "application/x-cocoa"},
  {"crt", "application/x-x509-ca-cert"},
  {"css", "text/css"},
  {"csv", "text/csv"},
  {"der", "application/x-x509-ca-cert"},
  {"doc", "application/msword"},
  {"docx", "application/vnd.openxmlformats-officedocument.wordprocessingml.document"},
  {"ear", "application/java-archive"},
  {"eot", "application/vnd.ms-fontobject"},
  {"eps", "application/postscript"},
  {"flv", "video/x-flv"},
  {"gif", "image/gif"},
  {"hqx", "application/mac-binhex40"},
  {"htc", "text/x-component"},
  {"htm", "text/html"},
  {"html", "text/html"},
  {"ico", "image/x-icon"},
  {"jad", "text/vnd.sun.j2me.app-descriptor"},
  {"jar", "application/java-archive"},
  {"jardiff", "application/x-java-archive-diff"},
  {"jng", "image/x-jng"},
  {"jnlp", "application/x-java-jnlp-file"},
  {"jpeg", "image/jpeg"},
  {"jpg", "image/jpeg"},
  {"js", "text/javascript"},
  {"json", "application/json"},
  {"kar", "audio/midi"},
  {"kml", "application/vnd.google-earth.kml+xml"},
  {"kmz", "application/vnd.google-earth.kmz"},
  {"m3u8", "application/vnd.apple.mpegurl"},
  {"m4a", "audio/x-m4a"},
  {"m4v", "video/x-m4v"},
  {"map", "application/json"},
  {"md", "text/markdown"},
  {"mid", "audio/midi"},
  {"midi", "audio/midi"},
  {"mjs", "text/javascript"},
  {"mml", "text/mathml"},
  {"mng", "video/x-mng"},
  {"mov", "video/quicktime"},
  {"mp3", "audio/mpeg"},
  {"mp4", "video/mp4"},
  {"mpeg", "video/mpeg"},
  {"mpg", "video/mpeg"},
  {"odg", "application/vnd.oasis.opendocument.graphics"},
  {"odp", "application/vnd.oasis.opendocument.presentation"},
  {"ods", "application/vnd.oasis.opendocument.spreadsheet"},
  {"odt", "application/vnd.oasis.opendocument.text"},
  {"ogg", "audio/ogg"},
  {"pdb", "application/x-pilot"},
  {"pdf", "application/pdf"},
  {"pem", "application/x-x509-ca-cert"},
  {"pl", "application/x-perl"},
  {"pm", "application/x-perl"},
  {"png", "image/png"},
  {"ppt", "application/vnd.ms-powerpoint"},
  {"pptx", "application/vnd.openxmlformats-officedocument.presentationml.presentation"},
  {"prc", "application/x-pilot"},
  {"ps", "application/postscript"},
  {"ra", "audio/x-realaudio"},
  {"rar", "application/x-rar-compressed"},
  {"rpm", "application/x-redhat-package-manager"},
  {"rss", "application/rss+xml"},
  {"rtf", "application/rtf"},
  {"run", "application/x-makeself"},
  {"sea", "application/x-sea"},
  {"shtml", "text/html"},
  {"sit", "application/x-stuffit"},
  {"svg", "image/svg+xml"},
  {"svgz", "image/svg+xml"},
  {"swf", "application/x-shockwave-flash"},
  {"tcl", "application/x-tcl"},
  {"tif", "image/tiff"},
  {"tiff", "image/tiff"},
  {"tk", "application/x-tcl"},
  {"ts", "video/mp2t"},
  {"txt", "text/plain"},
  {"war", "application/java-archive"},
  {"wasm", "application/wasm"},
  {"wbmp", "image/vnd.wap.wbmp"},
  {"webm", "video/webm"},
  {"webp", "image/webp"},
  {"wml", "text/vnd.wap.wml"},
  {"wmlc", "application/vnd.wap.wmlc"},
  {"wmv", "video/x-ms-wmv"},
  {"woff", "font/woff"},
  {"woff2", "font/woff2"},
  {"xhtml", "application/xhtml+xml"},
  {"xls", "application/vnd.ms-excel"},
  {"xlsx", "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"},
  {"xml", "text/xml"},
  {"xpi", "application/x-xpinstall"},
  {"xspf", "application/xspf+xml"},
  {"zip", "application/zip"},
});
static_assert(std::ranges::is_sorted(known_file_types));

std::string tag_of(const file_info& x) {
  return fmt::format(R"("{:x}-{:x}")", x.changed.time_since_epoch().count(), x.bytes);
}

/// Whether the client wants only another version of the file. A date that is not valid is
/// ignored, here and below.
bool is_other_version(
  const file_request& x, std::string_view tag, std::chrono::seconds changed) {
  if (!x.needed_tags.empty())
    return !lists_tag(x.needed_tags, tag, tag_comparison::strong);
  const auto date = parse_http_date(x.needed_date);
  return date && changed > *date;
}

/// Whether the client has this version of the file.
bool is_known(const file_request& x, std::string_view tag, std::chrono::seconds changed) {
  if (!x.known_tags.empty())
    return lists_tag(x.known_tags, tag, tag_comparison::weak);
  const auto date = parse_http_date(x.known_date);
  return date && changed <= *date;
}

/// Returns the values of all fields with this name, as one list.
std::string joined_values(const request_head& head, std::string_view lower_case) {
  auto result = std::string{};
  for (const auto& x : head.fields)
    if (equals_ignoring_case(x.name, lower_case))
      result.append(result.empty() ? "" : ", ").append(x.value);
  return result;
}

} // namespace

std::optional<byte_range> range_in(std::string_view text, std::uint64_t size) {
  constexpr auto unit = std::string_view{"bytes="};
  const auto dash = text.find('-');
  if (
    !equals_ignoring_case(text.substr(0, unit.size()), unit)
    || dash == std::string_view::npos)
    return std::nullopt;
  const auto first
    = parse_number<std::uint64_t>(text.substr(unit.size(), dash - unit.size()));
  const auto last = parse_number<std::uint64_t>(text.substr(dash + 1));
  const auto has_first = dash > unit.size();
  const auto has_last = dash + 1 < text.size();
  if ((has_first && !first) || (has_last && !last) || (!has_first && !has_last))
    return std::nullopt;
  if (!has_first)
    return byte_range{size - std::min(*last, size), std::min(*last, size)};
  if (has_last && *last < *first)
    return std::nullopt;
  if (*first >= size)
    return byte_range{0, 0};
  return byte_range{
    *first, (has_last ? std::min(*last, size - 1) : size - 1) - *first + 1};
}

bool lists_tag(std::string_view list, std::string_view tag, tag_comparison how) {
  if (list == "*")
    return true;
  for (;;) {
    const auto begin = list.find('"');
    const auto end = begin == std::string_view::npos ? begin : list.find('"', begin + 1);
    if (end == std::string_view::npos)
      return false;
    const auto is_weak = list.substr(0, begin).ends_with("W/");
    if (
      list.substr(begin, end + 1 - begin) == tag
      && (how == tag_comparison::weak || !is_weak))
      return true;
    list.remove_prefix(end + 1);
  }
}

std::string content_range(const byte_range& x, std::uint64_t size) {
  return x.bytes > 0 ? fmt::format("bytes {}-{}/{}", x.first, x.first + x.bytes - 1, size)
                     : fmt::format("bytes */{}", size);
}

file_request::file_request(const request_head& x)
    : is_head{x.method == "HEAD"}, known_tags{joined_values(x, "if-none-match")},
      known_date{joined_values(x, "if-modified-since")},
      condition{joined_values(x, "if-range")}, range{joined_values(x, "range")},
      needed_tags{joined_values(x, "if-match")}, needed_date{joined_values(
                                                   x, "if-unmodified-since")} {}

file_answer answer_with_file(const file_request& x, const file_info& file) {
  const auto tag = tag_of(file);
  const auto changed
    = std::chrono::floor<std::chrono::seconds>(file.changed.time_since_epoch());
  if (is_other_version(x, tag, changed))
    return {.status = 412, .fields = "Content-Length: 0\r\n"};
  auto result = file_answer{};
  append_field("ETag", tag, result.fields);
  append_field("Last-Modified", http_date(file.changed), result.fields);
  if (is_known(x, tag, changed)) {
    result.status = 304;
    return result;
  }
  result.bytes = file.bytes;
  append_field("Accept-Ranges", "bytes", result.fields);
  const auto wants_part = x.condition.empty() || x.condition == tag
                          || parse_http_date(x.condition) == changed;
  const auto part = wants_part ? range_in(x.range, file.bytes) : std::nullopt;
  if (part) {
    result.status = part->bytes > 0 ? 206 : 416;
    result.first = part->first;
    result.bytes = part->bytes;
    append_field("Content-Range", content_range(*part, file.bytes), result.fields);
  }
  if (result.status != 416)
    append_field(
      "Content-Type", file.type.empty() ? type_of_file(file.path) : file.type,
      result.fields);
  append_field("Content-Length", result.bytes, result.fields);
  if (x.is_head)
    result.bytes = 0;
  return result;
}

std::string_view type_of_file(std::string_view path) {
  const auto dot = path.rfind('.');
  const auto ending = dot == std::string_view::npos ? "" : path.substr(dot + 1);
  const auto key = lower_case(ending);
  const auto found = std::ranges::lower_bound(
    known_file_types, std::string_view{key}, {}, &file_type::first);
  return found != known_file_types.end() && found->first == key
           ? found->second
           : "application/octet-stream";
}

std::span<const file_type> usual_file_types() { return known_file_types; }

} // namespace troupe::router::front

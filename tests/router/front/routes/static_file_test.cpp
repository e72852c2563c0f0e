#include "router/front/routes/static_file.hpp"

#include <chrono>
#include <string>
#include <string_view>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

using namespace std::chrono_literals;

constexpr auto stored_file
  = file_info{"/srv/a.txt", 1'000, wall_point{784'111'777'500ms}};

file_answer
file_answer_to(const std::string& fields, const file_info& file = stored_file) {
  const auto text = "GET / HTTP/1.1\r\nHost: a\r\n" + fields + "\r\n\r\n";
  auto head = request_head{};
  REQUIRE(parse_request(text, {}, head).is == head_result::state::complete);
  return answer_with_file(file_request{head}, file);
}

unsigned file_status_for(const std::string& fields) {
  return file_answer_to(fields).status;
}

std::string stored_tag() {
  const auto fields = file_answer_to("X: y").fields;
  return fields.substr(6, fields.find('\r') - 6);
}

std::string date_with_second(int x) {
  return "Sun, 06 Nov 1994 08:49:" + std::to_string(x) + " GMT";
}

TEST_CASE("static file: types are known in any letter case") {
  CHECK(type_of_file("Logo.SVG") == "image/svg+xml");
  CHECK(type_of_file("App.CSS") == "text/css");
  CHECK(type_of_file("a.b.JPG") == "image/jpeg");
  CHECK(type_of_file("a.avif") == "image/avif");
  CHECK(type_of_file("a.mp3") == "audio/mpeg");
  CHECK(type_of_file("a.m3u8") == "application/vnd.apple.mpegurl");
  CHECK(type_of_file("a.xlsx").ends_with("spreadsheetml.sheet"));
  for (const auto* path : {"", "css", "a.", "a.css/b", "a.zzz", "a.cs"})
    CHECK(type_of_file(path) == "application/octet-stream");
}

TEST_CASE("static file: a given type replaces that of the path") {
  auto file = stored_file;
  file.type = "model/gltf-binary";
  const auto fields = file_answer_to("X: y", file).fields;
  CHECK(fields.find("Content-Type: model/gltf-binary\r\n") != std::string::npos);
  CHECK(fields.find("text/plain") == std::string::npos);
}

TEST_CASE("static file: If-Match needs the strong tag") {
  const auto tag = stored_tag();
  CHECK(file_status_for("If-Match: *") == 200);
  CHECK(file_status_for("If-Match: \"a,b\", " + tag) == 200);
  CHECK(file_status_for("If-Match: \"a\"\r\nIf-Match: " + tag) == 200);
  CHECK(file_status_for("If-Match: W/" + tag) == 412);
  CHECK(file_status_for("If-Match: \"a\"\r\nIf-None-Match: " + tag) == 412);
  const auto resumed = file_answer_to("If-Match: \"old\"\r\nRange: bytes=5-");
  CHECK(resumed.status == 412);
  CHECK(resumed.bytes == 0);
  CHECK(resumed.fields == "Content-Length: 0\r\n");
}

TEST_CASE("static file: If-Unmodified-Since compares whole seconds") {
  const auto field = std::string{"If-Unmodified-Since: "};
  CHECK(file_status_for(field + date_with_second(36)) == 412);
  CHECK(file_status_for(field + date_with_second(37)) == 200);
  CHECK(file_status_for(field + date_with_second(38)) == 200);
  CHECK(file_status_for(field + "yesterday") == 200);
  CHECK(file_status_for("If-Match: *\r\n" + field + date_with_second(36)) == 200);
}

TEST_CASE("static file: a client has the file if its tag or a later date says so") {
  const auto field = std::string{"If-Modified-Since: "};
  CHECK(file_status_for(field + date_with_second(36)) == 200);
  CHECK(file_status_for(field + date_with_second(37)) == 304);
  CHECK(file_status_for(field + date_with_second(38)) == 304);
  CHECK(file_status_for(field + "Sun Nov  6 08:49:37 1994") == 304);
  CHECK(file_status_for(field + "tomorrow") == 200);
  CHECK(
    file_status_for("If-None-Match: \"a\"\r\n" + field + date_with_second(38)) == 200);
  CHECK(file_status_for("If-None-Match: W/" + stored_tag()) == 304);
}

TEST_CASE("static file: If-Range needs the strong tag or the exact date") {
  const auto field = std::string{"Range: Bytes=5-\r\nIf-Range: "};
  CHECK(file_status_for(field + stored_tag()) == 206);
  CHECK(file_status_for(field + "W/" + stored_tag()) == 200);
  CHECK(file_status_for(field + "Sunday, 06-Nov-94 08:49:37 GMT") == 206);
  CHECK(file_status_for(field + date_with_second(38)) == 200);
}

} // namespace
} // namespace troupe::router

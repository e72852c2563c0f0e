#include "monitor/http/console_io.hpp"

#include "monitor/console/embedded_file.hpp"
#include "monitor/http/api_request.hpp"
#include "router/http/handler_io.hpp"
#include "router/http/response.hpp"

#include <algorithm>
#include <string>

#include <monitor/console/files.hpp> // Made of monitor/console/dist/ by the build.

namespace troupe::monitor {

namespace {

constexpr auto page_fields
  = "Cache-Control: no-cache\r\nVary: Accept-Encoding\r\nX-Content-Type-Options: nosniff\r\n"
    "Referrer-Policy: no-referrer\r\nContent-Security-Policy: default-src 'none'; "
    "script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; "
    "connect-src 'self' http: https:; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'\r\n"sv;

const embedded_file* find_file(std::string_view path) {
  path.remove_prefix(1);
  const auto* found = std::ranges::find(
    console_files, path.empty() ? "index.html"sv : path, &embedded_file::name);
  return found != std::end(console_files) ? found : nullptr;
}

std::string type_of(std::string_view name) {
  if (name.ends_with(".js"))
    return "text/javascript; charset=utf-8";
  return name.ends_with(".css") ? "text/css; charset=utf-8" : "text/html; charset=utf-8";
}

} // namespace

std::unique_ptr<router::http_exchange> send_console_file(const port_request& x) {
  const auto* file = find_file(x.head.path());
  if (file == nullptr)
    return router::answer_at_once(
      x.head, x.client,
      {404,
       "application/json",
       body_of(answer_of(fail(
         ec::not_found, "there is nothing here; there are /, /api, /metrics, /health, "
                        "/sessions/ID and /svc/SERVICE/METHOD"))),
       {}});
  if (x.head.method != "GET" && x.head.method != "HEAD")
    return router::answer_at_once(
      x.head, x.client,
      {405, "text/plain", "only GET and HEAD\n", {{"Allow", "GET, HEAD"}}});
  const auto tag = "W/\"" + std::string{file->tag} + "\"";
  auto head = std::string{page_fields};
  router::append_field("ETag", tag, head);
  if (x.head.find("if-none-match").find(tag) != std::string_view::npos)
    return router::answer_at_once(
      x.head, x.client, {304, type_of(file->name), {}, {}}, head);
  const auto gzips = router::list_contains(x.head.find("accept-encoding"), "gzip");
  if (gzips)
    router::append_field("Content-Encoding", "gzip", head);
  return router::answer_at_once(
    x.head, x.client,
    {200, type_of(file->name), std::string{gzips ? file->gzipped : file->plain}, {}},
    head);
}

} // namespace troupe::monitor

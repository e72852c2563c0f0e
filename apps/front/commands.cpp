#include "apps/front/commands.hpp"

#include "actors/base/text.hpp"
#include "router/front/import/values.hpp"

#include <memory>

#include <fmt/format.h>

namespace troupe::apps {

namespace {

app_command nginx_import_command() {
  const auto x = std::make_shared<front::import_options>();
  auto flags = std::vector<app_flag>{
    {"file", "FILE",
     "an nginx.conf, a file of conf.d, or the output of nginx -T; - reads stdin",
     &x->file},
    {"--partial", "", "print routes despite refusals; their locations answer 503",
     &x->is_partial},
    {"--prefix", "DIR", "where relative folders of nginx begin", &x->prefix}};
  return {
    .name = "import",
    .about = "print the routes for a configuration of nginx",
    .flags = std::move(flags),
    .run = [x] { return front::import_file(*x); },
    .details
    = "The standard error has a verdict for each directive. If one is refused, the\n"
      "exit code is 1."};
}

app_command proxy_compare_command() {
  const auto x = std::make_shared<front::compare_options>();
  auto flags = std::vector<app_flag>{
    {"--nginx", "ADDRESS", "HOST:PORT or https://HOST:PORT of nginx", &x->nginx},
    {"--troupe", "ADDRESS", "the same of the load balancer", &x->troupe},
    {"--log", "FILE", "an access log in the format combined", &x->log},
    {"--host", "NAME", "the Host of the requests [that of --nginx]", &x->host},
    {"--limit", "N", "most requests to send to each", &x->requests_max},
    {"--timeout", "TIME", "time limit for each response", &x->deadline},
    {"--bodies", "", "compare the bodies too", &x->compares_bodies},
    {"--ignore", "FIELD", "a field that may differ; repeatable", &x->ignored_fields},
    {"--insecure", "", "do not check certificates", &x->is_insecure}};
  return {
    .name = "compare",
    .about = "replay an access log through nginx and the load balancer",
    .flags = std::move(flags),
    .run = [x] { return front::compare_proxies(*x); },
    .details
    = "It sends each GET and HEAD request of the log once to each. The exit code is 1\n"
      "if the responses differ."};
}

/// `text` as one word for sh.
std::string word_for_sh(const std::string& text) {
  return router::front::nginx::consists_of(text, "-._:/")
           ? text
           : "'" + replace_all(text, "'", R"('\'')") + "'";
}

/// A command of the same name that needs a node.
app_command pointer_to_shell(const std::string& name, const std::string& example) {
  const auto words = std::make_shared<std::vector<std::string>>();
  const auto options = std::make_shared<std::string>();
  auto flags = std::vector<app_flag>{{"words", "WORD", "as in the shell", words.get()}};
  for (const auto* flag : {"--connect", "--key-file", "--timeout"}) {
    const auto note = [flag, options](const std::string& value) {
      *options += fmt::format(" {} {}", flag, word_for_sh(value));
      return error{};
    };
    flags.push_back({flag, "VALUE", "as for the shell", flag_target{note}, true});
  }
  const auto run = [name, words, options]() -> expected<int> {
    return fail(
      ec::invalid_argument,
      fmt::format(
        "this is a command of the shell; run: troupe shell{} -c {}", *options,
        word_for_sh(fmt::format(
          "front {}{}{}", name, words->empty() ? "" : " ", fmt::join(*words, " ")))));
  };
  return {
    .name = name,
    .about
    = fmt::format("needs a node; run: troupe shell -c 'front {} {}'", name, example),
    .flags = std::move(flags),
    .run = run,
    .details = "Add --connect HOST:PORT before -c for another node than 127.0.0.1:7400."};
}

} // namespace

app_command front_move_command() {
  return {
    .name = "front",
    .about = "move the sites of an nginx to the load balancer",
    .details
    = "docs/proxy/from-nginx.md describes it. The shell has the other commands of 'front'.",
    .commands = {
      nginx_import_command(), proxy_compare_command(), pointer_to_shell("check", "FILE"),
      pointer_to_shell("set", "FILE"), pointer_to_shell("explain", "URL")}};
}

} // namespace troupe::apps

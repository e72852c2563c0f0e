#include "apps/run/command.hpp"

#include "apps/base/key_command.hpp"
#include "apps/run/server_run.hpp"

#include <memory>

namespace troupe::apps {

app_command run_server_command() {
  const auto x = std::make_shared<server_run_options>();
  return {
    .name = "run",
    .about = "run a gRPC server as a provider",
    .flags = {
      {"--connect", "HOST:PORT", "link address of a node", &x->node},
      {"--port", "N", "the port of the server; without it, a free one", &x->port},
      {"--host", "HOST", "at which nodes reach it; without it, our address towards the node", &x->host},
      {"--descriptors", "FILE", "its services, if it has no reflection", &x->server.descriptors_file},
      {"--service", "NAME", "provide only this service; may be given several times", &x->server.services},
      {"--tag", "NAME=VALUE", "for rules; may be given several times", &x->server.tags},
      {"--idempotent", "METHOD", "it may run twice; may be given several times", &x->server.idempotent},
      {"--weight", "N", "its share of the calls", &x->server.weight},
      {"--group", "NAME", "the group of its services", &x->server.group},
      {"--version", "TEXT", "the version of its services", &x->server.version},
      {"--stop-timeout", "TIME", "time to wait for its calls and messages, and then for its end; without it, their deadlines and 30 s", &x->stop_max},
      {"--silence-timeout", "TIME", "restart it when it hangs for this time; 0 for never, as in a debugger", &x->silence_max},
      key_file_flag(),
      {"program", "PROGRAM...", "the program and its arguments, after --", &x->program}},
    .run = [x] { return run_server(*x); },
    .details
    = "The program finds its port in the variable PORT. After SIGTERM or Ctrl-C it gets no new\n"
      "calls, and SIGTERM when its calls and messages have ended. A second signal ends it at once.\n"
      "The exit code is that of the program."};
}

} // namespace troupe::apps

#include "apps/local/local_commands.hpp"

#include "actors/base/any_case.hpp"
#include "actors/base/config_value.hpp"
#include "apps/local/down.hpp"
#include "apps/local/rolling.hpp"
#include "apps/local/up.hpp"

#include <cstdlib>
#include <iostream>
#include <memory>
#include <utility>
#include <vector>

namespace troupe::apps {

namespace {

using storage::ack_mode;

error check_directory(const std::string& directory) {
  return directory.empty() ? fail(
           ec::invalid_argument, "--dir is missing; name the directory of the cluster")
                           : error{};
}

expected<int> done(const error& failure) {
  if (failure)
    return failure;
  return EXIT_SUCCESS;
}

expected<int> run_up(const up_request& request) {
  if (auto failure = check_directory(request.directory))
    return failure;
  // Nodes inherit it. Their troupe.toml will not do: a former program may lack the setting.
  if (!request.allow_change.empty())
    ::setenv("TROUPE_TYPES_ALLOW_CHANGE", print_value(request.allow_change).c_str(), 1);
  if (request.rolling) {
    if (!request.program)
      return fail(
        ec::invalid_argument, "--rolling needs the new program: --program PATH");
    if (!request.key_file.empty())
      return fail(
        ec::invalid_argument, "--rolling keeps the key; 'troupe key rotate' replaces it");
    return done(roll(request, std::cout));
  }
  const auto program = own_program();
  return program ? done(up(request, *program, std::cout)) : program.error();
}

} // namespace

app_command up_command() {
  auto x = std::make_shared<up_request>();
  const auto read_ack = [x](const std::string& text) {
    auto mode = ack_mode{};
    auto failure = read_typed_choice(
      text, mode, {ack_mode::async, ack_mode::semi, ack_mode::quorum});
    if (!failure)
      x->ack = mode;
    return failure;
  };
  auto flags = std::vector<app_flag>{
    {"--dir", "DIR", "directory of the cluster; it remembers the other flags",
     &x->directory},
    {"--nodes", "N", "number of nodes; a larger number later adds nodes", &x->node_count},
    {"--base-port", "PORT",
     "node i has its link at PORT+i, RESP at PORT+100+i, HTTP at PORT+200+i [7400]",
     &x->base_port},
    {"--shards", "N", "shards of the data [4]", &x->shard_count},
    {"--replicas", "N", "copies of each shard, and founders [3, or fewer]",
     &x->replica_count},
    {"--ack", "MODE", "async, semi or quorum [quorum]", {read_ack}},
    {"--program", "PATH",
     "program that the nodes run [the one that DIR remembers, else this]", &x->program},
    {"--allow-inject", "", "let shells inject faults into the nodes started from now on",
     &x->allow_inject},
    {"--key-file", "FILE", "key that protects the links; make one with 'key init'",
     &x->key_file},
    {"--allow-change", "NAME",
     "start although the program would misread this entity type or table; can be repeated",
     &x->allow_change},
    {"--timeout", "TIME", "time to wait for all nodes", &x->timeout},
    {"--rolling", "", "replace the program of all nodes, one after the other",
     &x->rolling},
    {"--only", "NODE", "with --rolling: replace it on this node; can be repeated",
     &x->only},
    {"--removes", "SERVICE",
     "with --rolling: the new program need not provide it; can be repeated", &x->removes},
    {"--watch", "TIME", "with --rolling: time to watch each node for errors", &x->watch}};
  return {
    .name = "up",
    .about = "start a cluster on this machine",
    .flags = std::move(flags),
    .run = [x] { return run_up(*x); },
    .details
    = "Returns when all nodes are ready and see each other. The nodes keep running. Their\n"
      "output is in DIR/NAME/log, their addresses are in DIR/nodes.json.\n"
      "The Redis URL that it prints is for applications that expect one plain Redis.\n"
      "With --rolling, each node finishes its calls before it is replaced. If a node is not\n"
      "ready in time, or if its calls fail more often than before, the former program\n"
      "returns, even if its file has been replaced."};
}

app_command down_command() {
  auto directory = std::make_shared<std::string>();
  return {
    .name = "down",
    .about = "end a cluster on this machine",
    .flags = {{"--dir", "DIR", "the directory that 'up' was given", directory.get()}},
    .run = [directory]() -> expected<int> {
      if (auto failure = check_directory(*directory))
        return failure;
      return done(down(*directory, std::cout));
    },
    .details
    = "Nodes are killed: they do not leave the cluster, and 'up' brings them back."};
}

} // namespace troupe::apps

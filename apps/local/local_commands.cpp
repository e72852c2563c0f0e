#include "apps/local/local_commands.hpp"

#include "actors/base/config_key.hpp"
#include "actors/base/config_value.hpp"
#include "actors/base/error.hpp"
#include "apps/local/cluster_directory.hpp"
#include "apps/local/processes.hpp"
#include "apps/local/up.hpp"
#include "apps/node/data_directory.hpp"

#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <iostream>
#include <memory>
#include <ostream>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace troupe::apps {

namespace {

using namespace std::chrono_literals;

constexpr auto deadline_after = 25s;
constexpr auto pause = 20ms;

/// Kills all running processes of `nodes`, and adds the indexes of their nodes to
/// `ended`.
error kill_all(const std::vector<local_node>& nodes, std::set<std::size_t>& ended) {
  const auto processes = processes_of(nodes);
  for (const auto& x : processes) {
    if (auto failure = x.what.kill())
      return failure;
    ended.insert(x.node);
  }
  return {};
}

/// Returns what is still running or in use, or none. `ours[i]` says whether node i was
/// running before; the ports of a node that was not may belong to another program.
error what_remains(const std::vector<local_node>& nodes, const std::vector<bool>& ours) {
  if (const auto left = processes_of(nodes); !left.empty())
    return fail(
      ec::deadline_exceeded,
      "process " + std::to_string(left.front().what.number()) + " does not end");
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (data_directory_locked(nodes[i].data_dir))
      return fail(
        ec::deadline_exceeded, "the data directory " + nodes[i].data_dir
                                 + " stays locked by a process that this user may not "
                                   "see");
    if (!ours[i])
      continue;
    if (auto failure = check_ports_free(nodes[i]))
      return fail(ec::deadline_exceeded, sentence_of(failure));
  }
  return {};
}

/// Repeats the kill until nothing remains, because a node that is just being started may
/// become visible later.
error end_all(const std::vector<local_node>& nodes, std::set<std::size_t>& ended) {
  const auto deadline = std::chrono::steady_clock::now() + deadline_after;
  auto ours = std::vector<bool>{};
  for (const auto number : runners_of(nodes))
    ours.push_back(number != 0);
  for (;;) {
    if (auto failure = kill_all(nodes, ended))
      return failure;
    auto remains = what_remains(nodes, ours);
    if (!remains || std::chrono::steady_clock::now() >= deadline)
      return remains;
    std::this_thread::sleep_for(pause);
  }
}

/// Kills all nodes of the cluster in `directory`. Returns when their processes have ended
/// and their ports are free, within 30 s. Nodes that are not running are not an error.
///
/// The killed nodes do not leave the cluster, so the next `up` brings back the same
/// members. Acknowledged writes are on disk. Fails with ec::not_found when the directory
/// contains no cluster, with ec::deadline_exceeded when a process or a port remains, and
/// with ec::system when a process belongs to another user.
error down(const std::string& directory, std::ostream& out) {
  auto cluster = cluster_directory::open(directory);
  if (!cluster)
    return cluster.error();
  const auto options = cluster->options();
  if (!options)
    return options.error();
  if (!*options)
    return fail(ec::not_found, "there is no cluster in " + cluster->path() + " any more");
  auto ended = std::set<std::size_t>{};
  if (auto failure = end_all(layout_of(cluster->path(), **options), ended))
    return failure;
  out << ended.size() << (ended.size() == 1 ? " node" : " nodes") << " ended\n";
  out.flush();
  return {};
}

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

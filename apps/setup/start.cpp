#include "apps/setup/start.hpp"

#include "actors/base/log.hpp"
#include "actors/base/text.hpp"
#include "actors/os/posix_program.hpp"
#include "actors/os/process.hpp"
#include "apps/local/log_excerpt.hpp"
#include "apps/local/redis_url.hpp"
#include "apps/local/wait_ready.hpp"
#include "apps/node/data_directory.hpp"
#include "apps/node/load_config.hpp"
#include "apps/node/node_config.hpp"
#include "apps/setup/config_plan.hpp"
#include "apps/setup/own_address.hpp"
#include "apps/setup/own_seeds.hpp"
#include "apps/setup/setup_files.hpp"
#include "apps/setup/token_input.hpp"
#include "cluster/keys/own_keys.hpp"
#include "cluster/link/link_config.hpp"
#include "router/join/token_line.hpp"
#include "storage/shards/storage_config.hpp"

#include <algorithm>
#include <csignal>
#include <cstdint>
#include <filesystem>
#include <iostream>
#include <string>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::apps {

namespace {

using namespace std::chrono_literals;

constexpr auto retry_pause = 100ms;
constexpr auto explain_after = 5s;

// A cluster with other troubles must not hold up a join.
constexpr auto shards_timeout = duration{30s};

/// A node that this command has started in the background.
struct background_node {
  pid_t process = 0; // 0: none.
  std::uint64_t log_offset = 0;
};

/// Without secrets, and without variables that would override the config file.
std::vector<std::string> environment_of_node(const machine& x) {
  auto result = process_environment();
  std::erase_if(result, [&x](const std::string& entry) {
    const auto name = std::string_view{entry}.substr(0, entry.find('='));
    return name == token_variable || name == cluster::key_variable
           || std::ranges::any_of(keys_and_aliases(), [&](const config_key& key) {
                return x.settings.find(key.main_name()) != nullptr
                       && key.variable() == name;
              });
  });
  return result;
}

std::string journal_command(const machine& x) {
  return "journalctl -u " + router::as_shell_word(x.places.unit());
}

std::string where_the_log_is(const machine& x) {
  if (const auto& file = x.config.of<log_config>().file; !file.empty())
    return file;
  return x.places.unit_user ? journal_command(x) : x.places.log_file;
}

expected<background_node> start_unit(const machine& x) {
  const auto done = actors::run_program(
    {.command = {"systemctl", "enable", "--now", x.places.unit()}}, {},
    x.options.deadline);
  if (!done)
    return fail(
      ec::system, "systemctl could not start " + x.places.unit() + ": "
                    + sentence_of(done.error()) + "\nSee " + journal_command(x)
                    + ", and repeat this command.");
  return background_node{};
}

expected<background_node> start_in_background(const machine& x) {
  if (data_directory_locked(x.config.of<node_config>().data_dir))
    return background_node{};
  auto failure = std::error_code{};
  const auto program = std::filesystem::read_symlink("/proc/self/exe", failure).string();
  if (failure)
    return fail(ec::system, "cannot find this program: " + failure.message());
  const auto& log = x.places.log_file;
  if (auto why = make_private_folder(std::filesystem::path{log}.parent_path().string()))
    return why;
  const auto size = std::filesystem::file_size(log, failure);
  const auto started = actors::start_detached(
    {program,
     {"node", "--config", x.places.config_file()},
     environment_of_node(x),
     "/",
     log});
  if (!started)
    return started.error();
  return background_node{*started, failure ? 0 : size};
}

error check_still_runs(const machine& x, const background_node& node) {
  const auto end = node.process != 0 ? actors::how_ended(node.process) : std::nullopt;
  if (!end)
    return {};
  return fail(
    ec::system,
    fmt::format(
      "the node {}. The end of {}:\n{}\nMend the cause, and repeat this command.", *end,
      x.places.log_file,
      fmt::join(excerpt_of(x.places.log_file, node.log_offset).last, "\n")));
}

/// If it takes too long, the next run says that the node runs.
void stop_node(const machine& x, const background_node& node) {
  if (node.process != 0 && ::kill(node.process, SIGTERM) == 0)
    static_cast<void>(keep_trying(x.options.deadline, [&] {
      return actors::how_ended(node.process) ? error{} : fail(ec::busy, "the node stops");
    }));
}

/// A client goes on to the address that the node advertises. If the machine lacks that address, it
/// may be that of a router (NAT), so only a failed connection shows that it is wrong.
error connect_to_own(const machine& x, const background_node& node, connection& client) {
  const auto& link = x.config.of<cluster::link_config>().advertise;
  auto failure
    = client.connect(to_string(local_link_of(x.config)), setup_answer_deadline);
  if (!failure || sentence_of(failure).find(" " + to_string(link)) == std::string::npos)
    return failure;
  const auto foreign = check_own_host(link.host);
  if (!foreign)
    return failure;
  stop_node(x, node);
  return fail(
    code_of(foreign), "the node does not answer at its address: " + sentence_of(foreign));
}

/// Empty, or sentences for a node that has met no other member.
std::string advice_on_seeds(const machine& x) {
  const auto seeds = known_seeds_of(x);
  if (!seeds || seeds->empty())
    return {};
  return fmt::format(
    " It looks for its cluster at {}. If the other machines have new addresses, name one of "
    "them: '{} join HOST:PORT'.",
    fmt::join(*seeds, ", "), router::as_shell_word(x.program.typed));
}

/// Returns the process id.
expected<std::uint64_t>
await_node(const machine& x, const background_node& node, connection& client) {
  const auto name = x.config.of<node_config>().name.value();
  auto result = std::uint64_t{0};
  auto is_joining = false;
  const auto why = keep_trying(x.options.deadline, [&] {
    if (auto ended = check_still_runs(x, node))
      return ended;
    if (auto failure = connect_to_own(x, node, client))
      return failure;
    const auto status = client.ask(v1::StatusQuery{}, setup_answer_deadline);
    if (!status)
      return status.error();
    result = status->pid();
    is_joining = status->phase() == "joining";
    return missing_in({name, *status});
  });
  if (!why)
    return result;
  if (!may_pass(why))
    return why;
  return fail(
    ec::deadline_exceeded,
    fmt::format(
      "the node was started, but is not ready: {}.{} The machines must reach each other's link "
      "ports, here {}. See {}, and repeat this command.",
      sentence_of(why), is_joining ? advice_on_seeds(x) : "",
      to_string(x.config.of<cluster::link_config>().advertise), where_the_log_is(x)));
}

/// The catalog begins on the first node alone. Until it has grown, that node must not fail.
error missing_in_catalog(
  const storage::v1::ShardsQuery::Reply& x, std::uint32_t replica_count) {
  const auto has_vote
    = [](const auto& row) { return row.voter() && row.progress().empty(); };
  for (const auto& shard : x.shards())
    if (
      shard.shard() == 0
      && std::cmp_less(std::ranges::count_if(shard.replicas(), has_vote), replica_count))
      return fail(ec::wrong_state, "the catalog does not have all its replicas");
  return {};
}

/// Returns a sentence. With too few nodes it does not wait.
std::string await_shards(const machine& x, connection& client) {
  const auto& wanted = x.config.of<storage::storage_config>();
  auto result = std::string{"The cluster stores data."};
  const auto why
    = keep_trying(std::min<duration>(x.options.deadline, shards_timeout), [&] {
        const auto members
          = client.ask(cluster::v1::MembersQuery{}, setup_answer_deadline);
        if (!members)
          return members.error();
        const auto count = std::ranges::count_if(members->members(), [](const auto& row) {
          return row.state() != "left" && std::ranges::count(row.roles(), "data") > 0;
        });
        if (std::cmp_less(count, wanted.replica_count)) {
          result = fmt::format(
            "The cluster has {} of the {} nodes that it needs to store data.", count,
            wanted.replica_count);
          return error{};
        }
        const auto shards = client.ask(storage::v1::ShardsQuery{}, setup_answer_deadline);
        if (!shards)
          return shards.error();
        return first_error(
          {missing_in_shards(*shards, wanted.shard_count),
           missing_in_catalog(*shards, wanted.replica_count)});
      });
  return why ? "The cluster is not whole yet: " + sentence_of(why) + "." : result;
}

void print_node(const machine& x, std::uint64_t process, const std::string& shards) {
  const auto& node = x.config.of<node_config>();
  std::cout << fmt::format(
    "The node {} runs at {}. {}\n\nSettings: {}\nData:     {}\nLog:      {}\n",
    node.name.value(), to_string(x.config.of<cluster::link_config>().advertise), shards,
    x.places.config_file(), node.data_dir, where_the_log_is(x));
  if (x.places.unit_user)
    std::cout << "Stop:     systemctl stop " << router::as_shell_word(x.places.unit())
              << '\n';
  else
    std::cout
      << "Stop:     kill " << process
      << "\n          It runs in the background, and does not start with the machine."
         "\n          Repeat this command to start it again; 'join' needs no token then.\n";
}

} // namespace

bool may_pass(const error& why) {
  return why == ec::busy || why == ec::wrong_state || why == ec::deadline_exceeded
         || why == ec::link_lost || why == ec::unreachable || why == ec::stopping
         || why == ec::stale_incarnation;
}

error keep_trying(duration deadline, const std::function<error()>& step) {
  const auto begin = std::chrono::steady_clock::now();
  for (auto is_explained = false;;) {
    auto why = step();
    const auto waited = std::chrono::steady_clock::now() - begin;
    if (!why || !may_pass(why) || waited >= deadline)
      return why;
    if (waited >= explain_after && !std::exchange(is_explained, true))
      std::cerr << "waiting: " << sentence_of(why) << '\n';
    std::this_thread::sleep_for(is_explained ? 5 * retry_pause : retry_pause);
  }
}

expected<std::unique_ptr<connection>> bring_up(const machine& x) {
  const auto keys = keys_of(x);
  if (!keys)
    return keys.error();
  if (auto why = write_client_files(x, **keys))
    return why;
  const auto node = x.places.unit_user ? start_unit(x) : start_in_background(x);
  if (!node)
    return node.error();
  auto client = std::make_unique<connection>(reach::one_node, *keys);
  const auto process = await_node(x, *node, *client);
  if (!process)
    return process.error();
  print_node(x, *process, await_shards(x, *client));
  print_usage(x, **keys, ask_redis_url(*client));
  return {std::move(client)};
}

} // namespace troupe::apps

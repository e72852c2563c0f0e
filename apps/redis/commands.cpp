#include "apps/redis/commands.hpp"

#include "actors/base/saved_text.hpp"
#include "actors/os/read_text.hpp"
#include "apps/base/key_command.hpp"
#include "apps/redis/options.hpp"

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <utility>

namespace troupe::apps {

namespace {

constexpr auto redis_password_variable = "TROUPE_REDIS_PASSWORD";

/// The options, and the flags that need further parsing.
struct parsed_options : redis::options {
  std::string source;
  std::string password_file;
};
using parsed_options_ptr = std::shared_ptr<parsed_options>;

error read_server(parsed_options& x) {
  if (
    x.source.find_first_of("@/")
    != std::string::npos) // Not repeated: it may have a password.
    return fail(
      ec::invalid_argument,
      "name the Redis as HOST:PORT, not as a URL; --password-file takes its password");
  const auto address = actors::parse_address(x.source);
  if (!address)
    return fail(ec::invalid_argument, "name the Redis as HOST:PORT");
  x.server = *address;
  if (x.password_file.empty()) {
    if (const auto* text = std::getenv(redis_password_variable))
      x.password = secret{text};
    return {};
  }
  auto text = actors::read_text("the password", x.password_file);
  if (!text)
    return text.error();
  auto password = password_in(*text, x.password_file);
  if (!password)
    return password.error();
  x.password = secret{std::move(*password)};
  return {};
}

error run_import(parsed_options& x) {
  if (x.file.empty())
    return fail(ec::invalid_argument, "name the RDB file");
  if (x.replace && x.merge)
    return fail(ec::invalid_argument, "use either --replace or --merge");
  return redis::import_file(x);
}

error run_follow(parsed_options& x) {
  if (auto why = read_server(x))
    return why;
  return redis::follow_server(x);
}

error run_finish(parsed_options& x) { return redis::finish_following(x); }

error compare_source(parsed_options& x) {
  if (x.source.empty())
    return fail(ec::invalid_argument, "name an RDB file, or a Redis as HOST:PORT");
  auto ignored = std::error_code{}; // Then it is no file.
  if (
    std::filesystem::exists(x.source, ignored)
    || x.source.find(':') == std::string::npos) {
    x.file = x.source;
    return redis::compare_file(x);
  }
  if (auto why = read_server(x))
    return why;
  return redis::compare_server(x);
}

error run_compare(parsed_options& x) {
  auto why = compare_source(x);
  if (why != ec::wrong_state || !x.set.empty() || !x.databases.anchor().set.empty())
    return why;
  return fail(
    ec::wrong_state,
    sentence_of(why)
      + "\nThis is about the common set; for the printed Redis URL, add --set standalone");
}

error run_export(parsed_options& x) {
  if (x.file.empty() || x.file == "-")
    return fail(ec::invalid_argument, "name the new RDB file");
  if (x.pause_max.count() <= 0 || x.pause_max > backup::pause_flag_max)
    return fail(ec::invalid_argument, "--pause-max must be from 1 ms to 5 s");
  return redis::export_file(x);
}

/// Adds the flags that all commands have.
app_command with_cluster(
  const parsed_options_ptr& x, error (*run)(parsed_options&), app_command result) {
  result.flags.insert(
    result.flags.end(),
    {{"--set", "NAME", "'standalone' (of the printed URL), '-' (common) or another",
      &x->set},
     {"--connect", "HOST:PORT", "link address of a node [127.0.0.1:7400]", &x->node},
     {"--timeout", "TIME", "how long a server may be unavailable", &x->deadline},
     key_file_flag()});
  result.run = [x, run]() -> expected<int> {
    auto databases = redis::database_map::parse(x->into, x->pairs, x->set);
    if (!databases)
      return databases.error();
    x->databases = std::move(*databases);
    if (auto why = run(*x))
      return why;
    return EXIT_SUCCESS;
  };
  return result;
}

/// Also adds the flags that choose the target, and those for a server if it has one.
app_command with_target(
  const parsed_options_ptr& x, bool has_server, error (*run)(parsed_options&),
  app_command result) {
  result.flags.insert(
    result.flags.end(),
    {{"--into", "DATABASE", "where database 0 goes: NUMBER or SET/NUMBER [0]", &x->into},
     {"--map", "N=DATABASE", "where database N goes, or N=skip; repeatable", &x->pairs}});
  if (has_server)
    result.flags.insert(
      result.flags.end(),
      {{"--user", "NAME", "user of the Redis", &x->user},
       {"--password-file", "FILE", "its password; or set TROUPE_REDIS_PASSWORD",
        &x->password_file}});
  return with_cluster(x, run, std::move(result));
}

app_command import_command() {
  const auto x = std::make_shared<parsed_options>();
  return with_target(
    x, false, run_import,
    {.name = "import",
     .about = "write the keys of an RDB file to a cluster",
     .flags = {{"file", "FILE.rdb", "a file of Redis or Valkey", &x->file}, {"--replace", "", "flush the target databases first", &x->replace}, {"--merge", "", "keep their keys, unless the file has the same", &x->merge}, {"--restart", "", "do not continue an earlier import", &x->restart}, {"--skip-unsupported", "", "leave out what troupe cannot store", &x->skip_unsupported}, {"--no-compare", "", "do not compare both sides at the end", &x->no_compare}},
     .details
     = "It checks the whole file before it writes. If it is interrupted, run it\n"
       "again: it continues, and writes nothing twice."});
}

app_command follow_command() {
  const auto x = std::make_shared<parsed_options>();
  return with_target(
    x, true, run_follow,
    {.name = "follow",
     .about = "copy a running Redis, and then each of its writes",
     .flags
     = {{"server", "HOST:PORT", "the Redis", &x->source}, {"--replace", "", "flush the target databases if a whole copy is needed", &x->replace}, {"--restart", "", "begin with a whole copy in any case", &x->restart}, {"--spool", "DIR", "for the copy and the writes that wait [$TMPDIR]", &x->spool_directory}},
     .details
     = "It is a replica of that Redis. Other clients cannot write to the target\n"
       "until 'troupe redis finish'. If it is interrupted, run it again."});
}

app_command finish_command() {
  const auto x = std::make_shared<parsed_options>();
  return with_target(
    x, false, run_finish,
    {.name = "finish",
     .about = "end 'follow', and let clients write",
     .flags
     = {{"--no-compare", "", "do not compare both sides first", &x->no_compare}, {"--force", "", "take what has arrived; needs neither follower nor Redis", &x->force}},
     .details = "Stop the writers of the Redis first. Repeat --set, --into and --map."});
}

app_command compare_command() {
  const auto x = std::make_shared<parsed_options>();
  return with_target(
    x, true, run_compare,
    {.name = "compare",
     .about = "compare a cluster with an RDB file or a Redis",
     .flags
     = {{"source", "FILE.rdb|HOST:PORT", "the file or the Redis", &x->source}, {"--merge", "", "accept keys that only the cluster has", &x->merge}, {"--skip-unsupported", "", "ignore what troupe cannot store", &x->skip_unsupported}},
     .details = "It changes nothing. The exit code is 1 if they differ."});
}

app_command export_command() {
  const auto x = std::make_shared<parsed_options>();
  auto result = app_command{
    .name = "export",
    .about = "write the keys of one moment to an RDB file",
    .details
    = "Redis 7 and later, and Valkey, load the file. Its folder also needs room for\n"
      "a backup of the cluster. By default it takes the only set that has keys."};
  result.flags = {
    {"file", "FILE.rdb", "the new file", &x->file},
    {"--replace", "", "replace the file if it exists", &x->replace},
    {"--pause-max", "TIME", "longest time that requests wait for the cut", &x->pause_max},
    {"--from", "DATABASE", "what becomes database 0: NUMBER or SET/NUMBER", &x->into},
    {"--map", "N=DATABASE", "what becomes database N, or N=skip; repeatable", &x->pairs}};
  return with_cluster(x, run_export, std::move(result));
}

} // namespace

app_command redis_command() {
  return {
    .name = "redis",
    .about = "move the data of a Redis into a cluster, or out again",
    .details = "docs/redis/moving-in.md describes it.",
    .commands = {
      import_command(), follow_command(), finish_command(), compare_command(),
      export_command()}};
}

} // namespace troupe::apps

/// A connection whose requests are evaluated on rows in memory, and a feature for it.
#pragma once

#include "tests/router/redis/commands/evaluator_fixture.hpp"
#include "tests/router/redis/port/pipeline_fixture.hpp"

#include <set>
#include <string>
#include <vector>

namespace troupe::test {

/// Serves the commands in `names`, and has the setting `colour`.
class noting_feature final : public router::redis::port_feature {
public:
  explicit noting_feature(std::set<std::string_view> served) : names{std::move(served)} {}

  [[nodiscard]] bool serves(const router::redis::command_spec& spec) const override {
    return names.contains(spec.name);
  }
  void run(router::redis::port_task task, router::redis::task_done done) override {
    tasks.push_back(std::move(task));
    done("+DONE\r\n");
  }
  router::redis::preparation prepare(
    router::redis::data_command&, const router::redis::port_client&,
    std::forward_list<std::string>&) override {
    return tasks.empty() ? router::redis::preparation{"-NOSCRIPT x\r\n", true}
                         : after_task;
  }
  void add_config(
    const router::redis::port_client&, router::redis::config_values& out) const override {
    out.emplace_back("colour", colour);
  }
  void set_config(
    const router::redis::port_client&, const std::string&, const std::string& value,
    router::redis::task_done done) override {
    colour = value;
    done("+OK\r\n");
  }

  std::set<std::string_view> names;
  std::vector<router::redis::port_task> tasks;
  router::redis::preparation after_task;
  std::string colour = "red";
};

struct served_fixture : pipeline_fixture {
  router::redis_fixture shard{router::redis::string_evaluator_config{}};
  std::size_t served_count = 0; ///< Of `out.requests`.

  router::redis::database_directory directory;
  std::vector<router::redis::port_task> keyspace_tasks;

  /// Lets the directory serve commands such as FLUSHALL. They answer DONE.
  void serve_keyspace() {
    directory.work_goes_to([this](router::redis::database_work x) {
      const auto& command = std::get<router::redis::keyspace_command>(x);
      keyspace_tasks.push_back(command.task);
      command.done("+DONE\r\n");
    });
    databases = &directory;
    features.add(databases);
  }

  /// Answers all requests and tasks, also those that follow from them.
  void serve() {
    while (served_count < out.requests.size() || !out.tasks.empty()) {
      for (auto& x : std::exchange(out.tasks, {}))
        x.start([&](std::string reply) { answer(x.ticket, std::move(reply)); });
      if (served_count == out.requests.size())
        continue;
      const auto x = out.requests[served_count++];
      shard.in = x.in;
      const auto reply = x.writes ? std::nullopt : shard.query(x.what);
      answer(x.ticket, reply ? *reply : shard.write(x.what));
    }
  }

  /// Sends commands that are separated by commas, and returns their replies.
  std::string talk(std::string lines) {
    std::ranges::replace(lines, ',', '\n');
    receive(lines + "\n");
    serve();
    return pipeline.take_replies();
  }

  /// Executes a command of another client of the same database.
  void interfere(const std::string& line) {
    shard.origin = pipeline.client().origin();
    shard.in = pipeline.client().database.home.value_or(storage::key_slot("{k}"));
    REQUIRE_FALSE(shard.reply_to(line).starts_with('-'));
  }
};

} // namespace troupe::test

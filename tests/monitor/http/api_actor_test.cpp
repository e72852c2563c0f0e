#include "actors/parts/admin_actor.hpp"
#include "actors/parts/part.hpp"
#include "cluster/membership/admin.pb.h"
#include "monitor/http/api_actor.hpp"
#include "monitor/stats/admin.pb.h"
#include "tests/support/test_context.hpp"

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <doctest/doctest.h>

namespace troupe::monitor {

namespace {

using namespace std::chrono_literals;
using actors::key_role;

template <class Query>
void reply(const parts::rpc_context&, const Query&, const parts::answer<Query>& to) {
  to({});
}

/// A node with some commands: `show` changes nothing, and `text` only with the argument "show".
class api_fixture {
public:
  api_fixture() {
    const auto show
      = [](const parts::rpc_context&, const parts::invocation& x, auto done) {
          auto json = std::string{"["};
          for (const auto& word : x.arguments)
            json += parts::json_text(word) + ",";
          done(parts::shown{json + parts::json_text(x.value_of("--minutes")) + "]", {}});
          return error{};
        };
    // A question that viewers may ask, or one that they may not.
    const auto change
      = [](const parts::rpc_context& in, const parts::invocation& x, auto done) {
          const auto told = [done, user = x.user](const auto& reply) {
            if (reply)
              done(parts::shown{parts::json_text(user), {}});
            else
              done(reply.error());
          };
          if (x.arguments == std::vector<std::string>{"show"})
            in.ask(cluster::v1::MembersQuery{}, told);
          else
            in.ask(v1::StatsQuery{}, told);
          return error{};
        };
    auto commands = std::vector<parts::command>{
      {.name = "show",
       .parameters = {{"WORD", "", false, true}},
       .flags = {{"--minutes", "N"}},
       .about = "show words",
       .run = show},
      {.name = "text",
       .parameters = {{"ACTION", "", true}},
       .about = "show or change a text",
       .effect = parts::command_effect::cluster,
       .confirmation = "will change. Continue?",
       .run = change},
      {.name = "end",
       .about = "end the node",
       .effect = parts::command_effect::node,
       .ends_node = true,
       .run = [](const auto&, const auto&, auto) { return error{}; }}};
    auto questions = parts::shell_rpcs(std::move(commands), {});
    questions.push_back(
      parts::for_viewers(parts::answering(reply<cluster::v1::MembersQuery>)));
    questions.push_back(parts::answering(reply<v1::StatsQuery>));
    node.context = context;
    const auto admin = system.spawn(parts::make_admin, &node, questions);
    names.put(parts::admin_name, caf::actor_cast<caf::strong_actor_ptr>(admin));
    api = system.spawn(make_api, &context, &names, api_config{"n1", 5s});
  }

  ~api_fixture() { names.clear(); }

  /// The status and the body of the response to a request.
  std::pair<unsigned, std::string>
  ask(api_request what, const actors::peer_proof& who = {}) {
    auto result = api_answer{};
    system.self()->send(api, api_command{std::move(what), who, [&](api_answer x) {
                                           result = std::move(x);
                                         }});
    system.advance(1s);
    return {result.status, body_of(result)};
  }

  std::pair<unsigned, std::string> get(std::string_view path, key_role role = {}) {
    return ask(*read_api_request(path), {role, "ann", {}});
  }

  std::pair<unsigned, std::string>
  post(std::string_view path, std::string body, key_role role = {}) {
    auto x = *read_api_request(path);
    x.may_change = true;
    x.body = std::move(body);
    x.user = "ann@desk";
    return ask(std::move(x), {role, "ann", {}});
  }

  test::deterministic_system system;
  test::test_context context{system};
  actors::directory names;
  parts::environment node;
  api_actor api;
};

bool has(const std::pair<unsigned, std::string>& x, const std::string& text) {
  return x.second.find(text) != std::string::npos;
}

} // namespace

TEST_CASE_FIXTURE(api_fixture, "api_actor: a command gets its words and flags") {
  CHECK(
    get("show/a/b?minutes=5") == std::pair{200U, std::string{"[\"a\",\"b\",\"5\"]\n"}});
  CHECK(
    post("show/a", R"({"args": ["b", 3], "flags": {"minutes": 7}})")
    == std::pair{200U, std::string{"[\"a\",\"b\",\"3\",\"7\"]\n"}});
}

TEST_CASE_FIXTURE(api_fixture, "api_actor: wrong words get the usage of the command") {
  const auto usage = std::string{"usage: show [WORD]... [--minutes N]"};
  for (const auto* path : {"show?hours=1", "show?minutes="}) {
    CAPTURE(path);
    const auto x = get(path);
    CHECK(x.first == 400);
    CHECK(has(x, usage));
  }
  CHECK(has(get("text"), "text needs ACTION; usage: text ACTION"));
  CHECK(has(get("text/a/b"), "unexpected argument 'b'"));
  CHECK(
    get("shaw")
    == std::pair{
      404U,
      std::string{
        R"({"error":{"code":"not_found","message":"this node has no command 'shaw'; did you mean show?"}})"
        "\n"}});
  for (const auto* body :
       {"a", "[]", R"({"arguments": []})", R"({"args": [[]]})", R"({"args": {}})",
        R"({"flags": {"minutes": true}})"}) {
    CAPTURE(body);
    CHECK(post("show", body).first == 400);
  }
}

TEST_CASE_FIXTURE(api_fixture, "api_actor: GET never changes anything") {
  for (const auto role : {key_role::none, key_role::node, key_role::op}) {
    CHECK(get("text/show", role).first == 200);
    const auto refused = get("text/set", role);
    CHECK(refused.first == 405);
    CHECK(has(refused, "POST"));
    CHECK(post("text/set", "", role) == std::pair{200U, std::string{"\"ann@desk\"\n"}});
  }
}

TEST_CASE_FIXTURE(api_fixture, "api_actor: a key permits what it permits in the shell") {
  CHECK(get("text/show", key_role::viewer).first == 200);
  CHECK(get("text/set", key_role::viewer).first == 403);
  CHECK(post("text/set", "", key_role::viewer).first == 403);
  CHECK(get("text/show", key_role::app).first == 403);
  CHECK(get("show", key_role::app).first == 200);
}

TEST_CASE_FIXTURE(api_fixture, "api_actor: the list has usages and whole questions") {
  const auto list = get("", key_role::op);
  CHECK(list.first == 200);
  CHECK(
    has(list, R"({"node":"n1","user":{"name":"ann","role":"operator"},"commands":[{)"));
  CHECK(has(list, R"("usage":"text ACTION","name":"text")"));
  CHECK(has(list, R"("confirmation":"n1 will change. Continue?")"));
}

TEST_CASE_FIXTURE(
  api_fixture, "api_actor: who ends the node is answered before its port closes") {
  CHECK(post("end", "") == std::pair{200U, std::string{"{\"node\":\"n1\"}\n"}});
}

TEST_CASE_FIXTURE(api_fixture, "api_actor: its end ends the requests in progress") {
  auto order = api_command{*read_api_request("end"), {}, {}};
  order.what.may_change = true;
  auto answers = std::vector<unsigned>{};
  order.done = [&](const api_answer& x) { answers.push_back(x.status); };
  send_order(api, order);
  system.settle();
  CHECK(answers.empty());
  caf::anon_send_exit(api, caf::exit_reason::user_shutdown);
  system.settle();
  CHECK(answers == std::vector{503U});
  send_order(api, order);
  CHECK(answers == std::vector{503U, 503U});
}

TEST_CASE_FIXTURE(api_fixture, "api_actor: a node without its admin actor says so") {
  names.clear();
  CHECK(get("show").first == 503);
}

} // namespace troupe::monitor

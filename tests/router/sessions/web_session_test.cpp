// How sessions of several libraries are read, found, and offered over HTTP.
#include "router/sessions/http_session.hpp"
#include "router/sessions/session_exchange.hpp"
#include "router/sessions/stored_value_wire.hpp"
#include "router/sessions/web_session.hpp"
#include "storage/model/row_fetch.hpp"
#include "tests/router/redis/commands/evaluator_fixture.hpp"

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace std::string_literals;

TEST_CASE("stored_value: Java texts and numbers are read") {
  CHECK(java_value("\xac\xed\x00\x05t\x00\x03"s + "ann") == "ann");
  CHECK(java_value("ann") == "ann");
  CHECK(java_value("") == "");
  CHECK_FALSE(java_value("\xac\xed\x00\x05sr\x00\x03"s + "Foo"));
  const auto number = "\xac\xed\x00\x05sr\x00\x0e"s + "java.lang.Long" + "..."
                      + "\x00\x00\x00\x00\x00\x00\x01\x02"s;
  CHECK(java_value(number) == "258");
}

TEST_CASE("stored_value: a variable of a PHP session is found behind others") {
  const auto session = "cart|a:2:{i:0;s:7:\"user|x;\";i:1;O:3:\"Foo\":1:{s:1:\"a\";N;}}"
                       "n|i:12;user|s:3:\"ann\";f|d:0.5;"s;
  CHECK(php_value(session, "user") == "ann");
  CHECK(php_value(session, "n") == "12");
  CHECK(php_value(session, "f") == "0.5");
  CHECK_FALSE(php_value(session, "cart"));
  CHECK_FALSE(php_value(session, "other"));
}

TEST_CASE("stored_value: damaged PHP sessions have no values") {
  const auto session = R"(cart|a:1:{i:0;s:3:"tea";}user|s:3:"ann";)"s;
  for (std::size_t size = 0; size + 1 < session.size(); ++size)
    CHECK_FALSE(php_value(session.substr(0, size), "user"));
  CHECK_FALSE(php_value("user|s:99999999999999999999:\"ann\";", "user"));
  CHECK_FALSE(php_value("user|}}}}", "user"));
}

TEST_CASE("stored_value: a path leads into JSON") {
  const auto session = R"({"cookie":{},"passport":{"user":"ann"},"n":3})"s;
  CHECK(json_value(session, "passport.user") == "ann");
  CHECK(json_value(session, "n") == "3");
  CHECK_FALSE(json_value(R"({"n":9007199254740993})", "n"));
  CHECK_FALSE(json_value(R"({"n":1e30})", "n"));
  CHECK_FALSE(json_value(session, "passport"));
  CHECK_FALSE(json_value(session, "passport.user.name"));
  CHECK_FALSE(json_value("{", "n"));
}

namespace {

/// Rows that can be searched.
class searched_rows final : public storage::row_view {
public:
  explicit searched_rows(const rows_in_memory& from) : from_{&from} {}

  [[nodiscard]] std::optional<storage::row>
  get(storage::slot_space in, std::string_view key) const override {
    return from_->get(in, key);
  }
  void scan(
    storage::slot_space in, std::string_view from,
    const storage::row_visitor& visit) const override {
    for (const auto* key : {"sess:{k}1", "session:{k}1", "session:{k}2", "sets"})
      if (key >= from)
        if (const auto row = from_->get(in, key); row && !visit(key, *row))
          return;
  }

private:
  const rows_in_memory* from_;
};

struct session_fixture : string_evaluator_fixture {
  session_fixture()
      : string_evaluator_fixture{{.value_max = kib(1), .reply_max = kib(1)}} {}

  [[nodiscard]] std::vector<web_session> find(session_filter wanted) const {
    auto result = std::vector<web_session>{};
    const auto search = session_search{{}, std::move(wanted)};
    CHECK(search.visit(searched_rows{rows}, in, now, result) == 3);
    return result;
  }
};

} // namespace

TEST_CASE_FIXTURE(session_fixture, "session_search: finds sessions by user and age") {
  reply_to(R"(hset session:{k}1 :times "1000 600" user ann)");
  reply_to("pexpireat session:{k}1 1795785999999");
  reply_to(R"(set sess:{k}1 "{\"user\":\"bob\"}")");
  reply_to(R"(hset session:{k}2 :times "2000 0" :user eve)");
  reply_to("set sets 1");
  CHECK(find({}).size() == 3);
  const auto ann
    = web_session{"session:{k}1", session_form::tomcat, "ann", 1'000, 1'795'785'999'999};
  CHECK(find({.user = "ann"}) == std::vector{ann});
  CHECK(find({.user = "", .before_ms = 1'001}) == std::vector{ann});
  CHECK(find({.user = "bob"}).front().form == session_form::node);
  CHECK(find({.user = "eve"}).front().expires_ms == 0);
  CHECK(find({.user = "", .before_ms = {}, .key = "session:{k}2"}).front().user == "eve");
}

TEST_CASE_FIXTURE(session_fixture, "session_search: a hash without times is no session") {
  reply_to("hset session:{k}1 user ann");
  reply_to("set session:{k}2 1");
  reply_to("set sess:{k}1 x");
  CHECK(find({.user = "ann"}).empty());
}

TEST_CASE("http_session: requests are understood") {
  const auto order = [](const session_request& x) {
    auto made = operation_of(x);
    const auto* result = std::get_if<session_operation>(&made);
    return result != nullptr ? *result : session_operation{};
  };
  const auto status = [](const session_request& x) {
    auto made = operation_of(x);
    const auto* refusal = std::get_if<session_response>(&made);
    return refusal != nullptr ? refusal->status : 0;
  };
  CHECK(order({"GET", "/sessions/a%3ab", "", ""}).key == "session:a:b");
  CHECK(order({"PUT", "/sessions/a", "idle=60", ""}).idle_s == 60);
  CHECK(order({"PUT", "/sessions/a/b/c", "", "x"}).attribute == "b/c");
  CHECK(order({"PUT", "/sessions/a/b", "", "x", "\"7\""}).version == 7);
  CHECK(order({"PUT", "/sessions/a/b", "", "x", "*"}).must_exist);
  CHECK(order({"PUT", "/sessions/a/b", "", "x", "", "*"}).must_be_new);
  CHECK(status({"PUT", "/sessions/a/b", "", "x", "\"7\", \"8\""}) == 400);
  CHECK(status({"PUT", "/sessions/a/b", "", "x", "7"}) == 400);
  CHECK(status({"PUT", "/sessions/a/b", "", "x", "", "\"7\""}) == 400);
  CHECK(status({"DELETE", "/sessions/a/b", "", "", "\"7\""}) == 400);
  CHECK(status({"PUT", "/sessions/a", "idle=-1", ""}) == 400);
  CHECK(status({"PUT", "/sessions/a", "ttl=5", ""}) == 400);
  CHECK(status({"GET", "/sessions/", "", ""}) == 404);
  CHECK(status({"GET", "/sessions/%4", "", ""}) == 404);
  CHECK(status({"POST", "/sessions/a", "", ""}) == 405);
}

TEST_CASE("http_session: errors have the form of those of the API") {
  CHECK(
    refused(404, "no").body
    == R"({"error":{"code":"not_found","message":"no"}})"
       "\n");
  const auto late = response_for(fail(ec::deadline_exceeded, "no"));
  CHECK(late.status == 504);
  CHECK(late.body.starts_with(R"({"error":{"code":"deadline_exceeded",)"));
}

TEST_CASE("http_session: bytes that are no text have no value in JSON") {
  CHECK(
    response_with({5, 60}, 0, 0, {{"a", 7, "\xac"}, {"b", 8, "x"}}).body
    == R"({"created_ms":5,"idle_s":60,"left_ms":null,"attributes":)"
       R"({"a":{"version":7,"value":null},"b":{"version":8,"value":"x"}}})"
       "\n");
  CHECK(response_with({"a", 7, "\xac"}).body == "\xac");
}

namespace {

/// Carries out requests at once, on the rows of one shard.
struct exchange_fixture : session_fixture {
  /// Returns the status of the response.
  unsigned ask(session_action action, std::string attribute = {}) {
    auto status = 0U;
    const auto made = std::make_shared<session_exchange>(
      session_operation{
        .action = action,
        .key = "session:{k}1",
        .attribute = std::move(attribute),
        .value = "new",
        .idle_s = 60},
      session_exchange_environment{
        .read = [this](const data_read_request& x, const auto& done) { done(read(x)); },
        .write =
          [this](const data_write_request& x, const auto& done) {
            const auto reply = write(x);
            if (!dies)
              done(reply);
          },
        .wall_ms = [this] { return now; },
        .respond = [&](const session_response& x) { status = x.status; }});
    made->begin();
    return status;
  }

  data_reply read(const data_read_request& x) const {
    const auto* fetch = std::get_if<storage::row_fetch>(&x.what);
    REQUIRE(fetch != nullptr);
    return {{}, storage::fetch_rows(*fetch, in, x.keys, rows), {}};
  }

  data_reply write(const data_write_request& x) {
    ++write_count;
    if (!meanwhile.empty())
      reply_to(std::exchange(meanwhile, {}));
    const auto* command = std::get_if<storage::command>(&x.what);
    auto done
      = command != nullptr
          ? commands.evaluate(*command, in, rows, now)
          : storage::evaluate(std::get<storage::conditional_write>(x.what), in, rows);
    apply(std::move(done.effects));
    return {{}, done.reply, {{}, lsn{version}}, {}, version};
  }

  /// Executes a Redis command. Its rows get a new version, too.
  std::string reply_to(const std::string& line) {
    auto result = session_fixture::reply_to(line);
    apply(std::exchange(effects, {}));
    return result;
  }

  void apply(std::vector<storage::effect> changes) {
    ++version;
    for (auto& x : changes)
      if (x.value)
        x.value->version = version;
    rows.apply(in, changes);
  }

  std::string meanwhile; ///< A command that somebody else executes before the next write.
  bool dies = false; ///< The node that carries out the request, after its first write.
  int write_count = 0;
  std::uint64_t version = 0;
};

} // namespace

TEST_CASE_FIXTURE(
  exchange_fixture, "session_exchange: a session is created together with its expiry") {
  SUBCASE("if there is no such key") {}
  SUBCASE("if the key has a hash that is no session") {
    reply_to("hset session:{k}1 a 1");
  }
  CHECK(ask(session_action::change) == 201);
  CHECK(reply_to("pttl session:{k}1") == ":66000\r\n");
  CHECK(reply_to("hlen session:{k}1") == ":2\r\n");
  write_count = 0;
  CHECK(ask(session_action::change) == 200);
  CHECK(write_count == 1);
}

TEST_CASE_FIXTURE(
  exchange_fixture, "session_exchange: a key with something else is not overwritten") {
  reply_to("set session:{k}1 x");
  CHECK(ask(session_action::change) == 409);
  CHECK(reply_to("get session:{k}1") == "$1\r\nx\r\n");
}

TEST_CASE_FIXTURE(
  exchange_fixture, "session_exchange: a change does not bring back a deleted field") {
  CHECK(ask(session_action::change) == 201);
  CHECK(ask(session_action::change, "user") == 201);
  meanwhile = "hdel session:{k}1 :version";
  CHECK(ask(session_action::change, "user") == 200);
  CHECK(reply_to("hget session:{k}1 :version") == "$-1\r\n");
  CHECK(reply_to("hget session:{k}1 user") == "$3\r\nnew\r\n");
  meanwhile = "del session:{k}1";
  CHECK(ask(session_action::change, "user") == 404);
}

TEST_CASE_FIXTURE(
  exchange_fixture,
  "session_exchange: a node that dies leaves nothing of an ended session") {
  CHECK(ask(session_action::change) == 201);
  meanwhile = "del session:{k}1";
  dies = true;
  CHECK(ask(session_action::change, "user") == 0);
  CHECK(reply_to("exists session:{k}1") == ":0\r\n");
}

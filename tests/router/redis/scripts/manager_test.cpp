#include "actors/base/random.hpp"
#include "router/redis/commands/script_commands.hpp"
#include "router/redis/lua/script_text.hpp"
#include "router/redis/scripts/manager.hpp"
#include "router/redis/scripts/script_feature.hpp"

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;

namespace {

struct catalog_in_memory {
  storage::catalog_reply execute(const storage::catalog_command& x) {
    auto result = storage::catalog_reply{};
    if (const auto* put = std::get_if<storage::catalog_put>(&x)) {
      entries[put->key] = {put->key, put->value, ++version};
    } else if (const auto* deletion = std::get_if<storage::catalog_delete>(&x)) {
      entries.erase(deletion->key);
    } else {
      const auto* get = std::get_if<storage::catalog_get>(&x);
      for (const auto& [key, entry] : entries)
        if (get == nullptr || get->key == key)
          result.entries.push_back(entry);
    }
    bytes_max = std::max(bytes_max, bytes());
    return result;
  }

  void ask(const storage::catalog_command& x, script_manager_environment::answered then) {
    asked.emplace_back([this, x, then = std::move(then)] {
      if (is_down)
        return then(fail(ec::unreachable, "no master"), 0);
      const auto reply = execute(x);
      then(reply, version);
    });
  }

  void answer_all() {
    for (; !asked.empty(); asked.pop_front())
      asked.front()();
  }

  [[nodiscard]] std::size_t bytes() const {
    auto result = std::size_t{0};
    for (const auto& x : entries)
      result += x.second.value.size();
    return result;
  }

  std::map<std::string, storage::catalog_entry> entries;
  std::uint64_t version = 0;
  std::size_t bytes_max = 0;
  bool is_down = false;
  std::deque<std::function<void()>> asked;
};

struct node_with_scripts {
  explicit node_with_scripts(catalog_in_memory& shared) : catalog{shared} {}

  void begin(std::vector<std::string> words, task_done done) {
    const auto views = std::vector<std::string_view>{words.begin(), words.end()};
    const auto* spec = look_up_command(views).spec;
    REQUIRE(feature.serves(*spec));
    feature.run({spec, std::move(words), client}, std::move(done));
  }

  std::string run(std::vector<std::string> words) {
    auto result = std::optional<std::string>{};
    begin(std::move(words), [&](std::string reply) { result = std::move(reply); });
    catalog.answer_all();
    REQUIRE(result);
    return *result;
  }

  /// Does what the port does. Returns the text that the master gets, or the refusal.
  std::string text_for(const std::string& command, const std::string& first) {
    const auto words = std::vector<std::string_view>{command, first, "0"};
    auto x = data_command{};
    REQUIRE(parse_data_command(*look_up_command(words).spec, words, x).empty());
    auto texts = std::forward_list<std::string>{};
    auto prepared = feature.prepare(x, client, texts);
    if (prepared.needs_task) {
      run({command, first, "0"});
      prepared = feature.prepare(x, client, texts);
    }
    return has_script(x) ? std::string{x.arguments[2]} : prepared.refusal;
  }

  bool finds(const std::string& text) {
    return text_for("evalsha", script_digest(text)) == text;
  }

  catalog_in_memory& catalog;
  port_client client;
  script_cache cache;
  script_manager manager{
    {[this](
       const storage::catalog_command& x, duration,
       script_manager_environment::answered then) { catalog.ask(x, std::move(then)); },
     [] { return time_point{}; }, &cache}};
  script_feature feature{&cache, [this](port_task task, task_done done) {
                           manager.run(std::move(task), std::move(done));
                         }};
};

struct two_nodes_with_scripts {
  catalog_in_memory catalog;
  node_with_scripts a{catalog};
  node_with_scripts b{catalog};
};

/// Compression saves a quarter of it.
std::string script_of_size(std::size_t bytes, std::uint64_t seed) {
  auto random = random_source{seed};
  auto result = std::string{"--x"};
  while (result.size() < bytes)
    result += static_cast<char>('0' + random.below(64));
  return result;
}

} // namespace

TEST_CASE_FIXTURE(
  two_nodes_with_scripts, "script_manager: another node finds each script") {
  CHECK(b.text_for("evalsha", script_digest("return 1")).starts_with("-NOSCRIPT"));
  CHECK(a.run({"script", "load", "return 1"}) == bulk_reply(script_digest("return 1")));
  CHECK(a.text_for("eval", "return 2") == "return 2");
  CHECK(b.text_for("evalsha", "E0E1F9FABFC9D4800C877A703B823AC0578FF8DB") == "return 1");
  CHECK(
    b.run({"script", "exists", script_digest("return 2"), script_digest("return 3"), "x"})
    == "*3\r\n:1\r\n:0\r\n:0\r\n");
}

TEST_CASE_FIXTURE(
  two_nodes_with_scripts, "script_manager: a known script is not written again") {
  a.run({"script", "load", "return 1"});
  const auto version = catalog.version;
  b.text_for("eval", "return 1");
  b.run({"script", "load", "return 1"});
  CHECK(catalog.version == version);
}

TEST_CASE_FIXTURE(two_nodes_with_scripts, "script_manager: a wrong script is not kept") {
  CHECK(a.run({"script", "load", "return ("}).starts_with("-ERR Error compiling script"));
  CHECK(a.text_for("eval", "return (") == "return ("); // The master reports the error.
  CHECK_FALSE(a.finds("return ("));
  CHECK(catalog.entries.empty());
}

TEST_CASE_FIXTURE(
  two_nodes_with_scripts, "script_manager: a flush ends only earlier scripts") {
  b.run({"script", "load", "return 1"});
  b.run({"script", "load", "return 2"});
  CHECK(a.run({"script", "flush"}) == "+OK\r\n");
  CHECK_FALSE(a.finds("return 1"));
  b.run({"script", "load", "return 2"}); // Before the registry has told it.
  b.cache.flushed_at(catalog.entries.at(std::string{script_flush_entry}).version);
  CHECK_FALSE(b.finds("return 1"));
  CHECK(b.finds("return 2"));
  CHECK(a.finds("return 2"));
  CHECK(catalog.entries.size() == 2);
}

TEST_CASE_FIXTURE(two_nodes_with_scripts, "script_manager: a tenant cannot flush") {
  a.client.database_set = "shop";
  b.client.who.rights = actors::rights_list::parse("shop read=* write=*")->of("shop");
  CHECK(a.run({"script", "flush"}).starts_with("-NOPERM"));
  CHECK(b.run({"script", "flush"}).starts_with("-NOPERM"));
}

TEST_CASE_FIXTURE(
  two_nodes_with_scripts, "script_manager: many loads at once keep the limit") {
  auto loaded = 0;
  for (std::uint64_t i = 0; i < 30; ++i)
    a.begin({"script", "load", script_of_size(40'000, i)}, [&](const std::string& reply) {
      loaded += reply.starts_with("$40") ? 1 : 0;
    });
  catalog.answer_all();
  CHECK(loaded == 30);
  CHECK(catalog.bytes_max <= stored_script_bytes_max);
  CHECK_FALSE(b.finds(script_of_size(40'000, 0)));
  CHECK(b.finds(script_of_size(40'000, 29)));
}

TEST_CASE_FIXTURE(
  two_nodes_with_scripts, "script_manager: EVAL displaces no loaded script") {
  a.run({"script", "load", "return 1"});
  for (std::uint64_t i = 0; i < 30; ++i)
    a.text_for("eval", script_of_size(40'000, i));
  CHECK(b.finds("return 1"));
  CHECK(b.finds(script_of_size(40'000, 29)));
}

TEST_CASE_FIXTURE(
  two_nodes_with_scripts, "script_manager: a flood of EVAL stays on its node") {
  for (auto i = 0; i < 300; ++i)
    a.text_for("eval", "return " + std::to_string(i));
  CHECK(catalog.version == 200);
  CHECK(a.finds("return 299"));
}

TEST_CASE_FIXTURE(
  two_nodes_with_scripts, "script_manager: EVAL works where SCRIPT LOAD cannot") {
  auto text = script_of_size(100'000, 1);
  SUBCASE("too large") {
    CHECK(a.run({"script", "load", text})
            .starts_with("-ERR scripts are kept in the catalog"));
  }
  SUBCASE("without the catalog") {
    text = "return 1";
    catalog.is_down = true;
    CHECK(a.run({"script", "load", text}).starts_with("-TRYAGAIN"));
  }
  CHECK(a.text_for("eval", text) == text);
  CHECK(a.finds(text));
  CHECK_FALSE(b.finds(text));
}

TEST_CASE_FIXTURE(
  two_nodes_with_scripts, "script_feature: a transaction has each text once") {
  const auto digest = script_digest("return 1");
  auto texts = std::forward_list<std::string>{};
  auto sent = std::vector<std::string_view>{};
  for (const auto& words :
       {std::vector<std::string_view>{"eval", "return 1", "0"},
        {"evalsha", digest, "0"}}) {
    auto x = data_command{};
    REQUIRE(parse_data_command(*look_up_command(words).spec, words, x).empty());
    REQUIRE(a.feature.prepare(x, a.client, texts).refusal.empty());
    sent.push_back(x.arguments[2]);
  }
  CHECK((sent[0].data() == sent[1].data()));
}

TEST_CASE("script_cache: it forgets the script that was not used for the longest time") {
  auto cache = script_cache{2, 10};
  cache.add("a", "123", 1);
  cache.add("b", "123", 2);
  CHECK(cache.find("a"));
  cache.add("c", "123", 3);
  CHECK_FALSE(cache.find("b"));
  cache.add("d", "12345678", 4);
  CHECK_FALSE(cache.find("c"));
  CHECK(cache.find("d"));
}

TEST_CASE_FIXTURE(
  two_nodes_with_scripts, "script_feature: a script carries the rights of its client") {
  a.client.who.rights = actors::rights_list::parse("shop read=r*")->of("shop");
  const auto words = std::vector<std::string_view>{"eval", "return 1", "0"};
  auto x = data_command{};
  auto texts = std::forward_list<std::string>{};
  REQUIRE(parse_data_command(*look_up_command(words).spec, words, x).empty());
  REQUIRE(a.feature.prepare(x, a.client, texts).refusal.empty());
  const auto rights = decode_script_caller(x.arguments.back()).value().rights;
  CHECK(actors::permits(rights, actors::right::read, "r1"));
  CHECK_FALSE(actors::permits(rights, actors::right::write, "r1"));
}

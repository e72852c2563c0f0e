#include "actors/base/noncopyable.hpp"
#include "actors/base/random.hpp"
#include "router/redis/lua/interpreter.hpp"
#include "router/redis/lua/lua_run.hpp"
#include "router/redis/lua/script_text.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <new>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace lua {

namespace {

// Beyond one of these, a thread begins with a new interpreter.
constexpr auto compiled_count_max = std::size_t{2'000};
constexpr auto kept_heap_bytes_max = std::size_t{32} << 20;

/// Turns the error of a script into the text for its client, while the stack still shows the line.
int describe_failure(lua_State* in) {
  auto place = lua_Debug{};
  auto has_place = false;
  for (const auto level : {1, 2, 3}) { // Functions in C have no lines.
    has_place
      = lua_getstack(in, level, &place) != 0 && lua_getinfo(in, "Sl", &place) != 0;
    if (!has_place || std::string_view{place.what} != "C")
      break;
  }
  auto text = std::string{"ERR "};
  if (lua_istable(in, 1)) {
    lua_pushliteral(in, "err");
    lua_rawget(in, 1);
    text = lua_isstring(in, -1) != 0 ? lua_tostring(in, -1) : "ERR unknown error";
  } else if (lua_isstring(in, 1) != 0) {
    text += lua_tostring(in, 1);
  } else if (lua_isboolean(in, 1)) {
    text += lua_toboolean(in, 1) != 0 ? "true" : "false";
  } else {
    text += luaL_typename(in, 1);
  }
  if (has_place)
    text += fmt::format(
      " script: {}, on {}:{}.",
      *static_cast<std::string_view*>(lua_touserdata(in, lua_upvalueindex(1))),
      place.source, place.currentline);
  push_text(in, text);
  return 1;
}

class interpreter : public noncopyable {
public:
  ~interpreter() { close(); }

  /// Without a host, it only compiles. The reply is then the text of an error, or empty.
  script_result run(const script_request& what, script_host* host) {
    if (heap_.main == nullptr)
      open();
    auto result = script_result{};
    request_ = &what;
    reply_ = &result.reply;
    digest_ = what.digest;
    heap_.run = run_state{
      .host = host,
      .request = &what,
      .random = random_source{what.seed}.below(std::uint64_t{1} << 48U)};
    count_instructions(heap_.main);
    lua_rawgeti(heap_.main, LUA_REGISTRYINDEX, entry_);
    const auto status = lua_pcall(heap_.main, 0, 0, 0);
    const auto ended = std::exchange(heap_.run, {});
    result.stop = ended.stop;
    result.work = ended.work - std::min(ended.work, ended.host_work);
    if (status != 0 && result.stop == script_stop::none) // An exception of a library.
      result.stop = script_stop::memory;
    if (result.stop != script_stop::none)
      result.reply.clear();
    lua_settop(heap_.main, 0);
    tidy_after(ended.was_refused_memory ? script_stop::memory : result.stop);
    if (ended.failure)
      std::rethrow_exception(ended.failure);
    return result;
  }

  [[nodiscard]] std::uint64_t compiled_count() const { return compiled_count_; }

private:
  void open() {
    heap_ = {};
    heap_.main = lua_newstate(allocate, &heap_);
    const auto fill = [](lua_State* in) {
      static_cast<interpreter*>(lua_touserdata(in, 1))->fill_state(in);
      return 0;
    };
    if (heap_.main == nullptr || lua_cpcall(heap_.main, fill, this) != 0) {
      close();
      throw std::bad_alloc{};
    }
  }

  void fill_state(lua_State* in) {
    open_sandbox(in);
    globals_ = luaL_ref(in, LUA_REGISTRYINDEX);
    lua_pushlightuserdata(in, &digest_);
    lua_pushcclosure(in, describe_failure, 1);
    handler_ = luaL_ref(in, LUA_REGISTRYINDEX);
    const auto enter = [](lua_State* thread) {
      static_cast<interpreter*>(lua_touserdata(thread, lua_upvalueindex(1)))
        ->execute(thread);
      return 0;
    };
    lua_pushlightuserdata(in, this);
    lua_pushcclosure(in, enter, 1);
    entry_ = luaL_ref(in, LUA_REGISTRYINDEX);
  }

  void close() {
    if (heap_.main != nullptr)
      lua_close(heap_.main);
    heap_.main = nullptr;
    compiled_.clear();
  }

  void tidy_after(script_stop stop) {
    const auto is_usable = stop != script_stop::memory;
    if (is_usable && heap_.bytes > kept_heap_bytes_max) {
      const auto collect = [](lua_State* in) {
        lua_gc(in, LUA_GCCOLLECT, 0);
        return 0;
      };
      if (
        lua_cpcall(heap_.main, collect, nullptr) != 0
        || heap_.bytes > kept_heap_bytes_max / 2)
        close();
    }
    if (!is_usable || compiled_.size() > compiled_count_max)
      close();
  }

  /// Pushes the function of the script. Else returns the error.
  [[nodiscard]] std::string push_compiled(lua_State* in) {
    if (const auto found = compiled_.find(digest_); found != compiled_.end()) {
      lua_rawgeti(in, LUA_REGISTRYINDEX, found->second);
      return {};
    }
    auto header = read_script_header(request_->text);
    if (!header.failure.empty())
      return std::move(header.failure);
    ++compiled_count_;
    if (compile(in, header.body, "@user_script") != 0)
      return fmt::format(
        "ERR Error compiling script (new function): {}", text_at(in, -1));
    lua_pushvalue(in, -1);
    compiled_.emplace(digest_, luaL_ref(in, LUA_REGISTRYINDEX));
    return {};
  }

  void set_global(lua_State* in, const char* name, script_words words) const {
    lua_rawgeti(in, LUA_REGISTRYINDEX, globals_);
    lua_createtable(in, static_cast<int>(words.size()), 0);
    auto index = 0;
    for (const auto x : words) {
      push_text(in, x);
      lua_rawseti(in, -2, ++index);
    }
    lua_setfield(in, -2, name);
    lua_pop(in, 1);
  }

  void execute(lua_State* in) {
    lua_rawgeti(in, LUA_REGISTRYINDEX, handler_);
    auto failure = push_compiled(in);
    if (heap_.run.host == nullptr) {
      *reply_ = std::move(failure);
      return;
    }
    if (!failure.empty()) {
      put_error(*reply_, failure);
      return;
    }
    // The limits must not depend on whether this thread has compiled the script before.
    heap_.run.work = 0;
    heap_.run.next_look_at = 0;
    heap_.run.memory_bytes = 0;
    set_global(in, "KEYS", request_->keys);
    set_global(in, "ARGV", request_->arguments);
    const auto status = lua_pcall(in, 0, 1, 1);
    if (heap_.run.stop != script_stop::none)
      return;
    if (status == 0)
      pop_reply(in, *request_, *reply_);
    else if (status == LUA_ERRRUN)
      put_error(*reply_, text_at(in, -1));
    else
      put_error(*reply_, "ERR Error running script: error in error handling");
    if (reply_->size() > request_->reply_bytes_max)
      heap_.run.stop = script_stop::reply_size;
  }

  heap heap_;
  std::map<std::string, int, std::less<>> compiled_; // By digest.
  std::uint64_t compiled_count_ = 0;

  // Places in Lua's registry.
  int globals_ = 0;
  int handler_ = 0;
  int entry_ = 0;

  // The state of the present run.
  const script_request* request_ = nullptr;
  std::string* reply_ = nullptr;
  std::string_view digest_;
};

interpreter& interpreter_of_thread() {
  thread_local auto result = interpreter{};
  return result;
}

} // namespace

} // namespace lua

script_result run_script(const script_request& what, script_host& host) {
  return lua::interpreter_of_thread().run(what, &host);
}

std::string compile_error(
  std::string_view digest, std::string_view text, const time_check& has_time) {
  auto result = lua::interpreter_of_thread().run(
    {.digest = digest, .text = text, .has_time = has_time}, nullptr);
  if (result.stop != script_stop::none)
    return "ERR Error compiling script (new function): it takes too long or too much memory";
  return std::move(result.reply);
}

std::uint64_t compiled_script_count() {
  return lua::interpreter_of_thread().compiled_count();
}

} // namespace troupe::router::redis

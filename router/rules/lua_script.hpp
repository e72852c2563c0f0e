/// Runs the Lua 5.4 scripts of routing rules in a sandbox. A script returns true if a service call
/// may use the given provider (serving node):
///
///     return provider.tag.version == "2" and hash(call.request.user) % 100 < 5
///
/// The script sees `call` (method, request, attached), `caller` (node, host, service, tag) and
/// `provider` (node, host, tag), and the functions `matches(text, pattern)`, in which `*` stands
/// for any text, `hash(text)`, `type`, `tostring`, `tonumber`, `pairs` and `ipairs`. There is
/// nothing else: no files, no clock, and no state that lasts from one provider to the next. Steps
/// and memory are limited.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "router/rules/choice_table.hpp"
#include "router/rules/rule.hpp"

#include <cstddef>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

struct lua_State; // NOLINT(readability-identifier-naming): Lua names it so

namespace troupe::router {

/// A field of a request that rules may use.
struct request_field {
  std::string_view name;
  std::string_view value;
};

/// One compiled script with its own Lua state. Not thread-safe.
class lua_script : public noncopyable {
public:
  /// Compiles `what`. Fails with ec::invalid_argument, whose message begins with the line number.
  [[nodiscard]] static expected<std::unique_ptr<lua_script>>
  load(const script_rule& what, script_limits limits);

  ~lua_script();

  /// Tells for each provider whether the script keeps it. Fails with ec::invalid_argument if
  /// the script fails or exceeds a limit.
  /// Cost: the script runs once for each provider.
  [[nodiscard]] expected<std::vector<bool>> run(
    std::string_view method, std::span<const request_field> fields,
    const call_side& caller, const std::vector<route_provider>& providers,
    const attached_texts* attached = nullptr);

private:
  lua_script(const script_rule& what, script_limits limits)
      : first_line_{what.at.line}, limits_{limits} {}

  [[nodiscard]] error call_protected(int (*what)(lua_State*), void* with);
  static void* allocate(void* self, void* old, std::size_t old_size, std::size_t size);

  std::size_t first_line_;
  script_limits limits_;
  std::size_t used_bytes_ = 0;
  lua_State* lua_ = nullptr;
};

} // namespace troupe::router

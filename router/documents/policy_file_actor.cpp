#include "router/documents/policy_file_actor.hpp"

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <utility>

namespace troupe::router {

namespace {

constexpr auto policy_retry_after = std::chrono::seconds{10};

struct policy_file_state {
  std::string wanted;
  std::optional<std::string> stored; // None: not read yet.
  bool will_retry = false;
};

// Most starts find the same texts, and write nothing.
error write_policy(disk& files, const std::string& path, policy_file_state& x) {
  if (!x.stored) {
    const auto found = read_file(files, path, policy_bytes_max);
    x.stored = found ? as_text(*found) : "";
  }
  if (x.stored == x.wanted)
    return {};
  auto why = replace_file(files, path, as_bytes(x.wanted));
  // A restart must not begin with a former copy. If this fails too, the log has `why`.
  if (why && !files.remove(path))
    static_cast<void>(files.sync_directory(""));
  x.stored = why ? "" : x.wanted;
  return why;
}

} // namespace

policy_file_actor::behavior_type make_policy_file(
  policy_file_actor::pointer self, const actors::actor_context* context, disk* files) {
  actors::install_defaults(self, context);
  const auto states = std::make_shared<std::map<std::string, policy_file_state>>();
  const auto store = [self, context, files, states](const std::string& path) {
    auto& state = (*states)[path];
    const auto why = write_policy(*files, path, state);
    if (!why || std::exchange(state.will_retry, true))
      return;
    context->log.error(
      "a copy from the catalog cannot be stored; a restart would need the catalog",
      "file", path, "why", why);
    context->clock->after(self, policy_retry_after, caf::tick_atom_v, path);
  };
  return {
    [states, store](store_policy& x) {
      (*states)[x.path].wanted = std::move(x.bytes);
      store(x.path);
      if (x.done)
        x.done();
    },
    [states, store](caf::tick_atom, const std::string& path) {
      (*states)[path].will_retry = false;
      store(path);
    }};
}

} // namespace troupe::router

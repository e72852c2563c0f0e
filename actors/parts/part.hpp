/// Defines `part`, the description of one module of a node (a server process): its connections to
/// other nodes, service registry, shards, Redis port, and so on.
/// From these descriptions the node derives its settings, supervisor tree, message
/// codecs, rpcs, shell commands and documents. apps/node/parts.cpp lists all parts. A
/// new feature is a folder with a part in it, and one line in that list.
#pragma once

#include "actors/base/config_key.hpp"
#include "actors/base/config_set.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/base/random.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/engine/directory.hpp"
#include "actors/engine/home.hpp"
#include "actors/engine/supervisor_actor.hpp"
#include "actors/parts/command.hpp"
#include "actors/parts/document.hpp"
#include "actors/parts/locator.hpp"
#include "actors/parts/rpc.hpp"
#include "actors/remote/codec.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <caf/actor_system.hpp>

namespace troupe::parts {

/// What a part can use on its node. Each part has its own object, which outlives its actors.
struct environment {
  caf::actor_system* engine = nullptr;
  actors::actor_context context;      ///< Clock, metrics, and the part's logger.
  actors::directory* names = nullptr; ///< Actors that other nodes can address by name.
  parts::locator* locator = nullptr;  ///< Values that the parts share, keyed by type.
  const config_set* config = nullptr;
  random_source random{0}; ///< Used by this part only.
  /// The threads of the process. Null in simulations, where no actor has its own thread.
  actors::event_loops* loops = nullptr;

  /// Keeps `object` until all actors of the node have ended. Calls `release` before that, which
  /// must drop the actor handles in the object: they must not outlive the actor system.
  std::function<void(std::shared_ptr<void> object, std::function<void()> release)> keep;

  /// How often an actor of this part has started again. For ids that must not repeat.
  std::uint32_t restart_count = 0;

  template <class Config>
  [[nodiscard]] const Config& config_of() const {
    return config->of<Config>();
  }

  /// Returns the `T` that a part has published in the locator, or `T{}`.
  template <class T>
  [[nodiscard]] T get() const {
    return locator->get<T>();
  }

  /// Describes a supervised actor. Each start calls `spawn()` and publishes the handle that it
  /// returns: in the locator, and for other nodes as `remote_name`, unless that is empty.
  /// `spawn` runs later, so it may capture by reference only this environment.
  template <class Spawn>
  [[nodiscard]] actors::child_spec
  child(std::string name, Spawn spawn, std::string_view remote_name = {}) {
    return {
      std::move(name),
      [this, spawn, remote = std::string{remote_name}](caf::actor_system&) {
        const auto actor = spawn();
        auto handle = actors::child_handle{actor};
        if (!remote.empty())
          names->put(remote, handle.actor);
        locator->put(actor);
        return expected<actors::child_handle>{std::move(handle)};
      }};
  }

  /// Creates a `T` and passes it to `keep`.
  template <class T, class... Arguments>
  T* make(Arguments&&... arguments) {
    auto object = std::make_shared<T>(std::forward<Arguments>(arguments)...);
    auto* result = object.get();
    if constexpr (requires { result->release(); })
      keep(object, [result] { result->release(); });
    else
      keep(object, [] {});
    return result;
  }

  /// Spawns an actor that blocks on the disk: in its own thread, if there are threads.
  template <class... Arguments>
  [[nodiscard]] auto spawn_blocking(Arguments&&... arguments) {
    return loops != nullptr
             ? engine->spawn<caf::detached>(std::forward<Arguments>(arguments)...)
             : engine->spawn(std::forward<Arguments>(arguments)...);
  }
};

template <class T>
T rpc_context::get() const {
  return node->get<T>();
}

/// The state of the node. Published in the locator.
struct health {
  std::string phase = "starting"; ///< Shown by the shell command `status`.
  bool ready = false;             ///< Whether `phase` is "ready".
};

/// The running program.
struct program {
  std::string version;
  std::uint64_t pid = 0;
};

/// An open port for clients outside the cluster.
class port : public noncopyable {
public:
  /// Closes the port and its connections.
  virtual ~port() = default;

  /// Refuses new clients, finishes the requests in progress and closes the connections.
  /// Then, or at the latest after `deadline`, calls `done` on any thread.
  virtual void drain(duration deadline, std::function<void()> done) = 0;
};

/// When a part's actors start.
enum class part_stage {
  process, ///< When the process starts.
  member,  ///< When the node knows its cluster.
};

/// The description of a module. The node calls the hooks that are not null.
struct part {
  std::string_view name;
  part_stage stage = part_stage::process;

  /// Names of parts whose actors must start before those of this part.
  std::vector<std::string_view> needs{};

  /// Names of parts whose restart also restarts this part, because it holds handles of their actors
  /// or subscribes to them. Omits core parts, whose failure ends the whole node.
  std::vector<std::string_view> restarts_with{};

  std::vector<config_schema> config{}; ///< The part's settings.

  /// Registers codecs for the messages that the part sends to other nodes.
  void (*register_codecs)(actors::message_codecs&) = nullptr;

  /// Publishes values for other parts. Called before any actor starts.
  void (*prepare)(environment&) = nullptr;

  /// Returns the part's actors in start order. Called when the part starts. An actor that ends is
  /// restarted together with those after it in this list (apps/node/supervision.hpp).
  std::vector<actors::child_spec> (*children)(environment&) = nullptr;

  /// Opens the part's port, or returns null if this node has none. Called in real
  /// processes only, before any actor starts.
  expected<std::unique_ptr<port>> (*open_port)(environment&) = nullptr;

  std::vector<rpc> rpcs{};           ///< Admin rpcs that the part answers.
  std::vector<command> commands{};   ///< Commands for the operator's shell.
  std::vector<name_source> names{};  ///< Tab completion for their arguments.
  std::vector<document> documents{}; ///< Cluster-wide config texts that it uses.

  /// Whether the part delivers the `documents` of other parts, and so starts after those parts.
  bool serves_documents = false;

  /// Returns the key of the setting that has switched the part's port on, or an empty text.
  /// A node with such a port needs the role `access`.
  std::string_view (*port_setting)(const config_set&) = nullptr;

  /// Reads and checks the files that the part's settings name, and changes nothing. Called in
  /// real processes only: by `node --check`, and before a node opens its data directory. An error
  /// counts as a mistake of the configuration.
  error (*check_files)(const config_set&) = nullptr;
};

/// Sorts parts so that each follows the parts that it needs, and one that serves documents
/// follows those that have some. Otherwise keeps the order.
/// @pre all needed parts exist, and there is no cycle.
[[nodiscard]] std::vector<part> in_start_order(std::vector<part> parts);

} // namespace troupe::parts

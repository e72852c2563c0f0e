/// Follows the documents that this node uses: passes each version in the catalog to the part
/// that has the document, and remembers which version is in use.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/parts/board.hpp"
#include "actors/parts/document.hpp"
#include "registry/registry_actor.hpp"

#include <cstdint>
#include <map>
#include <string>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::apps {

/// See `parts::document_text::done`.
struct document_applied {
  std::string name;
  std::uint64_t version = 0;
  error why; ///< None: the version is in use.
};

using documents_actor = caf::typed_actor<
  // From the registry.
  caf::replies_to<registry::push>::with<std::uint64_t>,
  // The version of a document that this node uses; 0: none, or the document does not show it.
  caf::replies_to<caf::get_atom, std::string>::with<std::uint64_t>,
  // Private: a part has tried to use a version.
  caf::reacts_to<document_applied>>;

class documents_state {
public:
  static inline constexpr const char* name = "documents";
  using pointer = documents_actor::stateful_pointer<documents_state>;

  explicit documents_state(pointer self) : self_{self} {}

  void start(const actors::actor_context* context, const parts::board& board);
  std::uint64_t on(const registry::push& x);
  void on(const document_applied& x);
  [[nodiscard]] std::uint64_t version_of(const std::string& document) const;

private:
  struct followed {
    parts::document_apply apply;
    bool shows_use = false;
    std::uint64_t used = 0;
  };

  pointer self_;
  const actors::actor_context* context_ = nullptr;
  std::map<std::string, followed> followed_; // By name.
};

/// Spawn function.
/// @pre `context` and `board` outlive the actor. The board has the registry, the
/// `parts::document_list`, and the actors of the parts that have documents.
documents_actor::behavior_type make_documents(
  documents_actor::stateful_pointer<documents_state> self,
  const actors::actor_context* context, const parts::board* board);

} // namespace troupe::apps

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::apps::document_applied)

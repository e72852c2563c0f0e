/// Applies *documents* on this node: versioned texts, such as rules and rights, in the catalog (the
/// cluster's configuration store). Passes each new version to the part (module) that owns the
/// document, and remembers which is in use. Documents with `restart_rule::last_applied` come from
/// `catalog_copy`, the node's copy in a file, except in simulations. For these:
/// - The first version is the current one, or the node's last one if the catalog does not answer.
/// - A version is in the node's file before it is passed on.
/// - A document that does not exist is passed on, too, as an empty text of version 0.
/// - A name that ends with a slash stands for all entries below it, as `print_entries` of them.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/parts/document.hpp"
#include "actors/parts/locator.hpp"
#include "registry/registry_actor.hpp"
#include "router/documents/catalog_copy.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

namespace troupe::router {

inline constexpr auto catalog_copy_path = "catalog-copy";

/// The node's copy. Kept in the locator, the node's table of shared objects, to outlive the actor.
struct node_copy {
  catalog_copy copy;
  /// The copy is current, or the node has waited long enough for that.
  bool may_be_used = false;
};

/// A part's report on whether it could apply a version of its document.
struct document_applied {
  std::string name;
  std::uint64_t version = 0;
  error why; ///< None: the version is in use.
};

/// Waits until this node has heard of a version of a document, or of a later one.
struct await_document {
  std::string name;
  std::uint64_t version = 0;
  time_point until;
};

using documents_actor = caf::typed_actor<
  // Catalog changes, which the registry distributes. Answered with the push's number.
  caf::replies_to<registry::push>::with<std::uint64_t>,
  // The version of the named document that this node uses; 0: none, or its part does not report it.
  caf::replies_to<caf::get_atom, std::string>::with<std::uint64_t>,
  // Answers when the copied documents are applied after a start, or the wait has timed out.
  caf::replies_to<caf::join_atom>::with<caf::ok_atom>,
  // Answers when the version is in this node's registry, or the time is over.
  caf::replies_to<await_document>::with<caf::ok_atom>,
  // Private: looks at the registry again for those requests.
  caf::reacts_to<caf::update_atom>,
  // Private: a part has tried to use a version.
  caf::reacts_to<document_applied>,
  // Private, in this order: read the catalog again; a file write is over; the start-up wait ends.
  caf::reacts_to<caf::get_atom>, caf::reacts_to<caf::flush_atom, std::uint64_t>,
  caf::reacts_to<caf::tick_atom>>;

class documents_state {
public:
  static inline constexpr const char* name = "documents";
  using pointer = documents_actor::stateful_pointer<documents_state>;

  explicit documents_state(pointer self) : self_{self} {}

  void start(const actors::actor_context* context, parts::locator& locator);
  std::uint64_t on(const registry::push& x);
  void on(const document_applied& x);
  [[nodiscard]] std::uint64_t version_of(const std::string& document) const;
  caf::result<caf::ok_atom> await_rules();
  caf::result<caf::ok_atom> on(const await_document& x);
  void look_for_awaited();
  void read_catalog();
  void stored(std::uint64_t number); ///< The file write `number` has ended or timed out.
  void end_wait();

private:
  struct followed {
    parts::document_apply apply;
    bool shows_use = false;
    std::uint64_t used = 0;
    std::optional<storage::catalog_entry> passed{}; // From the copy.
  };

  struct awaited_version {
    await_document what;
    caf::typed_response_promise<caf::ok_atom> done;
  };

  void look_for(awaited_version x);
  void subscribe(std::string_view entries);
  void pass_on(const storage::catalog_entry& x);
  void store_copy();
  void pass_copy_on(const copied_entries& all);

  pointer self_;
  const actors::actor_context* context_ = nullptr;
  std::map<std::string, followed> followed_; // By name.

  parts::locator* locator_ = nullptr;
  std::shared_ptr<node_copy> own_;  // Null in simulations.
  std::vector<std::string> copied_; // Names, in the order of `parts::document_list`.
  std::set<std::string> unapplied_; // Those of which no version is applied yet.
  std::optional<copied_entries> storing_; // What is being written to the file.
  std::uint64_t store_count_ = 0;
  bool has_passed_copy_ = false;
  std::vector<caf::typed_response_promise<caf::ok_atom>> waiting_;
  std::vector<awaited_version> awaited_;
};

/// @pre `context` and `locator` outlive the actor. The locator has the registry, the
/// `parts::document_list`, and the actors of the parts that have documents.
documents_actor::behavior_type make_documents(
  documents_actor::stateful_pointer<documents_state> self,
  const actors::actor_context* context, parts::locator* locator);

} // namespace troupe::router

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::document_applied)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::await_document)
